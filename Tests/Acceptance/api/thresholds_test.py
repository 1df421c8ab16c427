"""On both sides of each size and count at which the server changes its way, clients get what etcd gives them.

The budgets, at which clients are held back, are crossed in flow_control_test.py.
"""

import bisect
import json
import random
import socket

import pytest
import websocket

from framework.clients.rpc import message, outcome
from framework.clients.transports import GRPC, HTTP1, HTTP2, TwoPortServer, WebSocket, encoded
from framework.members.proxies import Proxy
from framework.members.servers import OURS, REAL

KIB, MIB = 1 << 10, 1 << 20
KEY = b"size"


def pair(size):
    return {"key": KEY, "value": bytes(size), "create_revision": 200, "mod_revision": 200, "version": 1}


def request_bytes(size):
    return message("PutRequest")(key=KEY, value=bytes(size)).ByteSize()


def json_bytes(size):
    return len(json.dumps({"key": encoded(KEY), "value": encoded(bytes(size))}))


def record_bytes(size):
    return message("KeyValue")(**pair(size)).ByteSize()


def answer_bytes(size):
    return message("RangeResponse")(kvs=[pair(size)], count=1).ByteSize()


def event_bytes(size):
    return message("WatchResponse")(events=[{"kv": pair(size)}]).ByteSize()


# The constant in the sources: what it measures of a value, and its size.
SIZES = {
    "ServingLimits.uncountedEntryCostMax": (request_bytes, KIB),
    "StateMachine.previousBytesMax": (record_bytes, 4 * KIB),
    "ServingLimits.unreservedRequestBytesMax": (request_bytes, 16 * KIB),
    "ServingLimits.unreservedRequestBytesMax of a body": (json_bytes, 16 * KIB),
    "ServingLimits.sharedEventBytesMin": (event_bytes, 16 * KIB),
    "Gateway.loopBytesMax": (json_bytes, 64 * KIB),
    "ReadLimits.copiedBytesMax": (answer_bytes, 64 * KIB),
    "ServingLimits.watchBatchBytes": (event_bytes, 64 * KIB),
    "NetLimits.writeBytes": (json_bytes, 256 * KIB),
    "ServingLimits.watchStreamBytesMax, UnaryExchange.wholeBytesMax": (event_bytes, 256 * KIB),
    "HTTPLimits.windowBytes": (request_bytes, MIB),
}
# Some constants also count a header or an envelope, which is smaller than this.
ENVELOPE = 300
# The constant in the sources, and the number of keys that reaches it.
COUNTS = {
    "Transaction.fewKeysMax": 8,
    "RequestSchema.fewFields": 4096 // 5,
    "ReadLimits.portionWork, LeaseService.listedMax": 1024,
    "KVService.immediateWork": 2048,
}


@pytest.fixture(scope="module")
def servers(tmp_path_factory):
    flags = ["--max-txn-ops=10000", "--unsafe-no-fsync"]
    with (TwoPortServer(OURS, tmp_path_factory.mktemp("ours"), *flags) as ours,
          TwoPortServer(REAL, tmp_path_factory.mktemp("real"), *flags) as real):
        for server in (ours, real):
            client = GRPC(server.start().endpoint)
            # From here on a revision has two bytes, as in `pair`.
            for _ in range(128):
                client.call("Put", {"key": "AA=="})
        yield ours, real


@pytest.fixture(scope="module", params=["gRPC", "HTTP/1.1", "HTTP/2", "WebSocket", "proxy"])
def ways(request, servers):
    """One way into ours, and those into etcd for calls and for watches."""
    ours, real = servers
    if request.param == "proxy":
        with Proxy(ours.endpoint) as proxy:
            yield GRPC(proxy.address), GRPC(real.endpoint), GRPC(real.endpoint)
    elif request.param == "gRPC":
        yield GRPC(ours.endpoint), GRPC(real.endpoint), GRPC(real.endpoint)
    else:
        way = {"HTTP/1.1": HTTP1, "HTTP/2": HTTP2, "WebSocket": WebSocket}[request.param]
        yield way(ours), HTTP1(real), way(real)


def assert_same(ours, real):
    for answer in (ours, real):
        answer["header"] = answer["header"]["revision"]
        # Time passes between the two calls, and etcd lists the keys of a lease in any order.
        answer.pop("TTL", None)
        answer.get("keys", []).sort()
    # pytest would take minutes to show how megabytes differ.
    is_same = ours == real
    assert is_same, f"{str(ours)[:500]}\n{str(real)[:500]}"


def call(ways, method, **request):
    assert_same(ways[0].call(method, request), ways[1].call(method, request))


def watch(ways, **creation):
    """Returns a function that compares the next message of such a watch."""
    streams = [way.watch({"create_request": creation}) for way in (ways[0], ways[2])]
    assert all(next(stream)["created"] for stream in streams)
    return lambda: assert_same(*map(next, streams))


