#pragma once
#include <signal.h>

/// From now on a fatal signal writes one line of JSON to the standard error before it ends the process: the
/// signal, the thread, `commit`, and the addresses of the calls. The main thread has to call it, before it
/// starts another.
void platform_report_crashes(const char *commit);

/// Does that for a signal that another handler has received. The arguments are those of that handler.
void platform_crash(int number, siginfo_t *information, void *context);
