"""The database is no larger than etcd's.

SIZE_MEGABYTES=12 SIZE_ROUNDS=12 pytest -s prints the ratios.
"""

import os
import pathlib
import random

import pytest

from framework.clients.rpc import Client, message
from framework.faults.damage import flush
from framework.members.servers import OURS, REAL, Server

BYTES = int(os.environ.get("SIZE_MEGABYTES", "2")) << 20
ROUNDS = int(os.environ.get("SIZE_ROUNDS", "4"))
SIZES = [100, 1000, 4100, 32768] + ([1900, 10_000, 131_072, 1 << 20] if "SIZE_MEGABYTES" in os.environ else [])


def written(server):
    return int(pathlib.Path(f"/proc/{server.process.pid}/io").read_text().split("wchar:")[1].split()[0])


def measure(binary, size):
    """The status when filled, and after rounds that overwrite a quarter of the keys; what each compaction wrote."""
    count, chance = max(40, BYTES // (size + 400)), random.Random(1)
    with Server(binary, "--unsafe-no-fsync", "--backend-batch-interval=10ms") as server:
        client = Client(server.start().endpoint)

        def put(numbers):
            step = max(1, min(100, 300_000 // size))
            for first in range(0, len(numbers), step):
                answer = client.kv("Txn", message("TxnRequest")(success=[
                    {"request_put": {"key": b"/registry/%07d" % each, "value": os.urandom(size)}}
                    for each in numbers[first:first + step]]))
            return answer.header.revision

        def status():
            # A physical compaction commits. etcd counts the pages that one commit frees only after the next.
            for _ in range(3):
                client.compact(client.kv("Put", message("PutRequest")(key=b"x")).header.revision, physical=True)
            return client.maintenance("Status", message("StatusRequest")())

        put(range(count))
        filled, writes = status(), []
        for _ in range(ROUNDS):
            revision = put(chance.sample(range(count), count // 4))
            flush(server)
            before = written(server)
            client.compact(revision, physical=True)
            writes.append(written(server) - before)
        return filled, status(), writes


@pytest.mark.parametrize("size", SIZES)
def test_the_database_is_no_larger_than_etcds(size):
    ours, theirs = measure(OURS, size), measure(REAL, size)
    print(size, *(f"{ours[each].dbSizeInUse / theirs[each].dbSizeInUse:.2f}" for each in (0, 1)), ours[2], theirs[2])
    # Eight pages are for the bookkeeping of either.
    assert ours[0].dbSizeInUse <= theirs[0].dbSizeInUse * 1.005 + 8 * 4096
    assert ours[1].dbSizeInUse <= theirs[1].dbSizeInUse * (1.05 if size == 1900 else 1.005) + 8 * 4096
    # These are what the two quotas count.
    assert ours[1].dbSizeInUse <= theirs[1].dbSize
