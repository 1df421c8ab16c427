"""Puts that go on for many periods of compaction: whether memory and files settle, and at which rate."""

import contextlib
import dataclasses
import operator
import os
import pathlib
import tempfile
import threading
from collections.abc import Callable, Iterator

import grpc

from loads import Report, benchmark, benchmark_text
from rows import Sheet, Target, at_least, at_most, ours_at_most
from run import Options, warm_flags
from secure import with_own_http_port

# The imports above have put the folder of the acceptance tests on the path.
# isort: split
from framework.clients.rpc import message
from framework.host.cloud_volumes import MEBIBYTES, cloud_volume
from framework.host.devices import device_counts
from framework.members.clusters import Cluster, Member
from framework.members.servers import Server
from framework.security.certificates import SecureCluster

# The second is as kubeadm sets it.
LASTING_FLAGS = [f"--quota-backend-bytes={32 << 30}", "--snapshot-count=10000"]
# The file of our snapshots grows and is then begun anew, which takes a long run to see. etcd has no such file.
PERIODS_OF_ETCD_MAX = 9


@dataclasses.dataclass
class Load:
    """`rate` is in Puts a second, or 0 for as many as go. `period` is the seconds between two compactions."""

    rate: int
    value_size: int
    keys: int
    period: int
    members: int = 1
    content: str = "kubernetes"
    # The periods that are measured, and those before them in which the WAL gets all its segments.
    periods: int = 6
    warm_up: int = 2
    # What the cloud volume of each member carries in a second; 0 for the local disk.
    mebibytes: int = 0
    has_tls: bool = False

    def scaled(self, options: Options) -> "Load":
        rate = self.rate and options.count(self.rate, least=10)
        return dataclasses.replace(self, rate=rate, keys=options.count(self.keys), period=options.seconds(self.period))

    @property
    def title(self) -> str:
        pace = f"{self.rate:,} Puts/s" if self.rate else "saturated Puts"
        kind = "incompressible " if self.content == "encrypted" else ""
        details = {f"{self.members} members": self.members > 1, "TLS": self.has_tls,
                   f"{self.mebibytes} MiB/s": self.mebibytes > 0}
        return ", ".join([f"{pace} of {self.value_size:,} {kind}bytes", *filter(details.get, details)])

    def puts(self, *more: object) -> list[object]:
        return [
            "put", "--conns", 6, "--clients", 1000 if self.value_size < 5000 else 200, "--key-size", 50,
            "--val-size", self.value_size, "--val-content", self.content, "--key-space-size", self.keys, *more]

    def fill(self, server: Server) -> None:
        benchmark(server, *self.puts("--sequential-keys", "--total", self.keys))

    def lasting(self, seconds: int) -> list[object]:
        return self.puts("--rate", self.rate, "--duration", f"{seconds}s")

    @property
    def command(self) -> str:
        shorter = f"; etcd for {PERIODS_OF_ETCD_MAX * self.period} s" if self.periods > PERIODS_OF_ETCD_MAX else ""
        text = benchmark_text(*self.lasting(self.periods * self.period))
        return f"{text}; after {self.warm_up * self.period} s of the same; a compaction every {self.period} s{shorter}"


@dataclasses.dataclass
class Round:
    report: Report
    # MiB over time, by what was measured.
    sizes: dict[str, list[float]]
    # Of all members together: the seconds of processor time, and the bytes that the device has written.
    cpu: float
    written: float
    # The seconds of the busiest thread but the event loops. etcd's work moves between threads, so this is all of it.
    busiest: float

    def for_a_put(self, amount: float) -> float:
        return amount / int(self.report.count("put"))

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
def compacted(server: Member, period: int) -> Iterator[None]:
    """Compacts as an apiserver does: to the revision of one period ago."""
    client, earlier = server.client(), 0

    def compact() -> None:
        nonlocal earlier
        # A server that is overloaded is measured all the same.
        with contextlib.suppress(grpc.RpcError):
            revision, earlier = earlier, client.kv("Range", message("RangeRequest")(key=b"\0")).header.revision
            if revision:
                client.compact(revision)

    with contextlib.closing(client), every(period, compact):
        yield


def disk_use(folder: pathlib.Path) -> int:
    """Snapshots that share a file count once."""
    blocks = {}
    for path in folder.rglob("*"):
        with contextlib.suppress(FileNotFoundError):
            found = path.stat()
            blocks[found.st_ino] = found.st_blocks
    return sum(blocks.values()) * 512


