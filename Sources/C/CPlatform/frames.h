#pragma once
#include <stddef.h>
#include <stdint.h>

/// The stack pointer of the thread that a signal has interrupted.
uintptr_t interrupted_stack(const void *context);

/// Stores the interrupted instruction and then its callers, and returns how many that are. `end` is the end
/// of the thread's stack. A signal handler may call it.
size_t interrupted_frames(const void *context, uintptr_t end, uint64_t *frames, size_t capacity);

/// Runs the body of a thread, with a second stack on which its crash can be reported.
void run_reporting_crashes(const char *name, void (*body)(void *), void *context);
