"""What operators wait for with a million keys: start after a kill, backup, compaction, and the memory for it."""

import dataclasses
import functools
import pathlib
import random
import subprocess
import tempfile
import time

from keyspace import compact, fill, transactions
from loads import add_waits, beside_a_writer
from rows import at_most, ours_at_least, ours_at_most
from run import BOTH_CORES, ETCDCTL, single_members

from framework.host.page_cache import evict

OVERWRITTEN = 300_000
KEYS = 1_000_000


@dataclasses.dataclass
class Cost:
    seconds: float
    cpu: float


def cost(server, action):
    """Wall time of `action`, and the server's processor time meanwhile."""
    before, began = server.cpu_seconds(), time.monotonic()
    action()
    return Cost(time.monotonic() - began, server.cpu_seconds() - before)


def a_million(options, sheet):
    order = list(range(options.count(KEYS, least=10_000)))
    random.Random(1).shuffle(order)
    what = f"{len(order):,} keys"
    overwritten = options.count(OVERWRITTEN, least=3000)
    with single_members(options, cores=BOTH_CORES) as servers:
        for server in servers.values():
            fill(server, transactions(order, size=100))
        time.sleep(3)
        add_memory(sheet, servers, f"{what}, before a restart", None)
        backups(options, sheet, servers, what)
        add_costs(sheet, etcd_once(options, servers, start_again), f"start after kill -9, {what}",
                  "from the start to the first /health 200, on both cores, nothing in the page cache; etcd once",
                  seconds=ours_at_most(1))
        time.sleep(3)
        add_memory(sheet, servers, f"{what}, after it", at_most(0.33))
        title = f"compaction after {overwritten:,} overwrites, {what}"
        scattered = functools.partial(random.Random(2).sample, order, overwritten)
        compact_beside_a_writer(options, sheet, servers, scattered, title)


def etcd_once(options, servers, sample):
    """Samples of something that takes etcd minutes: ours in every round, and etcd's once."""
    return {"ours": [sample(servers["ours"]) for _ in range(options.rounds)],
            "etcd": [sample(servers["etcd"])]}


def compact_beside_a_writer(options, sheet, servers, overwritten, title):
    """`overwritten` gives the keys of a round."""
    def sample(server):
        fill(server, transactions(overwritten(), size=100))
        return beside_a_writer(server, lambda: compact(server))

    samples = etcd_once(options, servers, sample)
    add_waits(sheet, samples, title, "Compact (physical), etcd once")


def start_again(server):
    server.kill()
    evict(server)
    began = time.monotonic()
    start_slowly(server)
    return Cost(time.monotonic() - began, server.cpu_seconds())


def start_slowly(server):
    server.start(wait=False, prefix=["taskset", "-c", BOTH_CORES])
    server.wait_until_healthy(seconds=600)


def save(name, server, path):
    subprocess.run([ETCDCTL[name], "--endpoints", server.endpoint, "snapshot", "save", path], check=True,
                   capture_output=True, env={"ETCDCTL_API": "3"})


def add_costs(sheet, samples, what, command, seconds=None, cpu=None):
    sheet.add(what, "s", samples, "seconds", command, seconds)
    sheet.add(f"{what}: server CPU", "s", samples, "cpu", command, cpu)


def add_memory(sheet, servers, what, target):
    sheet.add_values(f"anonymous memory, {what}", "MiB",
                     {name: server.memory()[0] / 2**20 for name, server in servers.items()}, "/proc/PID/status", target)


def backup_cost(name, server):
    """What a megabyte of `etcdctl snapshot save` costs: the whole way, from the call to the file."""
    with tempfile.TemporaryDirectory() as folder:
        path = pathlib.Path(folder, "snapshot")
        spent = cost(server, lambda: save(name, server, path))
        size = path.stat().st_size / 1e6
    return Cost(spent.seconds / size, spent.cpu / size)


def backups(options, sheet, servers, what):
    alone = options.samples({name: name for name in servers}, lambda name: backup_cost(name, servers[name]))
    command = "etcdctl snapshot save FILE"
    sheet.add(f"backup, {what}", "MB/s", alone, lambda each: 1 / each.seconds, command, ours_at_least(200))
    sheet.add(f"backup, {what}: server CPU", "ms/MB", alone, lambda each: 1000 * each.cpu, command)
