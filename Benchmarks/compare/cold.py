"""What clients get from one member on a cloud volume whose database is not in memory. It needs root."""

import concurrent.futures
import contextlib
import dataclasses
import functools
import random
import statistics
import threading
import time
from collections.abc import Callable, Iterator

from loads import benchmark
from rows import Sheet, at_most, ours_at_most
from run import FLAGS, Options, warm_flags

# The imports above have put the folder of the acceptance tests on the path.
# isort: split
from framework.clients.rpc import Client, message
from framework.host.cloud_volumes import cloud_volume, device_reads
from framework.host.page_cache import evict
from framework.members.servers import Server

RANGE, PUT, TXN, WATCH = (message(f"{name}Request") for name in ("Range", "Put", "Txn", "Watch"))
CALLS, CLIENTS, TXN_RATE, PAGE_KEYS, BYSTANDERS = 5000, 50, 500, 500, 4
BYSTANDER_KEY, TIMEOUT = b"bystander", 600
# Longer than a member puts off a write.
SETTLING_SECONDS = 7


@dataclasses.dataclass
class Sample:
    """Seconds since the start or the eviction, the worst bystander's median in ms, and reads of the disk."""

    healthy: float
    done: float
    bystander: float
    reads: int


class Store:
    """A member that is filled in random order, and the work that clients do on it."""

    def __init__(self, server: Server, keys: int, size: int, calls: int) -> None:
        self.server, self.calls, self.random = server, calls, random.Random(1)
        benchmark(server, "put", "--key-size", 50, "--val-size", size, "--key-space-size", 10**9, "--total", keys,
                  "--conns", 4, "--clients", 100)
        self.value = b""
        self.revisions: dict[bytes, int] = {}
        self.list_all()

    def connect(self) -> Client:
        return Client(self.server.endpoint, ("grpc.use_local_subchannel_pool", 1))

    def list_all(self) -> None:
        client, start, found = self.connect(), b"\0", {}
        while page := client.kv("Range", RANGE(key=start, range_end=b"\0", limit=PAGE_KEYS), timeout=TIMEOUT).kvs:
            found.update({pair.key: pair.mod_revision for pair in page if pair.key != BYSTANDER_KEY})
            start, self.value = page[-1].key + b"\0", self.value or page[0].value
        assert found == (self.revisions or found), "the list differs from what was written"
        self.revisions = found

    def some_keys(self) -> list[bytes]:
        return self.random.sample(list(self.revisions), self.calls)

    def get(self) -> None:
        client = self.connect()
        with concurrent.futures.ThreadPoolExecutor(CLIENTS) as threads:
            assert all(threads.map(lambda key: client.kv("Range", RANGE(key=key)).kvs, self.some_keys()))

    def update(self) -> None:
        """As an apiserver does it, beside a watcher with prev_kv."""
        client, watching, began = self.connect(), self.connect(), time.monotonic()
        request = WATCH(create_request={"key": b"\0", "range_end": b"\0", "prev_kv": True})
        events = watching.stream(
            "etcdserverpb.Watch", "Watch", iter([request]), "WatchRequest", "WatchResponse", TIMEOUT)
        next(events)

        def swap(number: int, key: bytes) -> bool:
            time.sleep(max(0, began + number / TXN_RATE - time.monotonic()))
            compare = {"key": key, "target": "MOD", "mod_revision": self.revisions[key]}
            done = client.kv("Txn", TXN(compare=[compare], success=[{"request_put": PUT(key=key, value=self.value)}]))
            self.revisions[key] = done.header.revision
            return bool(done.succeeded)

        with concurrent.futures.ThreadPoolExecutor(CLIENTS) as threads:
            swaps, seen = threads.map(swap, range(self.calls), self.some_keys()), 0
            while seen < self.calls:
                seen += sum(len(event.prev_kv.value) == len(self.value) for event in next(events).events)
            assert all(swaps)
        events.cancel()

    def compact(self) -> None:
        request = message("CompactionRequest")(revision=max(self.revisions.values()), physical=True)
        self.connect().kv("Compact", request, response="CompactionResponse", timeout=TIMEOUT)


WORKS: dict[str, Callable[[Store], None]] = {
    "a list": Store.list_all, "Gets": Store.get, "watched Txns": Store.update, "a compaction": Store.compact}


@contextlib.contextmanager
def bystanders(store: Store) -> Iterator[list[concurrent.futures.Future[float]]]:
    """Clients that put a small key ten times a second. Each gives the median of its waits, in ms."""
    over = threading.Event()

    def stand_by() -> float:
        client = store.connect()
        waits: list[float] = []
        while not waits or not over.wait(0.1):
            began = time.monotonic()
            client.kv("Put", PUT(key=BYSTANDER_KEY, value=b"v"), timeout=TIMEOUT)
            waits.append(1000 * (time.monotonic() - began))
        return statistics.median(waits)

    with concurrent.futures.ThreadPoolExecutor(BYSTANDERS) as threads:
        try:
            yield [threads.submit(stand_by) for _ in range(BYSTANDERS)]
        finally:
            over.set()


def measure(store: Store, work: Callable[[Store], None], reboots: bool) -> Sample:
    server = store.server
    time.sleep(SETTLING_SECONDS)
    if reboots:
        server.stop()
    evict(server)
    reads, began = device_reads(server.data), time.monotonic()
    if reboots:
        server.start(wait=False).wait_until_healthy(TIMEOUT)
    healthy = time.monotonic() - began
    with bystanders(store) as medians:
        work(store)
        done, reads = time.monotonic() - began, device_reads(server.data) - reads
    return Sample(healthy, done, max(each.result() for each in medians), reads)


def compare(keys: int, size: int, reboots: bool, options: Options, sheet: Sheet) -> None:
    keys, calls = options.count(keys, least=200), options.count(CALLS)
    works = list(WORKS)[:None if reboots else -1]

    def sample(binary: str) -> dict[str, Sample]:
        flags = warm_flags(binary) if reboots else FLAGS
        with cloud_volume() as folder, Server(binary, *flags, data=folder / "m") as server:
            store = Store(server.start(), keys, size, calls)
            return {name: measure(store, WORKS[name], reboots) for name in works}

    rounds = options.samples(options.binaries(), sample, rounds_max=1)
    title = f"{keys:,} values of {size:,} bytes, {'rebooted' if reboots else 'evicted'}"
    command = (f"pages of {PAGE_KEYS} keys; {calls:,} Gets by {CLIENTS} clients; as many Txns, {TXN_RATE} a second"
               + ("; from the start on, with --memory-mlock" if reboots else ""))
    for name in works:
        samples = {kind: [each[name] for each in found] for kind, found in rounds.items()}
        if reboots and name == works[0]:
            sheet.add(f"{title}: healthy", "s", samples, "healthy", command, ours_at_most(1))
        sheet.add(f"{title}: {name}", "s", samples, "done", command, at_most(0.7 if name == works[0] else 1))
        sheet.add(f"{title}: {name}, reads of the disk", "requests", samples, "reads", command)
        sheet.add(f"{title}: {name}, median of a bystander's Put", "ms", samples, "bystander", command,
                  ours_at_most(10))


rebooted = functools.partial(compare, 30_000, 10_000, True)
rebooted_large = functools.partial(compare, 300_000, 10_000, True)
rebooted_small = functools.partial(compare, 300_000, 500, True)
evicted = functools.partial(compare, 10_000, 10_000, False)
evicted_large = functools.partial(compare, 100_000, 10_000, False)
evicted_small = functools.partial(compare, 100_000, 500, False)
