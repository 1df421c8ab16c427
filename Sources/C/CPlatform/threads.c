#define _GNU_SOURCE
#include "frames.h"
#include "process.h"
#include "sockets.h"

#include <linux/futex.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

typedef struct {
    void (*body)(void *);
    void *context;
    char name[16];
} start;

static void *run(void *argument) {
    start begun = *(start *)argument;
    free(argument);
    pthread_setname_np(pthread_self(), begun.name);
    run_reporting_crashes(begun.name, begun.body, begun.context);
    return NULL;
}

int platform_thread_start(const char *name, void (*body)(void *), void *context, uint64_t *handle) {
    start *argument = malloc(sizeof *argument);
    if (!argument) return -12;
    argument->body = body;
    argument->context = context;
    strncpy(argument->name, name, sizeof argument->name - 1);
    argument->name[sizeof argument->name - 1] = 0;
    pthread_attr_t attributes;
    pthread_attr_init(&attributes);
    pthread_attr_setstacksize(&attributes, 8 << 20);
    pthread_t thread;
    int error = pthread_create(&thread, &attributes, run, argument);
    pthread_attr_destroy(&attributes);
    if (error) {
        free(argument);
        return -error;
    }
    *handle = (uint64_t)thread;
    return 0;
}

void platform_thread_join(uint64_t handle) { pthread_join((pthread_t)handle, NULL); }

void platform_thread_detach(uint64_t handle) { pthread_detach((pthread_t)handle); }

void platform_thread_yield(void) { sched_yield(); }

void platform_futex_wait(const void *word, uint32_t expected, int64_t timeout_ns) {
    struct timespec timeout = {.tv_sec = timeout_ns / 1000000000, .tv_nsec = timeout_ns % 1000000000};
    syscall(SYS_futex, word, FUTEX_WAIT_PRIVATE, expected, timeout_ns < 0 ? NULL : &timeout);
}

void platform_futex_wake(const void *word) { syscall(SYS_futex, word, FUTEX_WAKE_PRIVATE, 1); }

int platform_thread_has_faulted(void) {
    static _Thread_local long faults;
    struct rusage usage = {0};
    getrusage(RUSAGE_THREAD, &usage);
    long before = faults;
    faults = usage.ru_majflt;
    return faults != before;
}

void platform_thread_stand_back(int steps) {
    if (!platform_has_setpriority()) return;
    // On Linux 0 is the calling thread, and the id of the process is its main thread.
    setpriority(PRIO_PROCESS, 0, getpriority(PRIO_PROCESS, (id_t)getpid()) + steps);
}
