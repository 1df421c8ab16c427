// Preloaded into a server, it makes the archive slow. While the file $SHARE_RATE exists, a file of entries
// gets its name only after the time that it takes at the bytes a second that stand there. With 0 it hangs.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static void transfer(long size) {
    FILE *file;
    while (size > 0 && (file = fopen(getenv("SHARE_RATE"), "r"))) {
        long rate;
        if (fscanf(file, "%ld", &rate) == 1) size -= rate / 10;
        fclose(file);
        usleep(100000);
    }
}

int rename(const char *from, const char *to) {
    int (*next)(const char *, const char *) = dlsym(RTLD_NEXT, "rename");
    struct stat status;
    if (strstr(from, "/entries.part") && stat(from, &status) == 0) transfer(status.st_size);
    return next(from, to);
}
