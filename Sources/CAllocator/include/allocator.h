#pragma once

/// The settings of jemalloc, which the daemon uses in the place of glibc's malloc. The variable MALLOC_CONF
/// overrides them.
///
/// Entries of the log outlive the calls between which they were allocated. glibc mixes the two in memory, so
/// that many allocations miss the processor's cache, and it merges freed blocks in pauses of up to 25 ms.
extern const char *malloc_conf;
