"""What a Put costs three members: sleeps of threads, system calls, messages, and copies of its value.

A library loaded before the members' own counts the calls and the bytes. `pytest -s` prints the counts.
"""

import collections
import os
import pathlib
import queue
import re
import statistics
import struct
import subprocess
import time

import pytest

from framework.clients.rpc import message
from framework.members.clusters import Cluster
from framework.members.servers import eventually

SHIM = """
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <stddef.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
enum { CALLS, SENDS, COPIED, FILLED };
static long early[4], *counts = early;
__attribute__((constructor)) static void begin(void) {
    counts = mmap(0, sizeof early, PROT_READ | PROT_WRITE, MAP_SHARED, open(getenv("COUNTS"), O_RDWR | O_CLOEXEC), 0);
}
static void add(int what, long count) { __atomic_fetch_add(&counts[what], count, __ATOMIC_RELAXED); }
#define COUNTED(name, isSend) long name(long a, long b, long c, long d, long e, long f, long g) { \\
    static long (*next)(long, long, long, long, long, long, long); \\
    if (!next) next = dlsym(RTLD_NEXT, #name); \\
    add(CALLS, 1), add(SENDS, isSend); \\
    return next(a, b, c, d, e, f, g); }
COUNTED(syscall, a == SYS_sendto) COUNTED(epoll_wait, 0) COUNTED(write, 0) COUNTED(pwrite, 0) COUNTED(fdatasync, 0)
void *__memmove_chk(void *, const void *, size_t, size_t), *__memset_chk(void *, int, size_t, size_t);
void *memmove(void *to, const void *from, size_t size) {
    if (size >= 1024) add(COPIED, size);
    return __memmove_chk(to, from, size, size);
}
void *memcpy(void *to, const void *from, size_t size) { return memmove(to, from, size); }
void *memset(void *to, int byte, size_t size) {
    if (size >= 1024) add(FILLED, size);
    return __memset_chk(to, byte, size, size);
}
"""
# The threads that a Put may cross. How often the journal thread sleeps depends on the file system.
THREADS = ("loop", "replica", "peers", "apply")
# What ticks, heartbeats and flushes may add to a count of one member in a second.
BACKGROUND = {"sleeps": 200, "calls": 1000, "sends": 40}


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    folder = tmp_path_factory.mktemp("counts")
    (folder / "shim.c").write_text(SHIM)
    subprocess.run(
        ["cc", "-shared", "-fPIC", "-fno-builtin", "-o", folder / "shim.so", folder / "shim.c", "-ldl"], check=True)
    members = Cluster("--log-level=warn", "--election-timeout=3000")
    for each in members.members:
        (folder / each.name).write_bytes(bytes(32))
        each.environment = {"LD_PRELOAD": str(folder / "shim.so"), "COUNTS": str(folder / each.name)}
    with members:
        yield members


def counts(member):
    numbers = struct.unpack("4q", pathlib.Path(member.environment["COUNTS"]).read_bytes())
    found = collections.Counter(dict(zip(("calls", "sends", "copied", "filled"), numbers, strict=True)))
    for task in pathlib.Path(f"/proc/{member.process.pid}/task").iterdir():
        try:
            status = (task / "status").read_text()
        except OSError:  # the thread has ended
            continue
        name = re.match(r"Name:\s*([a-z]*)", status)[1]
        sleeps = int(re.search(r"^voluntary_ctxt_switches:\s*(\d+)", status, re.MULTILINE)[1])
        if name in (*THREADS, "journal"):
            found[name] += sleeps
        if name in THREADS:
            found["sleeps"] += sleeps
    return found


def put(client, value=b"v"):
    return client.kv("Put", message("PutRequest")(key=b"k", value=value)).header.revision


def costs(cluster, number, size, through=0):
    """Makes so many Puts, one after the other. Returns the counts for one Put, the leader's first, and the seconds."""
    members = [cluster.leader(), *cluster.followers()]
    client, value = members[through].client(), os.urandom(size)
    put(client)
    before, began = [counts(each) for each in members], time.monotonic()
    revision = [put(client, value) for _ in range(number)][-1]
    client.close()
    eventually(lambda: all(each.status().header.revision >= revision for each in members))
    spent = [counts(each) - earlier for each, earlier in zip(members, before, strict=True)]
    each_put = [collections.Counter({name: count / number for name, count in each.items()}) for each in spent]
    for each in each_put:
        print({name: round(count, 2) for name, count in each.items()})
    return each_put, (time.monotonic() - began) / number


@pytest.mark.parametrize("through", [0, 1], ids=["leader", "follower"])
def test_a_put_needs_few_messages_sleeps_and_system_calls(cluster, through):
    members, seconds = costs(cluster, 300, 4096, through)
    # The Puts of a loaded machine come too seldom for an append to carry the commit of the one before.
    most = {"sends": 8.2 + through, "sleeps": 20 + 2 * through, "calls": 56 + 8 * through}
    for name, limit in most.items():
        assert sum(each[name] for each in members) <= limit + 3 * BACKGROUND[name] * seconds, name


def test_a_large_value_is_copied_only_to_be_received_logged_sent_and_stored(cluster):
    size = 1 << 20
    leader, *followers = (each["copied"] / size for each in costs(cluster, 20, size)[0])
    # The last values may not be in the database yet.
    assert 4 <= leader <= 8
    assert all(2 <= each <= 5 for each in followers)
    cluster.assert_equal_hashes()


@pytest.mark.timed
def test_a_watch_on_a_follower_does_not_wait_for_a_heartbeat_after_the_last_of_many_puts(cluster):
    writer, watcher, requests = cluster.leader().client(), cluster.followers()[0].client(), queue.Queue()
    requests.put(message("WatchRequest")(create_request=message("WatchCreateRequest")(key=b"k")))
    stream = watcher.stream(
        "etcdserverpb.Watch", "Watch", iter(requests.get, None), "WatchRequest", "WatchResponse", timeout=60)
    assert next(stream).created
    waits = []
    for _ in range(15):
        revision = [put(writer) for _ in range(5)][-1]
        answered = time.monotonic()
        while next(stream).events[-1].kv.mod_revision < revision:
            pass
        waits.append(time.monotonic() - answered)
    requests.put(None)
    writer.close()
    watcher.close()
    # Heartbeats come every 100 ms.
    assert statistics.median(waits) < 0.03
