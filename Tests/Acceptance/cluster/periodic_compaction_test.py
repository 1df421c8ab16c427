"""History is compacted although no leader and no process lasts for the retention."""

import time

import pytest

from framework.faults.relays import run
from framework.members.clusters import Cluster
from framework.members.servers import eventually


def is_compacted(member):
    run(member, "put", "key", "value")
    return "compacted" in member.etcdctl("get", "key", "--rev=1")[2]


@pytest.mark.slow
def test_another_leader_every_two_seconds():
    with Cluster("--auto-compaction-retention=12s") as cluster:
        ids = cluster.ids()

        def after_a_term():
            leader = cluster.leader()
            run(leader, "move-leader", ids[cluster.members[cluster.members.index(leader) - 1].name])
            time.sleep(2)
            return is_compacted(leader)

        eventually(after_a_term, 60)


@pytest.mark.slow
def test_a_restart_every_seven_seconds():
    with Cluster("--auto-compaction-retention=20s", size=1) as cluster:
        (member,) = cluster.members

        def after_a_life():
            run(member, "put", "key", "value")
            time.sleep(7)
            result = is_compacted(member)
            member.kill()
            member.start()
            return result

        assert not after_a_life()
        eventually(after_a_life, 80)
