"""The main job with real processes: the guide's three members, a real etcdctl, a kill, a restore, and the tools.

Plain `tools/test` runs this file, so it needs no root, and nothing but Debian's own etcdctl.
"""

import shlex
import shutil

import pytest

from framework.commands.tools import run
from framework.members.clusters import Cluster, Member
from framework.members.operations import assert_kept, restore, served, start_together
from framework.members.servers import REPOSITORY, eventually


class GuideMember(Member):
    """Has the settings of conf/three-nodes, on this machine's loopback address."""

    def command(self):
        return [self.binary]

    def start(self, wait=True, prefix=()):
        text = (REPOSITORY / f"conf/three-nodes/{self.name}.conf").read_text()
        for number, each in enumerate(self.cluster.members, 11):
            text = text.replace(f"10.0.0.{number}:2379", each.endpoint)
            text = text.replace(f"10.0.0.{number}:2380", f"{each.host}:{each.peer_port}")
        self.environment = dict(each.split("=", 1) for each in shlex.split(text, comments=True))
        self.environment |= {
            "ETCD_DATA_DIR": str(self.data / "d"), "ETCD_LISTEN_CLIENT_URLS": self.client_url,
            "ETCD_LISTEN_PEER_URLS": self.peer_url, "ETCD_SNAPSHOT_COUNT": "100"}
        return super().start(wait, prefix)


class GuideCluster(Cluster):
    def new_member(self, name):
        return GuideMember(self, name.replace("m", "etcd"))


@pytest.fixture(scope="module")
def cluster():
    with GuideCluster() as each:
        yield each


def test_what_is_put_through_one_member_is_read_through_the_others(cluster):
    assert cluster.members[0].etcdctl("put", "greeting", "hello")[:2] == (0, "OK\n")
    assert [each.etcdctl("get", "greeting")[1] for each in cluster.members] == ["greeting\nhello\n"] * 3
    assert sorted(cluster.ids()) == ["etcd1", "etcd2", "etcd3"]


def test_no_acknowledged_write_is_lost_when_the_leader_is_killed(cluster):
    with served(cluster, stall_max=30) as writers:
        leader = cluster.leader()
        leader.kill()
        writers.wait_for_more(50)
        leader.start()


def test_the_load_generator_makes_its_puts(cluster):
    before = cluster.leader().status().header.revision
    status, output, errors = run("benchmark", "put", "--total=500", "--clients=8", "--endpoints", cluster.endpoints)
    assert status == 0 and "Requests/sec:" in output, errors
    assert cluster.leader().status().header.revision == before + 500


def test_the_dump_tools_show_a_put_in_wal_database_and_snapshot(cluster):
    member = cluster.members[0]
    assert member.etcdctl("put", "needle", "in-the-hay")[0] == 0
    last = member.status().raftIndex
    assert run("benchmark", "put", "--total=300", "--endpoints", member.endpoint)[0] == 0
    folder = member.data / "d"
    eventually(lambda: any(int(each.stem[17:], 16) >= last for each in folder.glob("member/snap/0*.snap")))
    member.stop()
    try:
        assert "in-the-hay" in run("etcd-dump-logs", "--start-index", last - 1, folder)[1]
        assert "in-the-hay" in run("etcd-dump-db", "iterate-bucket", "--decode", folder, "key")[1]
        assert "in-the-hay" in run("etcd-dump-snap", "--key", "needle", max(folder.glob("member/snap/0*.snap")))[1]
    finally:
        member.start()


def test_a_backup_brings_the_cluster_back_after_all_disks_are_lost(cluster, tmp_path):
    with served(cluster, stall_max=30) as writers:
        pass
    assert cluster.members[0].etcdctl("snapshot", "save", str(tmp_path / "backup.db"))[0] == 0
    for each in cluster.members:
        each.kill()
        shutil.rmtree(each.data / "d")
    restore(cluster, tmp_path / "backup.db")
    start_together(cluster.members)
    for each in cluster.members:
        assert_kept(each, writers.acknowledged)
    assert cluster.etcdctl("put", "greeting", "again")[:2] == (0, "OK\n")
