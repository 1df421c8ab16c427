#include "allocator.h"

#include <jemalloc/jemalloc.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/types.h>

// Freed pages are kept for a second, not ten. One thread returns them, so that an idle member does it too.
const char *malloc_conf = "background_thread:true,max_background_threads:1,dirty_decay_ms:1000";

void allocator_keep_no_freed_pages(void) {
    const char *settings = getenv("MALLOC_CONF");
    if (settings && strstr(settings, "dirty_decay_ms")) return;
    ssize_t time = 0;
    unsigned count = 0;
    size_t size = sizeof count;
    // This holds for the arenas that no thread has used yet. They refuse the call in the loop.
    mallctl("arenas.dirty_decay_ms", NULL, NULL, &time, sizeof time);
    mallctl("arenas.narenas", &count, &size, NULL, 0);
    for (unsigned arena = 0; arena < count; arena++) {
        char name[48];
        snprintf(name, sizeof name, "arena.%u.dirty_decay_ms", arena);
        mallctl(name, NULL, NULL, &time, sizeof time);
    }
}
