"""No member takes the place of another or drops the last copy, and whoever waits says for whom."""

import json
import shutil
import socket

import pytest

from framework.backup.restores import BUMP, MISMATCH, restore, save
from framework.commands.doctor import findings
from framework.commands.tools import PROGRAMS
from framework.commands.tools import run as run_tool
from framework.faults.advice import commands, refusal
from framework.faults.damage import count_keys, flip, flush, put_many, segments
from framework.faults.foreign_files import check, put_foreign
from framework.faults.lost_state import FORCE, LAZY
from framework.members.automatic import (
    FOUNDED,
    AutomaticCluster,
    ListedCluster,
    put,
    start,
    told_origin,
    unstarted,
    values,
    voters,
)
from framework.members.clusters import Cluster
from framework.members.servers import ETCDUTL, OURS, QUICK, REAL, Server, eventually, free_ports

FOREIGN = "peers of this member serve another cluster"


@pytest.mark.parametrize("role", ["follower", "leader"])
@pytest.mark.slow(keep=1)
def test_the_old_process_of_a_member_is_shut_out_before_its_successor_votes(role):
    with AutomaticCluster(*QUICK) as cluster:
        old, *others = cluster.members
        put(old, b"kept")
        before = voters(old)
        # Its address is taken from it, as when a name leads to another machine. It still calls the others.
        old.stop()
        old.flags.append(f"--listen-peer-urls=http://127.0.0.1:{free_ports(1)[0]}")
        old.start()
        wanted = old if role == "leader" else others[0]
        eventually(lambda: cluster.etcdctl("move-leader", f"{before[wanted.name]:x}") and cluster.leader() is wanted)
        new = cluster.new_member("successor")
        new.name, new.peer_port = old.name, old.peer_port
        cluster.members.append(new)
        assert values(new.start()) == [b"kept"]
        assert old.process.wait(timeout=30) == 0
        eventually(lambda: voters(others[0]).keys() == before.keys())
        assert new.status().header.member_id == voters(others[0])[old.name] != before[old.name]


@pytest.mark.slow
def test_new_machines_in_place_of_all_old_ones_join_their_cluster():
    with unstarted(ListedCluster(*QUICK, size=6)) as cluster:
        old, new = cluster.members[:3], cluster.members[3:]
        cluster.resize(old)
        put(old[0], b"kept")
        cluster.resize(new)
        assert [values(each) for each in new] == [[b"kept"]] * 3
        assert not any(FOUNDED in each.log_text() for each in new)


def test_members_that_a_forgotten_force_removes_keep_the_writes_that_only_they_have():
    with unstarted(ListedCluster(*QUICK)) as cluster:
        cluster.resize(cluster.members)
        laggard, *holders = cluster.members
        laggard.stop()
        put(holders[0], b"last copy")
        assert values(holders[1]) == [b"last copy"]
        for each in holders:
            each.stop()
        laggard.flags.append(FORCE)
        laggard.start()
        for each in holders:
            each.start_after_removal()
            each.logged("an operator: it holds up to term")
        eventually(lambda: "--force-new-cluster has removed it" in str(findings(laggard.endpoint)))
        assert len(json.loads(laggard.etcdctl("member", "list", "-w", "json")[1])["members"]) == 1

        # As the message says.
        for each in cluster.members:
            each.stop()
        holders[0].flags.append(FORCE)
        assert values(holders[0].start()) == [b"last copy"]


@pytest.mark.release
def test_members_that_a_force_removes_come_back_if_the_forced_one_has_all():
    with unstarted(ListedCluster(*QUICK)) as cluster:
        cluster.resize(cluster.members)
        leader, others = cluster.leader(), cluster.followers()
        put(leader, b"kept")
        for each in (*others, leader):
            each.kill()
        leader.flags.append(FORCE)
        leader.start()
        for each in others:
            each.start_after_removal()
        cluster.resize(cluster.members)
        assert [values(each) for each in others] == [[b"kept"]] * 2


