// System calls that only make the server faster, and for which a seccomp filter may kill it: systemd's
// @system-service lacks mincore, and many units take @resources away too. A process cannot read its filter or
// survive that signal, so a child makes each call first.
#define _GNU_SOURCE
#include "process.h"
#include <errno.h>
#include <pthread.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

static pthread_once_t once = PTHREAD_ONCE_INIT;
static bool has_mincore, has_setpriority;

static bool try_mincore(void) {
  unsigned char flag;
  return mincore((void *)((size_t)&flag & -(size_t)getpagesize()), 1, &flag) == 0;
}

static bool try_setpriority(void) { return setpriority(PRIO_PROCESS, 0, getpriority(PRIO_PROCESS, 0)) == 0; }

static bool succeeds(bool (*call)(void)) {
  if (prctl(PR_GET_SECCOMP) == 0) return call();
  // An exit status would be lost if the process was started with SIGCHLD ignored.
  bool *shared = mmap(NULL, sizeof *shared, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  if (shared == MAP_FAILED) return false;
  pid_t child = fork();
  if (child == 0) {
    // Its death is to leave no core dump.
    prctl(PR_SET_DUMPABLE, 0);
    *shared = call();
    _exit(0);
  }
  while (child > 0 && waitpid(child, NULL, 0) < 0 && errno == EINTR) {}
  bool result = *shared;
  munmap(shared, sizeof *shared);
  return result;
}

// Both are tried when the database is opened, while the process is small and quick to fork.
static void try_all(void) {
  has_mincore = succeeds(try_mincore);
  has_setpriority = succeeds(try_setpriority);
}

bool platform_has_mincore(void) {
  pthread_once(&once, try_all);
  return has_mincore;
}

bool platform_has_setpriority(void) {
  pthread_once(&once, try_all);
  return has_setpriority;
}
