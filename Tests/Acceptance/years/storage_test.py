"""Years of snapshots, backups, defragmentations and evictions from the page cache leave nothing behind."""

import os
import random
import statistics

import pytest

from framework.backup import backups
from framework.clients.rpc import Client, revision
from framework.faults.damage import snapshot_bytes_written
from framework.host.page_cache import evict
from framework.members.metrics import Metrics
from framework.members.servers import OURS, Server, eventually
from framework.years.ageing import LIVE_KEYS, AgeingCluster
from framework.years.calls import call, in_batches, put
from framework.years.rounds import assert_level


def test_snapshots(tmp_path):
    with AgeingCluster(tmp_path, "--snapshot-count=20") as cluster:
        def take(times):
            for _ in range(times):
                in_batches(put(cluster.client, key, ignore_lease=True) for key in LIVE_KEYS[:10])
                cluster.take_snapshots()

        assert_level(cluster, take, short=3, full=50)


def test_backups(tmp_path):
    with AgeingCluster(tmp_path) as cluster:
        def back_up(times):
            for _ in range(times):
                backups.complete(*backups.begin(cluster.client))

        assert_level(cluster, back_up, short=10, full=50)


def test_defragmentations(tmp_path):
    with AgeingCluster(tmp_path) as cluster:
        def defragment(times):
            for _ in range(times):
                in_batches(call(each, "Maintenance", "Defragment") for each in cluster.clients)

        assert_level(cluster, defragment, short=5, full=50)


def test_evictions_from_the_page_cache(tmp_path):
    with AgeingCluster(tmp_path) as cluster:
        def read_cold(times):
            for _ in range(times):
                evict(cluster.members[0])
                assert call(cluster.client, "KV", "Range", key=b"live/", range_end=b"live0").result().kvs

        assert_level(cluster, read_cold, short=5, full=50)


def compacted_keys(server):
    return Metrics(server)["etcd_debugging_mvcc_db_compaction_keys_total"]


@pytest.mark.slow
def test_a_large_value_gets_cheap_again_after_a_scattered_half_of_many_others_was_deleted():
    keys, small, large = [b"%d" % number for number in range(200_000)], os.urandom(8000), os.urandom(100_000)
    with Server(OURS, "--quota-backend-bytes=8000000000") as server:
        client = Client(server.start().endpoint)

        def change(operations):
            in_batches((call(client, "KV", "Txn", success=operations[start:start + 100])
                        for start in range(0, len(operations), 100)), size=1)

        def costs(times):
            """The processor time of each Put of the large value and its compaction."""
            seconds = []
            for _ in range(times):
                before = server.cpu_seconds()
                written = call(client, "KV", "Put", key=b"large", value=large).result().header.revision
                client.compact(written, physical=True)
                seconds.append(server.cpu_seconds() - before)
            return seconds

        change([{"request_put": {"key": key, "value": small}} for key in keys])
        # The snapshot of these writes takes processor time too, for a while.
        before = statistics.quantiles(costs(300), n=4)[0]
        change([{"request_delete_range": {"key": key}} for key in random.Random(1).sample(keys, len(keys) // 2)])
        # It deletes 800 MB, and yields to a busy machine.
        client.compact(revision(server))
        eventually(lambda: compacted_keys(server) >= len(keys),
                   progress=lambda: compacted_keys(server) + snapshot_bytes_written(server))
        costs(400)
        assert statistics.mean(costs(400)) < 5 * before
