"""The files of a member stay level while writes, compactions and snapshots go on."""

import contextlib
import os
import pathlib
import shutil
import socket
import time

import pytest

from framework.clients.rpc import message
from framework.commands.tools import run
from framework.faults.damage import PUT, count_keys, put_many, segments, snapshots
from framework.members.clusters import Cluster
from framework.members.metrics import Metrics
from framework.members.queues import unaccepted_connections
from framework.members.servers import OURS, Server, eventually

KEYS, SIZE, ROUNDS = 200, 100_000, 15


@pytest.mark.slow
def test_database_and_wal_do_not_grow_with_time():
    with Cluster("--snapshot-count=50", "--max-wals=2", "--max-snapshots=2", size=1) as cluster:
        member = cluster.members[0]
        client, mark, sizes = member.client(), 1, []
        for _ in range(ROUNDS):
            for key in range(KEYS):
                revision = client.kv("Put", PUT(key=b"%d" % key, value=bytes([key]) * SIZE)).header.revision
            request = message("CompactionRequest")(revision=mark, physical=True)
            client.kv("Compact", request, response="CompactionResponse")
            mark = revision
            sizes.append(member.status().dbSize)
        client.close()
        # Three rounds are in use before each compaction.
        assert max(sizes) <= 1.3 * 3 * KEYS * SIZE
        assert sizes[-1] <= 1.15 * sizes[ROUNDS * 2 // 3 - 1]
        eventually(lambda: len(segments(member)) <= 2 and len(snapshots(member)) <= 2)
        eventually(lambda: Metrics(member)["etcd_disk_snapshot_backlog_bytes"] == 0)
        assert Metrics(member)["etcd_disk_compaction_backlog_bytes"] == 0
        assert Metrics(member)["etcd_mvcc_db_open_read_transactions"] == 0


@pytest.mark.parametrize("is_bumped", [False, True])
@pytest.mark.slow(keep=1)
def test_a_start_after_an_orderly_stop_takes_the_index_that_it_has_left(is_bumped, tmp_path):
    with Cluster(size=1) as cluster:
        member = cluster.members[0]
        if is_bumped:
            put_many(member, 1)
            assert member.etcdctl("snapshot", "save", tmp_path / "backup")[0] == 0
            member.stop()
            shutil.rmtree(member.data / "d")
            status, _, errors = run(
                "etcdutl", "snapshot", "restore", tmp_path / "backup", "--data-dir", member.data / "d",
                "--bump-revision=1000", "--mark-compacted")
            assert status == 0, errors
            member.start()
        index = member.data / "d/member/snap/db.index"
        put_many(member, 150, size=1_000_000)
        expected = member.client().maintenance("HashKV", message("HashKVRequest")()).hash
        member.stop()
        assert 0 < index.stat().st_size < 10_000
        member.start()
        eventually(lambda: not index.exists())
        assert count_keys(member) == 150
        assert member.client().maintenance("HashKV", message("HashKVRequest")()).hash == expected


def test_connections_that_come_to_a_quiet_member_are_spread_over_its_event_loops():
    with Server(OURS).start() as server, contextlib.ExitStack() as stack:
        folder = pathlib.Path(f"/proc/{server.process.pid}")
        loops = len(server.threads("loop-"))
        polls = [each.name for each in folder.glob("fd/*") if "eventpoll" in os.path.realpath(each)]

        def registered():
            return [(folder / "fdinfo" / each).read_text().count("tfd:") for each in polls]

        before = registered()
        for _ in range(24):
            stack.enter_context(socket.create_connection(("127.0.0.1", server.client_port)))
            eventually(lambda: not unaccepted_connections(server))
            time.sleep(0.02)
        eventually(lambda: sum(now - then >= 8 // loops for now, then in zip(registered(), before)) == loops)
