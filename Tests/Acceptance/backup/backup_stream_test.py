"""Maintenance.Snapshot beside clients that read at once, late, or never."""

import os
import pathlib
import signal

import pytest

from framework.backup.backups import MEGABYTES, begin, complete, listed
from framework.clients.rpc import Client, message
from framework.members.servers import OURS, Server, eventually


@pytest.fixture
def server():
    with Server(OURS) as one:
        client = Client(one.start().endpoint)
        for number in range(MEGABYTES):
            client.kv("Put", message("PutRequest")(key=b"%d" % number, value=bytes([number]) * 1_000_000))
        client.close()
        yield one


def is_writing(server):
    return "backup\n" in listed(server, "task/*/comm", pathlib.Path.read_text)


def unnamed_files(server):
    return [name for name in listed(server, "fd/*", os.readlink) if "/snap/#" in name]


@pytest.mark.slow
def test_a_client_that_pauses_holds_up_nothing_and_gets_the_state_of_its_call(server):
    late, other = Client(server.endpoint), Client(server.endpoint)
    paused = begin(late)
    assert other.maintenance("HashKV", message("HashKVRequest")()).hash_revision == MEGABYTES + 1
    expected = complete(*begin(other))
    eventually(lambda: not is_writing(server))
    revision = other.kv("DeleteRange", message("DeleteRangeRequest")(key=b"0", range_end=b"\0")).header.revision
    assert server.etcdctl("compaction", "--physical", str(revision))[0] == 0
    assert server.etcdctl("defrag")[0] == 0
    assert complete(*paused) == expected
    eventually(lambda: not unnamed_files(server))


def test_a_cancelled_backup_leaves_nothing_behind(server):
    client = Client(server.endpoint)
    for _ in range(3):
        begin(client)[0].cancel()
    parts, _ = begin(client)
    eventually(lambda: unnamed_files(server))
    parts.cancel()
    eventually(lambda: not is_writing(server) and not unnamed_files(server))
    assert len(complete(*begin(client))) > MEGABYTES * 1_000_000


def test_a_member_stops_during_a_backup(server):
    client = Client(server.endpoint)
    parts, _ = begin(client)
    assert server.stop() == -signal.SIGTERM
    parts.cancel()
