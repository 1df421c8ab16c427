"""Clients that use what HTTP allows and hardly any of them does."""

import gzip
import socket
import subprocess
import time

import pytest

from framework.members.clusters import Cluster
from framework.faults.damage import PUT
from framework.clients.frames import (DATA, END_HEADERS, END_STREAM, HEADERS, PING, RST_STREAM, Connection, call, frame,
                    request_headers)
from framework.clients.rpc import Client, message
from framework.members.servers import OURS, Server, eventually

RANGE_PATH = b"/etcdserverpb.KV/Range"


@pytest.fixture(scope="module")
def server():
    with Server(OURS) as one:
        yield one.start()


def answer_to_http_1_0(file):
    """Status line, header lines and body as a client of HTTP/1.0 reads them.

    Unless it is told that the connection stays, the body ends with the connection.
    """
    status, *fields = iter(lambda: file.readline().decode().strip(), "")
    values = dict(field.lower().split(": ", 1) for field in fields)
    stays = values.get("connection") == "keep-alive"
    return status, file.read(int(values["content-length"]) if stays else -1)


def test_a_client_of_http_1_0_uses_its_connection_again(server):
    """As `ab -k` does."""
    with socket.create_connection(("127.0.0.1", server.client_port), timeout=5) as client:
        with client.makefile("rb") as file:
            for _ in range(2):
                client.sendall(b"GET /health HTTP/1.0\r\nConnection: Keep-Alive\r\n\r\n")
                status, body = answer_to_http_1_0(file)
                assert status == "HTTP/1.0 200 OK" and b'"health":"true"' in body


def test_a_client_of_http_1_0_gets_one_answer_whatever_it_expects(server):
    """It does not know `100 Continue`, and would take it for the answer."""
    with socket.create_connection(("127.0.0.1", server.client_port), timeout=5) as client:
        client.sendall(b"POST /health HTTP/1.0\r\nExpect: 100-continue\r\nContent-Length: 2\r\n\r\n")
        time.sleep(0.1)
        client.sendall(b"{}")
        with client.makefile("rb") as file:
            assert file.readline().startswith(b"HTTP/1.0 405 ")


def test_a_gzip_message_of_two_members_is_read_to_its_end(server):
    request = PUT(key=b"gzip", value=b"v").SerializeToString()
    body = gzip.compress(request[:6]) + gzip.compress(request[6:])
    connection = Connection(server)
    connection.send(
        frame(HEADERS, END_HEADERS, 1, request_headers(b"/etcdserverpb.KV/Put", (b"grpc-encoding", b"gzip")))
        + frame(DATA, END_STREAM, 1, b"\x01" + len(body).to_bytes(4, "big") + body))
    connection.answer(1)
    connection.close()
    client = Client(server.endpoint)
    assert client.kv("Range", message("RangeRequest")(key=b"gzip")).kvs[0].value == b"v"
    client.close()


def answered_first(server, path, *fields):
    """Sends the head of a call and, when that is answered, its message; the answer, and what came of the call then."""
    connection = Connection(server)
    connection.send(frame(HEADERS, END_HEADERS, 1, request_headers(path, *fields)))
    frames = connection.frames()
    answer = next(payload for kind, flags, stream, payload in frames if stream == 1 and flags & END_STREAM)
    time.sleep(0.1)
    connection.send(frame(DATA, END_STREAM, 1, bytes(5)) + frame(PING, 0, 0, bytes(8)))
    later = []
    for kind, flags, stream, _ in frames:
        if (kind, flags) == (PING, 1):
            break
        later.append((kind, stream))
    connection.close()
    return answer, later


def test_an_unknown_method_is_answered_and_the_call_not_reset(server):
    """curl forgets the answer at a reset that comes while it sends."""
    answer, later = answered_first(server, b"/etcdserverpb.KV/None")
    assert b"unknown method" in answer and (RST_STREAM, 1) not in later


def test_curl_gets_the_answer_to_a_request_that_is_refused_at_its_head(server, tmp_path):
    """An answer that ended before the request did was forgotten, or waited for, in two of three cases."""
    (tmp_path / "body").write_bytes(bytes(70_000))
    for _ in range(20):
        done = subprocess.run(
            ["curl", "-sS", "-i", "--http2-prior-knowledge", "--max-time", "5", "-H", "content-type: application/grpc",
             "--data-binary", f"@{tmp_path}/body", f"http://{server.endpoint}/etcdserverpb.KV/None"],
            capture_output=True, text=True)
        assert done.returncode == 0 and "grpc-status: 12" in done.stdout, done.stderr


def test_a_call_without_a_leader_is_answered_and_not_reset():
    with Cluster(size=2) as cluster:
        cluster.leader().kill()
        left = cluster.running[0]
        eventually(lambda: not left.status().leader)
        answer, later = answered_first(left, RANGE_PATH, (b"hasleader", b"true"))
        assert b"no leader" in answer and (RST_STREAM, 1) not in later


@pytest.mark.parametrize("interval, timeout", [("0s", "1s"), ("1s", "0s")])
def test_without_an_interval_or_a_timeout_nobody_is_pinged_or_cut_off(interval, timeout):
    """A timeout of nothing left no time for the answer of a client on another machine."""
    with Server(OURS, f"--grpc-keepalive-interval={interval}", f"--grpc-keepalive-timeout={timeout}") as server:
        server.start()
        connection = Connection(server)
        time.sleep(1.5)
        connection.send(call(1, RANGE_PATH, message("RangeRequest")(key=b"a").SerializeToString()))
        kinds = []
        for kind, flags, stream, _ in connection.frames():
            kinds.append(kind)
            if stream == 1 and flags & END_STREAM:
                break
        assert HEADERS in kinds and PING not in kinds
        connection.close()
