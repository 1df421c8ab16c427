"""--archive-dir, and etcdutl on what it writes: any moment comes back, and no trouble of the archive stops a write."""

import concurrent.futures
import json
import os
import pathlib
import random
import shutil
import signal
import stat
import tarfile
import time

import pytest

from framework.backup.archives import doctor, hash_of, look, metric, put, restored, spans, wait_until_archived
from framework.clients.load import Writers
from framework.clients.rpc import Client, message
from framework.commands.tools import run
from framework.faults.lagging import ONE_SEGMENT, fill_segment
from framework.members.clusters import Cluster
from framework.members.operations import restore, start_together
from framework.members.servers import OURS, Server, eventually


def write_history(server):
    """Makes moments of every kind, with a `kill -9` and a restart between them."""
    client, moments = Client(server.endpoint), [look(server)]
    put(client, b"first", b"one")
    client.lease("LeaseGrant", message("LeaseGrantRequest")(ID=7, TTL=3600))
    moments.append(look(server))
    put(client, b"leased", lease=7)
    assert server.etcdctl("user", "add", "alice", "--no-password")[0] == 0
    moments.append(look(server))
    assert server.etcdctl("txn", stdin="\nput left 1\nput right 1\ndel first\n\n\n")[0] == 0
    moments.append(look(server))
    client.compact(moments[-1].revision, physical=True)
    wait_until_archived(server, put(client, b"left", b"2"))
    moments.append(look(server))
    put(client, b"right", b"")
    client.close()
    server.kill()
    server.start()
    moments.append(look(server))
    assert server.etcdctl("lease", "revoke", "7")[0] == server.etcdctl("user", "delete", "alice")[0] == 0
    moments.append(look(server))
    wait_until_archived(server, moments[-1].revision)
    return moments


@pytest.fixture(scope="module")
def history(tmp_path_factory):
    """An archive, and the moments that its member had."""
    archive = tmp_path_factory.mktemp("history") / "new/archive"
    with Server(OURS, f"--archive-dir={archive}") as server:
        moments = write_history(server.start())
        assert metric(server, "gaps_total") == 0 and "archive" not in doctor(server)
        server.stop()
    return archive, moments


def test_every_revision_comes_back_also_from_before_a_compaction_and_a_crash(history, tmp_path):
    archive, moments = history
    assert spans(archive) == [(1, 7)]
    for moment in moments:
        assert restored(archive, tmp_path, "--to-revision", moment.revision) == (moment.revision, moment.hash)
    assert restored(archive, tmp_path) == (7, moments[-1].hash)


def test_a_time_comes_back_with_its_leases_and_users_also_through_etcdctl(history):
    archive, moments = history
    with Server(OURS) as server:
        status, _, errors = run(
            "etcdctl", "snapshot", "restore", archive, "--to-time", moments[3].time, "--data-dir", server.data / "d",
            "--bump-revision=0")
        assert status == 0 and "revision 4," in errors, errors
        assert look(server.start())[2:] == (moments[3].hash, [7], ["alice"])
        assert server.etcdctl("get", "first", "--rev=2", "--print-value-only")[1] == "one\n"
        assert "attached keys([leased])" in server.etcdctl("lease", "timetolive", "7", "--keys")[1]


def test_only_the_owner_may_read_an_archive(history):
    for path in [history[0], *history[0].rglob("*")]:
        assert stat.S_IMODE(path.stat().st_mode) == (0o700 if path.is_dir() else 0o600), path


@pytest.mark.parametrize("flags, status, text", [
    (["--to-revision=8"], 1, "revisions 1 to 7"),
    (["--to-time=2001-01-01T00:00:00Z"], 1, "revisions 1 to 7"),
    (["--to-revision=0"], 2, "--to-revision must be 1 or more"),
    (["--to-time=2026-11-22T09:05:54"], 2, "with its zone"),
    (["--to-revision=2", "--to-time=2026-11-22T09:05:54Z"], 2, "not both"),
])
def test_a_moment_that_is_not_there_is_refused_and_nothing_is_made(history, tmp_path, flags, status, text):
    answer = run("etcdutl", "snapshot", "restore", history[0], "--data-dir", tmp_path / "d", *flags)
    assert answer[0] == status and text in answer[2] and not (tmp_path / "d").exists(), answer


