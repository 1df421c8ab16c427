"""Watchers of many kinds behind a proxy, while the member restarts.

Each sees its part of the history, whole, once and in order, and is told of no progress that it has not seen. The seed
makes the run; PROXY_SEED tries another.
"""

import os
import random
import threading
import time

import grpc
import pytest

from framework.members.proxies import Proxy, creation
from framework.clients.rpc import Client, message, revision
from framework.members.servers import OURS, REAL, Server, eventually

SEED = int(os.environ.get("PROXY_SEED", "1"))
KEYS = [b"k0", b"k1", b"k2"]


class Reader(threading.Thread):
    """One watcher, which reads slowly at times; `seen` are revisions and keys."""

    def __init__(self, address, number):
        super().__init__(daemon=True)
        self.random = random.Random(SEED * 1000 + number)
        self.client = Client(address, ("reader", number))  # a connection of its own
        self.delay = self.random.random() * 6
        self.start_revision = self.random.choice([0, 0, 1, 1, self.random.randrange(1, 300)])
        self.key, self.range_end = self.random.choice([(b"k", b"l"), (self.random.choice(KEYS), b"")])
        self.ending = threading.Event()
        self.is_created = False
        self.seen = []
        self.problem = None

    def requests(self):
        yield message("WatchRequest")(create_request=creation(
            self.key, range_end=self.range_end, start_revision=self.start_revision))
        while not self.ending.wait(0.3):
            yield message("WatchRequest")(progress_request=message("WatchProgressRequest")())

    def run(self):
        time.sleep(self.delay)
        progress = 0
        self.call = self.client.stream("etcdserverpb.Watch", "Watch", self.requests(), "WatchRequest", "WatchResponse")
        try:
            for answer in self.call:
                if answer.created:
                    self.start_revision = self.start_revision or answer.header.revision + 1
                    self.is_created = True
                elif not answer.events:
                    progress = max(progress, answer.header.revision)
                for event in answer.events:
                    if event.kv.mod_revision <= progress:
                        self.problem = f"revision {event.kv.mod_revision} came behind progress {progress}"
                    self.seen.append((event.kv.mod_revision, event.kv.key))
                    if self.random.random() < 0.01:
                        time.sleep(self.random.random() * 0.3)
        except grpc.RpcError as error:
            if not self.ending.is_set():
                self.problem = error.details()

    def expected(self, history):
        return [
            (revision, key) for revision, key in history
            if revision >= self.start_revision and (self.range_end or key == self.key)]


def write(endpoint, ending):
    chance = random.Random(SEED)
    client = Client(endpoint)
    while not ending.is_set():
        key = chance.choice(KEYS)
        try:
            if chance.random() < 0.1:
                client.kv("DeleteRange", message("DeleteRangeRequest")(key=key), timeout=5)
            else:
                value = b"x" * chance.choice([1, 1, 5000])
                client.kv("Put", message("PutRequest")(key=key, value=value), timeout=5)
        except grpc.RpcError:
            time.sleep(0.05)


def test_every_watcher_sees_its_history():
    with Server(OURS) as server, Proxy(server.start().endpoint) as proxy:
        ending = threading.Event()
        writer = threading.Thread(target=write, args=(server.endpoint, ending), daemon=True)
        writer.start()
        readers = [Reader(proxy.address, number) for number in range(30)]
        for reader in readers:
            reader.start()
        for stop in (server.kill, server.stop, server.kill):
            time.sleep(2)
            stop()
            server.start()
        # What a watcher has to see is known only when it has been created.
        eventually(lambda: all(reader.is_created or reader.problem for reader in readers))
        restarted = revision(server)
        eventually(lambda: revision(server) > restarted + 100)
        ending.set()
        writer.join()
        client = Client(server.endpoint)
        last = [client.kv("Put", message("PutRequest")(key=key, value=b"last")).header.revision for key in KEYS][-1]
        everything = Reader(server.endpoint, -1)
        everything.delay, everything.start_revision, everything.key, everything.range_end = 0, 1, b"k", b"l"
        everything.start()
        eventually(lambda: everything.seen and everything.seen[-1][0] >= last, 60)
        for reader in readers:
            expected = reader.expected(everything.seen)
            eventually(lambda: reader.problem or reader.seen[-1:] >= expected[-1:], 60)
            assert reader.problem is None and reader.seen == expected, f"seed {SEED}: {reader.problem}"
        for reader in [*readers, everything]:
            reader.ending.set()
            reader.call.cancel()


@pytest.fixture
def ending():
    yield (event := threading.Event())
    event.set()


def watch(client, ending, *creations):
    def requests():
        yield from (message("WatchRequest")(create_request=each) for each in creations)
        ending.wait()

    return client.stream("etcdserverpb.Watch", "Watch", requests(), "WatchRequest", "WatchResponse", timeout=60)


@pytest.mark.parametrize("binary", [OURS, REAL], ids=["ours", "etcd"])
def test_what_a_watcher_gets_does_not_depend_on_where_the_others_begin(binary, ending):
    """Watchers of one key begin in the past, now and in the future, in any order. Each gets what a member gives it."""
    chance = random.Random(SEED)

    def put(key):
        return client.kv("Put", message("PutRequest")(key=key)).header.revision

    with Server(binary) as server, Proxy(server.start().endpoint) as proxy:
        client = Client(proxy.address)
        for key in (b"k%d" % number for number in range(20)):
            written, watchers = [put(key)], []
            for _ in range(4):
                start = chance.choice([0, 0, written[0], written[-1] + 1, written[-1] + chance.randrange(2, 8)])
                call = watch(client, ending, creation(key, start_revision=start))
                assert next(call).header.revision == written[-1], f"seed {SEED}"
                watchers.append((call, start or written[-1] + 1))
                written += [put(key) for _ in range(chance.randrange(3))]
            written += [put(key) for _ in range(8)]
            for call, first in watchers:
                seen = []
                while seen[-1:] != written[-1:]:
                    seen += [event.kv.mod_revision for event in next(call).events]
                assert seen == [each for each in written if each >= first], f"seed {SEED}"
                call.cancel()


@pytest.mark.parametrize("binary", [OURS, REAL], ids=["ours", "etcd"])
@pytest.mark.parametrize("start", [0, 4, 9], ids=["now", "at the compaction", "future"])
def test_a_compacted_watcher_takes_no_other_with_it(binary, start, ending):
    """etcd looks at a watcher from the past only every 100 ms, so the second one has joined it by then."""
    with Server(binary) as server, Proxy(server.start().endpoint) as proxy:
        client = Client(proxy.address)
        for _ in range(4):
            client.kv("Put", message("PutRequest")(key=b"other"))
        client.compact(4)
        for key in (b"k%d" % number for number in range(5)):
            creations = [creation(key, start_revision=1, watch_id=1), creation(key, start_revision=start, watch_id=2)]
            call = watch(client, ending, *creations)
            awaited = {(1, True), (2, False)}
            while awaited:
                answer = next(call)
                assert (answer.watch_id, answer.canceled) != (2, True)
                awaited.discard((answer.watch_id, answer.canceled))
            written = [client.kv("Put", message("PutRequest")(key=key)).header.revision for _ in range(4)]
            assert next(call).events[0].kv.mod_revision == max(start, written[0])
            call.cancel()
