"""Clusters of three whose members, and clients, know each other by certificates."""

import pytest

from framework.security.certificates import SecureCluster, SecureNamespaceCluster
from framework.members.clusters import in_own_network
from framework.clients.rpc import message

FLAGS = ["--snapshot-count=500", "--snapshot-catchup-entries=100"]


def lose_the_leader_and_gain_a_member(cluster):
    leader = cluster.leader()
    assert cluster.etcdctl("put", "before", "1")[0] == 0
    leader.kill()
    cluster.leader()
    survivor = cluster.running[0]
    client = survivor.client()
    for number in range(1500):
        client.kv("Put", message("PutRequest")(key=b"k%d" % (number % 7), value=b"x"))
    client.close()
    leader.start()
    member = cluster.add("m4", through=survivor)
    member.start()
    sent = f'etcd_network_snapshot_send_success{{To="{cluster.ids()["m4"]}"}}'
    assert any(sent in each.get("/metrics")[1] for each in cluster.running)
    cluster.assert_equal_hashes()
    for each in cluster.members:
        assert "x509: " not in each.log_text()


@pytest.mark.slow
def test_a_leader_is_killed_and_a_member_added_that_gets_a_snapshot(tmp_path):
    with SecureCluster(tmp_path, *FLAGS) as cluster:
        lose_the_leader_and_gain_a_member(cluster)


@in_own_network
@pytest.mark.slow
def test_the_same_holds_where_each_member_has_an_address_of_its_own(tmp_path):
    """Each calls from the address its certificate is for, which the others check."""
    with SecureNamespaceCluster(tmp_path, *FLAGS) as cluster:
        lose_the_leader_and_gain_a_member(cluster)