def test_a_moment_needs_an_archive(tmp_path):
    status, _, errors = run("etcdutl", "snapshot", "restore", tmp_path, "--data-dir", tmp_path / "d", "--to-revision=2")
    assert status == 1 and "holds no archive" in errors


def test_a_half_copied_file_is_named_and_the_moments_before_it_can_be_had(history, tmp_path):
    archive = shutil.copytree(history[0], tmp_path / "copy")
    last = max(archive.rglob("*.entries"))
    size = last.stat().st_size - 1
    os.truncate(last, size)
    for command in (["status"], ["restore", "--data-dir", tmp_path / "d"]):
        status, _, errors = run("etcdutl", "snapshot", *command, archive)
        assert status == 1 and f"{last} ends at offset {size}" in errors, errors
    assert restored(archive, tmp_path, "--to-revision=5") == (5, history[1][4].hash)


def test_an_archive_of_version_1_is_restored(tmp_path):
    """It is what `write_history` left, after which a new folder with a base of revision 7 was begun."""
    with tarfile.open(pathlib.Path(__file__).parents[1] / "Formats/Archives/version-1.tar.gz") as packed:
        packed.extractall(tmp_path)
    for revision, expected in json.loads((tmp_path / "moments.json").read_text()):
        assert restored(tmp_path / "archive", tmp_path, "--to-revision", revision) == (revision, expected)


def test_a_prefix_that_was_deleted_under_load_is_back_after_all_directories_were_lost(tmp_path):
    archive = tmp_path / "archive"
    with Cluster(f"--archive-dir={archive}") as cluster:
        client = cluster.members[0].client()
        with Writers(cluster.members, pause=0.002, timeout=5) as writers:
            for number in range(20):
                put(client, b"/app/%d" % number)
            writers.wait_for_more(50)
            request = message("DeleteRangeRequest")(key=b"/app/", range_end=b"/app0")
            before = client.kv("DeleteRange", request).header.revision - 1
            expected = hash_of(client, before)
            writers.wait_for_more(50)
            client.compact(before + 10, physical=True)
            eventually(lambda: metric(cluster.members[0], "revision") >= before + 50)
            for member in cluster.members:
                member.kill()
                shutil.rmtree(member.data / "d")
        client.close()
        restore(cluster, archive, f"--to-revision={before}", "--bump-revision=0")
        start_together(cluster.members)
        for member in cluster.members:
            assert look(member)[:3:2] == (before, expected)
        assert cluster.etcdctl("get", "/app/", "--prefix", "--keys-only")[1].count("/app/") == 20

        # The new cluster has the ids of the old one, and archives into the same folder.
        assert cluster.members[0].etcdctl("put", "new", "value")[0] == 0
        wait_until_archived(cluster.members[0], before + 1)
        assert restored(archive, tmp_path) == (before + 1, look(cluster.members[0]).hash)
        assert restored(archive, tmp_path, f"--to-revision={before}") == (before, expected)
        status, _, errors = run(
            "etcdutl", "snapshot", "restore", archive, f"--to-revision={before + 1}", "--data-dir", tmp_path / "d")
        assert status == 1 and "ambiguous" in errors


