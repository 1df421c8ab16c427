"""A snapshot that stands still keeps no majority from serving."""

import contextlib
import random
import signal
import time

import pytest

from framework.clients.rpc import message, outcome
from framework.faults.relays import RelayedCluster, join, lead
from framework.members.servers import OURS, QUICK, REAL, eventually, minor_of


def outgrow_memory(member, count):
    """Writes until a new member needs a snapshot, which is larger than what a relay lets pass."""
    client = member.client()
    client.kv("Put", message("PutRequest")(key=b"large", value=random.randbytes(1_000_000)))
    put, request = client.channel.unary_unary("/etcdserverpb.KV/Put"), message("PutRequest")(key=b"k")
    for _ in range(count // 100):
        for response in [put.future(request.SerializeToString(), timeout=30) for _ in range(100)]:
            response.result()
    client.close()


@contextlib.contextmanager
def held_transfer(binary, *flags, learner):
    """Two members, and a third whose first snapshot stands still without an error. Later ones pass."""
    # etcd before 3.6 keeps 5000 entries in memory.
    keeps_few = binary == OURS or minor_of(binary) >= 6
    flags += ("--snapshot-catchup-entries=10",) if keeps_few else ()
    with RelayedCluster(
            "--snapshot-count=200", "--strict-reconfig-check=false", *flags, size=2, binary=binary) as cluster:
        outgrow_memory(cluster.leader(), 1100 if keeps_few else 5500)
        member = join(cluster, "m3", binary, fault="hold", learner=learner)
        eventually(lambda: member.relay.faults)
        member.relay.fault = None
        leader = cluster.leader(among=cluster.members[:2])
        yield leader, next(each for each in cluster.members if each is not leader), member


@pytest.mark.parametrize("binary", [OURS, REAL], ids=["ours", "etcd"])
def test_writes_go_on_when_the_leader_freezes_while_it_sends_a_snapshot(binary):
    with held_transfer(binary, learner=False) as (leader, follower, _):
        client, began = follower.client(), time.monotonic()
        leader.process.send_signal(signal.SIGSTOP)
        try:
            # The receiver gives the dead transfer up only after 30 s.
            eventually(lambda: outcome(client.kv, "Put", message("PutRequest")(key=b"k"), timeout=1)[0] == "ok", 22)
            print(f"no write for {time.monotonic() - began:.1f} s")
        finally:
            leader.kill()


@pytest.mark.slow
def test_new_leaders_do_not_begin_the_snapshot_again_for_a_needed_member_that_pauses():
    flags = ["--snapshot-count=200", "--snapshot-catchup-entries=10", "--strict-reconfig-check=false"]
    with RelayedCluster(*flags, size=4) as cluster:
        for _ in range(5):
            outgrow_memory(cluster.leader(), 300)
        sender, (other, *dead) = cluster.leader(), cluster.followers()
        member = join(cluster, "m5", OURS, fault="delay", learner=False)
        eventually(lambda: member.relay.faults)
        for each in dead:
            each.kill()
        member.process.send_signal(signal.SIGSTOP)
        time.sleep(2.5)
        member.process.send_signal(signal.SIGCONT)
        # The pause has cost the leader its quorum, and either of the two may have won the election.
        lead(cluster, other)
        client = other.client()
        eventually(lambda: outcome(client.kv, "Put", message("PutRequest")(key=b"k"), timeout=1)[0] == "ok", 90)
        assert "superseded" not in member.log_text()
        assert sender.logged("snapshot sent")


@pytest.mark.slow
def test_a_leader_sends_its_snapshot_again_when_the_receiver_gets_no_more_of_it():
    with held_transfer(OURS, *QUICK, learner=True) as (leader, _, member):
        member.logged("snapshot received", seconds=22)
        assert "superseded by a newer snapshot" in leader.logged("snapshot not sent")[0]
