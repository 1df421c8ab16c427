#define _GNU_SOURCE
#include "frames.h"

#include <ucontext.h>

typedef struct { uintptr_t instruction, stack, frame; } registers;

static registers registers_of(const ucontext_t *thread) {
#if defined(__x86_64__)
    const greg_t *all = thread->uc_mcontext.gregs;
    return (registers){all[REG_RIP], all[REG_RSP], all[REG_RBP]};
#elif defined(__aarch64__)
    return (registers){thread->uc_mcontext.pc, thread->uc_mcontext.sp, thread->uc_mcontext.regs[29]};
#else
    (void)thread;
    return (registers){0};
#endif
}

uintptr_t interrupted_stack(const void *context) { return registers_of(context).stack; }

// Follows the frame pointers, which Swift keeps. The callers end where those lead out of the stack, or back.
size_t interrupted_frames(const void *context, uintptr_t end, uint64_t *frames, size_t capacity) {
    registers at = registers_of(context);
    size_t count = 0;
    frames[count++] = at.instruction;
    while (count < capacity && at.frame >= at.stack && at.frame % sizeof(uintptr_t) == 0 && at.frame < end &&
           end - at.frame >= 2 * sizeof(uintptr_t)) {
        const uintptr_t *pair = (const uintptr_t *)at.frame;
        if (pair[1] == 0) break;
        frames[count++] = pair[1];
        at.stack = at.frame + 2 * sizeof(uintptr_t);
        at.frame = pair[0];
    }
    return count;
}
