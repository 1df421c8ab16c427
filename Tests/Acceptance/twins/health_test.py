"""A member whose disk hangs says so, and the guards of the membership know it. No client of a story would notice."""

import math

import pytest

from framework.commands.doctor import findings
from framework.faults.hanging_disks import HangingCluster, shim
from framework.faults.relays import run
from framework.host.cloud_volumes import cloud_volume, delayed
from framework.members.clusters import Cluster
from framework.members.metrics import Metrics
from framework.members.servers import eventually

__all__ = ["shim"]

# A member has so long to notice a hang. A flush begins within 5 s, and may take 7.
NOTICE_SECONDS = 20


@pytest.mark.release
def test_a_member_whose_database_hangs_beside_a_sound_wal_does_not_pass_for_healthy(tmp_path):
    cluster = Cluster()
    sick, sound = cluster.members[:2]
    with cloud_volume(gibibytes=2) as volume:
        sick.data = volume / sick.name
        sick.flags.append(f"--wal-dir={tmp_path / 'wal'}")
        with cluster:
            with delayed(volume, math.inf):
                def fails(path):
                    sound.etcdctl("put", "key", "value")
                    return sick.get(path)[0] == 503

                eventually(lambda: fails("/health") and fails("/readyz"), NOTICE_SECONDS)
                assert any(sick.name in str(each) for each in findings(cluster.endpoints))
            eventually(lambda: sick.get("/health")[0] == sick.get("/readyz")[0] == 200)


def wait_for_a_message(member):
    def received():
        return Metrics(member).total("etcd_network_peer_received_bytes_total")

    before = received()
    eventually(lambda: received() > before)


def test_a_learner_whose_wal_hangs_is_not_promoted_beside_one_voter(shim):
    with HangingCluster(shim, size=1) as cluster:
        (voter,) = cluster.members
        learner = cluster.add("m2", learner=True)
        learner.environment = {**voter.environment, "HANG_WHILE": str(cluster.folder / "m2.hangs")}
        learner.start(wait=False)
        for _ in range(30):
            run(voter, "put", "key", "value")
        eventually(lambda: learner.etcdctl("get", "key", "--consistency=s")[1])
        learner_id = f"{learner.status().header.member_id:x}"
        with cluster.delayed(learner, math.inf):
            run(voter, "put", "key", "never synced")
            eventually(lambda: Metrics(learner)["etcd_disk_wal_stalled"] == 1, NOTICE_SECONDS)
            # Each message of the learner now tells of its hang. The first one counted may be older.
            for _ in range(2):
                wait_for_a_message(voter)
            assert voter.etcdctl("member", "promote", learner_id)[0] != 0
            run(voter, "put", "key", "still served")
        eventually(lambda: voter.etcdctl("member", "promote", learner_id)[0] == 0)


def test_a_sole_member_tells_that_its_wal_hangs(shim):
    with HangingCluster(shim, size=1) as cluster:
        (member,) = cluster.members
        with cluster.delayed(member, math.inf):
            member.etcdctl("put", "key", "value", "--command-timeout=1s")
            eventually(lambda: Metrics(member)["etcd_disk_wal_stalled"] == 1, NOTICE_SECONDS)
        eventually(lambda: Metrics(member)["etcd_disk_wal_stalled"] == 0)
