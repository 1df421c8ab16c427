#include "allocator.h"

#include <jemalloc/jemalloc.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/types.h>

// Freed pages are kept for a second, not ten.
const char *malloc_conf = "max_background_threads:1,dirty_decay_ms:1000";

// Where the kernel gives huge pages to all, each stack and each arena would take 2 MiB at its first byte.
// This runs before the libraries start. Only a static glibc allocates earlier, which takes two such pages.
static void refuse_huge_pages(void) { prctl(PR_SET_THP_DISABLE, 1, 0, 0, 0); }
__attribute__((used, retain, section(".preinit_array")))
static void (*const first_step)(void) = refuse_huge_pages;

static bool is_configured(const char *option) {
    const char *settings = getenv("MALLOC_CONF");
    return settings && strstr(settings, option);
}

void allocator_return_freed_pages(void) {
    if (is_configured("background_thread:")) return;
    bool runs = true;
    if (mallctl("background_thread", NULL, NULL, &runs, sizeof runs) == 0) return;
    // jemalloc would leave the pages to the thread that it has failed to start.
    runs = false;
    mallctl("background_thread", NULL, NULL, &runs, sizeof runs);
    allocator_keep_no_freed_pages();
}

void allocator_keep_no_freed_pages(void) {
    if (is_configured("dirty_decay_ms")) return;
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