@pytest.mark.parametrize("etcdutl, flags", [(f"{PROGRAMS}/etcdutl", BUMP), (ETCDUTL, [])], ids=["ours", "etcd"])
@pytest.mark.slow(keep=1)
def test_a_machine_with_data_of_etcd_from_before_a_restore_is_kept_out(tmp_path, etcdutl, flags):
    with Cluster(*QUICK, binary=REAL) as cluster:
        absent, *restored = cluster.members
        put(absent, b"backup")
        backup = save(absent, tmp_path / "backup.db")
        put(absent, b"given up")
        term = absent.status().raftTerm
        for each in cluster.members:
            each.kill()
            each.binary = OURS
        for each in restored:
            restore(each, backup, *flags, etcdutl=etcdutl)
        # It is there from the first moment, and its log would win the election.
        absent.start(wait=False).logged("restarting local member")
        start(restored)
        assert values(restored[0]) == [b"backup"]
        put(restored[0], b"later")
        absent.logged(MISMATCH)
        assert [values(each) for each in restored] == [[b"later"]] * 2
        assert not flags or restored[0].status().raftTerm > term + 100_000


@pytest.mark.release
def test_a_cluster_that_came_from_etcd_names_its_history_and_sends_no_snapshot_without_that_name():
    with Cluster(*QUICK, "--snapshot-count=10", binary=REAL) as cluster:
        put_many(cluster.leader(), 30)
        cluster.assert_equal_hashes()
        *early, late = cluster.members
        for each in cluster.members:
            each.stop()
            each.log_path.unlink()
            each.binary, each.state, each.flags = OURS, "auto", [*QUICK, "--snapshot-catchup-entries=1"]
        start(early)
        for each in early:
            each.logged("saved snapshot")
            # The member that is absent may have a name, so none is drawn without it.
            assert told_origin(each) == 0
        late.start()
        eventually(lambda: len(names := {told_origin(each) for each in cluster.members}) == 1 and 0 not in names)
        origin = told_origin(late)
        late.kill()
        shutil.rmtree(late.data / "d")
        assert count_keys(late.start()) == 30 and told_origin(late) == origin
        assert any("does not show that it is of this cluster" in each.log_text() for each in early)
        late.stop()
        assert told_origin(late.start()) == origin


def test_restored_members_and_one_that_still_runs_refuse_each_other(tmp_path):
    with Cluster(*QUICK) as cluster:
        running, *restored = cluster.members
        put(running, b"backup")
        backup = save(running, tmp_path / "backup.db")
        put(running, b"given up")
        assert values(running) == [b"given up"]
        for each in restored:
            each.kill()
            restore(each, backup)
        # One alone cannot settle anything, and could elect the one that runs.
        restored[0].start(wait=False).logged(MISMATCH)
        start(restored)
        assert [values(each) for each in restored] == [[b"backup"]] * 2
        status, text = check(running)
        assert status == 1 and "has data of another bootstrap or restore" in text


@pytest.mark.release
def test_members_that_are_restored_from_different_backups_refuse_each_other(tmp_path):
    with unstarted(Cluster(*QUICK)) as cluster:
        for member, fill in zip(cluster.members, (put_many, put_foreign)):
            with Server(OURS) as source:
                fill(source.start(), 5)
                restore(member, save(source, tmp_path / member.name))
            member.start(wait=False)
        for each in cluster.members[:2]:
            each.logged(MISMATCH)
            assert "became leader" not in each.log_text()


def crash_with_a_flipped_bit(server, key):
    """It has 70 keys, and its database the first 20."""
    put_many(server.start(), 20)
    flush(server)
    put_many(server, 70)
    server.kill()
    (segment,) = segments(server)
    flip(segment, segment.read_bytes().index(key))


