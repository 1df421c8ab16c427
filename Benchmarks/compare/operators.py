"""What operators wait for, as the store grows: start after a kill, backup, compaction, and the memory for it."""

import contextlib
import dataclasses
import functools
import os
import pathlib
import random
import shutil
import statistics
import subprocess
import tempfile
import time

from keyspace import compact, fill, transactions
from loads import add_waits, benchmark_text, beside_a_writer, started
from rows import at_most, ours_at_least, ours_at_most
from run import BOTH_CORES, ETCDCTL, SERVER_CORE, PeakMemory, move, single_members

OVERWRITTEN = 300_000
# etcd takes longer for more keys than for everything that is measured then. It gets a snapshot of ours.
FILLED = 1_000_000
# Beside full load etcd needs minutes for the backup of ten million keys, so it is ended after this time.
BACKUP_SECONDS_MAX = 90
FULL_LOAD = ["range", "bench", "--conns", 100, "--clients", 1000, "--duration", "600s"]


def a_million(options, sheet):
    waits(options, sheet, 1_000_000, start_seconds=1)


def ten_million(options, sheet):
    waits(options, sheet, 10_000_000, start_seconds=5)


@dataclasses.dataclass
class Cost:
    seconds: float
    cpu: float


def cost(server, action):
    """Wall time of `action`, and the server's processor time meanwhile."""
    before, began = server.cpu_seconds(), time.monotonic()
    action()
    return Cost(time.monotonic() - began, server.cpu_seconds() - before)


def waits(options, sheet, keys, start_seconds):
    order = list(range(options.count(keys, least=10_000)))
    random.Random(1).shuffle(order)
    what = f"{len(order):,} keys"
    overwritten = order[:options.count(OVERWRITTEN, least=3000)]
    with single_members(options, cores=BOTH_CORES) as servers:
        fill(servers["ours"], transactions(order, size=100))
        if len(order) <= FILLED:
            fill(servers["etcd"], transactions(order, size=100))
        else:
            copy(servers)
        time.sleep(3)
        add_memory(sheet, servers, f"{what}, before a restart", None)
        add_costs(sheet, compactions(servers), f"compaction of nothing, {what}",
                  "Compact (physical) with nothing superseded", seconds=ours_at_most(0.1))
        backups(options, sheet, servers, what)
        add_costs(sheet, etcd_once(options, servers, start_again), f"start after kill -9, {what}",
                  "from the start to the first /health 200, on both cores, nothing in the page cache; etcd once",
                  seconds=ours_at_most(start_seconds))
        time.sleep(3)
        add_memory(sheet, servers, f"{what}, after it", at_most(0.33))
        title = f"compaction after {len(overwritten):,} overwrites, {what}"
        compact_alone(sheet, servers, overwritten, title)
        compact_beside_a_writer(options, sheet, servers, lambda: overwritten, f"the next {title}")
        # Those before were written one after the other, so their records lay side by side in the database.
        chance = random.Random(2)
        scattered = functools.partial(chance.sample, order, len(overwritten))
        compact_alone(sheet, servers, scattered(), f"scattered {title}")
        seconds = compact_beside_a_writer(options, sheet, servers, scattered, f"the next scattered {title}")
        # The longest of many Puts grows with their number, so this takes as long as the compaction did.
        samples = etcd_once(options, servers, lambda server: beside_a_writer(server, lambda: time.sleep(seconds)))
        add_waits(sheet, samples, f"no compaction for as long, {what}", "sleep, etcd once")


def etcd_once(options, servers, sample):
    """Samples of something that takes etcd minutes: ours in every round, and etcd's one for all rounds."""
    return {"ours": [sample(servers["ours"]) for _ in range(options.rounds)],
            "etcd": [sample(servers["etcd"])] * options.rounds}


def compact_alone(sheet, servers, overwritten, title):
    for server in servers.values():
        fill(server, transactions(overwritten, size=100))
    add_costs(sheet, compactions(servers), title, "Compact (physical)", seconds=at_most(0.25), cpu=at_most(0.5))


def compact_beside_a_writer(options, sheet, servers, overwritten, title):
    """`overwritten` gives the keys of a round. Returns the seconds that a compaction of ours takes."""
    def sample(server):
        fill(server, transactions(overwritten(), size=100))
        return beside_a_writer(server, lambda: compact(server))

    samples = etcd_once(options, servers, sample)
    add_waits(sheet, samples, title, "Compact (physical), etcd once")
    return statistics.median(each.seconds for each in samples["ours"])


