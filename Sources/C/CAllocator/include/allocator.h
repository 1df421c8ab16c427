#pragma once

/// The settings of jemalloc, which the daemon uses in the place of glibc's malloc. The variable MALLOC_CONF
/// overrides them.
///
/// glibc's malloc is slower with a thousand calls in flight, and after a compaction it merges the freed
/// blocks in one pause of up to 25 ms.
extern const char *malloc_conf;

/// Starts the thread that returns freed pages, so that an idle member does that too. If there can be no such
/// thread, no freed pages are kept. jemalloc itself would try before glibc is ready for it under some
/// sandboxes.
void allocator_return_freed_pages(void);

/// Has freed pages returned to the kernel at once from now on, unless MALLOC_CONF says how long to keep them.
void allocator_keep_no_freed_pages(void);
