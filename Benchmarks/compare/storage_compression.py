"""What --storage-compression gains on a cloud volume, and what it costs reads. It needs root."""

import dataclasses
import functools
import operator
import time

from cold import SETTLING_SECONDS, Store
from lasting import LEVEL, Load, Round, measure
from rows import Sheet, Target, at_least, at_most
from run import Options, wait_until_idle, warm_flags

# The imports above have put the folder of the acceptance tests on the path.
# isort: split
from framework.members.servers import Server

LZ4 = "--storage-compression=lz4"
PODS = Load(0, 10_000, 10_000, 4, periods=5, mebibytes=125)
# Two cores cannot fill a volume of 125 MiB/s with compressed values. A slower one shows what more cores would see.
THIN = dataclasses.replace(PODS, mebibytes=40)
ENCRYPTED = dataclasses.replace(THIN, content="encrypted")
RATE, CPU, GROWTH = "rate", "CPU of all members", "growth of the database"

# By the setting of ours, and then by the figure. Only the settings that are named are measured.
Aims = dict[str, dict[str, Target]]
LOADS: list[tuple[Load, Aims]] = [
    (PODS, {"lz4": {RATE: at_least(3.3)}, "none": {RATE: at_least(1.5), CPU: at_most(0.35)}}),
    (THIN, {"lz4": {}}),
    (ENCRYPTED, {"none": {RATE: at_least(1.1)}}),
]

Figures = dict[tuple[str, str], float]


def programs(options: Options) -> dict[str, list[str]]:
    return {"lz4": [options.ours, LZ4], "none": [options.ours], "etcd": [options.etcd]}


def add(sheet: Sheet, title: str, rounds: dict[str, list[Figures]], command: str, aims: Aims) -> None:
    for name, targets in aims.items():
        samples = {"ours": rounds[name], "etcd": rounds["etcd"]}
        for what, unit in rounds["etcd"][0]:
            target = {GROWTH: LEVEL, **targets}.get(what, at_most(1) if "CPU" in what else None)
            sheet.add(f"{title}, {name}: {what}", unit, samples, operator.itemgetter((what, unit)), command, target)


def write_costs(load: Load, done: Round) -> Figures:
    return {
        (RATE, "requests/s"): done.rate,
        (CPU, "us/request"): done.for_a_put(done.use.cpu) * 1e6,
        ("written by a member", "bytes/byte"): done.for_a_put(done.use.written) / load.value_size,
        ("database, largest", "MiB"): done.largest("database"),
        (GROWTH, ""): done.growth("database")}


def writes(options: Options, sheet: Sheet) -> None:
    for whole, aims in LOADS:
        load = whole.scaled(options)
        rounds = {name: measure(binary, load, *flags)
                  for name, (binary, *flags) in programs(options).items() if name in (*aims, "etcd")}
        add(sheet, load.title, {name: [write_costs(load, each)] for name, each in rounds.items()}, load.command, aims)


def read_costs(keys: int, size: int, calls: int, program: list[str]) -> Figures:
    with Server(*program, *warm_flags(program[0])) as server:
        store = Store(server.start(), keys, size, calls)
        time.sleep(SETTLING_SECONDS)
        wait_until_idle([server])
        figures = {("database", "MiB"): (server.data / "d/member/snap/db").stat().st_size / 2**20}
        for what, work, count in (("a list", store.list_all, keys), ("Txns watched with prev_kv", store.update, calls)):
            before = server.cpu_seconds()
            work()
            figures[f"CPU for {what}", "us/key"] = (server.cpu_seconds() - before) * 1e6 / count
        return figures


def reads(options: Options, sheet: Sheet) -> None:
    keys, calls = options.count(30_000, least=200), options.count(1500)
    for size in (10_000, 4_100, 1_500):
        rounds = options.samples(programs(options), functools.partial(read_costs, keys, size, calls), rounds_max=1)
        add(sheet, f"{keys:,} values of {size:,} bytes", rounds, "written in random order, and listed in pages",
            {"lz4": {}, "none": {}})
