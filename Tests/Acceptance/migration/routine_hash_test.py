"""A member of etcd is asked for its hash now and then, at any size, but not because one of ours starts."""

import json
import time

import pytest

from framework.clients.rpc import message
from framework.host.clocks import Clock
from framework.members.metrics import Metrics
from framework.members.servers import QUICK, REAL, eventually
from framework.migration.mixed import BOTH, lead, mixed

PERIOD = 300


def hashes(member):
    return Metrics(member)["etcd_mvcc_hash_rev_duration_seconds_count"]


def looks(member):
    """Grows with each comparison that goes without a hash."""
    return Metrics(member)["etcd_server_health_success"]


class Rota:
    """Restarts our member beside 3 MB, at the beginning of a period of its clock."""

    def __init__(self, cluster, folder):
        self.ours, self.clock = cluster.members[0], Clock(folder)
        client = self.ours.client()
        for number in range(3):
            client.kv("Put", message("PutRequest")(key=b"%d" % number, value=bytes(1 << 20)))
        client.kv("Put", message("PutRequest")(key=b"k", value=b"the right value"))
        cluster.assert_equal_hashes()
        self.ours.stop()
        self.ours.environment = self.clock.environment
        self.clock.set_off_by(-int(time.time()) % PERIOD + 1)

    def start_ours(self, etcds):
        """Returns when it has compared itself with these members."""
        before = [looks(each) for each in etcds]
        self.ours.start()
        eventually(lambda: all(looks(each) > count for each, count in zip(etcds, before, strict=True)), 90)

    def end_period(self):
        self.clock.offsets.wall += PERIOD


def test_only_a_follower_is_hashed_and_only_when_a_period_ends(tmp_path):
    with mixed(REAL, *QUICK) as cluster:
        _, leader, follower = cluster.members
        rota = Rota(cluster, tmp_path)
        lead(cluster, leader)
        before = hashes(leader), hashes(follower)
        rota.start_ours([leader, follower])
        assert (hashes(leader), hashes(follower)) == before
        rota.end_period()
        eventually(lambda: hashes(follower) > before[1])
        assert (hashes(leader), hashes(follower)) == (before[0], before[1] + 1)
        assert "has to be replaced" not in rota.ours.log_text()


@BOTH
@pytest.mark.slow
def test_within_a_period_etcd_is_compared_without_a_hash(real, tmp_path):
    with mixed(real, *QUICK, size=2) as cluster:
        other = cluster.members[1]
        # The store is still small enough to be hashed when they first meet.
        eventually(lambda: hashes(other) > 0)
        rota = Rota(cluster, tmp_path)
        before = hashes(other)
        rota.start_ours([other])
        count = looks(other)
        eventually(lambda: looks(other) >= count + 2, seconds=90)
        assert hashes(other) == before
        assert "is not compared" not in rota.ours.log_text()


@pytest.mark.slow(keep=1)
def test_another_value_under_the_same_revision_is_found(tmp_path):
    with mixed(REAL, *QUICK) as cluster:
        _, sound, altered = cluster.members
        rota = Rota(cluster, tmp_path)
        altered.stop()
        database = altered.data / "d/member/snap/db"
        database.write_bytes(database.read_bytes().replace(b"the right value", b"the wrong value"))
        altered.start()
        assert altered.client().kv("Range", message("RangeRequest")(key=b"k")).kvs[0].value == b"the wrong value"
        lead(cluster, sound)
        rota.start_ours([sound, altered])
        assert "has to be replaced" not in rota.ours.log_text()
        rota.end_period()
        line = json.loads(rota.ours.logged("a member has to be replaced", seconds=60)[0])
        assert line["name"] == altered.name and line["difference"].startswith("keys")
