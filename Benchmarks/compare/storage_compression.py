"""What compression gains on a cloud volume, and what it costs each call. It needs root."""

import dataclasses
import functools
import operator
import time
from collections.abc import Callable

from cold import RANGE, SETTLING_SECONDS, TIMEOUT, WATCH, Store
from lasting import LEVEL, Load, Round, measure
from loads import benchmark
from rows import Sheet, Target, at_least, at_most
from run import Options, wait_until_idle, warm_flags

# The imports above have put the folder of the acceptance tests on the path.
# isort: split
from framework.clients.rpc import message
from framework.members.servers import Server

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
    (ENCRYPTED, {"lz4": {RATE: at_least(1.1)}, "none": {RATE: at_least(1.1)}}),
]

Figures = dict[tuple[str, str], float]


def programs(options: Options) -> dict[str, list[str]]:
    return {"lz4": [options.ours], "none": [options.ours, "--storage-compression=none"], "etcd": [options.etcd]}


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


def catch_up(store: Store) -> None:
    request = WATCH(create_request={"key": b"\0", "range_end": b"\0", "start_revision": 1})
    responses = store.connect().stream(
        "etcdserverpb.Watch", "Watch", iter([request]), "WatchRequest", "WatchResponse", TIMEOUT)
    last = max(store.revisions.values())
    next(each for each in responses if each.events and each.events[-1].kv.mod_revision == last)
    responses.cancel()


def back_up(store: Store) -> None:
    call = store.connect().channel.unary_stream("/etcdserverpb.Maintenance/Snapshot")
    assert sum(map(len, call(b"", timeout=TIMEOUT))) > len(store.revisions) * len(store.value)


def hash_keys(store: Store) -> None:
    store.connect().maintenance("HashKV", message("HashKVRequest")(), timeout=TIMEOUT)


def sort_by_value(store: Store) -> None:
    request = RANGE(key=b"\0", range_end=b"\0", sort_target="VALUE", sort_order="ASCEND", keys_only=True)
    assert len(store.connect().kv("Range", request, timeout=TIMEOUT).kvs) == len(store.revisions)


# Each with the least that etcd's processor time, divided by ours, should be for values of 10 KB.
READS: dict[str, tuple[Callable[[Store], None], float]] = {
    "a list": (Store.list_all, 2.5), "a watcher that catches up": (catch_up, 2.5), "a backup": (back_up, 1.7),
    "HashKV": (hash_keys, 2), "a sort by value": (sort_by_value, 1.5)}
OTHERS = {"Puts and their snapshot": 2.2, "a compaction": 2.5, "encrypted Puts and their snapshot": 2}


def call_costs(keys: int, size: int, calls: int, program: list[str]) -> Figures:
    with Server(*program, *warm_flags(program[0]), f"--snapshot-count={keys}") as server:
        figures: Figures = {}

        def spend(what: str, work: Callable[[], object], count: int = keys, settling: float = 0) -> None:
            before = server.cpu_seconds()
            work()
            time.sleep(settling)
            wait_until_idle([server])
            figures[f"CPU for {what}", "us/key"] = (server.cpu_seconds() - before) * 1e6 / count

        def put(content: str) -> None:
            benchmark(server, "put", "--key-size", 50, "--val-size", size, "--val-content", content, "--total", keys,
                      "--key-space-size", keys, "--conns", 4, "--clients", 100)

        store = Store(server.start(), keys, size, calls)
        time.sleep(SETTLING_SECONDS)
        wait_until_idle([server])
        figures["database", "MiB"] = (server.data / "d/member/snap/db").stat().st_size / 2**20
        for what, (read, _) in READS.items():
            spend(what, functools.partial(read, store))
        spend("Txns watched with prev_kv", store.update, calls)
        spend("Puts and their snapshot", lambda: put("kubernetes"), settling=SETTLING_SECONDS)
        store.revisions[b""] = store.connect().kv("Range", RANGE(key=b"\0")).header.revision
        spend("a compaction", store.compact)
        spend("encrypted Puts and their snapshot", lambda: put("encrypted"), settling=SETTLING_SECONDS)
        return figures


def reads(options: Options, sheet: Sheet) -> None:
    keys, calls = options.count(30_000, least=200), options.count(1500)
    leads = {what: lead for what, (_, lead) in READS.items()} | OTHERS
    for size in (10_000, 4_100, 1_500):
        rounds = options.samples(programs(options), functools.partial(call_costs, keys, size, calls), rounds_max=1)
        aims = {f"CPU for {what}": at_most(round(1 / lead, 2)) for what, lead in leads.items() if size == 10_000}
        add(sheet, f"{keys:,} values of {size:,} bytes", rounds, "written in random order, and listed in pages",
            {"lz4": aims, "none": {}})
