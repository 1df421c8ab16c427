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
