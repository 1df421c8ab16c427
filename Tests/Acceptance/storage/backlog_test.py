"""Every backlog is bounded, whoever causes it: a client, the leader, or a replay."""

import random

import pytest

from framework.backup.archives import put
from framework.clients.rpc import message
from framework.faults.damage import segments
from framework.faults.delays import delaying
from framework.members.clusters import Cluster


def write_and_compact(client, rounds, count, value, physical=False):
    for _ in range(rounds):
        revision = max(put(client, b"%d" % (number % 10), value) for number in range(count))
        client.compact(revision, physical=physical)


def test_a_follower_that_catches_up_needs_little_more_room_than_the_leader_and_raises_no_alarm():
    # The quota leaves no room for the margin of a replay.
    with Cluster("--quota-backend-bytes=20000000", "--compaction-sleep-interval=50ms") as cluster:
        away = cluster.followers()[0]
        away.stop()
        client = cluster.leader().client()
        write_and_compact(client, 25, 20, random.randbytes(250_000), physical=True)
        put(away.start().client(), b"through the follower")
        cluster.assert_equal_hashes()
        assert not client.maintenance("Alarm", message("AlarmRequest")()).alarms
        # The file also has the pages that the last two transactions have freed.
        assert away.status().dbSize < cluster.leader().status().dbSize + 3 * (12 << 20)


@pytest.mark.release
def test_the_wal_of_a_follower_with_slow_snapshots_is_bounded_and_the_others_go_on():
    with Cluster("--snapshot-count=90", "--quota-backend-bytes=8000000000") as cluster:
        slow = cluster.followers()[0]
        slow.stop()
        slow.start(prefix=delaying("sync_file_range", 2000))
        write_and_compact(cluster.leader().client(), 16, 100, random.randbytes(1 << 20))
        # These writes fill 27 segments. The snapshot waits until the WAL has up to four times the 130 MiB of the
        # database. Then the member applies a backlog of 512 MiB, and takes 96 MiB more from the leader.
        assert len(segments(slow)) <= 20
        slow.kill()
        # At the very revision of a compaction, HashKV depends on whether the member has finished it, as in etcd.
        put(cluster.leader().client(), b"after the compaction")
        slow.start()
        cluster.assert_equal_hashes()