def copy(servers):
    """Gives etcd the keys of ours."""
    etcd = servers["etcd"]
    etcd.stop()
    shutil.rmtree(etcd.data / "d")
    with tempfile.TemporaryDirectory() as folder:
        path = f"{folder}/snapshot"
        save("etcd", servers["ours"], path)
        peer = f"http://127.0.0.1:{etcd.peer_port}"
        run_etcdctl("etcd", "snapshot", "restore", path, "--name", etcd.name, "--data-dir", str(etcd.data / "d"),
                    "--initial-cluster", f"{etcd.name}={peer}", "--initial-advertise-peer-urls", peer)
    start_slowly(etcd)


def start_again(server):
    server.kill()
    drop_from_page_cache(server.data)
    began = time.monotonic()
    start_slowly(server)
    return Cost(time.monotonic() - began, server.cpu_seconds())


def drop_from_page_cache(folder):
    for path in filter(pathlib.Path.is_file, folder.rglob("*")):
        with path.open("rb") as file:
            os.fsync(file)
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


def start_slowly(server):
    server.start(wait=False, prefix=["taskset", "-c", BOTH_CORES])
    server.wait_until_healthy(seconds=600)


def run_etcdctl(name, *arguments, timeout=None):
    subprocess.run([ETCDCTL[name], *arguments], check=True, capture_output=True, env={"ETCDCTL_API": "3"},
                   timeout=timeout)


def save(name, server, path, timeout=None):
    run_etcdctl(name, "--endpoints", server.endpoint, "snapshot", "save", path, timeout=timeout)


def compactions(servers):
    return {name: [cost(server, lambda: compact(server))] for name, server in servers.items()}


def add_costs(sheet, samples, what, command, seconds=None, cpu=None):
    sheet.add(what, "s", samples, "seconds", command, seconds)
    sheet.add(f"{what}: server CPU", "s", samples, "cpu", command, cpu)


def add_memory(sheet, servers, what, target):
    sheet.add_values(f"anonymous memory, {what}", "MiB",
                     {name: server.memory()[0] / 2**20 for name, server in servers.items()}, "/proc/PID/status", target)


def backup_cost(name, server):
    """What a megabyte of `etcdctl snapshot save` costs: the whole way, from the call to the file."""
    def save_for_a_while():
        with contextlib.suppress(subprocess.TimeoutExpired):
            save(name, server, f"{folder}/snapshot", timeout=BACKUP_SECONDS_MAX)

    with tempfile.TemporaryDirectory() as folder:
        spent = cost(server, save_for_a_while)
        # A backup that was ended has left the part that it had received.
        size = sum(each.stat().st_size for each in pathlib.Path(folder).iterdir()) / 1e6
    return Cost(spent.seconds / size, spent.cpu / size)


def backups(options, sheet, servers, what):
    alone = options.samples({name: name for name in servers}, lambda name: backup_cost(name, servers[name]))
    command = "etcdctl snapshot save FILE"
    sheet.add(f"backup, {what}", "MB/s", alone, lambda each: 1 / each.seconds, command, ours_at_least(200))
    sheet.add(f"backup, {what}: server CPU", "ms/MB", alone, lambda each: 1000 * each.cpu, command)

    seconds, growth = {}, {}
    for name, server in servers.items():
        seconds[name], growth[name] = backup_beside_full_load(name, server)
    share = {name: statistics.median(each.cpu for each in alone[name]) / seconds[name] for name in servers}
    title = f"backup beside full load, {what}"
    command = f"{command}, for at most {BACKUP_SECONDS_MAX} s; beside it {benchmark_text(*FULL_LOAD)}"
    sheet.add_values(f"{title}: share of the server's one core", "cores", share,
                     f"{command}; CPU of a backup alone ÷ time of this one", ours_at_most(0.25))
    sheet.add_values(f"{title}: anonymous memory more than before", "MiB", growth, command, ours_at_most(8))


def backup_beside_full_load(name, server):
    """Seconds per megabyte, and the MiB by which the server grows, while Ranges keep its one core busy."""
    move(server, SERVER_CORE)
    with started(server, *FULL_LOAD):
        time.sleep(2)
        with PeakMemory(server) as memory:
            spent = backup_cost(name, server)
    move(server, BOTH_CORES)
    return spent.seconds, memory.growth / 2**20
