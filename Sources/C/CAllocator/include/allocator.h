#pragma once

/// The settings of jemalloc, which the daemon uses in the place of glibc's malloc. The variable MALLOC_CONF
/// overrides them.
///
/// glibc's malloc is slower with a thousand calls in flight, and after a compaction it merges the freed
/// blocks in one pause of up to 25 ms.
extern const char *malloc_conf;

/// Has freed pages returned to the kernel at once from now on, unless MALLOC_CONF says how long to keep them.
void allocator_keep_no_freed_pages(void);
