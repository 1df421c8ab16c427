"""A client that leaks streams or connections is not locked out, and the server's log names it."""

import contextlib
import http.client
import itertools
import socket
import time
import urllib.request

import grpc
import pytest

from framework.clients import frames
from framework.clients.rpc import Client, message
from framework.members.logs import wait_for
from framework.members.proxies import Proxy, Watch
from framework.members.servers import OURS, REAL, Server, free_ports

WATCH, PUT = message("WatchRequest"), message("PutRequest")(key=b"k")
CREATE, CANCEL = WATCH(create_request={"key": b"k"}), WATCH(cancel_request={"watch_id": 0})
LIMIT = "a client has reached a limit"
# After this time without a request a connection may be closed.
IDLE_SECONDS = 10


def half_closed(client, *requests):
    return client.stream("etcdserverpb.Watch", "Watch", iter(requests), "WatchRequest", "WatchResponse", timeout=20)


@pytest.mark.parametrize("way", ["member", "proxy"])
def test_a_half_closed_stream_ends_only_when_its_client_has_cancelled_all_watchers(way):
    with Server(OURS).start() as server, contextlib.ExitStack() as stack:
        client = Client(server.endpoint if way == "member" else stack.enter_context(Proxy(server.endpoint)).address)
        responses = []
        with pytest.raises(grpc.RpcError) as end:
            responses.extend(half_closed(client, CREATE, CANCEL))
        assert responses[-1].canceled and end.value.code() == grpc.StatusCode.CANCELLED
        for requests in ([CREATE, CREATE, CANCEL], [CREATE, CANCEL, CREATE]):
            stream = half_closed(client, *requests)
            next(each for each in stream if each.created and each.watch_id == 1)
            client.kv("Put", PUT)
            assert any(each.events and each.watch_id == 1 for each in stream)


@pytest.mark.slow
@pytest.mark.parametrize("binary", [OURS, REAL], ids=["ours", "etcd"])
def test_a_connection_goes_on_after_100_000_watchers_that_were_closed_as_jetcd_does(binary):
    body = b"".join(each.ByteSize().to_bytes(5, "big") + each.SerializeToString() for each in (CREATE, CANCEL))
    head, streams = frames.request_headers(b"/etcdserverpb.Watch/Watch"), itertools.count(1, 2)
    with Server(binary).start() as server, contextlib.closing(frames.Connection(server)) as connection:
        connection.socket.settimeout(60)
        connection.send(frames.frame(frames.WINDOW_UPDATE, 0, 0, b"\x7f\0\0\0"))
        incoming = connection.frames()
        # etcd keeps every such stream, and would need gigabytes for all.
        for _ in range(101 if binary == OURS else 2):
            waiting = set(batch := list(itertools.islice(streams, 1000)))
            connection.send(b"".join(
                frames.frame(frames.HEADERS, frames.END_HEADERS, each, head)
                + frames.frame(frames.DATA, frames.END_STREAM, each, body) for each in batch))
            while waiting:
                kind, _, stream, _ = next(incoming)
                assert kind not in (frames.RST_STREAM, frames.GOAWAY)
                if kind == frames.DATA:
                    waiting.discard(stream)


def test_the_log_names_a_client_that_has_used_all_its_streams():
    with Server(OURS, "--max-concurrent-streams=2").start() as server:
        client = Client(server.endpoint)
        streams = [half_closed(client, CREATE) for _ in range(2)]
        assert all(next(each).created for each in streams)
        assert wait_for(server, LIMIT, limit="max-concurrent-streams", client="address 127.0.0.1")


def test_idle_connections_make_room_when_the_file_descriptors_are_used_up():
    with Server(OURS).start(prefix=["prlimit", "--nofile=200"]) as server, contextlib.ExitStack() as leaked:
        watch = Watch(server.endpoint, {"key": b"k"})
        leaked.callback(watch.wake.set)
        for _ in range(55):
            leaked.callback(frames.Connection(server).close)
        assert wait_for(server, LIMIT, limit="connections", remote="127.0.0.1")
        assert server.etcdctl("--dial-timeout=50s", "--command-timeout=50s", "put", "k", "v", timeout=60)[0] == 0
        assert next(watch.call).events


