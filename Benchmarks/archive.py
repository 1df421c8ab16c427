#!/usr/bin/env python3
"""What an archive costs at a steady rate of Puts, and how long a restore from it takes.

    tools/benchmark archive [--rate N] [--seconds N] [--rounds N] [--size MB] [--programs DIRECTORY]

Cost: a member with an archive and one without take turns; medians of the rounds are printed. Restore: a member is
filled with values that compress to about half. Its archive is restored as it is, which is a base and the entries behind
it, and then from a base alone. The files are in the page cache.
"""

import argparse
import json
import pathlib
import random
import re
import shutil
import statistics
import subprocess
import sys
import tempfile
import time

REPOSITORY = pathlib.Path(__file__).resolve().parents[1]
sys.path.insert(0, str(REPOSITORY / "Tests/Acceptance"))

from framework.clients.rpc import Client, message
from framework.members.servers import Server, eventually

FLAGS = ["--quota-backend-bytes=8589934592", "--log-level=error"]
VALUE_SIZE, TXN_SIZE = 1000, 100


def metric(server: Server, name: str) -> float:
    found = re.search(rf"^etcd_archive_{name} (\S+)$", server.get("/metrics")[1], re.MULTILINE)
    return float(found[1]) if found else 0


def one_round(options: argparse.Namespace, folder: pathlib.Path, flags: list[str]) -> dict[str, float]:
    result = folder / "result.json"
    with Server(str(options.programs / "etcd"), *FLAGS, *flags) as server:
        used = server.start().cpu_seconds()
        subprocess.run(
            [options.programs / "benchmark", "put", "--endpoints", server.endpoint, f"--rate={options.rate}",
             f"--duration={options.seconds}s", "--clients=10", "--val-size=256", "--key-space-size=100000", "--quiet",
             "--precise", "--json", result], check=True, stdout=subprocess.DEVNULL)
        puts = json.loads(result.read_text())["operations"][0]
        return {
            "Puts/s": puts["count"] / options.seconds,
            "server CPU (us/Put)": (server.cpu_seconds() - used) / puts["count"] * 1e6,
            "p50 (ms)": puts["percentiles"]["50"],
            "p99 (ms)": puts["percentiles"]["99"],
            "anonymous memory (MiB)": server.memory()[0] / 2**20,
            "archive (bytes/Put)": metric(server, "size_bytes") / puts["count"],
        }


def cost(options: argparse.Namespace, folder: pathlib.Path) -> None:
    rounds = [
        [one_round(options, folder, flags) for flags in ([], [f"--archive-dir={folder / 'cost'}"])]
        for _ in range(options.rounds)]
    print("| what | without | with an archive |\n|---|---|---|")
    for name in rounds[0][0]:
        without, archiving = (statistics.median(each[side][name] for each in rounds) for side in (0, 1))
        print(f"| {name} | {without:.2f} | {archiving:.2f} |")


def fill(server: Server, size: int) -> int:
    """Returns the last revision."""
    client, chance, revision = Client(server.endpoint), random.Random(1), 1
    for first in range(0, size // VALUE_SIZE, TXN_SIZE):
        request = message("TxnRequest")()
        for number in range(first, first + TXN_SIZE):
            put = request.success.add().request_put
            put.key, put.value = b"key/%012d" % number, chance.randbytes(VALUE_SIZE // 2).hex().encode()
        revision = client.kv("Txn", request).header.revision
    client.close()
    return revision


def restore(options: argparse.Namespace, archive: pathlib.Path, revision: int, what: str) -> None:
    target, began = archive.with_name("restored"), time.monotonic()
    subprocess.run(
        [options.programs / "etcdutl", "snapshot", "restore", archive, f"--to-revision={revision}", "--quiet",
         "--data-dir", target], check=True)
    print(f"| restore of {options.size} MB, {what} (s) | {time.monotonic() - began:.2f} |")
    shutil.rmtree(target)


def restores(options: argparse.Namespace, folder: pathlib.Path) -> None:
    print("\n| what | time |\n|---|---|")
    with Server(str(options.programs / "etcd"), *FLAGS, f"--archive-dir={folder / 'filled'}") as server:
        revision = fill(server.start(), options.size * 1_000_000)
        eventually(lambda: metric(server, "revision") == revision, seconds=600)
        server.stop()
        restore(options, folder / "filled", revision, "a base and entries")
        server.flags[-1] = f"--archive-dir={folder / 'base'}"
        server.start()
        eventually(lambda: metric(server, "revision") == revision, seconds=600)
        server.stop()
        restore(options, folder / "base", revision, "a base alone")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    for name, default in [("rate", 1000), ("seconds", 30), ("rounds", 5), ("size", 1000)]:
        parser.add_argument(f"--{name}", type=int, default=default)
    parser.add_argument("--programs", type=pathlib.Path, default=REPOSITORY / ".build/release")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="etcd-archive-") as folder:
        cost(options, pathlib.Path(folder))
        restores(options, pathlib.Path(folder))


if __name__ == "__main__":
    main()
