// Preloaded into a server, it counts the bytes that are allocated and not freed, in the file $HEAP_COUNTS.
// The blocks still come from jemalloc. A test can also make the server leak through that file.
#include <errno.h>
#include <fcntl.h>
#include <jemalloc/jemalloc.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

typedef struct {
    _Atomic int64_t live;
    // The least value of `live` since the test has last set this.
    _Atomic int64_t lowest;
    // The test raises `leaks_wanted`, and the next allocations lose so many blocks of `leak_size` bytes.
    _Atomic int64_t leak_size, leaks_wanted, leaks_made;
} heap_counts;

static heap_counts early, *counts = &early;

__attribute__((constructor)) static void begin(void) {
    const char *path = getenv("HEAP_COUNTS");
    if (!path) abort();
    int file = open(path, O_RDWR);
    counts = mmap(NULL, sizeof *counts, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
    close(file);
    counts->live = early.live;
}

static void *counted(void *block) {
    if (block) counts->live += sallocx(block, 0);
    return block;
}

static void *allocate(size_t size, int flags) {
    int64_t made = atomic_load(&counts->leaks_made);
    if (made < counts->leaks_wanted && atomic_compare_exchange_strong(&counts->leaks_made, &made, made + 1))
        counted(mallocx(counts->leak_size, 0));
    return counted(mallocx(size ? size : 1, flags));
}

void free(void *block) {
    if (!block) return;
    int64_t size = (int64_t)sallocx(block, 0);
    int64_t live = atomic_fetch_sub(&counts->live, size) - size, lowest = atomic_load(&counts->lowest);
    while (live < lowest && !atomic_compare_exchange_weak(&counts->lowest, &lowest, live)) continue;
    dallocx(block, 0);
}

void *malloc(size_t size) { return allocate(size, 0); }

void *calloc(size_t count, size_t size) {
    return __builtin_mul_overflow(count, size, &size) ? NULL : allocate(size, MALLOCX_ZERO);
}

void *realloc(void *block, size_t size) {
    if (!block) return allocate(size, 0);
    size_t before = sallocx(block, 0);
    void *moved = counted(rallocx(block, size ? size : 1, 0));
    if (moved) counts->live -= before;
    return moved;
}

void *aligned_alloc(size_t alignment, size_t size) { return allocate(size, MALLOCX_ALIGN(alignment)); }

void *memalign(size_t alignment, size_t size) { return allocate(size, MALLOCX_ALIGN(alignment)); }

int posix_memalign(void **block, size_t alignment, size_t size) {
    return (*block = allocate(size, MALLOCX_ALIGN(alignment))) ? 0 : ENOMEM;
}
