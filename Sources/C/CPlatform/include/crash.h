#pragma once

/// From now on a fatal signal writes one line of JSON to the standard error before it ends the process: the
/// signal, the thread, `commit`, and the addresses of the calls. The main thread has to call it, before it
/// starts another.
void platform_report_crashes(const char *commit);

/// Does that for a signal that another handler has received. `context` is the handler's third argument.
void platform_crash(int number, void *context);
