"""What a real etcd left, or a released version of ours, is served whole; an older state than there was, never."""

import json
import os
import random
import shutil
import signal
import socket
import subprocess
import time

import pytest

from framework.clients.rpc import Client, message
from framework.commands.tools import etcdctl
from framework.faults.damage import refused
from framework.members.clusters import Cluster
from framework.members.operations import both_ways, served, start_together
from framework.members.servers import OURS, REAL, REAL_3_4, Server, eventually
from framework.migration.takeovers import FORMATS, database, hash_of, seen

ROOT = ["--user", "root:secret"]


def fill(server):
    """Keys with history, tombstones, a compaction, leases, users, roles, an alarm; authentication is on."""
    def run(*arguments):
        code, out, err = server.etcdctl(*arguments)
        assert code == 0, f"{arguments}: {err}"
        return out

    lease = run("lease", "grant", "100000").split()[1]
    run("lease", "grant", "200000")
    client = Client(server.endpoint)
    put = message("PutRequest")
    for number in range(60):
        client.kv("Put", put(key=b"k%d" % (number % 25), value=b"%d" % number, lease=int(lease, 16) * (number % 2)))
    member = client.maintenance("Status", message("StatusRequest")()).header.member_id
    client.close()
    run("del", "k1")
    run("compaction", "25")
    run("del", "k2")
    run("role", "add", "reader")
    run("role", "grant-permission", "reader", "read", "k", "--prefix")
    for user in ("root", "ann"):
        run("user", "add", f"{user}:secret")
    run("user", "grant-role", "ann", "reader")
    run("user", "grant-role", "root", "root")
    client = Client(server.endpoint)
    alarm = message("AlarmRequest")
    client.maintenance("Alarm", alarm(action=1, memberID=member, alarm=1))
    client.close()
    run("auth", "enable")


def start(server):
    """Starts it and waits until it answers: /health fails while an alarm is on."""
    def answers():
        assert server.process.poll() is None, server.log_text()[-3000:]
        return server.etcdctl(*ROOT, "get", "k3", "--keys-only")[0] == 0

    server.start(wait=False)
    eventually(answers, seconds=60)


def take_over(server):
    """Starts ours where the server's etcd was killed."""
    server.binary, server.flags = OURS, []
    start(server)
    assert server.logged("took over the database of etcd")


@pytest.fixture(scope="module", params=[REAL, REAL_3_4], ids=["judge", "3.4"])
def left(request, tmp_path_factory):
    """The folder of a real etcd that was killed after its second snapshot, and what it had shown."""
    with Server(request.param, "--snapshot-count=40") as server:
        server.start()
        fill(server)
        before = [*seen(server, *ROOT), server.etcdctl(*ROOT, "member", "list")]
        server.kill()
        copy = tmp_path_factory.mktemp("left") / "d"
        shutil.copytree(server.data / "d", copy)
        yield server, copy, before


@pytest.fixture
def server(left):
    """A server, not started, of ours on a copy of that folder and with its ports."""
    original, folder, _ = left
    with Server(OURS) as one:
        one.client_port, one.peer_port = original.client_port, original.peer_port
        shutil.copytree(folder, one.data / "d")
        yield one


@pytest.mark.slow(keep=1)
def test_a_killed_etcd_is_taken_over_with_everything_it_held(server, left):
    take_over(server)
    assert [*seen(server, *ROOT), server.etcdctl(*ROOT, "member", "list")] == left[2]
    assert server.etcdctl("--user", "ann:secret", "get", "k3")[0] == 0
    assert server.etcdctl("--user", "ann:wrong", "get", "k3")[0] != 0
    assert server.etcdctl(*ROOT, "alarm", "disarm")[0] == 0
    assert server.etcdctl(*ROOT, "put", "new", "1")[1] == "OK\n"
    after = hash_of(server, *ROOT)
    server.kill()
    start(server)
    assert hash_of(server, *ROOT) == after
    assert server.log_text().count("took over the database of etcd") == 1
    # etcd's own file is kept, and its .snap files are.
    assert database(server).with_name("db.etcd").exists()
    assert list(database(server).parent.glob("*.snap"))


def test_systemd_is_told_that_the_start_goes_on(server, tmp_path):
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as systemd:
        systemd.bind(str(tmp_path / "notify"))
        systemd.settimeout(30)
        server.environment["NOTIFY_SOCKET"] = str(tmp_path / "notify")
        take_over(server)
        assert systemd.recv(100).startswith(b"EXTEND_TIMEOUT_USEC=")
        assert systemd.recv(100) == b"READY=1"


@pytest.mark.slow(keep=1)
def test_kill_at_any_point_of_a_takeover_loses_nothing(server, left):
    rounds = int(os.environ.get("TAKEOVER_KILLS", "5"))
    chance = random.Random(3)
    for _ in range(rounds):
        shutil.rmtree(server.data / "d")
        shutil.copytree(left[1], server.data / "d")
        server.start(wait=False)
        time.sleep(chance.uniform(0, 0.25))
        server.kill()
        start(server)
        assert hash_of(server, *ROOT) == left[2][0]
        server.kill()


