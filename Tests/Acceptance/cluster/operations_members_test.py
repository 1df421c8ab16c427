"""Growing, shrinking, replacing, moving and restarting members, by etcd's etcdctl, while clients write."""

import shutil

import pytest

from framework.members.clusters import Cluster
from framework.members.operations import both_ways, done, join, remove, served
from framework.members.servers import free_ports


@both_ways
@pytest.mark.slow
def test_a_cluster_grows_from_one_to_five_and_shrinks_again(flags):
    with Cluster(*flags, size=1) as cluster:
        with served(cluster) as writers:
            for number in range(2, 6):
                join(cluster, cluster.new_member(f"m{number}"))
                writers.members.append(cluster.members[-1])
                writers.wait_for_more(50)
            for member in cluster.members[:4]:
                remove(cluster, member)
                assert member.process.wait(timeout=20) == 0
                writers.wait_for_more(50)


@pytest.mark.parametrize("address", ["the same address", "a new address"])
@both_ways
@pytest.mark.slow(keep=1)
def test_a_member_that_lost_its_disk_is_replaced(flags, address):
    with Cluster(*flags) as cluster:
        with served(cluster) as writers:
            for victim in [cluster.leader(), cluster.followers()[0]]:
                victim.kill()
                shutil.rmtree(victim.data / "d")
                remove(cluster, victim)
                if address == "a new address":
                    victim = cluster.new_member(victim.name + "b")
                    writers.members.append(victim)
                join(cluster, victim)
                writers.wait_for_more(50)


@both_ways
def test_members_are_restarted_one_after_the_other(flags):
    with Cluster(*flags) as cluster:
        with served(cluster) as writers:
            for member in cluster.members:
                member.stop()
                member.start()
                writers.wait_for_more(50)


@both_ways
@pytest.mark.slow
def test_members_move_with_their_data_to_other_machines(flags):
    with Cluster(*flags) as cluster:
        with served(cluster) as writers:
            for mover in list(cluster.members):
                identity = cluster.ids()[mover.name]
                mover.stop()
                mover.data = mover.data.rename(cluster.folder / f"{mover.name}-moved")
                mover.client_port, mover.peer_port = free_ports(2)
                others = [each for each in cluster.members if each is not mover]
                done(lambda: others[0].etcdctl("member", "update", identity, f"--peer-urls={mover.peer_url}"))
                mover.start()
                writers.wait_for_more(50)


@both_ways
@pytest.mark.slow
def test_the_last_of_three_members_goes_on_alone_and_becomes_three_again(flags):
    with Cluster(*flags) as cluster:
        with served(cluster) as writers:
            pass
        promised = writers.acknowledged
        survivor, *lost = cluster.members
        for member in cluster.members:
            member.kill()
        for member in lost:
            shutil.rmtree(member.data / "d")
        cluster.members = [survivor]
        survivor.flags.append("--force-new-cluster")
        survivor.start()
        survivor.stop()
        survivor.flags.remove("--force-new-cluster")
        survivor.start()
        with served(cluster, promised) as writers:
            for member in lost:
                join(cluster, member)
                writers.members.append(member)
                writers.wait_for_more(50)
