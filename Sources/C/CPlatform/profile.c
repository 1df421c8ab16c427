#define _GNU_SOURCE
#include "frames.h"
#include "profile.h"

#include <dirent.h>
#include <elf.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#ifndef sigev_notify_thread_id
#define sigev_notify_thread_id _sigev_un._tid
#endif

enum { THREADS_MAX = 1024, MAPPINGS_MAX = 4096 };

static atomic_int state;  // 0 idle, 1 begun, 2 sampling
static atomic_int inside;  // signal handlers that run now
static atomic_size_t taken;
static platform_sample *samples;
static size_t samples_capacity;
static timer_t timers[THREADS_MAX];
static size_t timer_count;

/// Memory that can be read, for the limits of stacks; sorted.
static struct { uintptr_t start, end; } mappings[MAPPINGS_MAX];
static size_t mapping_count;

static uintptr_t end_of_stack(uintptr_t place) {
    size_t low = 0, high = mapping_count;
    while (low < high) {
        size_t middle = (low + high) / 2;
        if (mappings[middle].end <= place) low = middle + 1;
        else high = middle;
    }
    return low < mapping_count && mappings[low].start <= place ? mappings[low].end : 0;
}

/// Uses nothing that a signal must not.
static void take_sample(int signal, siginfo_t *info, void *context) {
    (void)signal, (void)info;
    atomic_fetch_add(&inside, 1);
    if (atomic_load(&state) == 2) {
        size_t place = atomic_fetch_add(&taken, 1);
        if (place < samples_capacity) {
            uintptr_t end = end_of_stack(interrupted_stack(context));
            samples[place].count =
                interrupted_frames(context, end, samples[place].frames, PLATFORM_FRAMES_MAX);
        }
    }
    atomic_fetch_sub(&inside, 1);
}

static void read_mappings(void) {
    mapping_count = 0;
    FILE *maps = fopen("/proc/self/maps", "re");
    if (!maps) return;
    char line[512];
    unsigned long start, end;
    char rights[5];
    while (mapping_count < MAPPINGS_MAX && fgets(line, sizeof line, maps)) {
        if (sscanf(line, "%lx-%lx %4s", &start, &end, rights) != 3) continue;
        if (rights[0] != 'r' || rights[1] != 'w') continue;
        mappings[mapping_count].start = start;
        mappings[mapping_count++].end = end;
    }
    fclose(maps);
}

/// A timer on a thread's own clock, whose signal that thread gets.
static int add_timer(pid_t thread, int hertz) {
    // Source: linux/posix-timers_types.h, CPUCLOCK_PERTHREAD_MASK and CPUCLOCK_SCHED.
    clockid_t clock = (~(clockid_t)thread << 3) | 6;
    struct sigevent event = {.sigev_notify = SIGEV_THREAD_ID, .sigev_signo = SIGPROF};
    event.sigev_notify_thread_id = thread;
    if (timer_create(clock, &event, &timers[timer_count]) != 0) return -errno;
    long period = 1000000000L / hertz;
    struct itimerspec time = {.it_interval.tv_nsec = period, .it_value.tv_nsec = period};
    timer_settime(timers[timer_count++], 0, &time, NULL);
    return 0;
}

