"""A cluster under load moves from etcd to this server member by member, and back.

MIXED_STEPS and MIXED_SEED make the random run longer, or another one.
"""

import itertools
import os
import random

import grpc
import pytest

from framework.members.servers import OURS, QUICK, REAL, REAL_3_4, eventually
from framework.migration.moving import MovingCluster, insist, minor_version, under_load

# No lease of 5 s may end, and no writer may pause for 2 s.
pytestmark = pytest.mark.timed


def swap_after_a_long_stop(cluster, member):
    member.stop()
    # This may start the member for a moment, in which it would catch up.
    member.change_program()
    cluster.outrun()
    member.start()
    eventually(member.snapshots_received)


@pytest.mark.parametrize("real", [REAL_3_4, REAL], ids=["3.4", "judge"])
@pytest.mark.slow(keep=1)
def test_three_members_move_over_and_back(tmp_path, real):
    with MovingCluster(tmp_path, real) as cluster, under_load(cluster):
        identities = cluster.ids()
        for is_ours in (True, False):
            leader, (first, second) = cluster.leader(), cluster.followers()
            swap_after_a_long_stop(cluster, first)
            second.swap()
            leader.swap()
            assert [each.is_ours for each in cluster.members] == [is_ours] * 3
            assert {each.cluster_version() for each in cluster.members} == {minor_version(real) + ".0"}
        assert cluster.ids() == identities


class Steps:
    """What operators and clients do to a cluster. At most one member is down at a time."""

    def __init__(self, cluster, watcher, seed):
        self.cluster, self.watcher, self.random = cluster, watcher, random.Random(seed)
        self.numbers = itertools.count(4)
        self.compacted = 1
        self.expiring = []
        self.users = []

    def member(self):
        return self.random.choice(self.cluster.members)

    def change(self, *call, done="", **fields):
        """Insists on a call. `done` is in the refusal of one that had taken effect before its answer was lost."""
        def attempt():
            try:
                return self.cluster.call(*call, **fields)
            except grpc.RpcError as error:
                if not done or not error.details().endswith(done):
                    raise
                return None
        return insist(attempt)

    def swap(self):
        self.member().swap()

    def kill(self):
        member = self.member()
        member.kill()
        member.start()

    def kill_and_swap(self):
        member = self.member()
        member.kill()
        member.change_program()
        member.start()

    def lag(self):
        member = self.random.choice(self.cluster.followers())
        member.stop()
        insist(self.cluster.outrun)
        if self.random.random() < 0.5:
            member.change_program()
        member.start()

    def add(self):
        if len(self.cluster.members) == 5:
            return self.remove()
        member = self.cluster.new_member(f"m{next(self.numbers)}")
        member.binary = self.random.choice([OURS, self.cluster.binary])
        is_learner = self.random.random() < 0.5
        self.change("Cluster", "MemberAdd", done="already exists", peerURLs=[member.peer_url], isLearner=is_learner)
        for each in self.cluster.members:
            eventually(lambda each=each: member.peer_url in self.listed(each))
        member.state, member.initial = "existing", self.cluster.initial_of([*self.cluster.members, member])
        self.cluster.members.append(member)
        member.start(wait=False)
        identity = self.listed(self.cluster.members[0])[member.peer_url].ID
        if is_learner:
            self.change("Cluster", "MemberPromote", done="only promote a learner member", ID=identity)
        member.wait_until_healthy()
        for each in self.cluster.members:
            eventually(lambda each=each: not self.listed(each)[member.peer_url].isLearner)
        return None

    def listed(self, member):
        return {each.peerURLs[0]: each for each in self.change("Cluster", "MemberList", through=member).members}

    def remove(self):
        if len(self.cluster.members) == 3:
            return self.add()
        member = self.random.choice(self.cluster.followers())
        self.change("Cluster", "MemberRemove", done="not found", ID=self.listed(member)[member.peer_url].ID)
        self.cluster.members.remove(member)
        return member.remove()

    def move_the_leader(self):
        self.cluster.hand_leadership_to(self.member())

    def compact(self):
        # etcd before 3.5.16 loses the event of a deletion at the very revision of a compaction.
        if (revision := self.watcher.next - 2) > self.compacted:
            self.change("KV", "Compact", done="has been compacted", revision=revision)
            self.compacted = revision

    def grant(self, seconds=3600):
        lease, key = next(self.numbers), b"leased/%d" % next(self.numbers)
        self.change("Lease", "LeaseGrant", done="already exists", ID=lease, TTL=seconds)
        self.change("KV", "Put", done="not found", key=key, lease=lease)
        return key

    def expire(self):
        self.expiring.append(self.grant(seconds=1))

    def change_users(self):
        if self.users and self.random.random() < 0.4:
            self.change("Auth", "UserDelete", done="not found", name=self.users.pop())
        else:
            self.users.append(name := f"user{next(self.numbers)}")
            self.change("Auth", "UserAdd", done="already exists", name=name, password=name)
            self.change("Auth", "UserGrantRole", user=name, role="writer")

    def check(self):
        for key in self.expiring:
            eventually(lambda key=key: self.change("KV", "Range", key=key).count == 0)
        for each in self.cluster.members:
            users = self.change("Auth", "UserList", through=each).users
            assert sorted(users) == sorted(["client", "root", "writer", *self.users])
            for name in self.users[-1:]:
                self.change("Auth", "Authenticate", through=each, name=name, password=name)
        assert not self.change("Maintenance", "Alarm").alarms


# Each is taken once before any is taken again.
DECK = ["swap"] * 4 + [
    "kill", "kill_and_swap", "lag", "add", "remove", "move_the_leader", "move_the_leader", "compact", "grant", "expire",
    "expire", "change_users", "change_users"]


@pytest.mark.slow
def test_random_steps_in_a_mixed_cluster(tmp_path):
    count, seed = int(os.environ.get("MIXED_STEPS", len(DECK))), int(os.environ.get("MIXED_SEED", "1"))
    flags = [*QUICK, "--strict-reconfig-check=false", "--pre-vote"]
    with MovingCluster(tmp_path, REAL, *flags) as cluster, under_load(cluster) as watcher:
        steps, order = Steps(cluster, watcher, seed), random.Random(seed)
        cluster.members[0].swap()
        names = itertools.chain.from_iterable(order.sample(DECK, len(DECK)) for _ in itertools.count())
        for number, name in zip(range(count), names):
            print(number, name, *(f"{each.name}:{'ours' if each.is_ours else 'etcd'}" for each in cluster.members))
            getattr(steps, name)()
        steps.check()
