"""Leaders that live but cannot do a leader's work: their disk hangs, or they are paused.

A disk hangs as the members see it: a library loaded before theirs has every sync wait for as long as a file is there.
"""

import contextlib
import ctypes
import os
import queue
import signal
import time

import pytest

from framework.members.clusters import Cluster
from framework.faults.hanging_disks import HangingCluster, shim
from framework.clients.load import Writers
from framework.clients.rpc import Client, message
from framework.members.queues import unread_bytes
from framework.members.servers import eventually

__all__ = ["shim"]


class KeepAlive:
    """One LeaseKeepAlive stream."""

    def __init__(self, member):
        self.client = Client(member.endpoint)
        self.requests = queue.Queue()
        self.answers = self.client.stream(
            "etcdserverpb.Lease", "LeaseKeepAlive", iter(self.requests.get, None), "LeaseKeepAliveRequest",
            "LeaseKeepAliveResponse", timeout=60)

    def ask(self, lease):
        self.requests.put(message("LeaseKeepAliveRequest")(ID=lease))

    def renew(self, lease):
        """The TTL that is answered."""
        self.ask(lease)
        return next(self.answers).TTL

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.requests.put(None)
        self.client.close()


def grant(member, lease, ttl, key=None):
    client = Client(member.endpoint)
    client.lease("LeaseGrant", message("LeaseGrantRequest")(ID=lease, TTL=ttl))
    if key:
        client.kv("Put", message("PutRequest")(key=key, value=b"v", lease=lease))
    client.close()


def wait_until_gone(member, key, seconds=30):
    client = Client(member.endpoint)
    eventually(lambda: not client.kv("Range", message("RangeRequest")(key=key)).count, seconds)
    client.close()


@pytest.mark.timed
def test_a_leader_whose_disk_hangs_is_replaced_and_leases_end_or_are_kept(shim):
    with HangingCluster(shim) as cluster:
        leader = cluster.leader()
        others = [each for each in cluster.members if each is not leader]
        grant(others[0], 7, 3, b"short")
        grant(others[0], 8, 5, b"kept")
        with Writers(others, timeout=5) as writers, KeepAlive(others[1]) as stream:
            writers.wait_for_more(20)
            cluster.hang(leader)
            writers.reset_gap()
            successor = cluster.leader(among=others)
            writers.wait_for_more(50)
            # The stall shows after one election timeout; then the office is handed over.
            assert writers.longest_gap < 2.5, f"no write for {writers.longest_gap} s"
            assert stream.renew(8) == 5
            wait_until_gone(successor, b"short")
            assert stream.renew(8) == 5
            assert leader.logged("disk stalled for")
            # It does not try to lead again while its disk hangs, and follows when it does not.
            assert cluster.leader(among=others) is successor
        cluster.release(leader)
        cluster.assert_equal_hashes()
        assert cluster.leader() is successor


@pytest.mark.timed
def test_a_hiccup_of_the_disk_changes_no_leader_and_a_member_alone_waits(shim):
    with HangingCluster(shim) as cluster:
        leader = cluster.leader()
        term = leader.status().raftTerm
        with Writers(cluster.members, timeout=5) as writers:
            for _ in range(3):
                cluster.hang(leader)
                time.sleep(0.3)
                cluster.release(leader)
                writers.wait_for_more(20)
        assert [each.status().raftTerm for each in cluster.members] == [term] * 3
    with HangingCluster(shim, size=1) as alone:
        member = alone.members[0]
        with Writers([member], timeout=20) as writers:
            writers.wait_for_more(20)
            alone.hang(member)
            time.sleep(2.5)
            alone.release(member)
            writers.wait_for_more(20)
            assert not writers.failures
        assert '"now":"waits"' in member.log_text()


def test_a_leader_that_was_paused_does_not_renew_a_lease_that_is_gone():
    with Cluster("--log-level=warn") as cluster:
        for round_number in range(3):
            leader = cluster.leader()
            others = [each for each in cluster.members if each is not leader]
            lease = 100 + round_number
            grant(others[0], lease, 60)
            with KeepAlive(leader) as stream:
                assert stream.renew(lease) == 60
                os.kill(leader.process.pid, signal.SIGSTOP)
                try:
                    successor = cluster.leader(among=others)
                    client = Client(successor.endpoint)
                    client.lease("LeaseRevoke", message("LeaseRevokeRequest")(ID=lease))
                    client.close()
                    # It lies in the old leader's socket when that one goes on.
                    before = unread_bytes(leader)
                    stream.ask(lease)
                    eventually(lambda leader=leader, before=before: unread_bytes(leader) > before)
                finally:
                    os.kill(leader.process.pid, signal.SIGCONT)
                assert next(stream.answers).TTL == 0


@contextlib.contextmanager
def paused_thread(member, name):
    """The thread of that name gets no time while `with` lasts; the others go on."""
    seize, interrupt, detach, any_thread = 0x4206, 0x4207, 17, 0x40000000  # sys/ptrace.h, bits/waitflags.h
    ptrace = ctypes.CDLL(None, use_errno=True).ptrace
    ptrace.argtypes = [ctypes.c_long] * 4
    thread = int(member.threads(f"{name}\n")[0].name)
    for request in (seize, interrupt):
        assert ptrace(request, thread, 0, 0) == 0, os.strerror(ctypes.get_errno())
    os.waitpid(thread, any_thread)
    try:
        yield
    finally:
        assert ptrace(detach, thread, 0, 0) == 0


@pytest.mark.timed
def test_a_leader_that_applies_late_answers_for_a_lease_when_it_knows_it():
    with Cluster("--log-level=warn") as cluster:
        leader = cluster.leader()
        with KeepAlive(leader) as stream:
            # Shorter than an election timeout: a leader that cannot apply for so long gives way.
            with paused_thread(leader, "apply"):
                grant(cluster.followers()[0], 7, 60)
                stream.ask(7)
                time.sleep(0.2)
            assert next(stream.answers).TTL == 60


def test_a_lease_granted_through_a_follower_is_known_to_its_leader_at_once():
    with Cluster("--log-level=warn") as cluster:
        leader = cluster.leader()
        follower = cluster.followers()[0]
        client = Client(leader.endpoint)
        with KeepAlive(leader) as local, KeepAlive(cluster.followers()[1]) as forwarded:
            for lease in range(1000, 1100):
                grant(follower, lease, 60)
                assert local.renew(lease) == 60
                assert forwarded.renew(lease) == 60
                left = client.lease("LeaseTimeToLive", message("LeaseTimeToLiveRequest")(ID=lease))
                assert left.grantedTTL == 60
        client.close()
