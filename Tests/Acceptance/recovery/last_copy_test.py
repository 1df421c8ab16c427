"""Whatever is left of a cluster can be used: copies, logs that were out of reach, and the member that is furthest."""

import os
import shutil
import subprocess

import pytest

from framework.commands.doctor import findings
from framework.commands.tools import run
from framework.faults.advice import KEYS, NO_HEALING, cut_log, damage_log, delete_log, has_keys, refusal
from framework.faults.damage import count_keys, flush, put_many, segments
from framework.faults.healing import database, flip_all
from framework.faults.lost_state import FORCE, HEALED, LAZY, assert_whole, crash, delete_state, fill
from framework.host.rights import needs_namespaces
from framework.members.clusters import Cluster
from framework.members.servers import OURS, QUICK, Server, eventually


def zero_sector(member, key):
    (segment,) = segments(member)
    with open(segment, "r+b") as file:
        os.pwrite(file.fileno(), bytes(512), file.read(1 << 20).index(key) // 512 * 512)


def start_all(cluster):
    for each in cluster.members:
        each.start(wait=False)


def force(member):
    """Returns its number of keys, after it was forced and then started as usual."""
    member.flags.append(FORCE)
    assert member.start().etcdctl("member", "list")[1].count("\n") == 1
    member.kill()
    member.flags.pop()
    return count_keys(member.start())


def test_a_forced_voter_keeps_the_put_that_it_has_acknowledged_last():
    with Server(OURS, *QUICK, LAZY) as server:
        put_many(server.start(), KEYS)
        server.kill()
        assert force(server) == KEYS


@pytest.mark.parametrize("harm", [cut_log, damage_log, delete_log])
def test_a_member_is_forced_whatever_has_become_of_its_log(harm):
    with Server(OURS, *QUICK, *[NO_HEALING] * (harm is not delete_log)) as server:
        put_many(server.start(), KEYS)
        crash(server)
        harm(server)
        assert FORCE in refusal(server)
        assert force(server) == KEYS


def test_a_learner_is_forced():
    with Cluster(*QUICK, "--strict-reconfig-check=false", size=1) as cluster:
        put_many(cluster.members[0], KEYS)
        learner = cluster.add("m2", learner=True).start()
        eventually(lambda: has_keys(learner))
        for each in cluster.members:
            each.kill()
        assert force(learner) == KEYS


@pytest.mark.parametrize("late", ["wal/synced", "snap/db"])
@pytest.mark.slow(keep=1)
def test_directories_that_were_copied_file_by_file_under_load_serve_again(late):
    with Cluster(*QUICK) as cluster:
        fill(cluster)
        ids = cluster.ids()
        for each in cluster.members:
            flush(each)
            subprocess.run(["cp", "-a", "--sparse=always", each.data / "d", each.data / "copy"], check=True)
        fill(cluster)
        for each in cluster.members:
            flush(each)
        for each in cluster.members:
            each.kill()
        for each in cluster.members:
            shutil.copy(each.data / "d/member" / late, each.data / "copy/member" / late)
            shutil.rmtree(each.data / "d")
            (each.data / "copy").rename(each.data / "d")
        start_all(cluster)
        assert_whole(cluster, ids)
        kept = 1 + KEYS * (2 if late == "snap/db" else 1)
        assert f'etcd_server_bump_kept_revision{{cause="damage"}} {kept}\n' in cluster.leader().get("/metrics")[1]
        eventually(lambda: any("goes on with the furthest" in each.log_text() for each in cluster.members))


@pytest.mark.slow
def test_members_that_return_before_the_disks_of_their_logs_go_on_when_these_are_mounted():
    def mount(member):
        member.stop()
        shutil.rmtree(member.data / "d/member/wal", ignore_errors=True)
        (member.data / "unmounted").rename(member.data / "d/member/wal")
        member.start(wait=False)

    with Cluster(*QUICK, LAZY) as cluster:
        ids, (first, second, third) = cluster.ids(), cluster.members
        for each in cluster.members:
            flush(each)
        put_many(cluster.leader(), KEYS)
        for each in cluster.members:
            each.kill()
        for each in cluster.members:
            (each.data / "d/member/wal").rename(each.data / "unmounted")
            each.start(wait=False).logged("mount the disk of the log")
        # A member that still waits finds its log by itself.
        (first.data / "unmounted").rename(first.data / "d/member/wal")
        assert second.logged("the member is healing") and third.logged("the member is healing")
        third.stop()
        mount(second)
        second.wait_until_healthy()
        mount(third)
        assert_whole(cluster, ids)
        assert third.logged("the log that was missing is back")


def crash_beside_a_laggard(cluster):
    """The two others have 200 keys, and their databases the first 100."""
    holders, laggard = [cluster.leader(), cluster.followers()[0]], cluster.followers()[1]
    laggard.stop()
    put_many(holders[0], 100)
    for each in holders:
        assert count_keys(each) == 100
        flush(each)
    put_many(holders[0], 200)
    for each in holders:
        each.kill()
    return holders


def test_a_hole_in_what_the_database_covers_costs_no_vote():
    with Cluster(*QUICK, LAZY) as cluster:
        for each in crash_beside_a_laggard(cluster):
            zero_sector(each, b"key000050")
        start_all(cluster)
        for each in cluster.members:
            each.wait_until_healthy()
            assert count_keys(each) == 200


@pytest.mark.slow
def test_doctor_and_etcdutl_name_the_member_that_is_furthest_and_it_keeps_all_before_its_hole():
    with Cluster(*QUICK, LAZY) as cluster:
        nearer, furthest = crash_beside_a_laggard(cluster)
        zero_sector(nearer, b"key000120")
        zero_sector(furthest, b"key000180")
        directories = [each.data / "d" for each in cluster.members]
        verdict = f"furthest: {furthest.data / 'd'}\n"
        assert run("etcdutl", "furthest", *directories)[1].endswith(verdict)
        start_all(cluster)

        def is_named():
            text = str(findings(cluster.endpoints, "--command-timeout=1s"))
            return f"{furthest.name} is furthest" in text and text.count("at term") == 3

        eventually(is_named)
        for each in cluster.members:
            each.stop()
        assert run("etcdutl", "furthest", *directories)[1].endswith(verdict)
        assert 175 <= force(furthest) <= 180


def test_a_sole_voter_with_a_hole_that_nothing_covers_changes_nothing_until_it_is_forced():
    with Server(OURS, *QUICK) as server:
        put_many(server.start(), 190)
        flush(server)
        server.kill()
        zero_sector(server, b"key000121")
        flip_all(database(server), b"members_removed")
        (segment,) = segments(server)
        before = segment.read_bytes(), database(server).read_bytes()
        assert f"{segment.name} at offset" in refusal(server)
        server.flags.append(FORCE)
        assert "--salvage" in refusal(server)
        server.flags.pop()
        assert (segment.read_bytes(), database(server).read_bytes()) == before
        database(server).rename(server.data / "db")
        assert 116 <= force(server) <= 121
        assert (server.data / "d/member/wal.broken" / segment.name).read_bytes() == before[0]


@needs_namespaces
@pytest.mark.slow
def test_a_log_on_a_mount_point_or_behind_a_link_heals_where_it_is():
    with Cluster(*QUICK) as cluster:
        fill(cluster)
        ids, (mounted, linked, _) = cluster.ids(), cluster.members
        for each in (mounted, linked):
            each.stop()
            (each.data / "d/member/wal").rename(each.data / "disk")
        (linked.data / "d/member/wal").symlink_to(linked.data / "disk")
        (mounted.data / "d/member/wal").mkdir()
        mounted.prefix = ["unshare", "--mount", "sh", "-c", 'mount --bind "$0/disk" "$0/d/member/wal" && exec "$@"',
                          str(mounted.data)]
        for count in (1, 2):
            for each in (mounted, linked):
                (segment,) = (each.data / "disk").glob("*.wal")
                flip_all(segment, b"key000010")
                each.start(wait=False)
            assert_whole(cluster, ids)
            fill(cluster)
            for each in (mounted, linked):
                each.stop()
                assert len(each.logged(HEALED)) == count
        assert list((mounted.data / "disk/wal.broken").glob("*.wal"))
        assert (linked.data / "d/member/wal").is_symlink()


def test_a_member_that_learns_of_the_others_from_a_snapshot_connects_with_them():
    with Cluster(*QUICK, "--snapshot-count=10", "--snapshot-catchup-entries=1") as cluster:
        fill(cluster)
        victim, *others = cluster.members
        for each in cluster.members:
            each.stop()
        # After a start they have only their last entries in memory.
        for each in others:
            each.start(wait=False)
        cluster.leader()
        delete_state(victim)
        os.truncate(segments(victim)[0], 0)
        victim.log_path.unlink()
        assert victim.start().logged("applied snapshot")
        eventually(lambda: len(victim.logged("established TCP streaming connection")) >= 4)
