#include "services.h"

#include <arpa/nameser.h>
#include <netdb.h>
#include <resolv.h>

static int number(const unsigned char *bytes) { return bytes[0] << 8 | bytes[1]; }

int platform_find_records(const char *name, bool is_service, platform_service *records, int most) {
    // In an SRV record, priority, weight and port come before the target.
    const int wanted = is_service ? T_SRV : T_PTR, head = is_service ? 6 : 0;
    unsigned char answer[65536];
    int length = res_query(name, C_IN, wanted, answer, sizeof answer);
    if (length < 0) return h_errno == HOST_NOT_FOUND || h_errno == NO_DATA ? 0 : -1;
    if (length > (int)sizeof answer) length = sizeof answer;
    if (length < HFIXEDSZ) return -1;
    const unsigned char *place = answer + HFIXEDSZ, *end = answer + length;
    for (int left = number(answer + 4); left > 0; left--) {  // questions: name, type, class
        int size = dn_skipname(place, end);
        if (size < 0 || end - place < size + 4) return -1;
        place += size + 4;
    }
    int count = 0;
    for (int left = number(answer + 6); left > 0 && count < most; left--) {
        int size = dn_skipname(place, end);  // then type, class, 4 bytes of time, length, data
        if (size < 0 || end - place < size + 10) return -1;
        place += size + 10;
        int type = number(place - 10), data = number(place - 2);
        if (end - place < data) return -1;
        if (type == wanted && data > head) {
            platform_service *record = &records[count];
            record->priority = is_service ? number(place) : 0;
            record->port = is_service ? number(place + 4) : 0;
            if (dn_expand(answer, end, place + head, record->target, sizeof record->target) > 0) count++;
        }
        place += data;
    }
    return count;
}
