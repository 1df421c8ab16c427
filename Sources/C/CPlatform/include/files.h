#pragma once
#include <stdbool.h>
#include <stdint.h>

// File calls that Swift cannot make by itself (variadic, or hidden behind _GNU_SOURCE).
// Each returns 0, or the errno of the failure; a call broken by a signal is made again.

/// Gives the file `size` bytes of blocks, growing it when it is shorter (fallocate).
int platform_allocate(int descriptor, uint64_t size);

/// Writes of this open file description go past the page cache (O_DIRECT), or through it again. EINVAL from
/// a file system that has no such writes, EALREADY when nothing had to change.
int platform_bypass_cache(int descriptor, bool bypass);

/// The smallest write that the device of a file does without reading first, in bytes; 0 if that is unknown.
unsigned platform_smallest_write(int descriptor);

/// Begins writing the dirty pages of a range to the disk and does not wait (sync_file_range).
int platform_start_writeback(int descriptor, uint64_t offset, uint64_t size);

/// Exclusive lock of the whole file, kept by the open file description (F_OFD_SETLK; flock where the
/// kernel has no such lock). EWOULDBLOCK when someone else holds it.
int platform_lock_exclusively(int descriptor);

/// Gives that lock up, even while a child between fork and exec holds the descriptor too; without a lock it
/// does nothing.
void platform_unlock(int descriptor);

/// close(2), but a large file that has no name any more is given to a thread that frees it a MiB at a time.
/// To free 64 MB at once takes 10 ms, and on a disk mounted with `discard` every sync waits 50 ms for it.
///
/// `path` is the name that the file has or had; empty if it never had one. The file stays whole for anyone
/// else who has opened it, but `descriptor` must have no duplicate.
void platform_close_file(int descriptor, const char *path);

/// open(2) with O_CLOEXEC. The descriptor, or the negated errno. With O_RDONLY alone the owner of a file
/// leaves its time of access as it is, so that reading writes nothing.
int platform_open(const char *path, int flags, unsigned permissions);
