"""Clusters of earlier releases are upgraded member by member under load.

EARLIER_ETCD names the server of the release with format 1, PLAIN_ETCD that of the last release without compression,
and PREVIOUS_ETCD that of the previous release. `tools/test shipped` builds them.
"""

import os
import time

import pytest

from framework.backup.archives import hash_of
from framework.backup.restores import restore, save
from framework.clients.go_clients import build_ordinary
from framework.clients.rpc import Client, message
from framework.clients.steady import steady_client
from framework.faults.damage import count_keys, put_many, refused, segments, snapshots
from framework.members.clusters import Cluster
from framework.members.servers import OURS, Server, eventually
from framework.migration.moving import MovingCluster, MovingMember, under_load

pytestmark = [pytest.mark.timed, pytest.mark.release]


class UpgradedMember(MovingMember):
    # Both programs are this server.
    is_ours = True

    def change_program(self):
        self.binary = os.environ["PREVIOUS_ETCD"] if self.binary == OURS else OURS

    def format(self):
        mark = self.data / "d/member/format"
        return int(mark.read_text().split()[0]) if mark.exists() else 1


class UpgradedCluster(MovingCluster):
    member_class = UpgradedMember

    def put_large_values(self):
        """So much that a snapshot of this release has parts."""
        for number in range(12):
            self.call("KV", "Put", key=b"large/%d" % number, value=os.urandom(1 << 19))

    def send_snapshot(self, sender, receiver):
        self.hand_leadership_to(sender)
        receiver.stop()
        self.outrun()
        receiver.start()
        eventually(receiver.snapshots_received)


def test_three_members_are_upgraded_with_snapshots_in_both_directions(tmp_path):
    with UpgradedCluster(tmp_path, os.environ["EARLIER_ETCD"]) as cluster, under_load(cluster):
        cluster.put_large_values()
        identities, (first, second, third) = cluster.ids(), cluster.members
        first.swap()
        assert [each.format() for each in cluster.members] == [4, 1, 1]
        cluster.send_snapshot(second, first)
        cluster.send_snapshot(first, second)
        second.swap()
        third.swap()
        assert [each.format() for each in cluster.members] == [4, 4, 4] and cluster.ids() == identities


def test_members_of_the_previous_release_are_upgraded_and_go_back(tmp_path):
    with UpgradedCluster(tmp_path, os.environ["PREVIOUS_ETCD"]) as cluster, under_load(cluster):
        cluster.put_large_values()
        identities, (first, second, _) = cluster.ids(), cluster.members
        for way in (b"there", b"back"):
            # Values that compress, for the other release to read.
            pods = {b"%s/%02d" % (way, number): os.urandom(500) * 20 for number in range(50)}
            for key, value in pods.items():
                cluster.call("KV", "Put", key=key, value=value)
            first.swap()
            cluster.send_snapshot(second, first)
            cluster.send_snapshot(first, second)
            for each in cluster.members[1:]:
                each.swap()
            for each in cluster.members:
                found = cluster.call("KV", "Range", through=each, key=way + b"/", range_end=way + b"0")
                assert {pair.key: pair.value for pair in found.kvs} == pods
                assert each.format() == 4 and "rebuilt" not in each.log_text()
        assert cluster.ids() == identities
        cluster.assert_equal_hashes()


def test_a_rolling_upgrade_and_the_way_back_fail_no_call_of_the_go_client(tmp_path):
    """The clients of `under_load` repeat a call that fails. A leader goes first, so that it has to hand over."""
    program, previous = build_ordinary(tmp_path), os.environ["PREVIOUS_ETCD"]
    with Cluster(binary=previous) as cluster, steady_client(program, cluster.members, "-rate=100") as client:
        began = time.time()
        for binary in (OURS, previous):
            while waiting := [each for each in cluster.members if each.binary != binary]:
                member = leader if (leader := cluster.leader()) in waiting else waiting[0]
                member.stop()
                member.binary = binary
                member.start().wait_until_healthy()
                client.wait_for_more("write", 100)
        calls = client.calls(began, time.time())
        assert len(calls) > 600 and [each for each in calls if each.error] == []
        eventually(lambda: client.records["event"][-1].revision >= max(each.revision for each in calls))
        assert not client.records["lost lease"] + client.records["lost watch"]


def test_a_directory_without_a_snapshot_file_goes_to_the_previous_release_and_back():
    with Server(OURS, "--snapshot-count=20", "--max-wals=2") as server:
        for binary in (os.environ["PREVIOUS_ETCD"], OURS):
            client = Client(server.start().endpoint)
            for number in range(200):
                client.kv("Put", message("PutRequest")(key=b"%d" % number, value=os.urandom(10**6)))
            expected = hash_of(client)
            server.kill()
            for each in snapshots(server):
                each.unlink()
            assert binary == OURS or not segments(server)[0].name.startswith("0" * 16)
            server.binary = binary
            assert hash_of(Client(server.start().endpoint)) == expected
            eventually(lambda: snapshots(server))
            server.stop()


def test_an_earlier_release_refuses_a_bumped_directory_and_serves_its_backup(tmp_path):
    with Cluster(size=1) as cluster:
        (member,) = cluster.members
        put_many(member, 50)
        backup = save(member, tmp_path / "backup.db")
        member.stop()
        restore(member, backup)
        expected = hash_of(member.start().client())
        save(member, backup)
        member.stop()
        member.binary = os.environ["PREVIOUS_ETCD"]
        refused(member, "later release")
        restore(member, backup, "--bump-revision=0")
        assert hash_of(member.start().client()) == expected and count_keys(member) == 50


def test_an_earlier_release_refuses_a_compressed_directory_until_it_has_taken_the_way_back():
    with Server(OURS) as server:
        put_many(server.start(), 50, size=10_000)
        server.stop()
        server.binary, server.flags = os.environ["PLAIN_ETCD"], []
        refused(server, "later release")
        server.binary, server.flags = OURS, ["--storage-compression=none"]
        assert server.start().etcdctl("defrag")[0] == 0
        server.stop()
        server.start().stop()
        server.binary, server.flags = os.environ["PLAIN_ETCD"], []
        assert count_keys(server.start()) == 50 and "rebuilt" not in server.log_text()
