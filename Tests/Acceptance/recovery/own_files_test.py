"""A member keeps what it needs to rebuild its database, whatever etcd's programs and operators do to its directory."""

import concurrent.futures
import os
import re
import shutil
import subprocess

import pytest

from framework.commands.checks import check, files
from framework.commands.doctor import findings
from framework.commands.tools import PROGRAMS, run
from framework.faults.damage import count_keys, flip, put_many, snapshots, wait_until_logged
from framework.members.clusters import Cluster
from framework.members.servers import ETCDCTL_3_4, ETCDUTL, OURS, QUICK, REAL, REAL_3_4, Server, eventually


def folder(server):
    return server.data / "d/member/snap"


def attempt(*command):
    """Runs a program of etcd, which may well fail on our files."""
    subprocess.run(command, env={"ETCDCTL_API": "2"}, capture_output=True, timeout=60, check=False)


def back_up_by_etcd(server, name):
    """As Kubespray does before each restart. Later releases do not have this command."""
    attempt(ETCDCTL_3_4, "backup", "--data-dir", server.data / "d", "--backup-dir", server.data / f"{name}-3.4")
    attempt(ETCDUTL, "backup", "--data-dir", server.data / "d", "--backup-dir", server.data / name)


@pytest.fixture
def taken_over():
    """A member of ours on a directory that etcd has restored, whose log therefore lacks the 30 keys."""
    with Server(REAL, *QUICK) as server:
        put_many(server.start(), 30)
        backup = server.data / "backup.db"
        assert server.etcdctl("snapshot", "save", backup)[0] == 0
        server.stop()
        shutil.rmtree(server.data / "d")
        attempt(ETCDUTL, "snapshot", "restore", backup, "--data-dir", server.data / "d")
        server.binary = OURS
        server.start().logged('"saved snapshot"')
        wait_until_logged(server)
        (folder(server) / "db.etcd").unlink()
        yield server


def assert_rebuilds(server):
    server.stop()
    (folder(server) / "db").unlink()
    before = files(server.data / "d")
    assert check(server)[0] == {} and files(server.data / "d") == before
    assert count_keys(server.start()) == 30


def test_a_snapshot_follows_a_takeover_and_is_made_again_when_it_is_deleted(taken_over):
    assert_rebuilds(taken_over)
    for each in snapshots(taken_over):
        each.unlink()
    eventually(lambda: len(taken_over.logged('"saved snapshot"')) == 2)
    wait_until_logged(taken_over)
    assert_rebuilds(taken_over)


def test_snapshots_that_the_programs_of_etcd_rename_are_used_and_get_their_names_back(taken_over):
    server, names = taken_over, snapshots(taken_over)
    back_up_by_etcd(server, "running")
    server.logged("it has its name again")
    eventually(lambda: snapshots(server) == names)
    server.stop()
    back_up_by_etcd(server, "stopped")
    attempt(ETCDUTL, "defrag", "--data-dir", server.data / "d")
    for real in (REAL, REAL_3_4):
        attempt(real, *server.command()[1:])
    assert not names[-1].exists()
    assert count_keys(server.start()) == 30 and "is being rebuilt" not in server.log_text()
    server.stop()
    back_up_by_etcd(server, "again")
    assert_rebuilds(server)
    eventually(lambda: snapshots(server) == names)
    assert not list(folder(server).glob("*.snap.*"))


def test_the_backup_of_etcd_leaves_a_defragmentation_alone():
    with Server(OURS) as server:
        put_many(server.start(), 30)
        server.stop()
        slowly = ["strace", "-f", "-o", "/dev/null", "-e", "inject=/^rename:delay_enter=1s:when=1"]
        with subprocess.Popen([*slowly, PROGRAMS / "etcdutl", "defrag", "--data-dir", server.data / "d"]) as defrag:
            eventually(lambda: list(folder(server).glob("db.*.*")) or defrag.poll() is not None)
            back_up_by_etcd(server, "meanwhile")
        assert defrag.returncode == 0