@pytest.mark.slow(keep=1)
@pytest.mark.parametrize("binary, leaker", [
    (OURS, "127.0.0.2"), (OURS, "127.0.0.1"), (REAL, "127.0.0.2")], ids=["ours", "neighbour", "etcd"])
def test_a_leak_of_watches_costs_no_other_client_its_idle_connection(binary, leaker):
    def put_by_each(stream):
        for each in others:
            each.send(frames.call(stream, b"/etcdserverpb.KV/Put", PUT.SerializeToString()))
            assert message("PutResponse").FromString(each.answer(stream)[0]).header.revision

    with Server(binary).start(prefix=["prlimit", "--nofile=250"]) as server, contextlib.ExitStack() as stack:
        others = [stack.enter_context(contextlib.closing(frames.Connection(server))) for _ in range(20)]
        put_by_each(1)
        for _ in range(100):
            leaked = stack.enter_context(contextlib.closing(frames.Connection(server, leaker)))
            leaked.send(frames.call(1, b"/etcdserverpb.Watch/Watch", CREATE.SerializeToString()))
        time.sleep(IDLE_SECONDS + 2.5)
        put_by_each(3)
        assert binary == REAL or wait_for(server, LIMIT, limit="connections", remote=leaker)


@pytest.mark.slow
def test_idle_connections_are_no_leak_because_they_have_a_port_to_themselves():
    def ask_by_each():
        for each in others:
            each.request("GET", "/version")
            assert b"etcdserver" in each.getresponse().read()

    (port,) = free_ports(1)
    with Server(OURS, f"--listen-client-http-urls=http://127.0.0.1:{port}") as server, contextlib.ExitStack() as stack:
        server.start(wait=False, prefix=["prlimit", "--nofile=250"]).logged("serving client traffic", 60)
        others = [
            stack.enter_context(contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=20)))
            for _ in range(32)]
        ask_by_each()
        for _ in range(100):
            leaked = stack.enter_context(contextlib.closing(frames.Connection(server)))
            leaked.send(frames.call(1, b"/etcdserverpb.Watch/Watch", CREATE.SerializeToString()))
        assert wait_for(server, LIMIT, limit="connections", remote="127.0.0.1")
        time.sleep(IDLE_SECONDS + 2.5)
        ask_by_each()


@pytest.mark.slow(keep=1)
@pytest.mark.parametrize("binary", [OURS, REAL], ids=["ours", "etcd"])
def test_a_port_for_http_responds_while_idle_grpc_connections_have_all_descriptors(binary):
    (port,) = free_ports(1)
    url = f"http://127.0.0.1:{port}"
    with Server(binary, f"--listen-client-http-urls={url}") as server, contextlib.ExitStack() as stack:
        server.start(wait=False, prefix=["prlimit", "--nofile=200"]).logged("serving client traffic", 60)
        # No further one waits at the port for gRPC. etcd takes some itself, and so accepts fewer.
        for _ in range(50):
            leaked = stack.enter_context(contextlib.closing(frames.Connection(server, "127.0.0.2")))
            assert binary == REAL or next(leaked.frames())
        assert urllib.request.urlopen(url + "/health", timeout=IDLE_SECONDS / 2).status == 200
        # These take the port's own reserve and stay, so that the next one needs a descriptor of the leak.
        for _ in range(8):
            stack.enter_context(socket.create_connection(("127.0.0.1", port))).sendall(
                b"GET /version HTTP/1.1\r\nHost: localhost\r\n\r\n")
        assert urllib.request.urlopen(url + "/health", timeout=50).status == 200
        assert binary == REAL or wait_for(server, LIMIT, limit="connections", remote="127.0.0.2")
