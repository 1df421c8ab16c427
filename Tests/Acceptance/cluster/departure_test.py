"""--shutdown-quorum-timeout: a member that is told to stop goes on until the quorum can spare it."""

import signal
import socket
import time

import pytest

from framework.members.automatic import AutomaticCluster, ListedCluster, put, unstarted, values, voters
from framework.members.servers import QUICK, eventually

WAITING = "--shutdown-quorum-timeout=1h"
NEEDED = "not stopping yet"


def terminate(*members):
    for each in members:
        each.process.terminate()


def assert_stops(member):
    assert member.process.wait(60) == -signal.SIGTERM


def test_a_member_waits_for_one_that_is_down_and_hands_the_leadership_on():
    with AutomaticCluster(*QUICK, WAITING) as cluster:
        leader = cluster.leader()
        down, other = (each for each in cluster.members if each is not leader)
        down.kill()
        terminate(leader)
        assert f'"waiting-for":"{down.name}, which does not answer ({down.peer_url}' in leader.logged(NEEDED)[0]
        eventually(lambda: cluster.leader() is other)
        put(other, b"meanwhile")
        assert values(leader) == [b"meanwhile"]
        down.start()
        assert_stops(leader)
        assert values(down) == [b"meanwhile"]


def test_a_member_that_waits_tells_systemd_and_stops_on_sigint(tmp_path):
    with AutomaticCluster(*QUICK, WAITING) as cluster, socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as systemd:
        systemd.bind(str(tmp_path / "notify"))
        systemd.settimeout(30)
        first, _, down = cluster.members
        first.stop(signal.SIGINT)
        first.environment = {"NOTIFY_SOCKET": str(tmp_path / "notify")}
        first.start()
        down.kill()
        terminate(first)
        for notice in ("STOPPING=1", "EXTEND_TIMEOUT_USEC=", f"{NEEDED}, because the quorum needs this member: m3"):
            eventually(lambda notice=notice: notice in systemd.recv(4096).decode())
        first.process.send_signal(signal.SIGINT)
        assert_stops(first)


def test_a_member_waits_until_the_others_reach_each_other_by_their_urls():
    with AutomaticCluster(*QUICK, WAITING) as cluster:
        first, second, third = cluster.members
        third.stop(signal.SIGINT)
        # It calls the others, as a pod does whose new address is not in the DNS yet.
        third.flags.append("--listen-peer-urls=http://127.0.0.1:0")
        third.start()
        terminate(first)
        first.logged(NEEDED)
        put(second, b"meanwhile")
        third.stop(signal.SIGINT)
        third.flags.pop()
        third.start()
        assert_stops(first)


def test_three_become_one_although_all_are_told_to_stop_and_only_one_gets_the_list():
    """A rollback does this: pods that are deleted get no new files."""
    with unstarted(ListedCluster(*QUICK, WAITING)) as cluster:
        first, second, third = cluster.members
        cluster.resize(cluster.members)
        put(first, b"kept")
        terminate(third, second, first)
        assert_stops(first)
        for each in (second, third):
            each.logged(NEEDED)
        first.lists([first])
        first.start()
        eventually(lambda: list(voters(first)) == [first.name], 90)
        for each in (second, third):
            each.process.wait(60)
        assert values(first) == [b"kept"]


@pytest.mark.slow
@pytest.mark.parametrize(("size", "quorum"), [(2, 2), (3, 2), (5, 3)])
def test_a_bare_quorum_that_is_told_to_stop_awaits_the_lowest_name_and_shrinks_to_it(size, quorum):
    with unstarted(ListedCluster(*QUICK, WAITING, size=size)) as cluster:
        first, *surplus = cluster.members[:quorum]
        # Otherwise it would go after 2 minutes.
        first.flags.append("--shutdown-quorum-timeout=5s")
        cluster.resize(cluster.members)
        put(first, b"kept")
        for each in cluster.members[quorum:]:
            each.stop(signal.SIGINT)
        terminate(first, *surplus)
        assert_stops(first)
        # This is well over ten election timeouts.
        time.sleep(15)
        assert all(each.process.poll() is None for each in surplus)
        first.lists([first])
        first.start()
        eventually(lambda: list(voters(first)) == [first.name], 90)
        for each in surplus:
            each.process.wait(60)
        assert values(first) == [b"kept"]


@pytest.mark.slow
def test_the_wait_ends_with_its_timeout_and_without_a_leader():
    with AutomaticCluster(*QUICK, WAITING) as cluster:
        first, second, third = cluster.members
        second.stop(signal.SIGINT)
        second.flags.append("--shutdown-quorum-timeout=3s")
        second.start()
        third.kill()
        terminate(first, second)
        assert_stops(second)
        assert second.logged("stopping although the quorum needs this member")
        assert_stops(first)
