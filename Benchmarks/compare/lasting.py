"""Puts that go on for many periods of compaction: whether memory and files settle, and at which rate."""

import contextlib
import dataclasses
import operator
import pathlib
import subprocess
import threading
import typing
from collections.abc import Callable, Iterator

import grpc

from loads import Call, Report, benchmark, benchmark_text
from rows import Sheet, Target, at_least, at_most, ours_at_most
from run import FLAGS, Options, metric

# The imports above have put the folder of the acceptance tests on the path.
# isort: split
from framework.rpc import Client, message
from framework.servers import Server

# The second is as kubeadm sets it.
LASTING_FLAGS = [*FLAGS, f"--quota-backend-bytes={32 << 30}", "--snapshot-count=10000"]
SATURATED_SECONDS = 600


@dataclasses.dataclass
class Load:
    """`rate` is in Puts a second, or 0 for as many as go. `period` is the seconds between two compactions."""

    rate: int
    value_size: int
    keys: int
    period: int

    def scaled(self, options: Options) -> "Load":
        rate = self.rate and options.count(self.rate, least=10)
        return Load(rate, self.value_size, options.count(self.keys), options.seconds(self.period))

    def puts(self, *more: object) -> list[object]:
        return [
            "put", "--conns", 6, "--clients", 1000 if self.value_size < 5000 else 200, "--key-size", 50,
            "--val-size", self.value_size, "--key-space-size", self.keys, *more]

    def fill(self, server: Server) -> None:
        benchmark(server, *self.puts("--sequential-keys", "--total", self.keys))

    def lasting(self, seconds: int) -> list[object]:
        return self.puts("--rate", self.rate, "--duration", f"{seconds}s")


@dataclasses.dataclass
class Round:
    report: Report
    # MiB over time, by what was measured.
    sizes: dict[str, list[float]]
    lost_watches: int

    def largest(self, name: str) -> float:
        return max(self.sizes[name])

    def growth(self, name: str) -> float:
        """The largest size in the last third of the run, divided by that in the middle third."""
        sizes, third = self.sizes[name], len(self.sizes[name]) // 3
        return max(sizes[-third:]) / max(sizes[third:-third])


@contextlib.contextmanager
def every(seconds: float, action: Callable[[], None]) -> Iterator[None]:
    """Repeats `action` on another thread while `with` lasts."""
    over = threading.Event()

    def repeat() -> None:
        while not over.wait(seconds):
            action()

    thread = threading.Thread(target=repeat)
    thread.start()
    try:
        yield
    finally:
        over.set()
        thread.join()


@contextlib.contextmanager
def compacted(server: Server, period: int) -> Iterator[None]:
    """Compacts as an apiserver does: to the revision of one period ago."""
    client, earlier = Client(server.endpoint), 0

    def compact() -> None:
        nonlocal earlier
        # A server that is overloaded is measured all the same.
        with contextlib.suppress(grpc.RpcError):
            revision, earlier = earlier, client.kv("Range", message("RangeRequest")(key=b"\0")).header.revision
            if revision:
                client.compact(revision)

    with contextlib.closing(client), every(period, compact):
        yield


class Watcher:
    """One watcher of all keys, with their previous values. It is nghttp, which takes little from the servers' cores."""

    def __init__(self, server: Server) -> None:
        self.server = server
        self.losses = 0
        self.start()

    def start(self) -> None:
        create = message("WatchCreateRequest")(key=b"\0", range_end=b"\0", prev_kv=True)
        call = Call("etcdserverpb.Watch/Watch", message("WatchRequest")(create_request=create), "")
        self.process = subprocess.Popen(
            ["nghttp", "--null-out", "--window-bits=24", "--connection-window-bits=24", "--data=-", *call.headers,
             f"http://{self.server.endpoint}/{call.path}"], stdin=subprocess.PIPE)
        with typing.cast(typing.BinaryIO, self.process.stdin) as request:
            request.write(call.frame())

    def renew(self) -> None:
        """Watches again if a compaction has overtaken the watch, so that no server gets rid of the work."""
        with contextlib.suppress(OSError):
            if not metric(self.server, "etcd_debugging_mvcc_watcher_total"):
                self.losses += 1
                self.close()
                self.start()

    def close(self) -> None:
        self.process.kill()
        self.process.wait()


