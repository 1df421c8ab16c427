"""Backing up and restoring, by etcd's etcdctl and by our etcdutl, while clients write and watch."""

import shutil

import pytest

from framework.members.clusters import Cluster
from framework.clients.load import Watcher
from framework.members.operations import both_ways, restore, served, start_together


def back_up(cluster, writers):
    """Saves a snapshot of the last member; what had been acknowledged before."""
    promised = dict(writers.acknowledged)
    # A follower may be behind; this waits until it is not.
    assert cluster.etcdctl("endpoint", "health")[0] == 0
    status, _, errors = cluster.members[-1].etcdctl("snapshot", "save", str(cluster.folder / "backup.db"))
    assert status == 0, errors
    return promised


def lose_everything(cluster):
    for member in cluster.members:
        member.kill()
        shutil.rmtree(member.data / "d")


@pytest.mark.parametrize("size", [1, 3])
@pytest.mark.parametrize("tool", ["etcdutl"])
@both_ways
@pytest.mark.slow(keep=1)
def test_a_backup_is_restored_with_all_that_was_acknowledged_before(flags, size, tool):
    with Cluster(*flags, size=size) as cluster:
        with served(cluster) as writers:
            promised = back_up(cluster, writers)
        lose_everything(cluster)
        restore(cluster, cluster.folder / "backup.db", tool=tool)
        start_together(cluster.members)
        with served(cluster, promised):
            pass
        # What was restored is in no log: a second start must find it too.
        for member in cluster.members:
            member.kill()
        start_together(cluster.members)
        with served(cluster, promised):
            pass


@both_ways
def test_watchers_of_a_cluster_that_is_restored_learn_that_they_missed_something(flags):
    """With --bump-revision and --mark-compacted no revision means two things, and no watch goes on with a gap."""
    with Cluster(*flags) as cluster, Watcher(cluster.members[0]) as watcher:
        with served(cluster) as writers:
            promised = back_up(cluster, writers)
        last = max(writers.acknowledged)
        watcher.wait_for(last)
        lose_everything(cluster)
        restore(cluster, cluster.folder / "backup.db", "--bump-revision", "1000000", "--mark-compacted")
        start_together(cluster.members)
        with served(cluster, promised) as writers:
            pass
        assert min(writers.acknowledged) > 1_000_000
        assert not [revision for revision, _ in watcher.events if revision > last]
        assert int(watcher.faults[0].split("cancelled:  at ")[1]) > 1_000_000, "that is what compacted means to clients"
