// Preloaded by `tools/test full`: the server sees four processors, and so runs four event loops.
// Other tests define another number.
#ifndef PROCESSORS
#define PROCESSORS 4
#endif
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <sched.h>
#include <string.h>

int sched_getaffinity(pid_t process, size_t size, cpu_set_t *set) {
    int (*next)(pid_t, size_t, cpu_set_t *) = dlsym(RTLD_NEXT, "sched_getaffinity");
    int result = next(process, size, set);
    if (result != 0 || strcmp(program_invocation_short_name, "etcd") != 0) return result;
    // A test that confines the server to one processor wants one loop.
    if (CPU_COUNT_S(size, set) == 1) return 0;
    for (int number = 0; CPU_COUNT_S(size, set) < PROCESSORS; number++) CPU_SET_S(number, size, set);
    return 0;
}
