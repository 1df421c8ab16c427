"""`etcdutl revert`: the way back in place, for one member. rolling_move_test.py has it in a cluster."""

import os
import shutil
import subprocess

import pytest

from framework.backup.restores import restore, save
from framework.clients.rpc import Client, message, outcome
from framework.commands.tools import PROGRAMS
from framework.faults.damage import count_keys, flush, put_many, segments, wait_for_spare
from framework.faults.relays import lead
from framework.members.automatic import start, told_origin
from framework.members.clusters import Cluster
from framework.members.servers import OURS, QUICK, REAL, REAL_3_4, Server, eventually
from framework.migration.moving import minor_version, revert
from framework.migration.reverting import files, restart_as, run

JUDGE = minor_version(REAL)


def taken_over(server):
    """Gives the member of etcd some keys before the takeover, and some after it."""
    server.start()
    eventually(lambda: minor_version(server.binary) + ".0" in server.get("/version")[1])
    put_many(server, 30)
    server.stop()
    put_many(restart_as(server, OURS), 120)
    return server


def contents(server):
    client = Client(server.endpoint)
    keys = client.kv("Range", message("RangeRequest")(key=b"\0", range_end=b"\0"))
    digest = client.maintenance("HashKV", message("HashKVRequest")())
    header = keys.header
    return (
        header.cluster_id, header.member_id, header.revision, list(keys.kvs), digest.hash, digest.compact_revision,
        *(run(server, each) for each in ("member list", "lease list", "user list", "role get reader")))


@pytest.mark.parametrize("real", [REAL_3_4, REAL], ids=["3.4", "judge"])
@pytest.mark.slow(keep=1)
def test_etcd_serves_all_that_was_stored_and_the_member_comes_over_again(real):
    with Server(real, "--snapshot-count=50", "--bcrypt-cost=4") as server:
        lease = run(taken_over(server), "lease grant 600").split()[1]
        for command in (
            f"put leased 1 --lease={lease}", "del key000003", "compact 100 --physical", "user add ann:secret",
            "role add reader", "role grant-permission reader read a z", "put last 1",
        ):
            run(server, command)
        before = contents(server)
        server.kill()
        code, out, err = revert(server, minor_version(real))
        assert code == 0 and "is now a data directory of etcd" in out, err
        assert len(files(server)) == 2
        assert "of etcd already" in revert(server, minor_version(real))[1]
        assert contents(restart_as(server, real)) == before
        run(server, "put again 1")
        before = contents(server)
        server.stop()
        assert contents(restart_as(server, OURS)) == before


def test_a_crash_at_any_step_leaves_a_directory_of_one_kind(tmp_path):
    with Server(REAL, "--snapshot-count=50", *QUICK) as server:
        taken_over(server).stop()
        directory, kinds = server.data / "d", []
        subprocess.run(["cp", "-a", "--sparse=always", directory, tmp_path / "saved"], check=True)
        for calls in ("/^rename", "fdatasync", "fsync"):
            for step in range(1, 20):
                shutil.rmtree(directory)
                subprocess.run(["cp", "-a", tmp_path / "saved", directory], check=True)
                done = subprocess.run(
                    ["strace", "-o", os.devnull, "-e", f"inject={calls}:signal=KILL:when={step}", PROGRAMS / "etcdutl",
                     "revert", "--data-dir", directory, "--target-version", JUDGE], capture_output=True, check=False)
                if done.returncode == 0:
                    break
                kinds.append(REAL if b"\xed\xda\x0c\xed" in files(server)["db"][:32] else OURS)
                assert count_keys(restart_as(server, kinds[-1])) == 120
                server.stop()
                assert revert(server, JUDGE)[0] == 0
        assert set(kinds) == {OURS, REAL} and len(kinds) >= 6


