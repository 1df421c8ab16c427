// Lets threads start under Docker before 20.10.10, whose seccomp profile answers every system call that it
// does not know with EPERM. glibc since 2.34 tries clone3 first, and goes on to clone only after ENOSYS.
//
// So the process adds a filter that refuses clone3 with that error instead: of two filters that both refuse
// a call, the later one chooses the error (seccomp(2)). A filter cannot allow anything that was forbidden.
#define _GNU_SOURCE
#include <errno.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <stddef.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#if defined(SYS_clone3) && __GLIBC__ == 2 && __GLIBC_MINOR__ >= 34

__attribute__((constructor)) static void make_glibc_avoid_a_refused_clone3(void) {
    // Where the call is allowed, these arguments give EINVAL.
    if (syscall(SYS_clone3, NULL, 0) != -1 || errno != EPERM) return;
    // The call has the same number on amd64, arm64 and their relatives of 32 bits.
    struct sock_filter instructions[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_clone3, 0, 1),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | ENOSYS),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
    };
    struct sock_fprog filter = {.len = sizeof instructions / sizeof *instructions, .filter = instructions};
    // Without privileges a filter needs this first. If either fails, so does the first thread, with a
    // message.
    if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0) prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter);
}

#endif
