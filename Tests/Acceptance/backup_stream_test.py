"""Maintenance.Snapshot beside clients that read at once, late, or never."""

import hashlib
import os
import pathlib
import signal

import pytest

from rpc import Client, message
from servers import OURS, Server, eventually

# More than gRPC's client and the sockets take without being read.
MEGABYTES = 60


@pytest.fixture
def server():
    with Server(OURS) as one:
        client = Client(one.start().endpoint)
        for number in range(MEGABYTES):
            client.kv("Put", message("PutRequest")(key=b"%d" % number, value=bytes([number]) * 1_000_000))
        client.close()
        yield one


def begin(client):
    """The call, and its first message."""
    parts = client.channel.unary_stream(
        "/etcdserverpb.Maintenance/Snapshot", request_serializer=lambda m: m.SerializeToString(),
        response_deserializer=message("SnapshotResponse").FromString)(message("SnapshotRequest")(), timeout=600)
    return parts, next(parts)


def complete(parts, first):
    content = first.blob + b"".join(part.blob for part in parts)
    assert len(content) == len(first.blob) + first.remaining_bytes + 32
    assert hashlib.sha256(content[:-32]).digest() == content[-32:]
    return content


def listed(server, pattern, read):
    """What `read` says of those of the server's entries in /proc that are still there."""
    found = []
    for path in pathlib.Path(f"/proc/{server.process.pid}").glob(pattern):
        try:
            found.append(read(path))
        except OSError:
            continue
    return found


def is_writing(server):
    return "backup\n" in listed(server, "task/*/comm", pathlib.Path.read_text)


def unnamed_files(server):
    return [name for name in listed(server, "fd/*", os.readlink) if "/snap/#" in name]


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
