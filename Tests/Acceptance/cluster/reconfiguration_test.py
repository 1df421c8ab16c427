"""Changes of the membership are judged by the cluster that they would leave behind."""

import json
import re
import shlex
import signal
import time

import pytest

from framework.members.clusters import Cluster, Member
from framework.clients.load import Writers
from framework.clients.rpc import message
from framework.members.servers import eventually


def member_list(member):
    """The members as this one has them: name, whether a learner, by id."""
    client = member.client()
    try:
        answer = client.unary("etcdserverpb.Cluster", "MemberList", message("MemberListRequest")())
        return {each.ID: (each.name, each.isLearner) for each in answer.members}
    finally:
        client.close()


def voters(member):
    return sorted(name for name, is_learner in member_list(member).values() if name and not is_learner)


def identity(through, name):
    return next(f"{member:x}" for member, (known, _) in member_list(through).items() if known == name)


def test_no_voter_that_works_goes_while_others_are_down():
    """Neither the first seconds of a cluster nor connections that a hanging process keeps hide who is down."""
    with Cluster(size=5) as cluster:
        leader = cluster.leader()
        dead, hanging, victim, other = cluster.followers()
        dead.kill()
        hanging.process.send_signal(signal.SIGSTOP)
        try:
            for asked in (leader, other):
                code, out, err = asked.etcdctl("member", "remove", identity(leader, victim.name))
                assert code != 0 and "etcdserver: unhealthy cluster" in err, out + err
            assert other.etcdctl("put", "a", "b")[0] == 0
            # Who is down may go.
            code, out, err = other.etcdctl("member", "remove", identity(leader, dead.name))
            assert code == 0, out + err
        finally:
            hanging.process.send_signal(signal.SIGCONT)


@pytest.mark.timed
def test_a_dead_member_of_three_is_replaced_and_no_write_waits():
    """The replacement is added before the dead one is removed, and started only then."""
    with Cluster("--snapshot-count=500", "--experimental-snapshot-catchup-entries=100") as cluster:
        dead = cluster.followers()[0]
        dead.kill()
        left = cluster.running
        with Writers(left, timeout=5) as writers:
            writers.wait_for_more(700)
            replacement = cluster.add("m4", through=left[0])
            assert left[0].logged("becomes a voter by itself")
            writers.wait_for_more(300)
            replacement.start(wait=False)
            eventually(lambda: "m4" in voters(left[0]))
            code, out, err = left[1].etcdctl("member", "remove", identity(left[0], dead.name))
            assert code == 0, out + err
            writers.wait_for_more(300)
            assert not writers.failures and writers.longest_gap < 5
        cluster.members.remove(dead)
        cluster.assert_equal_hashes()
        told = eventually(lambda: sum(each.log_text().count("keeps up and is a voter now") for each in cluster.members))
        assert told == 1
        dead.remove()


def test_one_member_grows_to_three():
    """By etcd's guide: `member add`, then a start with the variables it printed."""
    with Cluster(size=1) as cluster:
        first = cluster.members[0]
        for name in ("m2", "m3"):
            newcomer = cluster.new_member(name)
            code, out, err = first.etcdctl("member", "add", name, f"--peer-urls={newcomer.peer_url}")
            assert code == 0, out + err
            variables = dict(re.findall(r'^(ETCD_\w+)=(".*")$', out, re.M))
            assert shlex.split(variables["ETCD_INITIAL_CLUSTER_STATE"]) == ["existing"]
            newcomer.state, newcomer.initial = "existing", shlex.split(variables["ETCD_INITIAL_CLUSTER"])[0]
            # Writes go on, and what was meant to become of the newcomer outlives the leader's memory.
            assert first.etcdctl("put", "a", name, timeout=5)[0] == 0
            if name == "m2":
                assert re.search(r"unstarted, , \S+, , true$", first.etcdctl("member", "list")[1], re.M)
                first.kill()
                first.start()
            cluster.members.append(newcomer)
            newcomer.start(wait=False)
            eventually(lambda: name in voters(first))
            newcomer.wait_until_healthy()
        assert voters(cluster.members[2]) == ["m1", "m2", "m3"]
        first.kill()
        # What is handed to the dead leader is lost, as with etcd: its client asks again.
        eventually(lambda: cluster.members[1].etcdctl("put", "a", "b", "--command-timeout=1s")[0] == 0)


def test_a_learner_stays_one_and_flags_that_differ_part_nobody():
    with Cluster() as cluster:
        for each in cluster.members:
            each.stop()
        lax, strict, _ = cluster.members
        lax.flags = [*lax.flags, "--max-learners=2"]
        for each in cluster.members:
            each.start(wait=False)
        cluster.leader()
        for name in ("m4", "m5"):
            cluster.add(name, learner=True, through=lax)
        code, out, err = strict.etcdctl("member", "add", "m6", "--peer-urls=http://127.0.0.1:1", "--learner")
        assert code != 0 and "etcdserver: too many learner members in cluster" in err, out + err
        lists = [member_list(each) for each in cluster.running]
        assert len(lists[0]) == 5 and lists[0] == lists[1] == lists[2]
        learner = cluster.members[3]
        learner.initial = cluster.initial_of(cluster.members)
        learner.start(wait=False)
        eventually(lambda: ("m4", True) in member_list(lax).values())
        # Longer than a learner that is to become a voter waits.
        time.sleep(3)
        assert voters(lax) == ["m1", "m2", "m3"]


class SocketFileMember(Member):
    @property
    def peer_url(self):
        return f"unix://{self.data}/peer"


class SocketFileCluster(Cluster):
    def new_member(self, name):
        return SocketFileMember(self, name)


def test_members_reach_each_other_by_socket_files():
    with SocketFileCluster() as cluster:
        victim = cluster.followers()[0]
        victim.kill()
        assert cluster.leader().etcdctl("put", "a", "b")[0] == 0
        # The file of the killed process is in nobody's way.
        victim.start()
        assert victim.etcdctl("get", "a", "--print-value-only")[1] == "b\n"
        cluster.assert_equal_hashes()
