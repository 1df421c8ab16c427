// Preloaded into a server, it moves the clocks. The file $CLOCK_OFFSETS holds the seconds that are added to
// the time of day and to the monotonic clocks. Sleeps keep their length, because the kernel times them.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

static const volatile struct { int64_t wall, monotonic; } *offsets;
static int (*next)(clockid_t, struct timespec *);

__attribute__((constructor)) static void begin(void) {
    const char *path = getenv("CLOCK_OFFSETS");
    if (!path) abort();
    int file = open(path, O_RDONLY);
    offsets = mmap(NULL, sizeof *offsets, PROT_READ, MAP_SHARED, file, 0);
    close(file);
    next = dlsym(RTLD_NEXT, "clock_gettime");
}

int clock_gettime(clockid_t clock, struct timespec *now) {
    // The constructor of another library may ask before this one has run.
    if (!next) begin();
    int result = next(clock, now);
    if (clock == CLOCK_REALTIME) now->tv_sec += offsets->wall;
    if (clock == CLOCK_MONOTONIC || clock == CLOCK_BOOTTIME) now->tv_sec += offsets->monotonic;
    return result;
}

time_t time(time_t *copy) {
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    if (copy) *copy = now.tv_sec;
    return now.tv_sec;
}