def test_only_the_last_damaged_snapshot_is_kept_and_the_doctor_tells_of_it():
    with Server(OURS, "--scrub-interval=50ms", "--snapshot-count=50") as server:
        put_many(server.start(), 60)
        for _ in range(3):
            (snapshot,) = eventually(lambda: snapshots(server))
            wait_until_logged(server)
            put_many(server, 3)
            flip(snapshot, snapshot.stat().st_size // 2)
            kept = snapshot.with_suffix(".snap.broken")
            eventually(lambda kept=kept: list(folder(server).glob("*.broken")) == [kept])
        server.stop()
        server.start()
        eventually(lambda: "etcd_disk_broken_snapshots 1" in server.get("/metrics")[1])
        assert "keeps a damaged snapshot" in str(findings(server.endpoint))
        server.stop()
        kept.unlink()
        server.start()
        eventually(lambda: not list(folder(server).glob("*.snap.*")))


@pytest.mark.parametrize("part", ["d", "d/member/wal"])
def test_a_lone_member_whose_directory_is_deleted_takes_no_write_but_gives_a_backup(part, tmp_path):
    with Server(OURS) as server:
        put_many(server.start(), 30)
        shutil.rmtree(server.data / part)
        (server.data / "d/member/wal").mkdir(parents=True)
        assert "etcdctl snapshot save" in server.logged("was deleted or replaced")[0]
        assert [server.get(page)[0] for page in ("/health", "/readyz", "/livez")] == [503, 503, 200]
        eventually(lambda: "has lost its data directory" in server.etcdctl("del", "none", "--command-timeout=1s")[2])
        assert server.etcdctl("snapshot", "save", tmp_path / "last.db")[0] == 0
        server.stop()
        shutil.rmtree(server.data / "d")
        assert run("etcdutl", "snapshot", "restore", tmp_path / "last.db", "--data-dir", server.data / "d")[0] == 0
        assert count_keys(server.start()) == 30


def test_a_lone_member_serves_again_when_its_directory_is_moved_back():
    with Server(OURS) as server:
        (server.start().data / "d").rename(server.data / "away")
        eventually(lambda: server.get("/readyz")[0] == 503)
        (server.data / "away").rename(server.data / "d")
        eventually(lambda: server.etcdctl("put", "a", "b")[0] == 0)


def test_a_leader_whose_directory_is_deleted_ends_and_the_others_go_on():
    with Cluster() as cluster:
        leader = cluster.leader()
        shutil.rmtree(leader.data / "d", ignore_errors=True)
        assert leader.process.wait(timeout=30) == 1 and leader.logged("was deleted or replaced")
        put_many(cluster.leader(), 1)


def test_snapshot_save_syncs_the_name_of_its_file(tmp_path):
    with Server(OURS) as server:
        subprocess.run(
            ["strace", "-fyo", "calls", "-e", "trace=/^rename,fsync", PROGRAMS / "etcdctl", "--endpoints",
             server.start().endpoint, "snapshot", "save", "backup.db"], cwd=tmp_path, check=True)
    assert re.search(rf"rename.*fsync\(\d+<{tmp_path}>", (tmp_path / "calls").read_text(), re.DOTALL)


def test_a_defragmentation_takes_little_memory():
    few_entries = "--experimental-snapshot-catchup-entries=1"
    with Server(OURS, few_entries) as server, concurrent.futures.ThreadPoolExecutor() as pool:
        put_many(server.start(), 400, size=250_000)
        server.stop()
        before = peak = server.start().memory()[0]
        defrag = pool.submit(server.etcdctl, "defrag", "--command-timeout=30s")
        while concurrent.futures.wait([defrag], timeout=0.005).not_done:
            peak = max(peak, server.memory()[0])
        assert defrag.result()[0] == 0 and peak - before < 40 << 20


def test_a_database_that_is_cut_after_a_defragmentation_is_rebuilt():
    """The flush ends with SIGBUS, in another map than the member has started with."""
    with Server(OURS) as server:
        put_many(server.start(), 30, size=5000)
        assert server.etcdctl("defrag")[0] == 0
        os.truncate(folder(server) / "db", 8192)
        server.etcdctl("put", "key000000", "again", "--command-timeout=1s")
        server.logged("the database is being rebuilt")
        server.wait_until_healthy()
        assert count_keys(server) == 30
