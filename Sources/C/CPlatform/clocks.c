#include "sockets.h"

#include <string.h>
#include <time.h>

static int64_t nanoseconds(clockid_t clock) {
    struct timespec time;
    clock_gettime(clock, &time);
    return (int64_t)time.tv_sec * 1000000000 + time.tv_nsec;
}

int64_t platform_monotonic_ns(void) { return nanoseconds(CLOCK_MONOTONIC); }

int64_t platform_boot_ns(void) { return nanoseconds(CLOCK_BOOTTIME); }

// The program never sets a locale, so the names are English.
void platform_http_date(uint8_t text[29]) {
    time_t now = time(NULL);
    struct tm utc;
    char line[30];
    (void)strftime(line, sizeof line, "%a, %d %b %Y %T GMT", gmtime_r(&now, &utc));
    memcpy(text, line, 29);
}
