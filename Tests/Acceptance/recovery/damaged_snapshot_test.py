"""The newest snapshot of a running leader is harmed: a member that needs one gets a new one."""

import json
import os

import pytest

from framework.faults.damage import count_keys, flip, put_many, segments
from framework.faults.lagging import ONE_SEGMENT, fill_segment
from framework.members.clusters import Cluster
from framework.members.operations import start_together
from framework.members.servers import eventually

HARMS = {
    "bit in the middle": lambda path: flip(path, path.stat().st_size // 2),
    "bit in the header": lambda path: flip(path, 17),
    "cut": lambda path: os.truncate(path, path.stat().st_size // 2),
    "emptied": lambda path: os.truncate(path, 0),
    "deleted": lambda path: path.unlink(),
}


@pytest.mark.parametrize("harm", HARMS)
@pytest.mark.slow(keep=1)
def test_a_member_catches_up_although_the_snapshot_of_the_leader_is_harmed(harm):
    with Cluster("--snapshot-count=100", "--experimental-snapshot-catchup-entries=50", ONE_SEGMENT) as cluster:
        behind = cluster.followers()[0]
        behind.kill()
        fill_segment(cluster.leader(), cluster.leader().client())
        put_many(cluster.leader(), 120, size=1000)
        # A restart drops the old entries from memory, so that only a snapshot can bring the member up.
        others = cluster.running
        eventually(lambda: all(len(segments(each)) == 1 for each in others))
        for each in others:
            each.stop()
        start_together(others)
        leader = cluster.leader()
        path = json.loads(leader.logged('"saved snapshot"')[-1])["path"]
        HARMS[harm](leader.data / path)
        behind.start(wait=False)
        behind.logged('"snapshot received"')
        behind.wait_until_healthy()
        assert eventually(lambda: count_keys(behind) == 120)
        cluster.assert_equal_hashes()
        assert json.loads(leader.logged("a new one is made")[0])["path"] == path
        assert "tmp-received" not in leader.log_text() + behind.log_text()