def test_what_cannot_work_is_refused_and_changes_nothing(tmp_path):
    with Server(OURS) as server:
        run(server.start(), "put kept 1")
        eventually(lambda: '"etcdcluster":"3.7.0"' in server.get("/version")[1])
        assert "another process" in revert(server, "3.7", "--timeout=1ms")[2]
        server.stop()
        before = files(server)
        code, _, err = revert(server, "3.5")
        assert code == 1 and "the cluster has version 3.7" in err and "etcdctl downgrade enable" in err
        code, _, err = revert(server, "3.0")
        assert code == 2 and "--target-version 3.0: expected 3.1" in err
        code, _, err = revert(server, "3.7", "--wal-dir", tmp_path)
        assert code == 1 and f"there is no WAL in {tmp_path}" in err
        assert files(server) == before
        assert count_keys(server.start()) == 1


def test_entries_that_a_new_leader_has_replaced_do_not_come_back():
    with Cluster(binary=REAL) as cluster:
        member = cluster.members[0]
        eventually(lambda: JUDGE + ".0" in member.get("/version")[1])
        *others, old = cluster.members
        # The Puts have to reach it before it steps down for lack of a quorum.
        old.flags = ["--election-timeout=30000"]
        for each in cluster.members:
            each.stop()
            restart_as(each, OURS)
        # The leader names the history by an entry of its own, which must not come later.
        for each in cluster.members:
            eventually(lambda each=each: told_origin(each))
            flush(each)
        lead(cluster, old)
        client = old.client()
        client.kv("Range", message("RangeRequest")(key=b"never"))
        for each in others:
            each.kill()
        put = client.channel.unary_unary("/etcdserverpb.KV/Put")
        request = message("PutRequest")(key=b"never").SerializeToString()
        answers = [put.future(request, timeout=30) for _ in range(40)]
        eventually(lambda: segments(old)[-1].read_bytes().count(b"never") == 40)
        old.kill()
        assert all(outcome(answer.result)[0] == "error" for answer in answers)
        start(others)
        # Until an entry of the new term is committed, the old leader could win the next election.
        run(cluster.leader(), "put kept 1")
        # All have published their attributes, so this Put is the last entry. One behind it that the member has not
        # applied would hide the replaced ones from etcd.
        old.flags = []
        run(old.start(), "put kept 1")
        old.stop()
        code, _, err = revert(old, JUDGE)
        assert code == 1 and "more writes" in err
        put_many(old.start(), 40)
        old.stop()
        assert revert(old, JUDGE)[0] == 0
        assert count_keys(restart_as(old, REAL)) == 41


@pytest.mark.skipif(os.geteuid() != 0, reason="files of another user need root")
def test_root_leaves_files_of_the_members_user():
    with Server(REAL) as server:
        taken_over(server).stop()
        subprocess.run(["chown", "-R", "1234:1234", server.data], check=True)
        assert revert(server, JUDGE)[0] == 0
        assert {(each.stat().st_uid, each.stat().st_gid) for each in server.data.rglob("*")} == {(1234, 1234)}


def test_renaming_the_old_database_of_etcd_by_hand_loses_nothing():
    with Server(REAL, "--snapshot-count=20", "--max-wals=1") as server:
        put_many(taken_over(server), 130, size=1 << 20)
        eventually(lambda: not segments(server)[0].name.startswith("0" * 16))
        wait_for_spare(server)
        server.stop()
        folder = server.data / "d/member/snap"
        (folder / "db.etcd").rename(folder / "db")
        assert "Start the member" in revert(server, JUDGE)[2]
        server.binary = REAL
        assert server.start(wait=False).process.wait(timeout=60) != 0
        assert count_keys(restart_as(server, OURS)) == 130


def test_a_member_of_a_restored_cluster_comes_over_again_before_etcd_has_run(tmp_path):
    with Cluster() as cluster:
        member = cluster.members[0]
        run(member, "put early 1")
        backup = save(member, tmp_path / "backup")
        for each in cluster.members:
            each.kill()
            restore(each, backup)
        for each in cluster.members:
            each.start(wait=False)
        member.wait_until_healthy()
        run(member, "put late 1")
        member.stop()
        assert revert(member, minor_version(OURS))[0] == 0
        run(member.start(), "put last 1")
        cluster.assert_equal_hashes()