def check_values(ways, sizes):
    key = encoded(KEY)
    compare_events = watch(ways, key=key, prev_kv=True)
    for size in sizes:
        call(ways, "Put", key=key, value=encoded(random.Random(size).randbytes(size)))
        compare_events()
        call(ways, "Range", key=key)
        call(ways, "DeleteRange", key=key, prev_kv=True)
        compare_events()


def check_keys(ways, counts):
    every = {"key": encoded(b"count/"), "range_end": encoded(b"count0")}
    compare_events = watch(ways, **every, prev_kv=True)
    call(ways, "LeaseGrant", ID=7, TTL=1000)
    for count in counts:
        keys = [encoded(b"count/%05d" % number) for number in range(count)]
        call(ways, "Txn", success=[{"request_put": {"key": key, "value": key, "lease": 7}} for key in keys])
        compare_events()
        call(ways, "Range", **every, sort_order="DESCEND", sort_target="VALUE")
        call(ways, "Txn", success=[{"request_range": {"key": key}} for key in keys])
        call(ways, "LeaseTimeToLive", ID=7, keys=True)
        call(ways, "DeleteRange", **every, prev_kv=True)
        compare_events()
    call(ways, "LeaseRevoke", ID=7)


@pytest.mark.parametrize("name", SIZES)
def test_values_around_a_size(ways, name):
    measure, threshold = SIZES[name]
    size = bisect.bisect_right(range(threshold), threshold, key=measure) - 1
    check_values(ways, [size - ENVELOPE, size - 1, size, size + 1])


@pytest.mark.parametrize("name", COUNTS)
def test_keys_around_a_count(ways, name):
    check_keys(ways, [COUNTS[name] - 1, COUNTS[name], COUNTS[name] + 1])


@pytest.mark.slow(keep=1)
def test_far_above_all_of_them(ways):
    check_values(ways, [1_500_000])
    check_keys(ways, [4000])


def delete_large_values(servers, count):
    """Returns a request for the watch whose one message has `count` values of 1 MB."""
    every = {"key": encoded(b"large/"), "range_end": encoded(b"large0")}
    for client in (GRPC(server.endpoint) for server in servers):
        for number in range(count):
            client.call("Put", {"key": encoded(b"large/%d" % number), "value": encoded(bytes([number]) * 1_000_000)})
        revision = client.call("DeleteRange", every)["header"]["revision"]
    return {**every, "prev_kv": True, "start_revision": revision}


def test_a_message_of_several_megabytes_is_one_chunk_or_frame(servers, ways):
    watch(ways, **delete_large_values(servers, 6))()


@pytest.mark.parametrize("way", [HTTP1, WebSocket])
def test_a_message_far_above_the_budget_is_one_chunk_or_frame_too(tmp_path, way):
    with TwoPortServer(OURS, tmp_path, f"--max-inflight-bytes={MIB}").start() as small:
        request = {"create_request": delete_large_values([small], 12)}
        delete_large_values([small], 1)
        answers, plain = way(small).watch(request), GRPC(small.endpoint).watch(request)
        for _ in range(2):
            assert_same(next(answers), next(plain))
        assert next(answers)["events"][0]["kv"]["key"] == encoded(b"large/0")


def test_a_ping_in_the_middle_of_a_large_frame_is_answered_behind_it(servers):
    request = json.dumps({"create_request": delete_large_values(servers, 12)})
    link = websocket.create_connection(f"ws://{servers[0].endpoint}/v3/watch", 60, skip_utf8_validation=True)
    link.send(request)
    assert json.loads(link.recv())["result"]["created"] and link.sock.recv(1, socket.MSG_PEEK)
    link.ping("there?")
    assert len(json.loads(link.recv_frame().data)["result"]["events"]) == 12
    assert link.recv_frame().data == b"there?"
    link.shutdown()


def test_nested_txns_are_taken_and_refused_as_by_etcd(tmp_path_factory):
    def field(tag, content):
        return tag + message("PutRequest")(key=content).SerializeToString()[1:]

    def outcomes(binary):
        with TwoPortServer(binary, tmp_path_factory.mktemp("nested")).start() as server:
            ask = GRPC(server.endpoint).client.channel.unary_unary("/etcdserverpb.KV/Txn")
            operation, text = field(b"\x12", field(b"\x0a", b"k")), '{"request_put":{"key":"aw=="}}'
            for depth in range(1, 3001):
                request = field(b"\x12", operation)
                if depth in (127, 128, 129, 511, 512, 513, 600, 3000):
                    result = outcome(ask, request, timeout=60)
                    yield depth, result[0] == "ok" or result
                text = f'{{"success":[{text}]}}'
                if depth in (127, 128, 129):
                    yield depth, json.loads(next(HTTP1(server).units("/v3/kv/txn", text.encode()))).get("message")
                operation, text = field(b"\x22", request), f'{{"request_txn":{text}}}'

    assert list(outcomes(OURS)) == list(outcomes(REAL))
