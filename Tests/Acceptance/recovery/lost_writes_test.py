"""No write is lost in silence, and no revision is given out twice, whatever becomes of the WAL or of a rename."""

import contextlib
import os
import pathlib
import shutil
import subprocess
import time

import pytest

from framework.backup.archives import hash_of, restored, wait_until_archived
from framework.clients.rpc import Client, message, outcome
from framework.commands.doctor import findings
from framework.commands.tools import run
from framework.faults.advice import delete_log
from framework.faults.damage import PUT, count_keys, flush, put_many, segments, wait_for_spare
from framework.faults.healing import database
from framework.faults.lost_state import FORCE, LAZY
from framework.faults.no_spare import contents
from framework.host.rights import needs_namespaces
from framework.members.clusters import Cluster
from framework.members.servers import OURS, QUICK, Server, eventually

LOST = "has gone on without writes"


def put_five(server):
    client = Client(server.endpoint)
    return [client.kv("Put", PUT(key=b"last%d" % number)).header.revision for number in range(5)][-1]


def cut_five(server):
    os.truncate(segments(server)[-1], segments(server)[-1].read_bytes().index(b"last0"))


def has_told(server):
    return any(LOST in each["text"] for each in findings(server.endpoint))


@pytest.mark.timed
@pytest.mark.parametrize("size", [1, 2])
def test_below_three_voters_the_database_has_the_writes_that_the_wal_loses(size):
    with Cluster(*QUICK, size=size) as cluster:
        member = cluster.leader()
        put_many(member, 10)
        flush(member)
        revision = put_five(member)
        # With three voters the flush would come only after 5 s.
        time.sleep(1.5)
        for each in cluster.members:
            each.kill()
        cut_five(member)
        for each in cluster.members:
            each.start(wait=False)
        member.wait_until_healthy()
        assert count_keys(member) == 15 and contents(member)[0] == revision
        assert not has_told(member)
        cluster.assert_equal_hashes()


@pytest.mark.parametrize(("harm", "flags"), [(cut_five, []), (cut_five, [FORCE]), (delete_log, [FORCE])])
def test_a_member_that_goes_on_without_some_writes_gives_their_revisions_to_nobody(tmp_path, harm, flags):
    with Cluster(*QUICK, LAZY, f"--archive-dir={tmp_path}/archive", "--strict-reconfig-check=false", size=1) as cluster:
        (member,) = cluster.members
        put_many(member, 10)
        flush(member)
        put_many(member, 12)
        revision = put_five(member)
        member.kill()
        harm(member)
        member.flags += flags
        client = Client(member.start().endpoint)
        assert count_keys(member) == (10 if harm is delete_log else 12)
        assert client.kv("Put", PUT(key=b"next")).header.revision > revision
        request = message("WatchRequest")(create_request={"key": b"next", "start_revision": revision + 1})
        responses = client.stream("etcdserverpb.Watch", "Watch", iter([request]), "WatchRequest", "WatchResponse", 20)
        assert next(each for each in responses if not each.created).compact_revision > revision

        # A rebuild, the archive and a new member all come to the raised revision too.
        expected = contents(member)
        wait_until_archived(member, expected[0])
        assert restored(tmp_path / "archive", tmp_path) == (expected[0], hash_of(client))
        wait_for_spare(member)
        member.kill()
        member.flags = [each for each in member.flags if each != FORCE]
        database(member).unlink()
        assert contents(member.start()) == expected and has_told(member)
        (member.data / "d/member/lost-writes").unlink()
        assert not has_told(member)
        cluster.add("m2").start()
        cluster.assert_equal_hashes()


def test_an_export_has_every_answered_write_or_fails(tmp_path):
    with Server(OURS, LAZY, f"--wal-dir={tmp_path}/wal") as server:
        put_many(server.start(), 100)
        server.kill()
        for command in ["export", server.data / "d", tmp_path / "x.db"], [
                "restore", server.data / "d", "--data-dir", tmp_path / "x"]:
            status, _, error = run("etcdutl", "snapshot", *command)
            assert status != 0 and "--wal-dir" in error
        assert not list(tmp_path.glob("x*"))
        arguments = f"--wal-dir={tmp_path}/wal", server.data / "d", tmp_path / "x.db"
        assert run("etcdutl", "snapshot", "export", *arguments)[0] == 0
        assert '"revision":101' in run("etcdutl", "snapshot", "status", "-w", "json", tmp_path / "x.db")[1]


def test_an_export_of_a_killed_leader_has_the_write_that_it_has_answered_last(tmp_path):
    with Cluster(LAZY, "--heartbeat-interval=300", "--election-timeout=1500") as cluster:
        leader = cluster.leader()
        revision = put_five(leader)
        leader.kill()
        assert run("etcdutl", "snapshot", "export", leader.data / "d", tmp_path / "x.db")[0] == 0
        assert f'"revision":{revision}' in run("etcdutl", "snapshot", "status", "-w", "json", tmp_path / "x.db")[1]


def test_a_member_whose_defragmentation_fails_behind_its_rename_writes_into_no_nameless_file():
    with Server(OURS, *QUICK) as server:
        put_many(server.start(), 10)
        table = pathlib.Path(f"{database(server)}-lock")
        table.unlink()
        table.mkdir()
        outcome(Client(server.endpoint).maintenance, "Defragment", message("DefragmentRequest")())
        assert server.process.wait(timeout=10) == 1 and server.logged("was replaced, but not durably")
        table.rmdir()
        assert count_keys(server.start()) == 10


@contextlib.contextmanager
def btrfs(folder):
    image, mount = folder / "image", folder / "mounted"
    subprocess.run(["truncate", "--size=700M", image], check=True)
    subprocess.run(["mkfs.btrfs", "--quiet", image], check=True, capture_output=True)
    subprocess.run(["mount", "--mkdir", "-o", "loop", image, mount], check=True)
    try:
        yield mount
    finally:
        subprocess.run(["umount", mount], check=True)


@needs_namespaces
@pytest.mark.release
def test_a_start_on_a_full_btrfs_purges_before_it_writes(tmp_path):
    with btrfs(tmp_path) as mount, Server(OURS, "--snapshot-count=40", data=mount) as server:
        client = Client(server.start().endpoint)
        for _ in range(250):
            client.kv("Txn", message("TxnRequest")(failure=[{"request_put": PUT(key=b"k", value=os.urandom(10**6))}]))
        put_many(server, 50)
        eventually(lambda: len(segments(server)) >= 4)
        expected = hash_of(client)
        server.stop()
        for number, size in enumerate([1 << 20, 1 << 16, 4096, 4096, 4096]):
            with contextlib.suppress(OSError), open(mount / f"filler{number}", "wb", buffering=0) as filler:
                while filler.write(bytes(size)):
                    pass
            subprocess.run(["sync", "--file-system", mount], check=True)
        assert shutil.disk_usage(mount).free < 1 << 20
        assert hash_of(Client(server.start().endpoint)) == expected
