"""After a directory went back or was lost, and with wrong clocks, a restore gives the moment asked for or refuses."""

import os
import re
import shutil
import time

import pytest

from framework.backup.archives import look, metric, put, restored, spans, wait_until_archived
from framework.clients.rpc import Client
from framework.commands.tools import run
from framework.host.clocks import Clock
from framework.members.clusters import Cluster
from framework.members.servers import OURS, Server, eventually


@pytest.fixture
def archive(tmp_path):
    return tmp_path / "archive"


def write(server, prefix, count=5):
    client = Client(server.endpoint)
    revision = max(put(client, b"%s%d" % (prefix, number)) for number in range(count))
    client.close()
    wait_until_archived(server, revision)
    return look(server)


def refusal(archive, *flags):
    directory = archive.with_name("refused")
    status, _, errors = run("etcdutl", "snapshot", "restore", archive, "--data-dir", directory, *flags)
    assert status == 1 and not directory.exists(), errors
    return errors


def stop_with_one_base(server, archive):
    """Waits until the retention has removed all entries, and keeps everything from then on."""
    eventually(lambda: [name[-5:] for _, _, names in os.walk(archive) for name in names] == [".base"])
    server.stop()
    server.flags.remove("--archive-retention=1ns")


def test_a_directory_that_went_back_does_not_continue_a_base_of_the_history_that_it_left(archive, tmp_path):
    with Server(OURS, f"--archive-dir={archive}", "--archive-retention=1ns") as server:
        write(server.start(), b"common")
        server.stop()
        shutil.copytree(server.data / "d", tmp_path / "copy")
        left = write(server.start(), b"left")
        stop_with_one_base(server, archive)
        # The member may have made a request of its own at the last moment.
        for path in archive.rglob("*.entries"):
            path.unlink()
        shutil.rmtree(server.data / "d")
        shutil.move(tmp_path / "copy", server.data / "d")
        newest = write(server.start(), b"other", 10)
    assert restored(archive, tmp_path) == (newest.revision, newest.hash)
    assert restored(min(archive.glob("*/*")), tmp_path) == (left.revision, left.hash)


def test_a_restart_after_a_base_alone_is_no_gap(archive, tmp_path):
    with Server(OURS, f"--archive-dir={archive}", "--archive-retention=1ns") as server:
        before = write(server.start(), b"before")
        stop_with_one_base(server, archive)
        after = write(server.start(), b"after")
        assert metric(server, "gaps_total") == 0
    for moment in (before, after):
        assert restored(archive, tmp_path, "--to-revision", moment.revision) == (moment.revision, moment.hash)
    assert restored(archive, tmp_path) == (after.revision, after.hash)


def test_a_member_that_starts_empty_does_not_hide_the_lost_keys(archive, tmp_path):
    with Server(OURS, f"--archive-dir={archive}") as server:
        lost = write(server.start(), b"lost", 50)
        server.kill()
        shutil.rmtree(server.data / "d")
        server.start()
        eventually(lambda: len(spans(archive)) == 2)
        assert "ambiguous" in refusal(archive)
        write(server, b"new", 60)
    for flags in ([], ["--to-time=2999-01-01T00:00:00Z"]):
        folder = re.search(r"revisions 1 to 51, .* in (.*)", refusal(archive, *flags))[1]
        assert restored(folder, tmp_path) == (lost.revision, lost.hash)
    assert restored(archive, tmp_path, "--to-time", lost.time) == (lost.revision, lost.hash)


def test_a_clock_that_was_ahead_for_a_moment_makes_a_restore_list_the_revisions(archive, tmp_path):
    clock = Clock(tmp_path)
    with Server(OURS, f"--archive-dir={archive}", environment=clock.environment) as server:
        early = write(server.start(), b"early")
        write(server, b"before")
        clock.set_off_by(7200)
        write(server, b"ahead", 1)
        clock.set_off_by(0)
        wanted = write(server, b"after", 100)
        newest = write(server, b"later")
    assert f"revision {wanted.revision}, " in refusal(archive, "--to-time", wanted.time)
    assert restored(archive, tmp_path, "--to-time", early.time) == (early.revision, early.hash)
    assert restored(archive, tmp_path) == (newest.revision, newest.hash)


def test_a_clock_that_jumps_beyond_the_retention_removes_nothing(archive, tmp_path):
    clock = Clock(tmp_path)
    with Server(OURS, f"--archive-dir={archive}", environment=clock.environment) as server:
        server.start()
        for bases in (2, 3):
            write(server, b"key")
            clock.set_off_by(bases * 30 * 86400)
            eventually(lambda bases=bases: len(server.logged("wrote a base")) == bases)
    assert spans(archive) == [(1, 11)]


def test_a_member_whose_clock_is_slow_is_outvoted_by_two_and_not_believed_against_one(archive, tmp_path):
    clock, cluster = Clock(tmp_path), Cluster(f"--archive-dir={archive}")
    clock.set_off_by(-5)
    cluster.members[0].environment = clock.environment
    with cluster:
        revision = write(cluster.members[1], b"before").revision
        for member in cluster.members:
            wait_until_archived(member, revision)
        wanted = look(cluster.members[1])
        # Within a second, clocks count as equal.
        time.sleep(1.1)
        revision = write(cluster.members[1], b"after").revision
        for member in cluster.members:
            wait_until_archived(member, revision)
        third = cluster.members[2].status().header.member_id
    assert restored(archive, tmp_path, "--to-time", wanted.time) == (wanted.revision, wanted.hash)
    shutil.rmtree(next(archive.glob(f"*/*-{third:x}-*")))
    assert f"revision {wanted.revision}, " in refusal(archive, "--to-time", wanted.time)
