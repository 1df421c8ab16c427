#define _GNU_SOURCE
#include "files.h"
#include "sockets.h"
#include <fcntl.h>
#include <libgen.h>
#include <signal.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum { step_bytes = 1 << 20 };

typedef struct {
  int descriptor;
  long steps;
  char path[];
} removed_file;

// The kernel grants a write lease only to the sole user of a file. Should another one come while the lease
// lasts, it sends a signal: SIGURG is ignored, whereas the usual SIGIO would end the process.
static bool is_sole_user(int descriptor) {
  return fcntl(descriptor, F_SETSIG, SIGURG) == 0 && fcntl(descriptor, F_SETLEASE, F_WRLCK) == 0 &&
         fcntl(descriptor, F_SETLEASE, F_UNLCK) == 0;
}

// Without this a power failure could bring back the name of a shortened file. Changes `path`.
static bool make_removal_durable(char *path) {
  if (*path == 0) return true;
  int directory = platform_open(dirname(path), O_RDONLY | O_DIRECTORY, 0);
  if (directory < 0) return false;
  bool is_synced = fsync(directory) == 0;
  close(directory);
  return is_synced;
}

static void free_in_steps(void *context) {
  removed_file *file = context;
  if (make_removal_durable(file->path) && is_sole_user(file->descriptor)) {
    while (file->steps > 0 && ftruncate(file->descriptor, file->steps * step_bytes) == 0) file->steps--;
  }
  close(file->descriptor);
  free(file);
}

static bool start_freeing(int descriptor, off_t size, const char *path) {
  removed_file *file = malloc(sizeof *file + strlen(path) + 1);
  if (!file) return false;
  file->descriptor = descriptor;
  file->steps = size / step_bytes;
  strcpy(file->path, path);
  uint64_t thread;
  if (platform_thread_start("free-file", free_in_steps, file, &thread) != 0) {
    free(file);
    return false;
  }
  platform_thread_detach(thread);
  return true;
}

void platform_close_file(int descriptor, const char *path) {
  struct stat status;
  bool is_slow = fstat(descriptor, &status) == 0 && status.st_nlink == 0 && status.st_size > step_bytes;
  if (is_slow && start_freeing(descriptor, status.st_size, path)) return;
  close(descriptor);
}
