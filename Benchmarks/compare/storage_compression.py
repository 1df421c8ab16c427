"""What --storage-compression gains on a cloud volume, and what it costs reads. It needs root."""

import dataclasses
import functools
import time

from cold import SETTLING_SECONDS, Store
from lasting import Load, Round, measure
from rows import Sheet, at_most
from run import Options, wait_until_idle, warm_flags

# The imports above have put the folder of the acceptance tests on the path.
# isort: split
from framework.members.servers import Server

LZ4 = "--storage-compression=lz4"
# Two cores cannot fill a volume of 125 MiB/s with compressed values. A slower one shows what more cores would see.
PODS = Load(0, 10_000, 20_000, 10, periods=3, mebibytes=40)
LOADS = [
    PODS, dataclasses.replace(PODS, mebibytes=125), dataclasses.replace(PODS, value_size=4_100),
    dataclasses.replace(PODS, value_size=485), dataclasses.replace(PODS, content="encrypted"),
    dataclasses.replace(PODS, members=3, keys=5_000, mebibytes=20)]

Figures = dict[tuple[str, str], float]


def programs(options: Options) -> dict[str, list[str]]:
    return {"lz4": [options.ours, LZ4], "none": [options.ours], "etcd": [options.etcd]}


def add(sheet: Sheet, title: str, rounds: dict[str, list[Figures]], command: str) -> None:
    for what, unit in rounds["etcd"][0]:
        values = {name: [each[what, unit] for each in found] for name, found in rounds.items()}
        for name in ("lz4", "none"):
            sheet.add(f"{title}, {name}: {what}", unit, {"ours": values[name], "etcd": values["etcd"]}, float, command,
                      at_most(1) if "CPU" in what else None)


def write_costs(load: Load, program: list[str]) -> Figures:
    done: Round = measure(program[0], load, *program[1:])
    return {
        ("rate", "requests/s"): done.report.json["requestsPerSecond"],
        ("CPU of all members", "us/request"): done.for_a_put(done.cpu) * 1e6,
        ("written by a member", "bytes/byte"): done.for_a_put(done.written) / load.value_size / load.members,
        ("database, last ÷ middle third", ""): done.growth("database")}


def writes(options: Options, sheet: Sheet) -> None:
    for load in (each.scaled(options) for each in LOADS):
        rounds = options.samples(programs(options), functools.partial(write_costs, load), rounds_max=1)
        add(sheet, load.title, rounds, load.command)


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
        add(sheet, f"{keys:,} values of {size:,} bytes", rounds, "written in random order, and listed in pages")
