#pragma once
#include <stdbool.h>
#include <stdint.h>

/// A DNS record that leads to another name: SRV (RFC 2782), or PTR, which has only the target.
typedef struct {
    uint16_t priority, port;
    /// Without the dot at its end.
    char target[256];
} platform_service;

/// Asks the name servers of the system for the SRV or PTR records of exactly `name`. Answers how many were
/// filled in, at most `most`, 0 for a name that has none, or -1 when no server gave an answer.
int platform_find_records(const char *name, bool is_service, platform_service *records, int most);
