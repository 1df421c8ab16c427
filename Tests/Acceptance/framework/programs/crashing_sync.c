// Once the file $CRASH_WHEN exists, the next sync overflows its thread's stack.
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

static volatile int goes_on = 1;

static int descend(volatile char *above) {
    volatile char here[256];
    here[0] = above[0];
    return goes_on ? descend(here) + here[0] : 0;
}

int fdatasync(int descriptor) {
    const char *path = getenv("CRASH_WHEN");
    if (path && access(path, F_OK) == 0) descend("");
    return (int)syscall(SYS_fdatasync, descriptor);
}
