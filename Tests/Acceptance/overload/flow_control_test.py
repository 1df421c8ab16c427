"""A client that is fast, far or large is slowed down and gets all its answers, within bounded memory."""

import contextlib
import json
import re
import signal
import subprocess
import time

import pytest
import websocket

from framework.clients.flood import OWN_CONNECTION, begin
from framework.clients.frames import (
    DATA,
    END_HEADERS,
    END_STREAM,
    HEADERS,
    Connection,
    call,
    frame,
    request_headers,
)
from framework.clients.rpc import Client, message
from framework.clients.transports import HTTP1, TwoPortServer, encoded
from framework.clients.windows import MIB, PUT, RANGE, SMALL_WINDOWS, TXN, answer_sizes, ask, fill, open_windows
from framework.members.clusters import Cluster
from framework.members.memory import is_idle, peak_memory
from framework.members.proxies import Proxy
from framework.members.servers import OURS, Server, eventually


@pytest.fixture
def server(tmp_path):
    with TwoPortServer(OURS, tmp_path, "--unsafe-no-fsync") as one:
        yield one.start()


@pytest.fixture(scope="module")
def follower():
    with Cluster("--election-timeout=3000") as cluster:
        yield cluster.followers()[0]


def wait_until_idle(server):
    def has_rested():
        before = server.cpu_seconds()
        time.sleep(0.5)
        return server.cpu_seconds() - before < 0.02 and is_idle(server)

    eventually(has_rested, 120)


@pytest.mark.parametrize("way", ["gRPC", "proxy", "JSON"])
@pytest.mark.slow(keep=1)
def test_6000_renewals_at_once_at_a_follower_are_answered_in_order(follower, way):
    leases = list(range(1, 6001))
    if way == "JSON":
        body = "".join(json.dumps({"ID": lease}) for lease in leases).encode()
        lines = next(HTTP1(follower).units("/v3/lease/keepalive", body)).splitlines()
        assert [int(json.loads(line)["result"]["ID"]) for line in lines] == leases
        return
    with contextlib.ExitStack() as stack:
        target = follower
        if way == "proxy":
            target = stack.enter_context(Proxy(follower.endpoint))
            target.client_port, target.channel_credentials = target.port, None
        connection = stack.enter_context(contextlib.closing(Connection(target)))
        open_windows(connection)
        requests = [message("LeaseKeepAliveRequest")(ID=lease).SerializeToString() for lease in leases]
        connection.send(
            frame(HEADERS, END_HEADERS, 1, request_headers(b"/etcdserverpb.Lease/LeaseKeepAlive"))
            + b"".join(frame(DATA, 0, 1, len(each).to_bytes(5, "big") + each) for each in requests)
            + frame(DATA, END_STREAM, 1))
        rest, answered = b"", []
        for kind, flags, _, payload in connection.frames():
            rest += payload if kind == DATA else b""
            while len(rest) >= 5 and len(rest) >= (end := 5 + rest[4]):
                answered.append(message("LeaseKeepAliveResponse").FromString(rest[5:end]).ID)
                rest = rest[end:]
            if kind == HEADERS and flags & END_STREAM:
                break
        assert answered == leases


@pytest.mark.parametrize("version", ["--http1.1", "--http2"])
@pytest.mark.slow(keep=1)
def test_a_json_stream_of_40_large_values_is_answered(server, version):
    body = b"".join(b'{"ID":%d%s}' % (lease, b" " * 3_000_000) for lease in range(1, 41))
    command = [*server.curl, version, "-X", "POST", "-T", "-", f"{server.secure_url}/v3/lease/keepalive"]
    lines = subprocess.run(command, input=body, capture_output=True, check=True).stdout.splitlines()
    assert [json.loads(line).get("result", {}).get("ID", line) for line in lines] == list(map(str, range(1, 41)))


def test_many_large_json_requests_on_one_connection_of_http_2_are_answered(server, tmp_path):
    (tmp_path / "body").write_bytes(b'{"key":"aw=="}' + b" " * 2_000_000)
    command = [
        *server.curl, "--parallel", "--parallel-max", "100", "--data-binary", f"@{tmp_path}/body",
        "-o", f"{tmp_path}/answer#1", "-w", "%{http_code} ", f"{server.secure_url}/v3/kv/put?[1-100]"]
    assert subprocess.run(command, capture_output=True, check=True).stdout.split() == [b"200"] * 100


@pytest.mark.slow
def test_gets_wait_for_a_slow_link_beyond_the_time_for_a_request():
    with Server(OURS, f"--max-inflight-bytes={4 * MIB}").start() as small:
        fill(small, 1, 30_000)
        with ask(small, b"Range", RANGE(key=b"k00"), 4500) as connection:
            assert min(answer_sizes(connection, 4500, bytes_per_second=15_000_000)) > 30_000


def test_calls_wait_at_the_proxy_while_their_connection_has_much_unread(server):
    fill(server, 1, 1_000_000)
    request = RANGE(key=b"k00")
    with Proxy(server.endpoint) as proxy:
        proxy.client_port, proxy.channel_credentials = proxy.port, None
        with ask(proxy, b"Range", request, 80) as connection:
            wait_until_idle(server)
            connection.send(call(161, b"/etcdserverpb.KV/Range", request.SerializeToString()))
            assert min(answer_sizes(connection, 81)) > 1_000_000


