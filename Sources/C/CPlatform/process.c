#define _GNU_SOURCE
#include "process.h"
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/vfs.h>
#include <unistd.h>

int platform_processor_count(void) {
  // The kernel refuses a set that is smaller than its own, which may be larger than glibc's 1024.
  for (int capacity = CPU_SETSIZE; capacity <= 1 << 20; capacity *= 2) {
    cpu_set_t *set = CPU_ALLOC(capacity);
    if (!set) return 1;
    size_t size = CPU_ALLOC_SIZE(capacity);
    int result = sched_getaffinity(0, size, set), error = errno;
    int count = result == 0 ? CPU_COUNT_S(size, set) : 1;
    CPU_FREE(set);
    if (result == 0 || error != EINVAL) return count;
  }
  return 1;
}

const char *platform_environment(size_t index) { return environ ? environ[index] : NULL; }

void platform_adopt_orphans(void) { prctl(PR_SET_CHILD_SUBREAPER, 1UL); }

int platform_open_unnamed(const char *directory) {
  int descriptor = open(directory, O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
  if (descriptor >= 0) return descriptor;
  // Linux before 3.11 answers EISDIR, and a file system without O_TMPFILE EOPNOTSUPP. The file then has a
  // name for a moment, so a crash can leave it behind, but empty.
  if (errno != EISDIR && errno != EOPNOTSUPP) return -errno;
  char path[PATH_MAX];
  if (snprintf(path, sizeof path, "%s/unnamed.XXXXXX", directory) >= (int)sizeof path) return -ENAMETOOLONG;
  descriptor = mkostemp(path, O_CLOEXEC);
  if (descriptor < 0) return -errno;
  if (unlink(path) == 0) return descriptor;
  int error = errno;
  close(descriptor);
  return -error;
}

// The headers of older systems have neither.
enum { ZFS_MAGIC = 0x2fc12fc1, POPULATE_READ = 22 };

bool platform_is_on_zfs(int descriptor) {
  struct statfs system;
  return fstatfs(descriptor, &system) == 0 && system.f_type == ZFS_MAGIC;
}

bool platform_populate(void *pages, size_t size) {
  if (madvise(pages, size, POPULATE_READ) == 0) return true;
  if (errno == EFAULT || errno == ENOMEM || errno == EHWPOISON) return false;
  for (size_t offset = 0; offset < size; offset += getpagesize()) (void)((volatile char *)pages)[offset];
  return true;
}

static int fill_and_seal(int file, const char *bytes, size_t count) {
  while (count > 0) {
    ssize_t written = write(file, bytes, count);
    if (written < 0 && errno == EINTR) continue;
    if (written <= 0) return written < 0 ? errno : ENOSPC;
    bytes += written;
    count -= (size_t)written;
  }
  int seals = F_SEAL_SHRINK | F_SEAL_GROW | F_SEAL_WRITE | F_SEAL_SEAL;
  return fcntl(file, F_ADD_SEALS, seals) == 0 ? 0 : errno;
}

int platform_send_as_file(int socket, const void *bytes, size_t count) {
  int file = memfd_create("journal-entry", MFD_CLOEXEC | MFD_ALLOW_SEALING);
  if (file < 0) return errno;
  int result = fill_and_seal(file, bytes, count);
  if (result == 0) {
    union {
      struct cmsghdr head;
      char bytes[CMSG_SPACE(sizeof file)];
    } control;
    memset(&control, 0, sizeof control);
    struct msghdr message = {.msg_control = &control, .msg_controllen = sizeof control};
    struct cmsghdr *head = CMSG_FIRSTHDR(&message);
    head->cmsg_level = SOL_SOCKET;
    head->cmsg_type = SCM_RIGHTS;
    head->cmsg_len = CMSG_LEN(sizeof file);
    memcpy(CMSG_DATA(head), &file, sizeof file);
    do result = sendmsg(socket, &message, MSG_NOSIGNAL) >= 0 ? 0 : errno;
    while (result == EINTR);
  }
  close(file);
  return result;
}
