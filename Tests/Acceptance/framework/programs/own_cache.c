// For LD_PRELOAD: puts the database on a model of ZFS, where only a map fills the kernel's page cache.
// Reads by its descriptor hang while the file $HANG_WHILE exists. With $KEEP_PAGES they do fill the cache.
#define _GNU_SOURCE
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

static int is_database(int descriptor) {
    char link[32], path[4096];
    snprintf(link, sizeof link, "/proc/self/fd/%d", descriptor);
    ssize_t size = readlink(link, path, sizeof path);
    return size >= 8 && memcmp(path + size - 8, "/snap/db", 8) == 0;
}

int posix_fadvise(int descriptor, off_t offset, off_t size, int advice) {
    if (advice != POSIX_FADV_WILLNEED) syscall(SYS_fadvise64, descriptor, offset, size, advice);
    return 0;
}

ssize_t pread(int descriptor, void *bytes, size_t size, off_t offset) {
    if (!is_database(descriptor)) return syscall(SYS_pread64, descriptor, bytes, size, offset);
    while (access(getenv("HANG_WHILE"), F_OK) == 0) usleep(10000);
    ssize_t count = syscall(SYS_pread64, descriptor, bytes, size, offset);
    if (!getenv("KEEP_PAGES")) posix_fadvise(descriptor, offset, size, POSIX_FADV_DONTNEED);
    return count;
}