def test_an_archive_that_is_away_loses_nothing_and_one_that_is_lost_gets_a_new_base(tmp_path):
    archive, mounted = tmp_path / "archive", tmp_path / "mounted"
    mounted.mkdir()
    archive.symlink_to(mounted)
    with Server(OURS, f"--archive-dir={archive}") as server:
        client = Client(server.start().endpoint)
        wait_until_archived(server, put(client, b"a"))
        mounted.rename(tmp_path / "away")
        revision = put(client, b"b")
        server.logged("the archive cannot write entries")
        assert "cannot write its archive" in doctor(server)
        (tmp_path / "away").rename(mounted)
        wait_until_archived(server, revision)
        assert spans(archive) == [(1, 3)] and metric(server, "gaps_total") == 0

        next(mounted.iterdir()).rename(tmp_path / "lost")
        wait_until_archived(server, put(client, b"c"))
        server.logged("the archive has a gap")
        assert metric(server, "gaps_total") == 1 and "has had a gap in its archive" in doctor(server)
        assert restored(archive, tmp_path) == (4, hash_of(client))
        client.close()


def test_an_archive_that_hangs_stops_no_write_and_no_end(tmp_path):
    archive = tmp_path / "archive"
    with Server(OURS, f"--archive-dir={archive}") as server:
        wait_until_archived(server.start(), 1)
        server.stop()
        # A start opens every file of its run, and opening a pipe waits for a writer.
        pipe = next(archive.rglob("*.base")).with_name("f" * 16 + ".base")
        os.mkfifo(pipe)
        server.start()
        assert server.etcdctl("put", "a", "b")[0] == 0
        assert server.stop() == -signal.SIGTERM

        client, value = Client(server.start().endpoint), random.randbytes(1000) * 1000
        revision = max(put(client, b"large", value) for _ in range(3))
        server.logged("the archive is behind")
        assert "seconds behind" in doctor(server)
        client.compact(revision, physical=True)
        pipe.rename(tmp_path / "pipe")
        os.close(os.open(tmp_path / "pipe", os.O_WRONLY))
        wait_until_archived(server, revision)
        assert restored(archive, tmp_path) == (revision, hash_of(client))
        client.close()


def test_a_member_that_gets_a_snapshot_tells_of_the_gap_and_writes_a_new_base(tmp_path):
    with Cluster("--snapshot-count=1100", "--snapshot-catchup-entries=1", ONE_SEGMENT) as cluster:
        member, client = cluster.followers()[0], cluster.leader().client()
        member.stop()
        member.flags.append(f"--archive-dir={tmp_path / 'archive'}")
        wait_until_archived(member.start(), put(client, b"a"))
        member.stop()
        full = fill_segment(cluster.leader(), client)
        # A leader forgets its entries a thousand at a time.
        with concurrent.futures.ThreadPoolExecutor(16) as pool:
            revision = max(pool.map(lambda _: put(client, b"a"), range(1200)))
        eventually(lambda: not full.exists())
        wait_until_archived(member.start(), revision)
        member.logged("the member got a snapshot")
        assert restored(tmp_path / "archive", tmp_path) == (revision, hash_of(client))
        client.close()


def test_old_moments_go_when_the_retention_says_so(tmp_path):
    archive = tmp_path / "archive"
    with Server(OURS, f"--archive-dir={archive}", "--archive-max-bytes=100000") as server:
        client = Client(server.start().endpoint)
        for _ in range(4):
            revision = put(client, b"a", random.randbytes(30000))
            client.compact(revision, physical=True)
            wait_until_archived(server, revision)
        eventually(lambda: metric(server, "size_bytes") <= 100000)
        server.stop()
        client.close()
    [(first, last)] = spans(archive)
    assert 1 < first <= last == revision


def test_a_negative_retention_is_refused():
    status, output, _ = run("etcd", "--archive-retention=-1h", "--check")
    assert status != 0 and "--archive-retention must be >=0" in output


@pytest.mark.timed
def test_a_write_is_in_the_archive_within_a_second(tmp_path):
    with Server(OURS, f"--archive-dir={tmp_path / 'archive'}") as server:
        client = Client(server.start().endpoint)
        wait_until_archived(server, put(client, b"a"))
        revision = put(client, b"b")
        time.sleep(1)
        server.kill()
        client.close()
    assert spans(tmp_path / "archive") == [(1, revision)]
