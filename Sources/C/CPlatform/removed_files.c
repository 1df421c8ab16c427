#define _GNU_SOURCE
#include "files.h"
#include "sockets.h"
#include <fcntl.h>
#include <libgen.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

enum {
  step_bytes = 1 << 20,
  // With more files than these in the queue they are freed at once: each has a thread and a descriptor.
  waiting_max = 64,
  // So they are if less is free than they hold, and these steps more: four segments of the WAL.
  free_steps_min = 256,
};

typedef struct {
  int descriptor;
  long steps;
  long (*pause)(void *, long);
  void *context;
  char path[];
} removed_file;

static pthread_mutex_t one_at_a_time = PTHREAD_MUTEX_INITIALIZER;
static atomic_int waiting;
static atomic_long waiting_steps;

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

static bool is_space_needed(int descriptor, long steps) {
  struct statvfs status;
  return fstatvfs(descriptor, &status) == 0 &&
         status.f_bavail * status.f_frsize / step_bytes < (unsigned long)(steps + free_steps_min);
}

static void free_in_steps(void *context) {
  removed_file *file = context;
  waiting++;
  waiting_steps += file->steps;
  pthread_mutex_lock(&one_at_a_time);
  waiting--;
  waiting_steps -= file->steps;
  if (make_removal_durable(file->path) && is_sole_user(file->descriptor)) {
    for (long steps = file->steps; steps > 0 && waiting <= waiting_max; steps--) {
      if (is_space_needed(file->descriptor, steps + waiting_steps)) break;
      if (ftruncate(file->descriptor, steps * step_bytes) != 0) break;
      usleep(file->pause(file->context, steps + waiting_steps));
    }
  }
  close(file->descriptor);
  pthread_mutex_unlock(&one_at_a_time);
  file->pause(file->context, 0);
  free(file);
}

static bool start_freeing(int descriptor, off_t size, const char *path, long (*pause)(void *, long),
                          void *context) {
  removed_file *file = malloc(sizeof *file + strlen(path) + 1);
  if (!file) return false;
  file->descriptor = descriptor;
  file->steps = size / step_bytes;
  file->pause = pause;
  file->context = context;
  strcpy(file->path, path);
  uint64_t thread;
  if (platform_thread_start("free-file", free_in_steps, file, &thread) != 0) {
    free(file);
    return false;
  }
  platform_thread_detach(thread);
  return true;
}

void platform_close_file(int descriptor, const char *path, long (*pause)(void *, long), void *context) {
  struct stat status;
  bool is_slow = fstat(descriptor, &status) == 0 && status.st_nlink == 0 && status.st_size > step_bytes;
  if (is_slow && start_freeing(descriptor, status.st_size, path, pause, context)) return;
  close(descriptor);
  pause(context, 0);
}
