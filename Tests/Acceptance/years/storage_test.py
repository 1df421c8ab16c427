"""Years of snapshots, backups, defragmentations and evictions from the page cache leave nothing behind."""

from framework.backup import backups
from framework.host.page_cache import evict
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
