#pragma once
#include <stddef.h>
#include <stdint.h>

enum { PLATFORM_FRAMES_MAX = 63 };

/// Where a thread was when it had used another piece of processor time: the instruction, then its callers.
typedef struct platform_sample {
    uint64_t count;
    uint64_t frames[PLATFORM_FRAMES_MAX];
} platform_sample;

/// Begins to sample all threads that there are, `hertz` times for each second of processor time, until
/// there are `capacity` samples. -EBUSY: somebody else does already; another -errno where the system has no
/// timers.
int platform_profile_start(int hertz, size_t capacity);

/// Ends it, and answers how many samples there are. They stay until `platform_profile_release`.
size_t platform_profile_stop(const platform_sample **samples);
void platform_profile_release(void);

/// Calls `found` with the function that holds each of `count` places in an ELF file, where it names one.
/// The places are offsets in the file, in ascending order; each comes once at most.
void platform_find_functions(
    const char *path, const uint64_t *offsets, size_t count, void *context,
    void (*found)(void *context, size_t index, const char *name));

/// A name of Swift's as people write it, to be freed; NULL where it is none. Part of Swift's runtime.
char *swift_demangle(
    const char *name, size_t name_size, char *output, size_t *output_size, uint32_t flags);
