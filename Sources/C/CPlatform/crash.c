// The last line of a process that a signal ends. The thread may hold any lock, and its stack may be full. So
// the handler runs on a stack of its own, allocates nothing, and writes once.
#define _GNU_SOURCE
#include "crash.h"
#include "frames.h"

#include <link.h>
#include <poll.h>
#include <signal.h>
#include <stdbool.h>
#include <string.h>
#include <unistd.h>

// The kernel saves all registers there, which take up to 11 KiB.
enum { SECOND_STACK_SIZE = 64 << 10, FRAMES_MAX = 32 };

static const struct { int number; const char *name; } fatal_signals[] = {
    {SIGSEGV, "SIGSEGV"}, {SIGBUS, "SIGBUS"},   {SIGILL, "SIGILL"}, {SIGTRAP, "SIGTRAP"},
    {SIGFPE, "SIGFPE"},   {SIGABRT, "SIGABRT"}, {SIGSYS, "SIGSYS"},
};
enum { SIGNAL_COUNT = sizeof fatal_signals / sizeof *fatal_signals };

extern void *__libc_stack_end;

static bool is_reporting;
static char built_from[48];
/// What the loader has added to the addresses in the program's file.
static uintptr_t load_bias;
static _Thread_local const char *thread_name;
static _Thread_local uintptr_t stack_end;

typedef struct { char bytes[1024]; size_t size; } line;

static void put(line *text, const char *part) {
    while (*part && text->size < sizeof text->bytes) text->bytes[text->size++] = *part++;
}

static void put_address(line *text, uint64_t address) {
    char digits[20] = {0}, *first = digits + sizeof digits - 1;
    do *--first = "0123456789abcdef"[address % 16];
    while (address /= 16);
    put(text, "0x");
    put(text, first);
}

static void report(int number, void *context) {
    line text = {.size = 0};
    put(&text, "{\"level\":\"fatal\",\"msg\":\"crashed; please report this line\",\"signal\":\"");
    for (size_t index = 0; index < SIGNAL_COUNT; index++) {
        if (fatal_signals[index].number == number) put(&text, fatal_signals[index].name);
    }
    put(&text, "\",\"thread\":\"");
    put(&text, thread_name ? thread_name : "unknown");
    put(&text, "\",\"commit\":\"");
    put(&text, built_from);
    put(&text, "\",\"addresses\":\"");
    uint64_t frames[FRAMES_MAX];
    size_t count = interrupted_frames(context, stack_end, frames, FRAMES_MAX);
    for (size_t index = 0; index < count; index++) {
        if (index > 0) put(&text, " ");
        // A return address may be the first of the next function. The byte before it belongs to the call.
        put_address(&text, frames[index] - load_bias - (index > 0));
    }
    put(&text, "\"}\n");
    // A pipe that nobody reads must not keep a crashed member alive.
    struct pollfd output = {.fd = STDERR_FILENO, .events = POLLOUT};
    if (poll(&output, 1, 1000) == 1 && output.revents == POLLOUT)
        (void)!write(output.fd, text.bytes, text.size);
}

static bool is_fault(int number, const siginfo_t *information) {
    return information->si_code > 0 && (number == SIGSEGV || number == SIGBUS || number == SIGILL);
}

static void quit(int number) { _exit(128 + number); }

void platform_crash(int number, siginfo_t *information, void *context) {
    if (is_reporting) report(number, context);
    // Process 1 has no default actions. Only a fault that comes again still ends it.
    if (getpid() == 1 && !is_fault(number, information)) _exit(128 + number);
    // The signal arrives when the handler returns, so a core dump shows the thread as it was.
    (void)signal(number, SIG_DFL);
    (void)raise(number);
}

/// The first object is the program.
static int note_load_bias(struct dl_phdr_info *object, size_t size, void *context) {
    (void)size, (void)context;
    load_bias = object->dlpi_addr;
    return 1;
}

void platform_report_crashes(const char *commit) {
    static char second_stack[SECOND_STACK_SIZE];
    strncpy(built_from, commit, sizeof built_from - 1);
    dl_iterate_phdr(note_load_bias, NULL);
    thread_name = "main";
    stack_end = (uintptr_t)__libc_stack_end;
    is_reporting = true;
    sigaltstack(&(stack_t){.ss_sp = second_stack, .ss_size = sizeof second_stack}, NULL);
    struct sigaction action = {.sa_sigaction = platform_crash, .sa_flags = SA_SIGINFO | SA_ONSTACK};
    for (size_t index = 0; index < SIGNAL_COUNT; index++)
        sigaction(fatal_signals[index].number, &action, NULL);
    if (getpid() == 1) (void)signal(SIGQUIT, quit);
}

void run_reporting_crashes(const char *name, void (*body)(void *), void *context) {
    if (!is_reporting) return body(context);
    // The oldest part of the thread's own stack is never reached by an overflow, and needs no freeing.
    char second_stack[SECOND_STACK_SIZE];
    stack_t former = {.ss_flags = SS_DISABLE};
    thread_name = name;
    stack_end = (uintptr_t)second_stack;
    sigaltstack(&(stack_t){.ss_sp = second_stack, .ss_size = sizeof second_stack}, &former);
    body(context);
    sigaltstack(&former, NULL);
    thread_name = NULL;
}