def thread_seconds(server: Server) -> dict[pathlib.Path, float]:
    """The processor time of each thread but the event loops, of which a larger machine has more."""
    seconds = {}
    for thread in set(server.threads("")) - set(server.threads("loop")):
        with contextlib.suppress(OSError):
            fields = (thread / "stat").read_text().rpartition(")")[2].split()
            seconds[thread] = (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")
    return seconds


@contextlib.contextmanager
def running(binary: str, load: Load, *more: str) -> Iterator[Cluster]:
    flags = [*warm_flags(binary), *LASTING_FLAGS, *more]
    with contextlib.ExitStack() as stack:
        if load.has_tls:
            folder = stack.enter_context(tempfile.TemporaryDirectory())
            cluster = SecureCluster(folder, *flags, binary=binary, size=load.members)
        else:
            cluster = Cluster(*flags, binary=binary, size=load.members)
        for member in cluster.members:
            if load.has_tls:
                with_own_http_port(member)
            if load.mebibytes:
                member.data = stack.enter_context(cloud_volume(mebibytes=load.mebibytes)) / member.name
        yield stack.enter_context(cluster)


def measure(binary: str, load: Load, *flags: str) -> Round:
    sizes: dict[str, list[float]] = {}
    with running(binary, load, *flags) as cluster:
        server = cluster.leader()
        home, is_ours = server.data / "d/member", bool(server.threads("loop"))
        load.fill(server)

        def sample() -> None:
            with contextlib.suppress(OSError):
                for name, size in {
                    "memory": server.memory()[0], "database": (home / "snap/db").stat().st_size,
                    "WAL": disk_use(home / "wal"), "directory": disk_use(home),
                }.items():
                    sizes.setdefault(name, []).append(size / 2**20)

        def used() -> list[float]:
            disks = [each.data for each in cluster.members] if load.mebibytes else [cluster.folder]
            written = sum(device_counts(each).kibibytes for each in disks) * 1024
            return [sum(each.cpu_seconds() for each in cluster.members), written, server.cpu_seconds()]

        periods = load.periods if is_ours else min(load.periods, PERIODS_OF_ETCD_MAX)
        with compacted(server, load.period):
            benchmark(server, *load.lasting(load.warm_up * load.period))
            before, threads = used(), thread_seconds(server)
            with every(0.5, sample):
                report = benchmark(server, *load.lasting(periods * load.period))
        cpu, written, whole = map(operator.sub, used(), before)
        busiest = max(now - threads.get(thread, 0) for thread, now in thread_seconds(server).items())
        return Round(report, sizes, cpu, written, busiest if is_ours else whole)


def compare(options: Options, sheet: Sheet, whole: Load, rounds_max: int | None = None) -> None:
    load = whole.scaled(options)
    rounds = options.samples(options.binaries(), lambda binary: measure(binary, load), rounds_max)

    def add(what: str, unit: str, value: Callable[[Round], float], target: Target | None = None) -> None:
        sheet.add(f"{load.title}{what}", unit, rounds, value, load.command, target)

    add("", "requests/s", lambda each: each.report.json["requestsPerSecond"], None if load.rate else at_least(2))
    add(": p99", "us", lambda each: each.report.microseconds("99"))
    add(": CPU of all members", "us/request", lambda each: each.for_a_put(each.cpu) * 1e6, at_most(0.6))
    add(": us of the busiest thread, and of all of etcd's leader", "", lambda each: each.for_a_put(each.busiest) * 1e6,
        at_most(0.15))
    add(": written to the disk by a member", "bytes/byte",
        lambda each: each.for_a_put(each.written) / load.value_size / load.members, at_most(1.1))
    for name in ("memory", "database", "WAL", "directory"):
        add(f": {name}, largest", "MiB", operator.methodcaller("largest", name))
        add(f": {name}, last ÷ middle third", "", operator.methodcaller("growth", name), ours_at_most(1.15))


def pods(options: Options, sheet: Sheet) -> None:
    compare(options, sheet, Load(0, 10_000, 20_000, 15, periods=40), rounds_max=1)


def in_a_cloud(options: Options, sheet: Sheet) -> None:
    for rate, size, periods in ((0, 10_000, 6), (0, 485, 3), (300, 4_100, 3)):
        load = Load(rate, size, 20_000, 10, members=3, periods=periods, mebibytes=MEBIBYTES, has_tls=True)
        compare(options, sheet, load)
