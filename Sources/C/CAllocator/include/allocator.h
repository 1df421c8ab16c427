#pragma once

/// The settings of jemalloc, which the daemon uses in the place of glibc's malloc. The variable MALLOC_CONF
/// overrides them.
///
/// glibc's malloc is slower with a thousand calls in flight, and after a compaction it merges the freed
/// blocks in one pause of up to 25 ms.
extern const char *malloc_conf;
