#include "allocator.h"

// One thread returns freed memory to the kernel within a second, also while the member is idle.
const char *malloc_conf = "background_thread:true,max_background_threads:1,dirty_decay_ms:1000";
