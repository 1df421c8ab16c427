"""Puts that go on for many periods of compaction: whether memory and files settle, and at which rate."""

import contextlib
import dataclasses
import operator
import pathlib
import tempfile
import threading
import time
import typing
from collections.abc import Callable, Iterator

import grpc

from loads import AllMembers, Report, benchmark, benchmark_text, started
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

QUOTA = f"--quota-backend-bytes={32 << 30}"
# Of all volumes of a cluster together, which lie in memory.
GIBIBYTES = 15
LEVEL = ours_at_most(1.15)


@dataclasses.dataclass
class Load:
    """`rate` is in Puts a second, or 0 for as many as go. `period` is the seconds between two compactions."""

    rate: int
    value_size: int
    keys: int
    period: int
    members: int = 1
    content: str = "kubernetes"
    # The periods that are measured at least, and those before them in which the database gets its size.
    periods: int = 6
    warm_up: int = 3
    # What the cloud volume of each member carries in a second; 0 for the local disk.
    mebibytes: int = 0
    has_tls: bool = False
    # As kubeadm sets it.
    snapshot_count: int = 10_000

    def scaled(self, options: Options) -> "Load":
        rate = self.rate and options.count(self.rate, least=10)
        return dataclasses.replace(self, rate=rate, keys=options.count(self.keys), period=options.seconds(self.period),
                                   snapshot_count=options.count(self.snapshot_count))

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
        text = benchmark_text(*self.lasting(self.periods * self.period))
        return f"{text}; after {self.warm_up * self.period} s of the same; a compaction every {self.period} s"


class Use(typing.NamedTuple):
    """What all members have done and used together."""

    seconds: float
    puts: int
    # Seconds of processor time.
    cpu: float
    # The bytes that the devices have written.
    written: float


@dataclasses.dataclass
class Round:
    report: Report
    # The leader's MiB over time, by what was measured.
    sizes: dict[str, list[float]]
    use: Use

    @property
    def rate(self) -> float:
        return self.use.puts / self.use.seconds

    def for_a_put(self, amount: float) -> float:
        return amount / self.use.puts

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


def used(cluster: Cluster, leader: Member, load: Load) -> Use:
    revision = leader.status(timeout=60).header.revision
    disks = [each.data for each in cluster.members] if load.mebibytes else [cluster.folder]
    return Use(
        time.monotonic(), revision, sum(each.cpu_seconds() for each in cluster.members),
        sum(device_counts(each).kibibytes for each in disks) * 1024)


@contextlib.contextmanager
def running(binary: str, load: Load, *more: str) -> Iterator[Cluster]:
    flags = [*warm_flags(binary), QUOTA, f"--snapshot-count={load.snapshot_count}", *more]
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
                member.data = stack.enter_context(cloud_volume(GIBIBYTES // load.members, load.mebibytes)) / member.name
        yield stack.enter_context(cluster)


def measure(binary: str, load: Load, *flags: str) -> Round:
    sizes: dict[str, list[float]] = {}
    with running(binary, load, *flags) as cluster:
        server = cluster.leader()
        home = server.data / "d/member"
        load.fill(server)

        def sample() -> None:
            with contextlib.suppress(OSError):
                for name, size in {
                    "memory": server.memory()[0], "database": (home / "snap/db").stat().st_size,
                    "WAL": disk_use(home / "wal"), "directory": disk_use(home),
                }.items():
                    sizes.setdefault(name, []).append(size / 2**20)

        def use_after(periods: int) -> Use:
            time.sleep(periods * load.period)
            return used(cluster, server, load)

        endless = [*load.lasting(3600), "--warm-up", f"{load.warm_up * load.period}s"]
        with compacted(server, load.period), started(AllMembers(cluster), *endless) as reports:
            before = use_after(load.warm_up)
            with every(0.5, sample):
                after = use_after(load.periods)
        return Round(reports[0], sizes, Use(*map(operator.sub, after, before)))


def compare(options: Options, sheet: Sheet, whole: Load, rounds_max: int | None = None) -> None:
    load = whole.scaled(options)
    rounds = options.samples(options.binaries(), lambda binary: measure(binary, load), rounds_max)

    def add(what: str, unit: str, value: Callable[[Round], float], target: Target | None = None) -> None:
        sheet.add(f"{load.title}{what}", unit, rounds, value, load.command, target)

    add("", "requests/s", lambda each: each.rate, None if load.rate else at_least(2))
    add(": p99", "us", lambda each: each.report.microseconds("99"))
    add(": CPU of all members", "us/request", lambda each: each.for_a_put(each.use.cpu) * 1e6, at_most(0.6))
    add(": written to the disk by a member", "bytes/byte",
        lambda each: each.for_a_put(each.use.written) / load.value_size / load.members, at_most(1.1))
    for name in ("memory", "database", "WAL", "directory"):
        add(f": {name}, largest", "MiB", operator.methodcaller("largest", name))
        add(f": growth of the {name}", "", operator.methodcaller("growth", name), LEVEL)
    add(": failed Puts", "", lambda each: each.report.json["failed"], ours_at_most(0))


def pods(options: Options, sheet: Sheet) -> None:
    compare(options, sheet, Load(0, 10_000, 20_000, 15, periods=12), rounds_max=1)


def in_a_cloud(options: Options, sheet: Sheet) -> None:
    for rate, size, keys in ((0, 10_000, 10_000), (0, 485, 20_000), (300, 4_100, 20_000)):
        load = Load(rate, size, keys, 5, members=3, periods=5, mebibytes=MEBIBYTES, has_tls=True)
        compare(options, sheet, load)