def test_an_observer_that_reads_late_gets_every_value(server):
    def election(client, method, **fields):
        return client.unary("v3electionpb.Election", method, message(f"{method}Request")(**fields))

    client, observer = Client(server.endpoint), Client(server.endpoint, SMALL_WINDOWS)
    leader = election(client, "Campaign", name=b"e", value=b"first").leader
    observe = observer.channel.unary_stream(
        "/v3electionpb.Election/Observe", response_deserializer=message("LeaderResponse").FromString)
    answers = observe(message("LeaderRequest")(name=b"e").SerializeToString(), timeout=120)
    assert next(answers).kv.value == b"first"
    for number in range(40):
        election(client, "Proclaim", leader=leader, value=bytes([number]) * 500_000)
    assert [next(answers).kv.value[0] for _ in range(40)] == list(range(40))
    answers.cancel()


def test_large_json_does_not_wait_behind_passwords():
    with Server(OURS, "--bcrypt-cost=20").start() as member, contextlib.closing(
            Client(member.endpoint, OWN_CONNECTION)) as client:
        before = member.cpu_seconds()
        # Each of these hashes takes a minute.
        hashes = begin(client, "Auth/UserAdd", message("AuthUserAddRequest")(name="u", password="p"), 64)
        eventually(lambda: member.cpu_seconds() > before + 0.3)
        assert "header" in HTTP1(member).call("Put", {"key": "aw==", "value": encoded(bytes(100_000))})
        assert not any(each.done() and each.exception() is None for each in hashes)


def test_range_streams_that_are_not_read_take_little_memory_and_go_on_later(server):
    fill(server, 20, 1_000_000)
    before = peak_memory(server)
    with contextlib.closing(Client(server.endpoint, SMALL_WINDOWS)) as client:
        stream = client.channel.unary_stream(
            "/etcdserverpb.KV/RangeStream", response_deserializer=message("RangeStreamResponse").FromString)
        streams = [stream(RANGE(key=b"k", range_end=b"l").SerializeToString(), timeout=120) for _ in range(150)]
        wait_until_idle(server)
        assert peak_memory(server) < before + 250 * MIB
        for each in streams[3:-3]:
            each.cancel()
        for each in streams[:3] + streams[-3:]:
            keys = [pair.key for chunk in each for pair in chunk.range_response.kvs]
            assert keys == [b"k%02d" % number for number in range(20)]


@pytest.mark.parametrize("size", [15_000, 60_000])
def test_writes_with_ranges_that_are_not_read_take_little_memory(server, size):
    fill(server, 1, size)
    before = peak_memory(server)
    request = TXN(success=[{"request_put": {"key": b"w"}}, *[{"request_range": {"key": b"k00"}}] * 4])
    with ask(server, b"Txn", request, 10_000):
        wait_until_idle(server)
        assert peak_memory(server) < before + 250 * MIB


def test_a_huge_answer_over_a_websocket_takes_little_memory(server):
    fill(server, 1, 1_000_000)
    before = peak_memory(server)
    ranges = {"request_txn": {"success": [{"request_range": {"key": encoded(b"k00")}}] * 120}}
    link = websocket.create_connection(f"ws://{server.endpoint}/v3/kv/txn", 60, skip_utf8_validation=True)
    link.send(json.dumps({"success": [ranges] * 4}))
    for _ in range(300):
        link.ping()
        time.sleep(0.002)
    wait_until_idle(server)
    assert peak_memory(server) < before + 100 * MIB
    first = next(each for each in iter(link.recv_frame, None) if each.opcode == websocket.ABNF.OPCODE_TEXT)
    assert first.data.startswith(b'{"header"') and not first.fin
    link.shutdown()


def test_writes_of_many_connections_far_beyond_the_budget_are_all_answered():
    with Server(OURS, f"--max-inflight-bytes={MIB}") as small, contextlib.ExitStack() as stack:
        small.start()
        connections = [stack.enter_context(contextlib.closing(Connection(small))) for _ in range(200)]
        request = PUT(key=b"k").SerializeToString()
        calls = b"".join(call(2 * number + 1, b"/etcdserverpb.KV/Put", request) for number in range(200))
        small.process.send_signal(signal.SIGSTOP)
        for connection in connections:
            connection.send(calls)
        small.process.send_signal(signal.SIGCONT)
        assert all(min(answer_sizes(connection, 200)) > 0 for connection in connections)


def test_small_writes_are_held_back_also_in_the_middle_of_a_large_message():
    with Cluster(f"--max-inflight-bytes={MIB}", "--election-timeout=2000", size=2) as cluster:
        leader, path = cluster.leader(), b"/etcdserverpb.KV/Put"
        request = PUT(key=b"k").SerializeToString()
        calls = b"".join(call(stream, path, request) for stream in range(3, 40_000, 2))
        cluster.followers()[0].kill()
        with contextlib.closing(Connection(leader)) as connection:
            connection.send(
                frame(HEADERS, END_HEADERS, 1, request_headers(path)) + frame(DATA, 0, 1, b"\0\0\1\0\0\n"))
            connection.socket.settimeout(1)
            with contextlib.suppress(TimeoutError):
                connection.send(calls)
            wait_until_idle(leader)
            eventually(lambda: started_puts(leader))
            assert started_puts(leader) < 10_000


def started_puts(server):
    counted = re.search(r'(?m)^grpc_server_started_total\{grpc_method="Put".* (\d+)$', server.get("/metrics")[1])
    return int(counted[1])
