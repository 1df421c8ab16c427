"""Snapshots of a store that is large enough for parts: what they cost, and that each is a point of recovery."""

import json
import random
import shutil

import pytest

from framework.clients.rpc import Client, message
from framework.commands.tools import run
from framework.faults.damage import PUT, flip, segments
from framework.faults.lagging import ONE_SEGMENT, fill_segment
from framework.members.clusters import Cluster
from framework.members.operations import start_together
from framework.members.servers import OURS, Server, eventually

FLAGS = ["--snapshot-count=40", "--experimental-snapshot-catchup-entries=10"]
SIZE = 24_000


def put(server, keys):
    """Values that differ and compress to about a half."""
    client = Client(server.endpoint)
    for key in keys:
        client.kv("Put", PUT(key=b"key%04d" % key, value=random.Random(key).randbytes(SIZE // 2).hex().encode()))
    client.close()


def next_snapshot(server):
    """Returns the line of the log about a snapshot that has everything written so far."""
    client = Client(server.endpoint)
    index = client.maintenance("Status", message("StatusRequest")()).raftIndex

    def saved():
        client.kv("Put", PUT(key=b"filler", value=b""))
        lines = [json.loads(line) for line in server.log_text().split("\n")[:-1] if '"saved snapshot"' in line]
        return lines and int(lines[-1]["snapshot-index"]) > index and lines[-1]

    line = eventually(saved, 60)
    client.close()
    return line


def thin(server):
    """Removes every third of 150 keys from the history."""
    client = Client(server.endpoint)
    for key in range(0, 150, 3):
        revision = client.kv("Put", PUT(key=b"key%04d" % key, value=b"short")).header.revision
    client.close()
    assert server.etcdctl("compact", str(revision), "--physical")[0] == 0


def contents(server):
    client = Client(server.endpoint)
    answer = client.kv("Range", message("RangeRequest")(key=b"key", range_end=b"kez"))
    client.close()
    return list(answer.kvs)


def folder(server):
    return server.data / "d/member/snap"


def names(server):
    return sorted(folder(server).glob("0*.snap"))


def index_of(path):
    status, output, errors = run("etcd-dump-snap", path)
    assert status == 0 and "(right)" in output, errors
    return int(output.split("\nindex: ")[1].split()[0])


@pytest.fixture(scope="module")
def stopped():
    """A stopped member whose snapshots have parts with dead records, its keys, and what its last snapshot logged."""
    with Server(OURS, *FLAGS) as server:
        put(server.start().downgrade(), range(150))
        next_snapshot(server)
        thin(server)
        next_snapshot(server)
        line, keys = next_snapshot(server), contents(server)
        server.stop()
        yield server, keys, line


@pytest.fixture
def copy(stopped):
    with Server(OURS, *FLAGS) as server:
        # As `cp -r` does, this makes a file of each name.
        shutil.copytree(stopped[0].data / "d", server.data / "d")
        yield server


def test_a_snapshot_writes_what_changed_also_after_a_restart(stopped, copy):
    for line in (stopped[2], next_snapshot(copy.start())):
        assert int(line["bytes"]) > 100 * SIZE // 2
        assert int(line["written-bytes"]) < int(line["bytes"]) // 4


def test_a_lost_database_is_rebuilt(stopped, copy):
    (folder(copy) / "db").unlink()
    assert contents(copy.start()) == stopped[1]
    assert json.loads(copy.logged("being rebuilt")[0])["snapshot"].endswith(".snap")


def test_the_room_is_given_back_when_the_records_are_gone(copy):
    copy.start()
    answer = json.loads(copy.etcdctl("del", "--prefix", "key", "-w", "json")[1])
    next_snapshot(copy)
    assert copy.etcdctl("compact", str(answer["header"]["revision"] + 1), "--physical")[0] == 0
    next_snapshot(copy)
    next_snapshot(copy)
    copy.stop()
    assert all(each.stat().st_size < SIZE for each in names(copy)[-2:])


def test_each_name_gives_its_snapshot_and_a_copy_under_another_name_the_newest(stopped, tmp_path):
    older, newest = names(stopped[0])[-2:]
    assert older.samefile(newest)
    assert index_of(shutil.copy(older, tmp_path)) == int(older.stem.split("-")[1], 16)
    backup = shutil.copy(older, tmp_path / "backup")
    assert index_of(backup) >= int(newest.stem.split("-")[1], 16)
    assert f"also holds: {older.name}" in run("etcd-dump-snap", backup)[1]

    status, _, errors = run("etcdutl", "snapshot", "export", backup, tmp_path / "exported.db")
    assert status == 0, errors
    summaries = [
        json.loads(run("etcdutl", "snapshot", "status", each, "-w", "json")[1])
        for each in (backup, tmp_path / "exported.db")]
    assert summaries[0]["revision"] == summaries[1]["revision"] > 200
    with Server(OURS) as server:
        peer = f"http://127.0.0.1:{server.peer_port}"
        status, _, errors = run(
            "etcdutl", "snapshot", "restore", backup, "--data-dir", server.data / "d", "--name", "m1",
            "--initial-cluster", f"m1={peer}", "--initial-advertise-peer-urls", peer)
        assert status == 0, errors
        assert contents(server.start()) == stopped[1]


def test_a_copy_that_was_cut_short_does_not_pass_for_an_earlier_snapshot(stopped, tmp_path):
    whole = names(stopped[0])[-1].read_bytes()
    cut = tmp_path / "cut"
    cut.write_bytes(whole[:len(whole) * 9 // 10])
    status, _, errors = run("etcdutl", "snapshot", "status", cut)
    assert status != 0 and f"{cut} is damaged at offset {cut.stat().st_size}" in errors


@pytest.mark.slow
def test_a_member_gets_one_whole_file_although_the_file_of_the_leader_is_damaged():
    with Cluster(*FLAGS, ONE_SEGMENT) as cluster:
        behind = cluster.followers()[0]
        behind.kill()
        fill_segment(cluster.leader(), cluster.leader().client())
        put(cluster.leader(), range(150))
        others = cluster.running
        thin(cluster.leader())
        for each in others:
            next_snapshot(each)
        eventually(lambda: all(len(segments(each)) == 1 for each in others))
        # A restart drops the old entries from memory, so that only a snapshot can bring the member up.
        for each in others:
            each.stop()
            newest = names(each)[-1]
            # In several places, because some bytes are dead.
            for tenth in range(2, 9):
                flip(newest, newest.stat().st_size * tenth // 10)
        start_together(others)
        behind.start(wait=False)
        behind.logged('"snapshot received"', 60)
        behind.wait_until_healthy()
        assert contents(behind) == contents(cluster.leader())
        cluster.assert_equal_hashes()
        assert any(".snap is damaged at offset" in each.log_text() for each in others)
