"""A replacement under --initial-cluster-state=auto that is begun is ended, and doctor says what holds one up."""

import shutil

import pytest

from framework.commands.doctor import findings
from framework.members.automatic import AutomaticCluster, put, start, values, voters
from framework.members.clusters import Cluster
from framework.members.operations import done
from framework.members.servers import OURS, QUICK, REAL, eventually, free_ports


def diagnosis(member):
    return str(findings(member.endpoint, "--command-timeout=2s"))


def test_no_voter_is_removed_for_a_successor_that_would_be_a_second_learner_to_etcd():
    with Cluster(*QUICK, "--strict-reconfig-check=false", binary=REAL) as cluster:
        victim, other, _ = cluster.members
        cluster.add("learner", learner=True)
        cluster.members.pop()
        put(victim, b"kept")
        for each in cluster.members:
            each.kill()
            each.binary, each.state = OURS, "auto"
        start(cluster.members)
        before = voters(other)
        victim.kill()
        shutil.rmtree(victim.data)
        assert values(victim.start()) == [b"kept"] and voters(other) == before


def test_a_successor_does_not_wait_for_a_voter_that_is_down():
    with AutomaticCluster(*QUICK, size=5) as cluster:
        down, victim, *_ = cluster.followers()
        put(victim, b"kept")
        down.kill()
        victim.wipe()
        assert values(victim.start()) == [b"kept"] and len(voters(victim)) == 5


@pytest.mark.slow
def test_a_closed_peer_port_is_named_and_a_restart_of_all_forgets_no_replacement():
    with AutomaticCluster(*QUICK) as cluster:
        leader, victim = cluster.leader(), cluster.followers()[0]
        put(leader, b"kept")
        identity = cluster.ids()[victim.name]
        victim.wipe()
        victim.flags.append(f"--listen-peer-urls=http://127.0.0.1:{free_ports(1)[0]}")
        victim.start(wait=False).logged(f"to remove member {identity}")
        eventually(lambda: f"The others do not reach it at {victim.peer_url}: " in diagnosis(leader))
        # This is the first half of the replacement.
        done(lambda: leader.etcdctl("member", "remove", identity))
        for each in cluster.members:
            each.kill()
        victim.flags.pop()
        start(cluster.members)
        assert values(victim) == [b"kept"]


@pytest.mark.slow
def test_doctor_does_not_take_members_without_data_for_overloaded_ones():
    with AutomaticCluster(*QUICK) as cluster:
        holder, *others = cluster.members
        for each in others:
            each.wipe()
        for each in others:
            each.start(wait=False)
        eventually(lambda: "has no majority that has its data" in diagnosis(holder))


def test_doctor_names_the_member_that_is_down_while_another_heals():
    with Cluster(*QUICK) as cluster:
        whole, healing, down = cluster.members
        put(healing, b"kept")
        healing.stop()
        down.kill()
        shutil.rmtree(healing.data / "d/member/wal")
        (healing.data / "d/member/stopped").unlink()
        healing.start(wait=False)
        text = eventually(lambda: "is furthest" in (found := diagnosis(whole)) and found)
        assert f"{down.name} does not answer" in text
