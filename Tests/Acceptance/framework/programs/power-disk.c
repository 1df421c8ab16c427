// power-disk FOLDER: disks in memory whose power can be cut, as the files 0, 1 and 2 of a FUSE file system.
//
// They are meant for loop devices. Each has a volatile cache: what was written since its last flush may be
// lost, so writes past the page cache are at risk too. Commands are written to the file `control`:
//
//   cut N      just before the Nth flush from now, of any disk; from then on every write and flush fails
//   on SEED    the power is back; the seed chooses what is lost of each cache
//
// Reading `control` gives whether the power is off, and the bytes that were lost so far.
#define FUSE_USE_VERSION 31
#include <errno.h>
#include <fuse.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { disk_count = 3, disk_bytes = 1 << 30 };

typedef enum { lose_all, lose_some_writes, lose_some_blocks, lose_some_sectors, lose_nothing } loss;

// A write in the cache, with the bytes that it has replaced.
typedef struct cached_write {
  struct cached_write *earlier;
  size_t offset, size;
  char replaced[];
} cached_write;

typedef struct {
  char *bytes;
  cached_write *newest;
} drive;

static drive disks[disk_count];
static bool is_off;
static long flushes_until_cut, lost_bytes;

static drive *disk_at(const char *path) {
  return path[1] >= '0' && path[1] < '0' + disk_count && !path[2] ? &disks[path[1] - '0'] : NULL;
}

static void empty_cache(drive *disk, loss kind) {
  for (cached_write *write; (write = disk->newest); free(write)) {
    disk->newest = write->earlier;
    size_t step = kind == lose_some_blocks ? 4096 : kind == lose_some_sectors ? 512 : write->size;
    for (size_t done = 0; kind != lose_nothing && done < write->size; done += step) {
      if (kind != lose_all && random() % 2) continue;
      size_t size = write->size - done < step ? write->size - done : step;
      memcpy(disk->bytes + write->offset + done, write->replaced + done, size);
      lost_bytes += size;
    }
  }
}

static int obey(const char *text, size_t size) {
  char command[64];
  unsigned seed;
  snprintf(command, sizeof command, "%.*s", (int)size, text);
  if (sscanf(command, "cut %ld", &flushes_until_cut) == 1) return size;
  if (sscanf(command, "on %u", &seed) != 1 || !is_off) return -EINVAL;
  srandom(seed);
  for (int index = 0; index < disk_count; index++) empty_cache(&disks[index], (seed + index) % lose_nothing);
  is_off = false;
  return size;
}

static int describe(const char *path, struct stat *status, struct fuse_file_info *file) {
  bool is_root = !path[1];
  *status = (struct stat){.st_mode = is_root ? S_IFDIR | 0700 : S_IFREG | 0600, .st_nlink = 1};
  if (disk_at(path)) status->st_size = disk_bytes;
  return is_root || disk_at(path) || !strcmp(path, "/control") ? 0 : -ENOENT;
}

static int open_file(const char *path, struct fuse_file_info *file) {
  file->direct_io = 1;
  return 0;
}

static int read_file(const char *path, char *target, size_t size, off_t offset, struct fuse_file_info *file) {
  drive *disk = disk_at(path);
  if (!disk) return offset > 0 || size < 64 ? 0 : snprintf(target, size, "%d %ld\n", is_off, lost_bytes);
  if (offset + size > disk_bytes) return 0;
  memcpy(target, disk->bytes + offset, size);
  return size;
}

static int write_file(const char *path, const char *source, size_t size, off_t offset,
                      struct fuse_file_info *file) {
  drive *disk = disk_at(path);
  if (!disk) return obey(source, size);
  if (is_off || offset + size > disk_bytes) return -EIO;
  // Zeros over zeros take no memory.
  if (!memcmp(disk->bytes + offset, source, size)) return size;
  cached_write *write = malloc(sizeof *write + size);
  if (!write) return -ENOMEM;
  *write = (cached_write){.earlier = disk->newest, .offset = offset, .size = size};
  memcpy(write->replaced, disk->bytes + offset, size);
  memcpy(disk->bytes + offset, source, size);
  disk->newest = write;
  return size;
}

static int flush_disk(const char *path, int is_data_only, struct fuse_file_info *file) {
  if (!disk_at(path)) return 0;
  if (flushes_until_cut > 0 && --flushes_until_cut == 0) is_off = true;
  if (is_off) return -EIO;
  empty_cache(disk_at(path), lose_nothing);
  return 0;
}

int main(int count, char **arguments) {
  if (count != 2) {
    fputs("usage: power-disk FOLDER\n", stderr);
    return 64;
  }
  for (int index = 0; index < disk_count; index++) {
    if (!(disks[index].bytes = calloc(disk_bytes, 1))) return 1;
  }
  struct fuse_operations operations = {
      .getattr = describe, .open = open_file, .read = read_file, .write = write_file, .fsync = flush_disk};
  // It stays in the foreground, and has one thread.
  char *words[] = {arguments[0], "-f", "-s", arguments[1]};
  return fuse_main(4, words, &operations, NULL);
}
