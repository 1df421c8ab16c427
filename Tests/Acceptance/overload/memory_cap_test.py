"""At default settings a member lives within the limit of its cgroup, whatever careless clients ask for."""

import contextlib
import json
import pathlib
import socket
import types
import typing

import pytest
import websocket
from google.protobuf import json_format

from framework.clients.frames import DATA, END_HEADERS, END_STREAM, HEADERS, Connection, call, field, frame
from framework.clients.rpc import Client, message
from framework.clients.transports import HTTP1, HTTP2, TwoPortServer, WebSocket, encoded
from framework.clients.windows import MIB, answer_sizes, ask, fill
from framework.host.control_groups import memory_cap
from framework.members.memory import held_bytes, is_idle, peak_memory
from framework.members.servers import OURS, Server, eventually


def get(key):
    return {"request_range": {"key": encoded(key)}}


class Kind(typing.NamedTuple):
    method: str
    path: str
    type: str
    request: dict
    # For each connection of HTTP/2.
    calls: int


def kv(method, request, calls):
    name = method.removesuffix("Stream")
    return Kind(f"etcdserverpb.KV/{method}", f"kv/{method.lower()}", f"{name}Request", request, calls)


ALL = {"key": encoded(b"k"), "range_end": encoded(b"l")}
WRITE = {"request_put": {"key": encoded(b"w")}}
ELECTION = {"name": encoded(b"e")}
KINDS = {
    "get": kv("Range", {"key": encoded(b"60k")}, 1000),
    "list": kv("Range", ALL, 100),
    "sorted list": kv("Range", {**ALL, "key": encoded(b"0"), "sort_order": "DESCEND", "sort_target": "MOD"}, 100),
    "backup": Kind("etcdserverpb.Maintenance/Snapshot", "maintenance/snapshot", "SnapshotRequest", {}, 3),
    "range stream": kv("RangeStream", ALL, 50),
    "nested reads": kv("Txn", {"success": [{"request_txn": {"success": [get(b"k00")] * 120}}] * 4}, 3),
    "write and reads": kv("Txn", {"success": [WRITE, *[get(b"15k")] * 4]}, 1000),
    "failed swap": kv(
        "Txn", {"compare": [{"key": encoded(b"60k"), "version": 0}], "success": [WRITE], "failure": [get(b"60k")]},
        1000),
    "previous pair": kv("Put", {"key": encoded(b"60k"), "ignore_value": True, "prev_kv": True}, 50),
    "watch": Kind(
        "etcdserverpb.Watch/Watch", "watch", "WatchRequest", {"create_request": {**ALL, "start_revision": 1}}, 50),
    "leader": Kind("v3electionpb.Election/Leader", "election/leader", "LeaderRequest", ELECTION, 50),
    "observe": Kind("v3electionpb.Election/Observe", "election/observe", "LeaderRequest", ELECTION, 50),
    "lease keys": Kind(
        "etcdserverpb.Lease/LeaseTimeToLive", "lease/timetolive", "LeaseTimeToLiveRequest", {"ID": 1, "keys": True},
        50),
}


def over_grpc(server, kind):
    request = json_format.ParseDict(kind.request, message(kind.type)()).SerializeToString()
    connection = Connection(server)
    connection.socket.settimeout(120)
    yield connection
    connection.send(b"".join(call(2 * each + 1, f"/{kind.method}".encode(), request) for each in range(kind.calls)))


def over_http2(server, kind):
    authority = pathlib.Path(server.curl[server.curl.index("--cacert") + 1]).read_bytes()
    port = int(server.secure_url.rsplit(":", 1)[1])
    connection = Connection(types.SimpleNamespace(client_port=port, channel_credentials=(authority, None, None)))
    connection.socket.settimeout(120)
    yield connection
    head = field(b":method", b"POST") + field(b":scheme", b"https") + field(b":authority", b"localhost")
    head += field(b":path", f"/v3/{kind.path}".encode())
    body = json.dumps(kind.request).encode()
    connection.send(b"".join(
        frame(HEADERS, END_HEADERS, stream, head) + frame(DATA, 0, stream, body[:16000])
        + frame(DATA, END_STREAM, stream, body[16000:]) for stream in range(1, 2 * kind.calls, 2)))


def narrow_socket(server):
    """With small segments the kernel's buffers stay small, and the answer stays with the member."""
    link = socket.socket()
    link.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
    link.setsockopt(socket.IPPROTO_TCP, socket.TCP_MAXSEG, 1000)
    link.settimeout(120)
    link.connect(("127.0.0.1", server.client_port))
    return link


