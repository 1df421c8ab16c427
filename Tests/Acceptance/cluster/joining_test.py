"""Whoever is added to a cluster gets a snapshot that makes it a member; who lost its memory does not vote."""

import shutil

import pytest

from framework.members.clusters import Cluster
from framework.clients.load import Writers
from framework.clients.rpc import message
from framework.members.servers import eventually
from framework.commands.tools import run

# A log so short that whoever comes later needs a snapshot.
FLAGS = ["--snapshot-count=20", "--experimental-snapshot-catchup-entries=5", "--strict-reconfig-check=false"]


def fill(member, count=40):
    client = member.client()
    for number in range(count):
        client.kv("Put", message("PutRequest")(key=b"k%d" % number, value=b"v"))
    client.close()


def restart(cluster):
    for each in cluster.members:
        each.stop()
    for each in cluster.members:
        each.start(wait=False)
    for each in cluster.members:
        each.wait_until_healthy()


def assert_joined(cluster, member):
    """The cluster takes writes, and the member has them; a learner answers no more than this read."""
    member.wait_until_healthy()
    fill(cluster.members[0], 1)
    eventually(lambda: contents(member) == contents(cluster.members[0]), seconds=60)


def contents(member):
    client = member.client()
    everything = message("RangeRequest")(key=b"\0", range_end=b"\0", serializable=True)
    try:
        return [(each.key, each.mod_revision) for each in client.kv("Range", everything).kvs]
    finally:
        client.close()


@pytest.mark.parametrize("learner", [False, True], ids=["voter", "learner"])
@pytest.mark.slow(keep=1)
def test_a_second_member_joins_one_that_was_restarted(learner):
    with Cluster(*FLAGS, size=1) as cluster:
        fill(cluster.members[0])
        restart(cluster)
        added = cluster.add("m2", learner=learner)
        added.start(wait=False)
        assert_joined(cluster, added)
        assert len(added.logged('"snapshot received"')) < 5
        # One added as a voter is one as soon as it is healthy: another one may be stopped then.
        assert added.status().isLearner == learner
        status, _, errors = added.etcdctl("put", "a", "b")
        assert (status, "rpc not supported for learner" in errors) == ((1, True) if learner else (0, False)), errors


@pytest.mark.slow
def test_a_second_member_joins_one_that_has_long_been_running():
    with Cluster(*FLAGS, size=1) as cluster:
        # The log in memory holds a thousand entries more than it must.
        fill(cluster.members[0], 1100)
        added = cluster.add("m2")
        added.start(wait=False)
        assert_joined(cluster, added)
        assert len(added.logged('"snapshot received"')) < 5


def test_a_second_member_joins_one_that_was_restored(tmp_path):
    with Cluster(*FLAGS, size=1) as cluster:
        first = cluster.members[0]
        fill(first)
        assert first.etcdctl("snapshot", "save", str(tmp_path / "saved.db"))[0] == 0
        first.stop()
        shutil.rmtree(first.data / "d")
        status, _, errors = run(
            "etcdutl", "snapshot", "restore", tmp_path / "saved.db", "--data-dir", first.data / "d", "--name", "m1",
            "--initial-cluster", cluster.initial, "--initial-advertise-peer-urls", first.peer_url)
        assert status == 0, errors
        first.start()
        added = cluster.add("m2")
        added.start(wait=False)
        assert_joined(cluster, added)


@pytest.mark.slow
def test_a_fourth_and_a_fifth_member_join_three_that_were_restarted():
    with Cluster(*FLAGS) as cluster:
        cluster.leader()
        fill(cluster.members[0])
        restart(cluster)
        cluster.leader()
        added = cluster.add("m4")
        added.start(wait=False)
        assert_joined(cluster, added)
        with Writers(cluster.members) as writers:
            writers.wait_for_more(300)
            added = cluster.add("m5")
            added.start()
            writers.wait_for_more(300)
        cluster.assert_equal_hashes()


def test_a_member_that_is_killed_while_it_joins_joins_when_it_is_back():
    with Cluster(*FLAGS, size=1) as cluster:
        fill(cluster.members[0])
        restart(cluster)
        added = cluster.add("m2")
        # Before it hears of the leader, and somewhere on its way.
        for sign in ["starting local member", "snapshot received"]:
            added.start(wait=False)
            assert added.logged(sign)
            added.kill()
        added.start(wait=False)
        assert_joined(cluster, added)


def remedy(member, identity):
    return f"etcdctl member remove {identity}`, then `etcdctl member add {member.name} --peer-urls={member.peer_url}`"


def test_a_voter_on_an_emptied_disk_is_told_to_be_replaced():
    with Cluster(*FLAGS) as cluster:
        victim = cluster.followers()[0]
        identity = cluster.ids()[victim.name]
        victim.kill()
        shutil.rmtree(victim.data)
        victim.state = "existing"
        victim.start(wait=False)
        assert victim.process.wait(timeout=30) == 1
        assert "it must not vote again" in victim.log_text() and remedy(victim, identity) in victim.log_text()
        # Which is what helps.
        assert cluster.etcdctl("member", "remove", identity)[0] == 0
        shutil.rmtree(victim.data)
        assert cluster.etcdctl("member", "add", victim.name, f"--peer-urls={victim.peer_url}")[0] == 0
        victim.start(wait=False)
        assert_joined(cluster, victim)


def test_a_member_on_an_old_copy_of_its_data_ends_with_what_to_do_unless_it_may_heal():
    with Cluster(*FLAGS, "--self-healing=false") as cluster:
        victim = cluster.followers()[0]
        identity = cluster.ids()[victim.name]
        victim.stop()
        shutil.copytree(victim.data / "d", victim.data / "copy")
        victim.start()
        fill(victim, 5)
        victim.kill()
        shutil.rmtree(victim.data / "d")
        (victim.data / "copy").rename(victim.data / "d")
        victim.start(wait=False)
        assert victim.process.wait(timeout=30) == 1
        assert "has acknowledged entries" in victim.log_text() and remedy(victim, identity) in victim.log_text()
        victim.flags.pop()
        victim.start().logged("the member has healed")
        cluster.assert_equal_hashes()
