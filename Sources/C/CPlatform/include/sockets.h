#pragma once
#include <stddef.h>
#include <stdint.h>

// Sockets, epoll, eventfd, threads and the monotonic clock. Every function answers a value >= 0 or a
// negated errno, retries EINTR itself, and never touches the caller's errno.

/// One readiness report; `data` is what was handed to platform_epoll_add.
typedef struct {
    uint64_t data;
    uint32_t events;
} platform_event;

/// An endpoint: family 4 or 6 (network-order bytes and a port), or 1 for a unix socket.
typedef struct {
    /// The interface of a link-local IPv6 address; 0 for others.
    uint32_t zone;
    uint8_t bytes[16];
    uint16_t port;
    uint8_t family;
} platform_address;

enum {
    PLATFORM_READABLE = 1u << 0,
    PLATFORM_WRITABLE = 1u << 1,
    PLATFORM_HANGUP = 1u << 2,
};

/// How platform_listen_tcp failed: which call named the error.
typedef struct {
    const char *call;
    int resolution;
} platform_listen_failure;

int platform_epoll_create(void);
/// Edge-triggered for reading, writing and hang-up: one registration for a connection's whole life.
int platform_epoll_add_connection(int epoll, int descriptor, uint64_t data);
/// Level-triggered and exclusive, so that one of the loops sharing a listener wakes for a connection.
int platform_epoll_add_listener(int epoll, int descriptor, uint64_t data);
/// Edge-triggered for reading: an eventfd never needs to be read.
int platform_epoll_add_eventfd(int epoll, int descriptor, uint64_t data);
int platform_epoll_remove(int epoll, int descriptor);
/// Waits at most timeout_ms (-1: for ever); answers how many events were written.
int platform_epoll_wait(int epoll, platform_event *events, int capacity, int timeout_ms);
/// The same with nanoseconds (0 ... 2000000000); before Linux 5.11 it returns up to a millisecond too early.
int platform_epoll_wait_ns(int epoll, platform_event *events, int capacity, int64_t timeout_ns);
/// From now on the kernel wakes this thread from such a wait at its time, and not up to 50 us after it.
int platform_sleep_precisely(void);

int platform_eventfd_create(void);
int platform_eventfd_ring(int descriptor);

/// Resolves host (NULL: every address) and listens; IPv4 is preferred, a wildcard listens on both.
int platform_listen_tcp(const char *host, uint16_t port, int reuse_port, int backlog,
                        platform_listen_failure *failure);
/// A file left by a listener that is gone is replaced; one that somebody listens on, or that is no socket,
/// is not.
int platform_listen_unix(const char *path, int backlog, platform_listen_failure *failure);
/// The address a socket is bound to.
int platform_local_address(int descriptor, platform_address *local);
/// Non-blocking, close-on-exec, TCP_NODELAY and TCP keep-alive (15 s, as Go sets it).
int platform_accept(int listener, platform_address *peer);
/// Reads a numeric address ("10.0.0.1", "::1"); 0, or -EINVAL for a name.
int platform_parse_address(const char *host, uint16_t port, platform_address *address);
/// Looks a name up (blocking) and answers how many addresses were written; *resolution tells getaddrinfo's
/// error where the result is negative.
int platform_resolve(const char *host, uint16_t port, platform_address *found, int capacity,
                     int *resolution);
/// Begins to connect without waiting: a descriptor with the options of platform_accept, whose
/// platform_connect_result is known once it is writable.
/// It leaves from the address of `local`, whose port does not matter, if that is of the same family.
int platform_connect_start(const platform_address *peer, const platform_address *local);
/// The same to the socket file at `path`.
int platform_connect_unix(const char *path);
/// 0 when connected, or why not. A socket that met itself (it was given the very port it dials, where
/// nobody listens) counts as refused.
int platform_connect_result(int descriptor);
/// A blocking connect to 127.0.0.1, answered as a non-blocking socket.
int platform_connect_loopback(uint16_t port);

int64_t platform_read(int descriptor, void *bytes, size_t count);
/// MSG_NOSIGNAL: a closed peer is -EPIPE, never SIGPIPE.
int64_t platform_write(int descriptor, const void *bytes, size_t count);
/// A pipe that never blocks, and that holds `size` bytes if the system allows so many.
int platform_pipe(int ends[2], int size);
/// Moves bytes between a socket and a pipe. A closed peer raises SIGPIPE.
int64_t platform_splice(int from, int to, size_t count);
/// The written bytes that the peer has not acknowledged.
int platform_unacknowledged_bytes(int descriptor);
int platform_shutdown_write(int descriptor);
void platform_close(int descriptor);
void platform_remove_file(const char *path);

int64_t platform_monotonic_ns(void);
/// The same, but it goes on while the machine is suspended.
int64_t platform_boot_ns(void);
/// The soft limit of open descriptors, after raising it to the hard limit. As in etcd, there is none if a
/// sandbox does not tell it.
int64_t platform_descriptor_limit(void);
/// The text of an errno, in the lower-case form Go prints ("address already in use").
const char *platform_error_text(int error);
const char *platform_resolution_text(int error);

/// Starts a joinable thread of 8 MiB stack; answers 0 and its handle.
int platform_thread_start(const char *name, void (*body)(void *), void *context, uint64_t *handle);
void platform_thread_join(uint64_t handle);
/// 1 if the calling thread has waited for the disk in a page fault since its last call, else 0.
int platform_thread_has_faulted(void);
/// Makes the calling thread nicer than the main thread by `steps`. Beside a thread that is always busy, five
/// steps leave it a quarter of a processor. Alone it still gets all of it.
void platform_thread_stand_back(int steps);
/// Lets threads run that wait for this processor. On a kernel without preemption they would wait up to 4 ms.
void platform_thread_yield(void);
/// Sleeps if the 32 bits at `word` are `expected`, until a wake, a signal or timeout_ns (-1: for ever).
void platform_futex_wait(const void *word, uint32_t expected, int64_t timeout_ns);
/// Wakes one thread of this process that sleeps on `word`.
void platform_futex_wake(const void *word);

/// Lets a thread end by itself.
void platform_thread_detach(uint64_t handle);

/// 1 when `count` bytes are the same (memcmp, without its order).
int platform_bytes_equal(const void *left, const void *right, size_t count);
/// The time of day as HTTP writes it (`Sun, 06 Nov 1994 08:49:37 GMT`, 29 bytes), not terminated.
void platform_http_date(uint8_t text[29]);
