"""`etcdutl archive copy` and `fetch` with a real rclone: the copy restores, and no loss on a member empties it."""

import shutil
import time

import pytest

from framework.backup.archives import metric, restored
from framework.backup.copies import clear_settings, write
from framework.backup.s3 import rclone_conf, serve_command
from framework.commands.tools import PROGRAMS, run
from framework.deployment.shipped import running, succeeds
from framework.members.servers import OURS, Server, eventually, free_ports

pytestmark = pytest.mark.skipif(not succeeds("rclone serve s3 --auth-key=a,b --help"), reason="there is no rclone")


@pytest.fixture(autouse=True)
def own_settings(tmp_path, monkeypatch):
    clear_settings(tmp_path, monkeypatch)


def archive(*arguments):
    status, _, errors = run("etcdutl", "archive", *arguments)
    assert status == 0, errors


def names(folder):
    return {each.relative_to(folder) for each in folder.glob("*/*/*.*")}


@pytest.mark.slow
def test_an_encrypted_copy_in_s3_begins_after_a_failure_tells_its_age_and_restores(tmp_path):
    own, store, log = tmp_path / "archive", tmp_path / "s3", tmp_path / "log"
    store.mkdir()
    address = f"127.0.0.1:{free_ports(1)[0]}"
    with Server(OURS, f"--archive-dir={own}") as server, running(serve_command(store, address), tmp_path / "s3.log"):
        moment, began = write(server.start(), 2), int(time.time())
        assert metric(server, "copied_timestamp_seconds") == 0
        with running([PROGRAMS / "etcdutl", "archive", "copy", "--every=1s", own, "backup:"], log) as copier:
            eventually(lambda: "Error: rclone ended" in log.read_text(), 120)
            eventually(lambda: metric(server, "copied_timestamp_seconds") == 1, 120)
            (tmp_path / "rclone.conf").write_text(rclone_conf(address))
            eventually(lambda: metric(server, "copied_timestamp_seconds") >= began, 120)
        assert copier.returncode == 0
        archive("fetch", "--unless-data-in", tmp_path / "restored", "backup:", tmp_path / "fetched")
    assert {each.read_bytes()[:6] for each in store.rglob("*") if each.is_file()} == {b"RCLONE"}
    assert (tmp_path / "fetched").stat().st_mode & 0o777 == 0o700
    assert restored(tmp_path / "fetched", tmp_path) == moment
    archive("fetch", "--unless-data-in", tmp_path / "restored", "backup:", tmp_path / "again")
    assert not (tmp_path / "again").exists()


def test_a_copy_keeps_what_the_member_has_lost(tmp_path):
    own, copy = tmp_path / "archive", tmp_path / "copy"
    with Server(OURS, f"--archive-dir={own}") as server:
        moment = write(server.start(), 4)
    archive("copy", own, copy)
    whole = names(copy)
    sorted(own.rglob("*.entries"))[-2].unlink()
    archive("copy", own, copy)
    assert restored(copy, tmp_path) == moment
    shutil.rmtree(own)
    own.mkdir()
    assert "has no archive" in run("etcdutl", "archive", "copy", own, copy)[2]
    with Server(OURS, f"--archive-dir={own}") as server:
        write(server.start(), 1)
    assert "the newest revision is ambiguous" in run("etcdutl", "archive", "copy", own, copy)[2]
    assert names(copy) > whole


def test_a_member_that_has_lost_its_volume_bootstraps_no_empty_cluster_beside_its_copy(tmp_path):
    own, copy = tmp_path / "archive", tmp_path / "copy"

    def copier(remote):
        return running([PROGRAMS / "etcdutl", "archive", "copy", "--every=1h", own, remote], tmp_path / "log")

    def member(*flags):
        # The chart gives the flag in this form.
        return Server(
            OURS, f"--archive-dir={own}", "--initial-cluster-state=auto", *flags,
            environment={"ETCD_GUARD_ARCHIVE_COPY": "true"})

    with copier(copy), member() as server:
        write(server.start(), 2)
    archive("copy", own, copy)
    shutil.rmtree(own)
    with member() as server:
        server.start(wait=False).logged("has not yet said")
        for remote, reason in (("unknown:", "cannot list its store"), (copy, "set restore.to=newest")):
            with copier(remote):
                server.logged(reason)
        assert "a cluster is founded" not in server.log_text()
        with copier(tmp_path / "another place"):
            server.wait_until_healthy()
    shutil.rmtree(own)
    with member(f"--restore-from={copy}") as server:
        assert server.start().logged("restored the archive")


def test_a_copy_drops_files_that_were_merged(tmp_path):
    own, copy = tmp_path / "archive", tmp_path / "copy"
    # Files are merged when they reach an eighth of this size.
    with Server(OURS, f"--archive-dir={own}", "--archive-max-bytes=800000") as server:
        write(server.start(), 1, size=60000)
        archive("copy", own, copy)
        small = names(copy)
        moment = write(server, 1, size=60000)
        eventually(lambda: any(each.stat().st_size > 100000 for each in own.rglob("*.entries")))
    archive("copy", f"{own}/", copy)
    assert small - names(copy)
    assert restored(copy, tmp_path) == moment


def test_the_program_copies_itself_for_another_container(tmp_path):
    archive("install", tmp_path)
    assert succeeds(f"cmp {PROGRAMS}/etcdutl {tmp_path}/etcdutl; test -x {tmp_path}/etcdutl")


def test_mistakes_are_refused(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "empty").mkdir()
    assert run("etcdutl", "archive", "copy", "empty", "")[0] == 2
    assert run("etcdutl", "archive", "copy", "--every=0", "empty", "copy")[0] == 2
    assert "the remote has no archive" in run("etcdutl", "archive", "fetch", "empty", "to:here")[2]
    (tmp_path / "rclone.conf").write_text("[backup]\ntype = local\n")
    status, _, errors = run("etcdutl", "archive", "copy", "empty", "backup/etcd")
    assert status == 1 and "write backup:etcd for a remote, or ./backup/etcd for a folder" in errors
    assert "other is taken for a local folder" in run("etcdutl", "archive", "copy", "empty", "other")[2]
    monkeypatch.setenv("PATH", str(tmp_path))
    assert '"rclone": executable file not found' in run("etcdutl", "archive", "fetch", "empty", "here")[2]
