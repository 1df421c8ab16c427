#pragma once
#include <stddef.h>
#include <stdint.h>

/// Asks the processor for the first two cache lines at an address, which need not be valid.
static inline void platform_prefetch(const void *address) {
    __builtin_prefetch(address);
    __builtin_prefetch((const void *)((uintptr_t)address + 64));
}

/// Asks the processor for the first of `size` bytes, as many as it can fetch side by side.
static inline void platform_prefetch_bytes(const void *bytes, size_t size) {
    const uintptr_t line_size = 64, size_max = 768;
    for (uintptr_t at = 0; at < size && at < size_max; at += line_size) {
        __builtin_prefetch((const void *)((uintptr_t)bytes + at));
    }
}

/// Asks the processor for as many bytes as a record of `size` takes, from where a walk over the records of
/// the database will be 2 KiB later. Nearer, the memory has no time to answer; where the guess is wrong
/// nothing changes.
///
/// The values of a block follow each other, and the next block is likely the next of the file.
static inline void platform_prefetch_record(const void *record, size_t size) {
    const uintptr_t line_size = 64, ahead = 2048;
    if (size > ahead) return;
    for (uintptr_t at = 0; at < size; at += line_size) {
        __builtin_prefetch((const void *)((uintptr_t)record + ahead + at));
    }
}