int platform_profile_start(int hertz, size_t capacity) {
    int idle = 0;
    if (!atomic_compare_exchange_strong(&state, &idle, 1)) return -EBUSY;
    void *memory = mmap(
        NULL, capacity * sizeof(platform_sample), PROT_READ | PROT_WRITE,
        MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    if (memory == MAP_FAILED) {
        atomic_store(&state, 0);
        return -ENOMEM;
    }
    samples = memory;
    samples_capacity = capacity;
    atomic_store(&taken, 0);
    read_mappings();
    // It stays: a signal may still be on its way when the timers are gone.
    struct sigaction action = {.sa_sigaction = take_sample, .sa_flags = SA_SIGINFO | SA_RESTART};
    sigaction(SIGPROF, &action, NULL);
    atomic_store(&state, 2);
    int result = -ESRCH;
    timer_count = 0;
    DIR *threads = opendir("/proc/self/task");
    for (struct dirent *each; threads && (each = readdir(threads)) && timer_count < THREADS_MAX;) {
        int added = each->d_name[0] == '.' ? 1 : add_timer(atoi(each->d_name), hertz);
        if (added <= 0 && result != 0) result = added;
    }
    if (threads) closedir(threads);
    if (result != 0) {
        const platform_sample *none;
        platform_profile_stop(&none);
        platform_profile_release();
    }
    return result;
}

size_t platform_profile_stop(const platform_sample **result) {
    for (size_t index = 0; index < timer_count; index++) timer_delete(timers[index]);
    timer_count = 0;
    atomic_store(&state, 1);
    while (atomic_load(&inside) > 0) {}
    size_t count = atomic_load(&taken);
    *result = samples;
    return count < samples_capacity ? count : samples_capacity;
}

void platform_profile_release(void) {
    munmap(samples, samples_capacity * sizeof(platform_sample));
    samples = NULL;
    atomic_store(&state, 0);
}

typedef struct elf_file { const char *bytes; size_t size; } elf_file;

/// Part of a file, or NULL where it ends before.
static const void *part(elf_file file, uint64_t offset, uint64_t size) {
    return offset <= file.size && size <= file.size - offset ? file.bytes + offset : NULL;
}

/// Where a symbol's value lies in the file; UINT64_MAX: nowhere.
static uint64_t offset_of(const Elf64_Phdr *segments, size_t count, uint64_t address) {
    for (size_t index = 0; index < count; index++) {
        const Elf64_Phdr *segment = &segments[index];
        if (segment->p_type != PT_LOAD || address < segment->p_vaddr) continue;
        uint64_t distance = address - segment->p_vaddr;
        if (distance < segment->p_filesz) return segment->p_offset + distance;
    }
    return UINT64_MAX;
}

static void find_functions(
    elf_file file, const uint64_t *offsets, size_t count, void *context,
    void (*found)(void *context, size_t index, const char *name)) {
    const Elf64_Ehdr *head = part(file, 0, sizeof *head);
    if (!head || memcmp(head->e_ident, ELFMAG, SELFMAG) != 0 || head->e_ident[EI_CLASS] != ELFCLASS64) return;
    const Elf64_Phdr *segments = part(file, head->e_phoff, (uint64_t)head->e_phnum * sizeof *segments);
    const Elf64_Shdr *sections = part(file, head->e_shoff, (uint64_t)head->e_shnum * sizeof *sections);
    if (!segments || !sections) return;
    const Elf64_Shdr *table = NULL;
    for (size_t index = 0; index < head->e_shnum; index++) {
        if (sections[index].sh_type == SHT_SYMTAB || (!table && sections[index].sh_type == SHT_DYNSYM))
            table = &sections[index];
    }
    if (!table || table->sh_link >= head->e_shnum) return;
    const Elf64_Sym *symbols = part(file, table->sh_offset, table->sh_size);
    const Elf64_Shdr *names = &sections[table->sh_link];
    const char *texts = part(file, names->sh_offset, names->sh_size);
    if (!symbols || !texts || names->sh_size == 0 || texts[names->sh_size - 1] != 0) return;
    uint8_t *is_named = calloc(count, 1);
    for (size_t index = 0; is_named && index < table->sh_size / sizeof *symbols; index++) {
        const Elf64_Sym *symbol = &symbols[index];
        if (ELF64_ST_TYPE(symbol->st_info) != STT_FUNC || symbol->st_size == 0) continue;
        if (symbol->st_name >= names->sh_size) continue;
        uint64_t start = offset_of(segments, head->e_phnum, symbol->st_value);
        if (start == UINT64_MAX) continue;
        size_t low = 0, high = count;
        while (low < high) {
            size_t middle = (low + high) / 2;
            if (offsets[middle] < start) low = middle + 1;
            else high = middle;
        }
        for (; low < count && offsets[low] - start < symbol->st_size; low++) {
            if (!is_named[low]) found(context, low, texts + symbol->st_name);
            is_named[low] = 1;
        }
    }
    free(is_named);
}

void platform_find_functions(
    const char *path, const uint64_t *offsets, size_t count, void *context,
    void (*found)(void *context, size_t index, const char *name)) {
    int descriptor = open(path, O_RDONLY | O_CLOEXEC);
    if (descriptor < 0) return;
    struct stat status;
    if (fstat(descriptor, &status) == 0 && status.st_size > 0) {
        void *bytes = mmap(NULL, (size_t)status.st_size, PROT_READ, MAP_PRIVATE, descriptor, 0);
        if (bytes != MAP_FAILED) {
            find_functions((elf_file){bytes, (size_t)status.st_size}, offsets, count, context, found);
            munmap(bytes, (size_t)status.st_size);
        }
    }
    close(descriptor);
}
