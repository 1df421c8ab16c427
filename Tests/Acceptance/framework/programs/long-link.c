// long-link DEVICE MICROSECONDS: hands each packet that is routed into that TUN device back to the kernel, so
// much later. It stands in for netem, which not every kernel has.
#define _GNU_SOURCE
#include <err.h>
#include <fcntl.h>
#include <linux/if.h>
#include <linux/if_tun.h>
#include <poll.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <time.h>
#include <unistd.h>

enum { PACKET_SIZE_MAX = 1500, PACKETS_MAX = 1 << 13, BILLION = 1000000000 };

// All packets are equally late, so they leave in the order in which they came.
static struct packet {
    int64_t due;
    ssize_t size;
    char bytes[PACKET_SIZE_MAX];
} ring[PACKETS_MAX];
static size_t taken, given;

static int64_t nanoseconds(void) {
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (int64_t)now.tv_sec * BILLION + now.tv_nsec;
}

static void take(int device, int64_t delay) {
    for (; taken - given < PACKETS_MAX; taken++) {
        struct packet *packet = &ring[taken % PACKETS_MAX];
        packet->size = read(device, packet->bytes, sizeof packet->bytes);
        if (packet->size <= 0) return;
        packet->due = nanoseconds() + delay;
    }
}

// Returns the nanoseconds until the next packet is due, or a second if there is none.
static int64_t give(int device) {
    for (; given < taken; given++) {
        const struct packet *packet = &ring[given % PACKETS_MAX];
        int64_t left = packet->due - nanoseconds();
        if (left > 0) return left;
        if (write(device, packet->bytes, packet->size) < 0) warn("write");
    }
    return BILLION;
}

int main(int count, char **arguments) {
    if (count != 3) errx(2, "usage: long-link DEVICE MICROSECONDS");
    struct ifreq request = {.ifr_flags = IFF_TUN | IFF_NO_PI};
    (void)snprintf(request.ifr_name, IFNAMSIZ, "%s", arguments[1]);
    int device = open("/dev/net/tun", O_RDWR | O_NONBLOCK);
    if (device < 0 || ioctl(device, TUNSETIFF, &request) != 0) err(1, "%s", arguments[1]);
    int64_t delay = 1000 * strtol(arguments[2], NULL, 10);
    for (;;) {
        take(device, delay);
        int64_t left = give(device);
        struct pollfd arrival = {.fd = device, .events = taken - given < PACKETS_MAX ? POLLIN : 0};
        ppoll(&arrival, 1, &(struct timespec){left / BILLION, left % BILLION}, NULL);
    }
}
