"""Machines that come back to their cluster: from an image, or with the data of a member that was removed."""

import pytest

from framework.members.automatic import AutomaticCluster, ListedCluster, put, unstarted, values, voters
from framework.members.clusters import Cluster
from framework.members.operations import remove
from framework.members.servers import OURS, QUICK, REAL, eventually


def test_a_forced_start_under_etcd_is_not_held_against_members_that_are_removed_later():
    with Cluster(*QUICK, "--strict-reconfig-check=false", size=2, binary=REAL) as cluster:
        first, lost = cluster.members
        lost.kill()
        first.stop()
        cluster.members.remove(lost)
        first.flags.append("--force-new-cluster")
        first.start().flags.pop()
        old = cluster.add("old").start()
        cluster.add("third").start()
        cluster.binary = OURS
        for each in cluster.members:
            put(each, b"under etcd")
            each.stop()
            each.binary = OURS
            each.start()
        # Only this one replays the entries of the forced start.
        new = cluster.add("new").start()
        for each in (old, new):
            each.stop()
            put(first, b"without it")
            remove(cluster, each)
            with each.start(wait=False):
                each.process.wait(timeout=60)
            assert "behind term 0" not in each.log_text()
            each.logged("the cluster has all acknowledged writes", seconds=0)


def test_machines_that_are_made_from_one_image_with_a_ticket_all_get_new_ids():
    with AutomaticCluster(*QUICK) as cluster:
        first, second, third = cluster.members
        put(first, b"kept")
        ids = set(voters(first).values())
        for each in (second, third, second):
            each.wipe()
            (each.data / "d/member").mkdir(parents=True, mode=0o700)
            (each.data / "d/member/ticket").write_text("1234567890abcdef\n")
            assert values(each.start()) == [b"kept"]
            ids.add(eventually(lambda each=each: voters(each).get(each.name)))
        assert len(ids) == 6


@pytest.mark.parametrize("knows_the_members", [True, pytest.param(False, marks=pytest.mark.slow)])
def test_a_list_of_only_a_removed_machine_moves_the_cluster_there(knows_the_members):
    with unstarted(ListedCluster(*QUICK)) as cluster:
        removed, *others = cluster.members
        cluster.resize(cluster.members)
        removed.stop()
        cluster.resize(others)
        if not knows_the_members:
            cluster.members.append(cluster.new_member("m4"))
            others = cluster.members[-1:]
            cluster.resize(others)
        put(others[0], b"after the removal")
        for each in cluster.members:
            each.lists([removed])
        removed.start_after_removal()
        cluster.resize([removed])
        assert values(removed) == [b"after the removal"]
