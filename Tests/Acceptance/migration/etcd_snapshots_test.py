"""Snapshots between this server and real etcd: whole, cut, damaged, and while members come and go."""

import contextlib
import random
import shutil
import urllib.error
import urllib.request

import pytest

from framework.clients.rpc import message
from framework.faults.relays import (
    RelayedCluster,
    assert_caught_up,
    cluster_version,
    join,
    lead,
    restart_after_snapshot,
    run,
)
from framework.members.judges import needs_3_5
from framework.members.servers import OURS, QUICK, REAL, REAL_3_4, Server, eventually

BOTH = pytest.mark.parametrize("real", [REAL_3_4, REAL], ids=["3.4", "3.5"])
FLAGS = ["--snapshot-count=5", "--strict-reconfig-check=false", "--bcrypt-cost=4", *QUICK]


def forget_log(member):
    """After a restart, etcd has only the entries behind its newest snapshot."""
    count = len(member.files("0*.snap"))
    for number in range(7):
        member.client().kv("Put", message("PutRequest")(key=b"small%d" % number))
    eventually(lambda: len(member.files("0*.snap")) > min(count, 4))
    member.stop()
    member.start()


@contextlib.contextmanager
def founded(real, leader):
    """A cluster of one member with 500 KB of values, founded by etcd and now run by `leader`."""
    with RelayedCluster(*FLAGS, binary=real, size=1) as cluster:
        first = cluster.members[0]
        eventually(lambda: cluster_version(first) not in ("not_decided", "3.0.0"))
        for number in range(5):
            value = random.Random(number).randbytes(100_000)
            first.client().kv("Put", message("PutRequest")(key=b"big%d" % number, value=value))
        first.binary = leader
        forget_log(first)
        yield cluster


def remove(cluster, member):
    listed = run(cluster.leader(), "member", "list").splitlines()
    run(cluster.leader(), "member", "remove", next(line for line in listed if member.peer_url in line).split(",")[0])
    cluster.members.remove(member)


@BOTH
@pytest.mark.slow(keep=1)
def test_a_state_goes_from_etcd_to_ours_and_back_and_forth(real):
    with founded(real, leader=real) as cluster:
        first = cluster.members[0]
        lease = run(first, "lease", "grant", "600").split()[1]
        for command in (f"put leased v --lease={lease}", "del big0", "compact 4", "user add alice:pw", "role add r",
                        "role grant-permission r read a b", "user grant-role alice r"):
            run(first, *command.split())
        gone = cluster.add("gone", learner=True, through=first)
        remove(cluster, gone)
        gone.remove()
        forget_log(first)

        second = join(cluster, "m2", OURS, learner=False)
        second.wait_until_healthy()
        second.logged("snapshot received")
        lead(cluster, second)
        third = join(cluster, "m3", real, learner=False)
        restart_after_snapshot(third)
        third.wait_until_healthy()
        second.logged("snapshot sent")
        assert b"hasEtcd" not in third.files("db")[0].read_bytes()
        lead(cluster, third)
        fourth = join(cluster, "m4", OURS, learner=False)
        fourth.wait_until_healthy()
        fourth.logged("snapshot received")
        fourth.kill()
        fourth.start()
        assert b"hasEtcd" in fourth.files("db")[0].read_bytes()

        cluster.assert_equal_hashes()
        for command in ("member list", "user get alice", "role get r", "lease list", "get leased"):
            eventually(lambda c=command: len({run(each, *c.split()) for each in cluster.members}) == 1)
        assert len({cluster_version(each) for each in cluster.members}) == 1
        run(third, "lease", "revoke", lease)
        assert [run(each, "get", "leased") for each in cluster.members] == [""] * 4


@BOTH
def test_faults_of_a_snapshot_from_etcd_leave_the_old_state(real):
    with founded(real, leader=real) as cluster:
        ours = join(cluster, "m2", OURS, fault="cut")
        eventually(lambda: ours.relay.faults > 1)
        ours.relay.fault = "damage"
        ours.logged("of bucket key is damaged")
        ours.relay.fault = "hold"
        count = ours.relay.faults
        eventually(lambda: ours.relay.faults > count and ours.files("tmp*"))
        ours.kill()
        assert not ours.files("0*.snap")
        ours.relay.fault = None
        ours.start(wait=False)
        assert_caught_up(cluster, ours)