def test_a_full_disk_leaves_etcds_database_in_use(server, left, tmp_path):
    mount = tmp_path / "small"
    mount.mkdir()
    snapshots = server.data / "d/member/snap"
    pages = sum(each.stat().st_size // 4096 + 1 for each in snapshots.iterdir())
    mounted = ["mount", "-t", "tmpfs", "-o", f"size={(pages + 2) * 4096}", "tmpfs", str(mount)]
    if subprocess.run(mounted, capture_output=True).returncode:
        pytest.skip("no right to mount a small file system")
    try:
        shutil.copytree(snapshots, mount, dirs_exist_ok=True)
        shutil.rmtree(snapshots)
        snapshots.symlink_to(mount)
        refused(server, "no space left on device", "left as it was")
        subprocess.run(["mount", "-o", "remount,size=99m", str(mount)], check=True)
        # etcd can go on from it, and so can we.
        server.binary = left[0].binary
        start(server)
        assert hash_of(server, *ROOT) == left[2][0]
        server.kill()
        take_over(server)
        assert hash_of(server, *ROOT) == left[2][0]
        server.kill()
    finally:
        subprocess.run(["umount", "-l", str(mount)], check=False)


@pytest.mark.parametrize("binary", [REAL, OURS], ids=["of-etcd", "of-ours"])
@pytest.mark.slow(keep=1)
def test_what_etcdctl_restores_is_served(binary, tmp_path):
    with Server(binary) as source, Server(OURS) as target:
        source.start()
        for number in range(20):
            source.etcdctl("put", f"k{number % 7}", str(number))
        assert source.etcdctl("snapshot", "save", str(tmp_path / "s.db"))[0] == 0
        before = json.loads(source.etcdctl("get", "k", "--prefix", "-w", "json")[1])
        peer = f"http://127.0.0.1:{target.peer_port}"
        status, _, errors = etcdctl(
            "snapshot", "restore", tmp_path / "s.db", "--data-dir", target.data / "d", "--name", "m1",
            "--initial-cluster", f"m1={peer}", "--initial-advertise-peer-urls", peer)
        assert status == 0, errors
        target.start()
        after = json.loads(target.etcdctl("get", "k", "--prefix", "-w", "json")[1])
        assert after["kvs"] == before["kvs"] and after["header"]["revision"] > before["header"]["revision"]
        members = target.etcdctl("member", "list")[1].splitlines()
        assert len(members) == 1 and peer in members[0]
        target.kill()
        # What it holds is nowhere else: without it there is no start, and never an empty store.
        database(target).unlink()
        database(target).with_name("db.etcd").unlink()
        for snapshot in database(target).parent.glob("*.snap"):
            snapshot.unlink()
        refused(target, "cannot be used", "it is missing", "etcdutl snapshot restore")


@pytest.mark.slow
def test_an_etcd_that_has_purged_its_old_log_is_taken_over():
    with Server(REAL, "--snapshot-count=20", "--max-wals=1", "--max-snapshots=1") as server:
        server.start()
        client = Client(server.endpoint)
        for number in range(150):
            client.kv("Put", message("PutRequest")(key=b"k%d" % (number % 9), value=os.urandom(1_000_000)))
        client.close()
        server.kill()
        server.start()  # It purges at start, and then every 30 s.
        first = server.data / "d/member/wal/0000000000000000-0000000000000000.wal"
        eventually(lambda: not first.exists(), seconds=40)
        before = hash_of(server)
        server.kill()
        take_over(server)
        assert hash_of(server) == before


@both_ways
def test_a_cluster_of_three_is_moved_in_place(flags):
    # Debian's etcd has no --experimental-snapshot-catchup-entries.
    with Cluster(*flags[:2], binary=REAL) as cluster:
        with served(cluster) as writers:
            pass
        before, members = cluster.hashes(), cluster.etcdctl("member", "list")[1]
        for each in cluster.members:
            each.stop()
            each.binary, each.flags = OURS, list(flags)
        start_together(cluster.members)
        assert cluster.hashes() == before
        assert cluster.etcdctl("member", "list")[1] == members
        with served(cluster, writers.acknowledged):
            pass


def test_an_unknown_file_in_the_place_of_the_database_is_named_and_left(server):
    database(server).write_bytes(b"notes of mine\n" * 1000)
    refused(server, str(database(server)), "is left as it is", "mv ")
    assert database(server).read_bytes().startswith(b"notes of mine")


def test_an_etcd_that_runs_is_not_disturbed(tmp_path):
    with Server(REAL) as real, Server(OURS, data=real.data) as ours:
        real.start()
        ours.log_path = tmp_path / "log"
        refused(ours, "another process uses this data directory")
        assert real.etcdctl("put", "a", "1")[1] == "OK\n"


@pytest.mark.parametrize("archive", sorted(FORMATS.glob("*.tar.gz")), ids=lambda path: path.name.split(".")[0])
def test_what_a_released_version_stored_opens_whole(archive, tmp_path):
    subprocess.run(["tar", "-xzf", archive, "-C", tmp_path], check=True)
    with Server(OURS, data=tmp_path) as server:
        server.log_path = tmp_path / "log"
        server.start()
        expected = json.loads((tmp_path / "seen.json").read_text())
        assert json.loads(json.dumps(seen(server))) == expected
        assert "rebuilt" not in server.log_text()
        assert (tmp_path / "d/member/format").read_text() == ("5 5\n" if "format-5" in archive.name else "4 4\n")
        # The log and the snapshot are of that version, too.
        server.stop(signal.SIGTERM)
        database(server).unlink()
        server.start()
        assert json.loads(json.dumps(seen(server))) == expected
        assert "snapshot cannot be used" not in server.log_text()


def test_a_later_format_is_refused_and_left(tmp_path):
    with Server(OURS) as server:
        server.start()
        server.stop()
        mark = server.data / "d/member/format"
        mark.write_text("99\n")
        refused(server, str(mark), "99", "later release")
        mark.unlink()
        server.start()
