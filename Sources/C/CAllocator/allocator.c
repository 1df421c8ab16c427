#include "allocator.h"

// Freed pages are kept for a second, not ten. One thread returns them, so that an idle member does it too.
const char *malloc_conf = "background_thread:true,max_background_threads:1,dirty_decay_ms:1000";