def over_http1(server, kind):
    link, body = narrow_socket(server), json.dumps(kind.request)
    yield link
    link.sendall(
        f"POST /v3/{kind.path} HTTP/1.1\r\nHost: localhost\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())


def over_websocket(server, kind):
    link = narrow_socket(server)
    opened = websocket.create_connection(f"ws://{server.endpoint}/v3/{kind.path}", 120, socket=link)
    yield link
    opened.send(json.dumps(kind.request))


# Each way yields a connection, and then sends its calls. The numbers are those of the connections.
WAYS = {over_grpc: 10, over_http2: 10, over_http1: 50, over_websocket: 50}
# RangeStream has no path in the gateway.
CASES = [(way, kind) for way in WAYS for kind in KINDS if way is over_grpc or kind != "range stream"]


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    with memory_cap(400) as prefix, TwoPortServer(OURS, tmp_path_factory.mktemp("capped")) as member:
        fill(member.start(prefix=prefix), 20, 1_000_000)
        with contextlib.closing(Client(member.endpoint)) as client:
            for key, size in ((b"15k", 15_000), (b"30k", 30_000), (b"60k", 60_000), (b"e/1", 1_000_000)):
                client.kv("Put", message("PutRequest")(key=key, value=bytes(size)))
            client.lease("LeaseGrant", message("LeaseGrantRequest")(ID=1, TTL=36_000))
            for first in range(0, 2000, 100):
                puts = [{"request_put": {"key": b"%0500d" % each, "lease": 1}} for each in range(first, first + 100)]
                client.kv("Txn", message("TxnRequest")(success=puts))
        yield member


def leave_unread(server, begun, are_held=True):
    """Begins the calls of `begun`, and hangs up when the member has done what it will do for them."""
    with contextlib.ExitStack() as stack:
        clients = [way(server, kind) for way, kind in begun]
        for client in clients:
            stack.callback(next(client).close)
        for client in clients:
            next(client, None)
        eventually(lambda: is_idle(server), 300)
        assert server.process.poll() is None, "the member was killed"
        if are_held and begun[0][0] in (over_grpc, over_http2):
            eventually(lambda: held_bytes(server) > MIB, 120)
        # This client has the same address as the careless one.
        assert HTTP1(server).call("Range", {"key": encoded(b"k19")})["kvs"][0]["value"] == encoded(bytes(1_000_000))
        assert "header" in HTTP1(server).call("Txn", KINDS["failed swap"].request)
    eventually(lambda: is_idle(server), 300)


@pytest.mark.parametrize(("way", "kind"), CASES)
@pytest.mark.slow(keep=12)
def test_answers_that_nobody_reads_stop_neither_the_member_nor_its_other_clients(server, way, kind):
    leave_unread(server, [(way, KINDS[kind])] * WAYS[way])


def test_all_kinds_at_once_by_all_ways_leave_nothing_reserved(server):
    leave_unread(server, [(way, KINDS[kind]) for way, kind in CASES])
    eventually(lambda: held_bytes(server) == 0, 120)


@pytest.mark.slow
def test_small_writes_of_800_connections_at_once_are_held_back(server):
    leave_unread(server, [(over_grpc, kv("Put", {"key": encoded(b"w")}, 500))] * 800, are_held=False)


@pytest.mark.slow
def test_small_events_of_40000_unread_streams_are_held_back(server):
    kinds = [
        KINDS["watch"]._replace(
            request={"create_request": {"key": encoded(b"15k"), "start_revision": 1, "watch_id": number}}, calls=1000)
        for number in range(40)]
    leave_unread(server, [(over_grpc, kind) for kind in kinds])


def test_4500_gets_at_once_are_all_answered(server):
    with ask(server, b"Range", message("RangeRequest")(key=b"30k"), 4500) as connection:
        assert min(answer_sizes(connection, 4500)) > 30_000


@pytest.mark.parametrize(("counts", "ways", "refusal"), [
    ([1_000_000], [HTTP1, WebSocket], "too many operations"), ([31] * 4, [HTTP2], "key not found")])
def test_a_million_empty_operations_are_refused_without_being_decoded(tmp_path, counts, ways, refusal):
    operation = {}
    for count in counts:
        operation = {"request_txn": {"success": [operation] * count}}
    body = json.dumps(operation["request_txn"], separators=",:").encode()
    with memory_cap(400) as prefix, TwoPortServer(OURS, tmp_path) as member:
        before = peak_memory(member.start(prefix=prefix))
        for way in ways:
            assert refusal in json.loads(next(way(member).units("/v3/kv/txn", body)))["message"]
        assert peak_memory(member) < before + 100 * MIB


@pytest.mark.slow
def test_a_database_of_277_mb_is_defragmented_in_128_mib():
    with memory_cap(128) as prefix, Server(OURS) as member:
        fill(member.start(), 277, 1_000_000)
        member.stop()
        member.start(prefix=prefix)
        code, out, err = member.etcdctl("defrag", "--command-timeout=300s")
        assert code == 0, out + err
        assert HTTP1(member).call("Range", {**ALL, "count_only": True})["count"] == "277"
