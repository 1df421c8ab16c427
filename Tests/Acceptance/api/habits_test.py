"""Habits of etcd that no specification promises, and that clients rely on all the same."""

import base64
import contextlib
import json
import socket

import pytest

from framework.clients.frames import DATA, Connection, call
from framework.clients.rpc import Client, message
from framework.clients.windows import open_windows
from framework.members.logs import wait_for
from framework.members.servers import OURS, REAL, Server

PUT = message("PutRequest")
on_both = pytest.mark.parametrize("binary", [OURS, REAL], ids=["ours", "etcd"], scope="module")


@pytest.fixture(scope="module")
def server(binary):
    with Server(binary, "--unsafe-no-fsync", "--max-txn-ops=10000").start() as started:
        yield started


def fill(server, prefix, count, size):
    """Returns the range of the keys, as JSON has it."""
    puts = [{"request_put": PUT(key=b"%s/%05d" % (prefix, each), value=bytes(size))} for each in range(count)]
    step = max(1, 1_000_000 // (size + 50))
    with contextlib.closing(Client(server.endpoint)) as client:
        for start in range(0, count, step):
            client.kv("Txn", message("TxnRequest")(success=puts[start:start + step]))
    return {"key": base64.b64encode(prefix + b"/").decode(), "range_end": base64.b64encode(prefix + b"0").decode()}


def chunks(server, path, request, meanwhile=lambda: None):
    """The chunks of a response; none if it has a Content-Length."""
    body = json.dumps(request)
    with socket.create_connection(("127.0.0.1", server.client_port), 60) as link, link.makefile("rb") as file:
        link.sendall(
            f"POST /v3/{path} HTTP/1.1\r\nHost: localhost\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())
        head, found = list(iter(file.readline, b"\r\n")), []
        while b"Transfer-Encoding: chunked\r\n" in head and (size := int(file.readline(), 16)):
            meanwhile()
            found.append(file.read(size))
            assert file.readline() == b"\r\n"
        return found


@on_both
@pytest.mark.parametrize(("count", "size"), [(2, 1000), (200, 1000), (6000, 10), (3, 1_000_000)])
def test_a_json_response_above_2_kilobytes_is_one_chunk(server, count, size):
    keys = fill(server, b"%d" % count, count, size)
    (listed,) = chunks(server, "kv/range", keys)
    pairs = json.loads(listed)["kvs"]
    assert len(pairs) == count
    (nested,) = chunks(server, "kv/txn", {"success": [{"request_range": {**keys, "sort_order": "DESCEND"}}]})
    assert json.loads(nested)["responses"][0]["response_range"]["kvs"] == pairs[::-1]
    (deleted,) = chunks(server, "kv/deleterange", {**keys, "prev_kv": True})
    assert json.loads(deleted)["prev_kvs"] == pairs
    assert chunks(server, "kv/range", keys) == []


def test_a_json_response_above_16_mebibytes_comes_in_several_chunks():
    with Server(OURS, "--unsafe-no-fsync").start() as server:
        keys = fill(server, b"k", 17, 1_000_000)
        assert len(chunks(server, "kv/range", {**keys, "limit": 16})) == 1
        found = chunks(server, "kv/range", keys)
        assert len(found) > 1 and len(json.loads(b"".join(found))["kvs"]) == 17


@on_both
def test_the_chunk_of_a_slow_reader_outlasts_a_compaction(server):
    def compact():
        with contextlib.closing(Client(server.endpoint)) as client:
            client.kv("DeleteRange", message("DeleteRangeRequest")(key=b"slow/", range_end=b"slow0"))
            client.compact(client.kv("Put", PUT(key=b"k")).header.revision, physical=True)

    (listed,) = chunks(server, "kv/range", fill(server, b"slow", 80, 100_000), compact)
    assert len(json.loads(listed)["kvs"]) == 80


def watch(connection, **creation):
    request = message("WatchRequest")(create_request=creation)
    connection.send(call(1, b"/etcdserverpb.Watch/Watch", request.SerializeToString()))
    held = b""
    for kind, _, _, payload in connection.frames():
        held += payload if kind == DATA else b""
        while len(held) >= (end := 5 + int.from_bytes(held[1:5], "big")):
            yield message("WatchResponse").FromString(held[5:end])
            held = held[end:]


@on_both
def test_each_revision_of_a_burst_has_its_own_watch_response_and_history_comes_in_batches(server):
    keys = {"key": b"burst/", "range_end": b"burst0"}
    with contextlib.closing(Connection(server)) as live, contextlib.closing(Connection(server)) as late:
        responses = watch(live, **keys)
        first = next(responses).header.revision + 1
        # The watcher's window stays closed meanwhile, so the writes reach it at once however slow they are.
        for _ in range(50):
            fill(server, b"burst", 2, 5000)
        open_windows(live)
        for revision in range(first, first + 50):
            assert [event.kv.mod_revision for event in next(responses).events] == [revision] * 2
        open_windows(late)
        assert len(next(each.events for each in watch(late, **keys, start_revision=first) if each.events)) > 2


@on_both
@pytest.mark.parametrize(("scheme", "line"), [
    ("http", "serving client traffic insecurely; this is strongly discouraged!"),
    ("https", "serving client traffic securely")])
def test_the_log_has_the_port_that_the_kernel_has_chosen(binary, scheme, line):
    with Server(binary, f"--listen-client-urls={scheme}://127.0.0.1:0", "--auto-tls").start(wait=False) as server:
        (found,) = wait_for(server, line, seconds=60, msg=line, traffic="grpc+http")
        host, port = found["address"].split(":")
        assert host == "127.0.0.1"
        socket.create_connection((host, int(port))).close()
