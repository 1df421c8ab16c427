"""--leader-priority: the leadership moves to the preferred voter, unless somebody has just moved it."""

import time

import pytest

from framework.faults.relays import lead
from framework.members.automatic import put, start, unstarted
from framework.members.clusters import Cluster, NamespaceCluster, in_own_network
from framework.members.operations import done
from framework.members.servers import OURS, QUICK, REAL, eventually

ASKING = "asking for the leadership"
# A voter asks after ten election timeouts. It shows nothing of a round in which it does not ask.
ASKING_SECONDS = 13


@pytest.mark.parametrize("binary", [pytest.param(OURS, marks=pytest.mark.release), REAL], ids=["ours", "etcd"])
@pytest.mark.slow
def test_the_preferred_voter_takes_the_leadership_and_does_not_undo_move_leader(binary):
    with unstarted(Cluster(*QUICK, binary=binary)) as cluster:
        preferred, *others = cluster.members
        start(others)
        put(others[0], b"early")
        preferred.binary = OURS
        preferred.flags.append("--leader-priority=1")
        preferred.start().logged("became leader", seconds=90)
        done(lambda: cluster.leader().etcdctl("move-leader", cluster.ids()[others[0].name]))
        time.sleep(ASKING_SECONDS)
        assert ASKING not in preferred.log_text().partition("became leader")[2]


@pytest.mark.release
def test_a_preferred_voter_that_has_crashed_as_the_leader_does_not_ask_again_after_a_long_back_off():
    with unstarted(Cluster()) as cluster:
        preferred, *others = cluster.members
        start(others)
        preferred.flags.append("--leader-priority=1")
        preferred.start().logged("became leader", seconds=90)
        time.sleep(2)
        preferred.kill()
        # A kubelet waits up to five minutes, and the leadership is pinned for three.
        time.sleep(185)
        preferred.start()
        # It would ask after ten election timeouts.
        time.sleep(20)
        assert preferred.log_text().count(ASKING) == 1


def test_a_leader_that_stops_hands_over_to_the_preferred_voter_that_has_just_restarted():
    with unstarted(Cluster()) as cluster:
        leader, preferred, other = cluster.members
        for each in (leader, preferred):
            each.flags.append("--leader-priority=1")
        start(cluster.members)
        lead(cluster, leader)
        for _ in range(2):
            preferred.stop()
            preferred.start()
            leader.stop()
            assert cluster.leader().name == preferred.name
            leader, preferred = preferred, leader.start()
        put(other, b"late")


def part(cluster, one, other):
    cluster.mute(one, other)
    cluster.mute(other, one)


@in_own_network
def test_the_preferred_voter_waits_until_it_reaches_as_many_voters_as_the_leader():
    with unstarted(NamespaceCluster(*QUICK)) as cluster:
        preferred, *others = cluster.members
        start(others)
        (follower,) = cluster.followers()
        part(cluster, preferred, follower)
        preferred.flags.append("--leader-priority=1")
        preferred.start()
        time.sleep(ASKING_SECONDS)
        assert ASKING not in preferred.log_text()
        put(follower, b"served")
        cluster.heal()
        # A leadership that was lost on a busy machine is pinned for minutes.
        eventually(lambda: ASKING in preferred.log_text() or "lost leader" in follower.log_text(), seconds=60)


@in_own_network
@pytest.mark.slow
def test_a_leader_that_is_parted_from_one_follower_hands_over_to_the_other():
    with NamespaceCluster(*QUICK) as cluster:
        leader, (parted, between) = cluster.leader(), cluster.followers()
        part(cluster, leader, parted)
        eventually(lambda: cluster.leader() is between)
        for each in cluster.members:
            put(each, b"served")