def test_a_sole_voter_starts_with_damage_in_what_its_database_covers():
    with Server(OURS, *QUICK, LAZY) as server:
        crash_with_a_flipped_bit(server, b"key000010")
        assert count_keys(server.start()) == 70
        server.kill()
        assert count_keys(server.start()) == 70


def test_the_first_command_that_a_sole_voter_prints_loses_the_least():
    with Server(OURS, *QUICK, LAZY) as server:
        crash_with_a_flipped_bit(server, b"key000060")
        server.flags.append(commands(refusal(server))[0])
        assert count_keys(server.start()) == 60


def test_a_machine_that_was_started_once_without_its_settings_is_named_everywhere():
    with unstarted(Cluster(*QUICK)) as cluster:
        first, *others = cluster.members
        first.initial = cluster.initial_of([first])
        first.start().stop()
        first.initial = None
        start(cluster.members)
        assert any(each.peer_url in first.logged(FOREIGN)[0] for each in others)
        for each in (first, others[0]):
            eventually(lambda each=each: "serve another cluster" in str(findings(each.endpoint)))
        assert "member remove" not in str(findings(others[0].endpoint))
        status, text = check(first)
        assert status == 1 and f"not of the cluster of {others[0].name}" in text


@pytest.mark.parametrize("state", ["new", "auto"])
@pytest.mark.slow(keep=1)
def test_the_first_of_three_says_to_its_log_to_systemd_and_to_doctor_for_whom_it_waits(tmp_path, state):
    with unstarted(Cluster(*QUICK)) as cluster, socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as systemd:
        systemd.bind(str(tmp_path / "notify"))
        systemd.settimeout(30)
        first, _, third = cluster.members
        first.state, first.environment = state, {"NOTIFY_SOCKET": str(tmp_path / "notify")}
        awaited = f"m3, which does not answer ({third.peer_url}: "
        first.start(wait=False).logged(awaited)
        eventually(lambda: (said := systemd.recv(4096).decode()).startswith("STATUS=") and awaited in said)
        assert "only once a majority runs" in run_tool(
            "etcdctl", "--endpoints", first.endpoint, "--command-timeout=1s", "doctor")[1]


@pytest.mark.release
def test_a_sole_voter_that_is_to_become_three_promotes_no_second_one_alone():
    with unstarted(ListedCluster(*QUICK)) as cluster:
        first, second, _ = cluster.members
        cluster.resize([first])
        for each in cluster.members:
            each.lists(cluster.members)
        second.start(wait=False).logged("its promotion by the leader")
        first.logged("m3 to start without data")
        second.wipe()
        put(first, b"still written")
        cluster.resize(cluster.members)
        assert values(second) == [b"still written"]


@pytest.mark.release
def test_a_machine_with_its_old_name_and_a_new_address_takes_its_place():
    with unstarted(ListedCluster(*QUICK)) as cluster:
        cluster.resize(cluster.members)
        moved = cluster.members[0]
        put(moved, b"kept")
        moved.wipe()
        (moved.peer_port,) = free_ports(1)
        cluster.resize(cluster.members)
        assert values(moved) == [b"kept"]


def test_a_member_whose_first_peer_url_is_dead_is_checked_at_its_second():
    with Cluster(*QUICK, "--corrupt-check-time=500ms") as cluster:
        leader, member = cluster.leader(), cluster.followers()[0]
        # The URLs of a member are sorted. Nobody listens at a port that is only reserved.
        dead = f"http://127.0.0.1:{next(port for _ in range(10_000) if (port := free_ports(1)[0]) < member.peer_port)}"
        urls = f"--peer-urls={dead},{member.peer_url}"
        eventually(lambda: leader.etcdctl("member", "update", cluster.ids()[member.name], urls)[0] == 0)

        def count(text):
            return sum(each.log_text().count(text) for each in cluster.members)

        before = count("comparing the hashes")
        eventually(lambda: count("comparing the hashes") >= before + 6)
        # Only the first comparison may try the dead URL, and then goes on to the other.
        assert count("failed hash kv request") <= 1
