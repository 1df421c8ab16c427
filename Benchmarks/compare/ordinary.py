"""Three members under the load that real clusters have: values of some kilobytes, a thousand writes a second."""

import dataclasses
import pathlib
import re

from loads import AllMembers, Report, benchmark, benchmark_text
from rows import Sheet, at_most, ours_at_most
from run import Options, check_calls, wait_until_idle, warm_flags

# The imports above have put the folder of the acceptance tests on the path.
# isort: split
from framework.host.devices import device_counts
from framework.members.clusters import Cluster, Member
from framework.members.servers import eventually

KEYS, VALUE_SIZE, RATE, SECONDS = 60_000, 4100, 1000, 40
# As kubeadm sets it.
SNAPSHOT_COUNT = 10_000
# Then the WAL has more than --max-wals segments, as in any cluster that is not new.
FILLS = 2
# One that is being written has the same ending.
COMPLETE_SNAPSHOTS = "0*.snap"


@dataclasses.dataclass
class Use:
    """What the members of a cluster have used together."""

    seconds: float
    written: int
    turns: int

    def __sub__(self, earlier: "Use") -> "Use":
        return Use(self.seconds - earlier.seconds, self.written - earlier.written, self.turns - earlier.turns)


@dataclasses.dataclass
class Round:
    report: Report
    use: Use
    # Of the member whose database is largest.
    bytes_in_use: int

    @property
    def puts(self) -> int:
        return int(self.report.count("put"))


def compare(options: Options, sheet: Sheet) -> None:
    keys, snapshot_count = options.count(KEYS), f"--snapshot-count={options.count(SNAPSHOT_COUNT)}"
    puts = ["put", "--conns", 30, "--clients", 30, "--key-size", 35, "--val-size", VALUE_SIZE, "--key-space-size", keys]
    load = [*puts, "--rate", RATE, "--duration", f"{options.seconds(SECONDS)}s", "--seed", 2]

    def one_round(binary: str) -> Round:
        """Each has a new cluster, so that both databases have seen the same writes."""
        with Cluster(*warm_flags(binary), snapshot_count, binary=binary) as cluster:
            return measure(cluster, [*puts, "--sequential-keys", "--total", FILLS * keys], load)

    samples = options.samples(options.binaries(), one_round, rounds_max=1)
    for name, rounds in samples.items():
        # Bytes and sizes can be compared only after the same writes.
        if options.scale == 1 and min(each.puts for each in rounds) < 0.99 * RATE * SECONDS:
            raise RuntimeError(f"{name} did not keep up with {RATE} Puts/s")
    title = f"{RATE:,} Puts/s of {VALUE_SIZE:,} bytes on {keys:,} keys"
    command = f"{benchmark_text(*load)}; {snapshot_count}"
    for what, unit, value, target in (
        ("CPU of all members", "us/request", lambda r: r.use.seconds * 1e6 / r.puts, at_most(0.4)),
        ("written to the disk", "MiB", lambda r: r.use.written / 2**20, at_most(1.1)),
        ("database in use", "MiB", lambda r: r.bytes_in_use / 2**20, at_most(1)),
        ("times that a thread is given a core", "a Put", lambda r: r.use.turns / r.puts, ours_at_most(20)),
        ("p50", "us", lambda r: r.report.microseconds("50"), None),
        ("p99", "us", lambda r: r.report.microseconds("99"), None),
    ):
        sheet.add(f"{title}: {what}", unit, samples, value, command, target)


def measure(cluster: Cluster, fill: list[object], load: list[object]) -> Round:
    every_member = AllMembers(cluster)
    benchmark(every_member, *fill)
    eventually(lambda: not any(map(owes_snapshot, cluster.members)), 300)
    wait_until_idle(cluster.members)
    before = used(cluster)
    report = benchmark(every_member, *load)
    use = used(cluster) - before
    for member in cluster.members:
        check_calls(member)
    return Round(report, use, max(member.status().dbSizeInUse for member in cluster.members))


def owes_snapshot(member: Member) -> bool:
    """Ours leaves out the snapshots of a fill, and makes one up some seconds after its end."""
    indexes = [int(each.stem[-16:], 16) for each in (member.data / "d/member/snap").glob(COMPLETE_SNAPSHOTS)]
    return bool(member.threads("loop")) and int(member.status().raftIndex) > max(indexes, default=0) + SNAPSHOT_COUNT


def used(cluster: Cluster) -> Use:
    """A thread gets a core as often as it leaves one."""
    use = Use(0, int(device_counts(cluster.folder).kibibytes * 1024), 0)
    for member in cluster.members:
        process = pathlib.Path(f"/proc/{member.process.pid}")
        use.seconds += member.cpu_seconds()
        use.turns += sum(total(each, "(?:non)?voluntary_ctxt_switches") for each in process.glob("task/*/status"))
    return use


def total(path: pathlib.Path, name: str) -> int:
    """The sum of the numbers of that name in a file of /proc; 0 for a thread that has ended."""
    try:
        return sum(map(int, re.findall(rf"^{name}:\s*(\d+)$", path.read_text(), re.MULTILINE)))
    except (FileNotFoundError, ProcessLookupError):
        return 0
