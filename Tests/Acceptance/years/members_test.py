"""Years of elections and of changes of members leave nothing behind."""

import functools
import itertools
import shutil

from framework.members.servers import QUICK, eventually, free_ports
from framework.years.ageing import AgeingCluster
from framework.years.calls import call
from framework.years.rounds import assert_level

# Changes wait for heartbeats, and with the check none is allowed for five seconds after a jump of the clocks.
FLAGS = (*QUICK, "--strict-reconfig-check=false")
# The id of a removed member stays for ever, as in etcd. Several tables have it.
ID_BYTES = 72


def test_elections(tmp_path):
    with AgeingCluster(tmp_path, *FLAGS, size=3) as cluster:
        places = itertools.cycle((1, 2, 0))

        def elect(times):
            for place in itertools.islice(places, times):
                cluster.lead(place)

        assert_level(cluster, elect, short=3, full=60)


def add_learner(cluster, url):
    return call(cluster.client, "Cluster", "MemberAdd", peerURLs=[url], isLearner=True).result().member.ID


def remove(cluster, member_id):
    call(cluster.client, "Cluster", "MemberRemove", ID=member_id).result()


def add_and_remove(cluster, url, times):
    for _ in range(times):
        remove(cluster, add_learner(cluster, url))
        # The id of a member is made of its URL and the second in which it was added.
        cluster.let_pass(1)


def test_members_that_are_added_and_removed_before_they_start(tmp_path):
    with AgeingCluster(tmp_path, *FLAGS) as cluster:
        change = functools.partial(add_and_remove, cluster, f"http://127.0.0.1:{free_ports(1)[0]}")
        assert_level(cluster, change, kept=ID_BYTES, short=10, full=50)


def test_members_that_join_get_a_snapshot_and_leave(tmp_path):
    with AgeingCluster(tmp_path, *FLAGS) as cluster:
        def join_and_leave():
            with cluster.cluster.new_member(f"n{next(numbers)}") as member:
                added = add_learner(cluster, member.peer_url)
                member.state, member.initial = "existing", cluster.cluster.initial_of([*cluster.members, member])
                member.environment = cluster.clock.environment
                member.start()
                eventually(lambda: not call(cluster.client, "Cluster", "MemberPromote", ID=added).exception())
                remove(cluster, added)
            shutil.rmtree(member.data)

        def change(times):
            for _ in range(times):
                join_and_leave()

        numbers = itertools.count()
        # A member keeps something of the last 32 members that it has known, so the first round has more.
        assert_level(cluster, change, kept=ID_BYTES, short=1, full=35)
