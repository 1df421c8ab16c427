"""Damages a member's database, and asks what the member serves afterwards."""

import re

import grpc

from framework.clients.rpc import message
from framework.faults.damage import flip
from framework.members.servers import eventually

RECONNECTING = [("grpc.initial_reconnect_backoff_ms", 100), ("grpc.max_reconnect_backoff_ms", 100)]
EVERYTHING = message("RangeRequest")(key=b"\0", range_end=b"\0", serializable=True)
VALUE = b"the value that is damaged"


def database(server):
    return server.data / "d/member/snap/db"


def answer_of(call, *arguments):
    """The first answer, however often the member is unavailable before."""
    def attempt():
        try:
            return [call(*arguments)]
        except grpc.RpcError as error:
            # A stream is reset if the size of its answer has been sent.
            assert error.code() in (grpc.StatusCode.UNAVAILABLE, grpc.StatusCode.INTERNAL), error
            return None

    return eventually(attempt, seconds=60)[0]


def flip_all(path, text):
    places = [found.start() for found in re.finditer(re.escape(text), path.read_bytes())]
    assert places
    for place in places:
        flip(path, place + 3)
    return places


def backup(client):
    call = client.channel.unary_stream(
        "/etcdserverpb.Maintenance/Snapshot", response_deserializer=message("SnapshotResponse").FromString)
    return VALUE in b"".join(each.blob for each in call(b"", timeout=20))


def scrubbed(server, family, files):
    found = re.search(rf'etcd_disk_scrub_{family}{{files="{files}"}} (\S+)', server.get("/metrics")[1])
    return float(found[1]) if found else None
