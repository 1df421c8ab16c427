#define _GNU_SOURCE
#include "sockets.h"

#include <errno.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

/* A new socket and the address of the file at path. */
static int open_socket(const char *path, struct sockaddr_un *address) {
    memset(address, 0, sizeof *address);
    address->sun_family = AF_UNIX;
    if (strlen(path) >= sizeof address->sun_path) return -ENAMETOOLONG;
    memcpy(address->sun_path, path, strlen(path) + 1);
    int descriptor = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    return descriptor < 0 ? -errno : descriptor;
}

/* Closes the descriptor and answers the error of the call that just failed. */
static int give_up(int descriptor) {
    int error = errno;
    close(descriptor);
    return -error;
}

int platform_connect_unix(const char *path) {
    struct sockaddr_un address;
    int descriptor = open_socket(path, &address);
    if (descriptor < 0) return descriptor;
    if (connect(descriptor, (struct sockaddr *)&address, sizeof address) < 0) return give_up(descriptor);
    return descriptor;
}

/* A socket file outlives the process that made it. It is left over when nobody accepts connections there. */
static void remove_left_over(const char *path) {
    struct stat found;
    if (lstat(path, &found) < 0 || !S_ISSOCK(found.st_mode)) return;
    int descriptor = platform_connect_unix(path);
    if (descriptor == -ECONNREFUSED) unlink(path);
    if (descriptor >= 0) close(descriptor);
}

int platform_listen_unix(const char *path, int backlog, platform_listen_failure *failure) {
    struct sockaddr_un address;
    failure->call = "bind";
    failure->resolution = 0;
    remove_left_over(path);
    int descriptor = open_socket(path, &address);
    if (descriptor < 0) return descriptor;
    if (bind(descriptor, (struct sockaddr *)&address, sizeof address) < 0) return give_up(descriptor);
    failure->call = "listen";
    if (listen(descriptor, backlog) < 0) return give_up(descriptor);
    return descriptor;
}
