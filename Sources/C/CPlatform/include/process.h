#pragma once
#include <stdbool.h>
#include <stddef.h>

/// Processors this process may run on; at least 1.
int platform_processor_count(void);

/// The entry `NAME=value` of the environment at this place; NULL behind the last.
const char *platform_environment(size_t index);

/// Opens a file without a name in `directory` for reading and writing; -errno on failure. Its space is
/// freed when the last descriptor closes.
int platform_open_unnamed(const char *directory);

/// Sends a datagram that holds no bytes but a sealed file in memory with these: what systemd's journal takes
/// for entries above the limit of a datagram. 0, or an errno.
int platform_send_as_file(int socket, const void *bytes, size_t count);

/// Whether the process may make these system calls. Otherwise an attempt may kill it.
bool platform_has_mincore(void);
bool platform_has_setpriority(void);

/// Makes this process the parent of every descendant whose own parent ends.
void platform_adopt_orphans(void);

/// Whether an open file is on ZFS.
bool platform_is_on_zfs(int descriptor);

/// Brings pages of a mapped file into memory, and returns false if one cannot be read. Before Linux 5.14 that
/// raises SIGBUS instead, as any read of the map does.
bool platform_populate(void *pages, size_t size);
