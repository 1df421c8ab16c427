"""A member that lags is served from the leader's WAL, needs at most one snapshot, and holds few entries."""

import json
import os
import random
import re

import grpc
import pytest

from framework.clients.rpc import message
from framework.commands.doctor import findings
from framework.faults.damage import segments
from framework.faults.lagging import ONE_SEGMENT, fill_segment
from framework.faults.relays import RelayedCluster, assert_caught_up, cluster_version, join, lead
from framework.members.clusters import Cluster
from framework.members.servers import OURS, REAL, eventually

EITHER = pytest.mark.parametrize("program", [OURS, REAL], ids=["ours", "etcd"])
FEW_IN_MEMORY = "--snapshot-catchup-entries=10"
FROM_THE_WAL = "a member catches up from the WAL"
SUPERSEDED = "superseded by a newer snapshot"


def put_at_once(member, count):
    """The leader drops entries from its memory a thousand at a time."""
    client = member.client()
    put = client.channel.unary_unary("/etcdserverpb.KV/Put")
    for batch in range(count // 100):
        requests = [message("PutRequest")(key=b"%d" % number, value=b"%d" % batch) for number in range(100)]
        for response in [put.future(each.SerializeToString(), timeout=30) for each in requests]:
            response.result()
    client.close()


@EITHER
@pytest.mark.slow(keep=1)
def test_a_follower_that_was_away_gets_entries_from_the_wal_and_no_snapshot(program):
    with Cluster("--snapshot-count=500", binary=program) as cluster:
        eventually(lambda: all(cluster_version(each) not in ("not_decided", "3.0.0") for each in cluster.members))
        leader, away, _ = cluster.members
        away.stop()
        put_at_once(cluster.leader(), 600)
        # The leader has a part of the missing entries from an earlier term, and from before its start.
        leader.stop()
        leader.binary = OURS
        leader.flags.append(FEW_IN_MEMORY)
        lead(cluster, leader.start())
        fill_segment(leader, leader.client())
        put_at_once(leader, 1200)
        away.start()
        cluster.assert_equal_hashes()
        assert len({each.status().header.revision for each in cluster.members}) == 1
        assert leader.logged(FROM_THE_WAL)
        assert "snapshot sent" not in leader.log_text()


@EITHER
@pytest.mark.slow(keep=1)
def test_one_snapshot_is_enough_however_much_is_written_while_it_is_on_its_way(program):
    with RelayedCluster("--snapshot-count=20", "--strict-reconfig-check=false", size=1) as cluster:
        leader = cluster.members[0]
        leader.stop()
        leader.flags += [ONE_SEGMENT, FEW_IN_MEMORY]
        client = leader.start().downgrade().client()
        # The snapshot is larger than the buffers of its socket.
        for number in range(30):
            client.kv("Put", message("PutRequest")(key=b"%d" % number, value=random.randbytes(400_000)))
        leader.logged("saved snapshot")
        leader.stop()
        client = leader.start().client()
        member = join(cluster, "m2", program, fault="delay")
        eventually(lambda: member.relay.faults)
        claimed = segments(leader)[-1]
        fill_segment(leader, client)
        put_at_once(leader, 1100)
        saved = len(leader.logged("saved snapshot"))
        eventually(lambda: put_at_once(leader, 100) or len(leader.logged("saved snapshot")) > saved + 1)
        assert claimed.exists()
        member.relay.fault = None
        leader.logged(FROM_THE_WAL)
        eventually(lambda: len(segments(leader)) == 1)
        assert_caught_up(cluster, member)
        assert len(leader.logged("snapshot sent")) == 1


@pytest.fixture
def transfer():
    """A cluster of two, and a third member whose snapshot is on its way until its relay has no fault."""
    with RelayedCluster("--snapshot-count=20", "--strict-reconfig-check=false", FEW_IN_MEMORY, size=2) as cluster:
        client = cluster.leader().client()
        for number in range(60):
            client.kv("Put", message("PutRequest")(key=b"%d" % number, value=random.randbytes(400_000)))
        put_at_once(cluster.leader(), 1100)
        leader, follower = cluster.leader(), cluster.followers()[0]
        member = join(cluster, "m3", OURS, fault="delay")
        eventually(lambda: member.relay.faults)
        yield cluster, leader, follower, member


def test_a_transfer_says_how_far_it_is_and_outlasts_a_change_of_leader(transfer):
    cluster, leader, follower, member = transfer
    assert '"percent"' in leader.logged("sending snapshot")[0]
    assert '"percent"' in member.logged("receiving snapshot")[0]
    texts = [each["text"] for each in findings(leader.endpoint)]
    assert any(re.search(rf"is getting a snapshot from {leader.name}: [1-9]\d? % of it", each) for each in texts), texts
    lead(cluster, follower)
    put_at_once(follower, 1100)
    assert_caught_up(cluster, member)
    assert len(leader.logged("snapshot sent")) == 1
    assert "snapshot sent" not in follower.log_text() and "snapshot refused" not in member.log_text()


def test_a_member_catches_up_before_it_writes_its_own_snapshot(transfer):
    cluster, leader, _, member = transfer
    client, put = leader.client(), message("PutRequest")(key=b"large", value=os.urandom(100_000))
    for _ in range(160):
        client.kv("Put", put)
    end = leader.status().raftIndex
    # Snapshots wait under a heavy load, which on a busy disk begins at 4 MiB a second. This allows 3.
    leader.relay.pause, member.relay.fault = 0.021, None
    first = json.loads(member.logged("saved snapshot", seconds=90)[0])["snapshot-index"]
    leader.relay.pause = 0
    assert_caught_up(cluster, member)
    assert first >= end


@pytest.mark.release
def test_a_leader_that_is_elected_again_during_a_snapshot_goes_on_with_it(transfer):
    cluster, leader, follower, member = transfer
    client = leader.client()
    follower.kill()
    # The follower misses this entry, so only the same leader can be elected.
    with pytest.raises(grpc.RpcError):
        client.channel.unary_unary("/etcdserverpb.KV/Put")(message("PutRequest")(key=b"k").SerializeToString(), 0.3)
    leader.logged("lost leader")
    follower.start()
    faults = member.relay.faults
    eventually(lambda: member.relay.faults > faults + 10)
    assert_caught_up(cluster, member)
    assert len(leader.logged("snapshot sent")) == 1 and SUPERSEDED not in leader.log_text()


@pytest.mark.release
def test_a_follower_whose_database_is_slow_takes_no_more_entries_than_it_can_hold():
    with Cluster("--max-wals=20") as cluster:
        slow = cluster.followers()[0]
        slow.stop()
        slow.start(prefix=[
            "strace", "-D", "-f", "--seccomp-bpf", "-o", os.devnull, "-P", slow.data / "d/member/snap/db",
            "-e", "trace=fdatasync,fsync", "-e", "inject=fdatasync,fsync:delay_enter=4s"])
        leader = cluster.leader()
        client, value, peak = leader.client(), random.randbytes(1 << 20), 0
        for _ in range(500):
            client.kv("Put", message("PutRequest")(key=b"large", value=value))
            peak = max(peak, slow.memory()[0])
        print(f"the follower took {peak >> 20} MiB")
        assert peak < 300 << 20
        slow.kill()
        slow.start()
        cluster.assert_equal_hashes()
        assert "snapshot sent" not in leader.log_text()