@contextlib.contextmanager
def watched(server: Server) -> Iterator[Watcher]:
    with contextlib.closing(Watcher(server)) as watcher, every(1, watcher.renew):
        yield watcher


def disk_use(folder: pathlib.Path) -> int:
    """Snapshots that share a file count once."""
    blocks = {}
    for path in folder.rglob("*"):
        with contextlib.suppress(FileNotFoundError):
            found = path.stat()
            blocks[found.st_ino] = found.st_blocks
    return sum(blocks.values()) * 512


def measure(binary: str, load: Load, seconds: int) -> Round:
    sizes: dict[str, list[float]] = {}
    with Server(binary, *LASTING_FLAGS) as server:
        home = server.start().data / "d/member"
        load.fill(server)

        def sample() -> None:
            with contextlib.suppress(OSError):
                for name, size in {
                    "memory": server.memory()[0], "database": (home / "snap/db").stat().st_size,
                    "WAL": disk_use(home / "wal"), "directory": disk_use(home),
                    "in use": metric(server, "etcd_mvcc_db_total_size_in_use_in_bytes"),
                }.items():
                    sizes.setdefault(name, []).append(size / 2**20)

        watching = contextlib.nullcontext() if load.rate else watched(server)
        with watching as watcher, compacted(server, load.period), every(1, sample):
            return Round(benchmark(server, *load.lasting(seconds)), sizes, watcher.losses if watcher else 0)


def compare(options: Options, sheet: Sheet, load: Load, seconds: int, rate: Target | None = None) -> None:
    rounds = options.samples(options.binaries(), lambda binary: measure(binary, load, seconds), rounds_max=1)
    pace = f"{load.rate:,} Puts/s" if load.rate else "saturated Puts"
    title = f"{pace} of {load.value_size:,} bytes on {load.keys:,} keys"
    command = f"{benchmark_text(*load.lasting(seconds))}; a compaction every {load.period} s"

    def add(what: str, unit: str, value: Callable[[Round], float], target: Target | None = None) -> None:
        sheet.add(f"{title}{what}", unit, rounds, value, command, target)

    add("", "requests/s", lambda each: each.report.json["requestsPerSecond"], rate)
    add(": p99", "us", lambda each: each.report.microseconds("99"))
    if not load.rate:
        add(": watches that were lost", "", operator.attrgetter("lost_watches"))
    for name in ("memory", "database", "WAL", "directory"):
        add(f": {name}, largest", "MiB", operator.methodcaller("largest", name), at_most(1) if name == "WAL" else None)
        add(f": {name}, last ÷ middle third", "", operator.methodcaller("growth", name), ours_at_most(1.15))
    add(": database ÷ in use", "", lambda each: each.largest("database") / each.largest("in use"), ours_at_most(1.3))


def for_periods(options: Options, sheet: Sheet, whole: Load, periods: int) -> None:
    """The file of the snapshots grows and is then begun anew, which each of the last two thirds has to see."""
    compare(options, sheet, whole.scaled(options), max(4, options.seconds(periods * whole.period)))


def paced(options: Options, sheet: Sheet) -> None:
    for load in (Load(2_500, 10_000, 20_000, 10), Load(40_000, 485, 100_000, 15), Load(250, 100_000, 2_000, 10)):
        for_periods(options, sheet, load, 18)


def on_a_million_keys(options: Options, sheet: Sheet) -> None:
    for_periods(options, sheet, Load(60_000, 485, 1_000_000, 20), 39)


def saturated(options: Options, sheet: Sheet) -> None:
    for load, ratio in ((Load(0, 485, 100_000, 15), 5), (Load(0, 10_000, 20_000, 10), 2.5)):
        compare(options, sheet, load.scaled(options), max(4, options.seconds(SATURATED_SECONDS)), at_least(ratio))
