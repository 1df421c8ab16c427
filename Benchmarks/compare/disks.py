"""What three members ask of their disk, and what they can do with a slow one. It needs root."""

import functools
import time

from loads import AllMembers, benchmark, benchmark_text
from rows import Sheet, at_least, at_most
from run import Options, warm_flags

# The imports above have put the folder of the acceptance tests on the path.
# isort: split
from framework.host.devices import Counts, device_counts, on_own_device, throttled
from framework.members.clusters import Cluster

KEYS, SECONDS, SNAPSHOT_COUNT = 5000, 20, "--snapshot-count=10000"
# Longer than a member puts off a write.
SETTLING_SECONDS = 7
# Puts a second, the bytes of a value, and those of a sector.
LOADS = [(20, 600, 512), (20, 600, 4096)]
REQUESTS_OF_SLOW_DISK = 500


def puts(size: int, clients: int) -> list[object]:
    sizes = ["--key-size", 35, "--val-size", size, "--key-space-size", KEYS]
    return ["put", "--conns", clients, "--clients", clients, *sizes]


def wear(options: Options, sheet: Sheet) -> None:
    for rate, size, sector in LOADS:
        fill = [*puts(size, 30), "--sequential-keys", "--total", options.count(KEYS)]
        load = [*puts(size, 30), "--rate", rate, "--total", rate * options.seconds(SECONDS)]
        samples = options.samples(options.binaries(), functools.partial(count, fill, load, sector), rounds_max=1)
        title = f"{rate:,} Puts/s of {size:,} bytes, sectors of {sector:,}, for a Put and a member"
        for what, unit, field, bound in (
            ("written", "KiB", "kibibytes", 0.35),
            ("write requests", "requests", "requests", 0.4),
            ("cache flushes", "flushes", "flushes", 0.55),
        ):
            target = at_most(bound) if rate == 20 else None
            sheet.add(f"{title}: {what}", unit, samples, field, f"{benchmark_text(*load)}; {SNAPSHOT_COUNT}", target)


def count(fill: list[object], load: list[object], sector: int, binary: str) -> Counts:
    cluster = Cluster(*warm_flags(binary), SNAPSHOT_COUNT, binary=binary)
    with on_own_device(cluster, sector) as folder:
        every_member = AllMembers(cluster)
        benchmark(every_member, *fill)
        time.sleep(SETTLING_SECONDS)
        before = device_counts(folder)
        done = benchmark(every_member, *load).count("put")
        time.sleep(SETTLING_SECONDS)
        after = device_counts(folder)
        cluster.assert_equal_hashes()
        return after.since(before, done * len(cluster.members))


def slow(options: Options, sheet: Sheet) -> None:
    seconds = options.seconds(10)
    for clients, size in ((1, 600), (16, 4100)):
        load = [*puts(size, clients), "--duration", f"{seconds}s"]
        samples = options.samples(options.binaries(), functools.partial(rate_of, load, seconds), rounds_max=1)
        title = f"Put of {size:,} bytes, {clients} x 1, disks of {REQUESTS_OF_SLOW_DISK} requests/s"
        sheet.add(title, "requests/s", samples, float, benchmark_text(*load), at_least(2))


def rate_of(load: list[object], seconds: int, binary: str) -> float:
    cluster = Cluster(*warm_flags(binary), SNAPSHOT_COUNT, binary=binary)
    with on_own_device(cluster), throttled(cluster, REQUESTS_OF_SLOW_DISK):
        return int(benchmark(cluster.leader(), *load).count("put")) / seconds