@BOTH
def test_etcd_does_not_take_a_snapshot_that_was_cut(real):
    with founded(real, leader=OURS) as cluster:
        other = join(cluster, "m2", real, fault="cut")
        eventually(lambda: other.relay.faults > 1)
        assert not other.files("*.snap.db")
        assert_caught_up(cluster, other)


@pytest.mark.parametrize(("leader", "receiver"), [(OURS, REAL), (REAL, OURS)], ids=["to etcd", "from etcd"])
@pytest.mark.slow(keep=1)
def test_a_member_is_removed_or_swapped_while_it_receives_a_snapshot(leader, receiver):
    with founded(REAL, leader) as cluster:
        leaver = join(cluster, "m2", receiver, fault="hold")
        try:
            eventually(lambda: leaver.relay.faults and leaver.files("tmp*"))
            remove(cluster, leaver)
            leaver.process.wait(timeout=30)
            assert not leaver.files("0*")
        finally:
            leaver.remove()

        for name, before, after in (("m3", REAL, OURS), ("m4", OURS, REAL)):
            member = join(cluster, name, before, fault="hold")
            eventually(lambda member=member: member.relay.faults)
            member.kill()
            if after == REAL:
                shutil.rmtree(member.data / "d")
            member.binary, member.relay.fault = after, None
            member.start(wait=False)
            assert_caught_up(cluster, member)
            remove(cluster, member)
            member.remove()


def test_a_joiner_of_etcd_does_not_replay_a_time_without_etcd():
    """It would refuse the second learner, and end when that publishes itself."""
    with RelayedCluster(*FLAGS[1:], "--max-learners=2", size=1) as cluster:
        first = cluster.members[0]
        learners = [join(cluster, "m2", OURS)]
        first.logged('"member-name":"m2"')
        learners.append(join(cluster, "m3", OURS))
        first.logged('"member-name":"m3"')
        for each in learners:
            remove(cluster, each)
            each.remove()
        first.downgrade()
        cluster.flags.pop()
        assert_caught_up(cluster, join(cluster, "m4", REAL))
        first.logged("gets a snapshot instead of entries")


def v2(server, method, path):
    with contextlib.suppress(urllib.error.HTTPError):
        urllib.request.urlopen(urllib.request.Request(f"http://{server.endpoint}/v2/keys{path}", method=method)).close()


def test_a_snapshot_with_keys_of_the_v2_api_is_refused_until_they_are_removed():
    with RelayedCluster(*FLAGS, binary=REAL_3_4, size=1) as cluster:
        first = cluster.members[0]
        first.flags.append("--enable-v2")
        forget_log(first)
        v2(first, "PUT", "/old/key?value=v")
        ours = join(cluster, "m2", OURS)
        assert "v2 API, which this server does not have: /old." in ours.logged("snapshot refused")[0]
        v2(first, "DELETE", "/old?recursive=true")
        assert_caught_up(cluster, ours)


@BOTH
@needs_3_5
def test_a_takeover_follows_the_keys_of_the_v2_api_through_the_log(real):
    def swap(binary, *flags):
        server.stop()
        server.binary, server.flags = binary, list(flags)
        return server.start(wait=binary != OURS)

    def refusal():
        assert swap(OURS).process.wait(timeout=30) != 0
        return server.log_text().rsplit("which this server does not have: ", 1)[1].split(". Remove")[0]

    with Server(real, "--enable-v2", *FLAGS[3:]).start() as server:
        for method, path in (("PUT", "/a/b?value=v"), ("POST", "/queue?value=v"), ("PUT", "/c?value=v"),
                             ("PUT", "/never?value=v&prevExist=true"), ("DELETE", "/a?dir=true"),
                             ("DELETE", "/c?prevValue=other")):
            v2(server, method, path)
        assert refusal() == "/a, /c, /queue"
        swap(real, "--enable-v2", "--snapshot-count=1", *FLAGS[3:])
        eventually(lambda: list(server.data.glob("d/member/snap/0*.snap")))
        swap(real, "--enable-v2", *FLAGS[3:])
        v2(server, "DELETE", "/c")
        assert refusal() == "/a, /queue"
        swap(real, "--enable-v2", *FLAGS[3:])
        for path in ("/a/b", "/a?dir=true", "/queue?recursive=true"):
            v2(server, "DELETE", path)
        swap(OURS).wait_until_healthy()
