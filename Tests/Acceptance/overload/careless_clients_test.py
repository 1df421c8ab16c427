"""Clients that watch too much or read too little get their answers, and what a member keeps for them is bounded."""

import base64
import concurrent.futures
import contextlib
import http.client
import json
import os
import queue
import signal
import socket
import ssl
import time
import types
import urllib.request

import pytest

from framework.clients.frames import DATA, END_HEADERS, HEADERS, RST_STREAM, Connection, call, frame, request_headers
from framework.clients.rpc import Client, message
from framework.members.clusters import Cluster
from framework.members.memory import peak_memory
from framework.members.proxies import Proxy
from framework.members.servers import OURS, REAL, Server, eventually
from framework.security.certificates import LOCAL, SecureServer, make

KEYS = [b"k%05d" % number for number in range(4000)]


@pytest.fixture(scope="module")
def server():
    with Server(OURS, "--max-txn-ops=1000") as started:
        yield started.start()


@pytest.fixture(params=["member", "proxy"])
def port(request, server):
    """Where clients connect."""
    with contextlib.ExitStack() as stack:
        yield server.client_port if request.param == "member" else stack.enter_context(Proxy(server.endpoint)).port


def watch(port, *creations):
    """The answers of one stream behind those that say `created`."""
    requests = queue.Queue()
    for creation in creations:
        requests.put(message("WatchRequest")(create_request=message("WatchCreateRequest")(**creation)))
    client = Client(f"127.0.0.1:{port}")
    answers = client.stream("etcdserverpb.Watch", "Watch", iter(requests.get, None), "", "WatchResponse", 120)
    assert all(next(answers).created for _ in creations)
    return contextlib.closing(client), answers


def fill(client):
    for first in range(0, len(KEYS), 1000):
        puts = [{"request_put": {"key": key, "value": key * 100}} for key in KEYS[first:first + 1000]]
        client.kv("Txn", message("TxnRequest")(success=puts))


def delete_all(client):
    return client.kv("DeleteRange", message("DeleteRangeRequest")(key=b"k", range_end=b"l")).header.revision


def test_a_large_deletion_is_one_answer_or_its_fragments(server, port):
    client = Client(server.endpoint)
    fill(client)
    wide = {"key": b"k", "range_end": b"l", "prev_kv": True}
    closing, answers = watch(port, {**wide, "watch_id": 1}, {**wide, "watch_id": 2}, {"key": KEYS[7], "watch_id": 3})
    closing_parts, parts = watch(port, {**wide, "fragment": True})
    with closing, closing_parts:
        delete_all(client)
        whole = {answer.watch_id: answer.events for answer in (next(answers) for _ in range(3))}
        assert [(event.kv.key, event.prev_kv.value) for event in whole[1]] == [(key, key * 100) for key in KEYS]
        assert whole[2] == whole[1] and [event.kv.key for event in whole[3]] == [KEYS[7]]
        first, second = next(parts), next(parts)
        assert (first.fragment, second.fragment) == (True, False)
        assert [*first.events, *second.events] == list(whole[1])


def test_a_large_deletion_is_one_line_of_json(server):
    client = Client(server.endpoint)
    fill(client)
    creation = {"key": "aw==", "range_end": "bA==", "prev_kv": True, "start_revision": delete_all(client)}
    body = json.dumps({"create_request": creation}).encode()
    with urllib.request.urlopen(f"http://{server.endpoint}/v3/watch", body, timeout=60) as lines:
        assert json.loads(next(lines))["result"]["created"]
        assert len(json.loads(next(lines))["result"]["events"]) == len(KEYS)


@pytest.mark.slow(keep=1)
def test_thousands_of_watchers_of_one_key_each_get_every_event_and_end_with_their_client(server, port):
    client = Client(server.endpoint)
    count, put = 2500, message("PutRequest")(key=b"crowd", value=b"v" * 4000)
    closing, answers = watch(port, *[{"key": put.key}] * count)
    with closing:
        revisions = [client.kv("Put", put).header.revision for _ in range(3)]
        seen = [[] for _ in range(count)]
        missing = 3 * count
        while missing:
            answer = next(answers)
            seen[answer.watch_id] += [event.kv.mod_revision for event in answer.events]
            missing -= len(answer.events)
        assert seen == [revisions] * count
    eventually(lambda: "\netcd_debugging_mvcc_watcher_total 0\n" in server.get("/metrics")[1])


def test_calls_that_are_given_up_at_the_proxy_do_not_end_those_of_others(server):
    def observers():
        return int(server.get("/metrics")[1].split("\netcd_debugging_mvcc_watcher_total ")[1].split()[0])

    observe = message("LeaderRequest")(name=b"given up").SerializeToString()
    with Proxy(server.endpoint) as proxy, contextlib.closing(Client(f"127.0.0.1:{proxy.port}")) as patient:
        lock = message("LockRequest")(name=b"patience")
        held = patient.unary("v3lockpb.Lock", "Lock", lock, "LockResponse").key
        waiting = patient.channel.unary_unary("/v3lockpb.Lock/Lock").future(lock.SerializeToString(), timeout=120)
        careless = Connection(types.SimpleNamespace(client_port=proxy.port, channel_credentials=None))
        careless.send(b"".join(call(2 * n + 1, b"/v3electionpb.Election/Observe", observe) for n in range(2200)))
        eventually(lambda: observers() == 2201)
        careless.close()
        eventually(lambda: observers() <= 1)
        patient.unary("v3lockpb.Lock", "Unlock", message("UnlockRequest")(key=held), "UnlockResponse")
        assert message("LockResponse").FromString(waiting.result()).key.startswith(b"patience/")


def test_the_proxy_holds_large_requests_back_while_its_member_takes_none(server):
    put = message("PutRequest")(key=b"held", value=b"v" * 1_000_000).SerializeToString()
    with Proxy(server.endpoint) as proxy, contextlib.closing(Client(f"127.0.0.1:{proxy.port}")) as client:
        ask = client.channel.unary_unary("/etcdserverpb.KV/Put")
        ask(put, timeout=60)
        before = peak_memory(proxy)
        server.process.send_signal(signal.SIGSTOP)
        answers = [ask.future(put, timeout=120) for _ in range(150)]
        time.sleep(2)
        server.process.send_signal(signal.SIGCONT)
        for answer in answers:
            answer.result()
        assert peak_memory(proxy) < before + (100 << 20)


@pytest.mark.parametrize("is_chunked", [False, True])
@pytest.mark.slow(keep=1)
def test_large_requests_in_json_wait_for_memory(is_chunked):
    body = json.dumps({"key": "aw==", "value": base64.b64encode(bytes(1_000_000)).decode(), "lease": "7"}).encode()

    def put(link):
        with contextlib.closing(link):
            link.request("POST", "/v3/kv/put", iter([body]) if is_chunked else body)
            return json.load(link.getresponse())["message"]

    with Server(OURS, "--max-inflight-bytes=8388608") as small, concurrent.futures.ThreadPoolExecutor(150) as threads:
        before = peak_memory(small.start())
        answers = threads.map(put, [http.client.HTTPConnection(small.endpoint, timeout=120) for _ in range(150)])
        assert set(answers) == {"etcdserver: requested lease not found"}
        assert peak_memory(small) < before + (150 << 20)


def test_a_request_in_json_that_is_never_finished_does_not_keep_the_memory():
    with Server(OURS, "--max-inflight-bytes=1048576") as small, contextlib.ExitStack() as stack:
        small.start()
        for _ in range(4):
            link = stack.enter_context(socket.create_connection(("127.0.0.1", small.client_port)))
            link.sendall(b"POST /v3/kv/put HTTP/1.1\r\nHost: localhost\r\nContent-Length: 2000000\r\n\r\n")
            link.sendall(b" " * 30_000)
            eventually(lambda link=link: not unread_bytes(link))
        Client(small.endpoint).kv("Put", message("PutRequest")(key=b"k", value=bytes(1_000_000)), timeout=8)


def test_a_large_request_in_json_is_refused_like_a_small_one(server):
    def answer(padding):
        link = http.client.HTTPConnection(server.endpoint, timeout=60)
        with contextlib.closing(link):
            link.request("POST", "/v3/kv/put", b'{"key": 1%s}' % (b" " * padding))
            response = link.getresponse()
            return response.status, response.read()

    assert answer(200_000) == answer(0) and answer(0)[0] == 400


def test_a_long_answer_in_json_comes_in_pieces(server):
    request = {"request_range": {"key": "bm9uZQ=="}}
    for count in (200, 200):
        request = {"request_txn": {"success": [request] * count}}
    body = json.dumps(request["request_txn"]).encode()
    with urllib.request.urlopen(f"http://{server.endpoint}/v3/kv/txn", body, timeout=60) as answer:
        assert answer.headers["Transfer-Encoding"] == "chunked"
        assert [len(each["response_txn"]["responses"]) for each in json.load(answer)["responses"]] == [200] * 200


def test_keep_alives_that_ignore_flow_control_and_their_answers_end_their_stream(server):
    connection = Connection(server)
    connection.socket.settimeout(60)
    connection.send(frame(HEADERS, END_HEADERS, 1, request_headers(b"/etcdserverpb.Lease/LeaseKeepAlive")))
    renewal = message("LeaseKeepAliveRequest")(ID=-1).SerializeToString()
    for _ in range(400):
        connection.send(frame(DATA, 0, 1, (b"\0\0\0\0" + bytes([len(renewal)]) + renewal) * 1000))
    flow_control_error = bytes([0, 0, 0, 3])
    assert next(payload for kind, *_, payload in connection.frames() if kind == RST_STREAM) == flow_control_error


def test_of_pings_whose_pongs_are_not_read_the_last_is_answered(server):
    count = 80_000
    with socket.socket() as link:
        link.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
        link.settimeout(60)
        link.connect(("127.0.0.1", server.client_port))
        link.sendall(
            b"GET /v3/watch HTTP/1.1\r\nHost: localhost\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
            b"Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\nSec-WebSocket-Version: 13\r\n\r\n")
        reader = link.makefile("rb")
        while reader.readline() != b"\r\n":
            pass
        link.sendall(b"".join(b"\x89\xfd\0\0\0\0%125d" % number for number in range(count)))
        eventually(lambda: not unread_bytes(link))
        pongs = 1
        while int(reader.read(127)[2:]) != count - 1:
            pongs += 1
        assert pongs < count


def unread_bytes(link):
    """What either end of a connection on loopback holds of the bytes that `link` has sent."""
    port = f":{link.getsockname()[1]:04X}"
    with open("/proc/net/tcp") as table:
        rows = [(row[1], row[2], *row[4].split(":")) for row in map(str.split, list(table)[1:])]
    return sum(
        int(sent, 16) * here.endswith(port) + int(come, 16) * there.endswith(port) for here, there, sent, come in rows)


def test_a_pause_of_the_member_does_not_count_against_a_lease(server):
    client = Client(server.endpoint)
    lease = client.lease("LeaseGrant", message("LeaseGrantRequest")(TTL=3)).ID
    server.process.send_signal(signal.SIGSTOP)
    time.sleep(3.5)
    server.process.send_signal(signal.SIGCONT)
    renewals = iter([message("LeaseKeepAliveRequest")(ID=lease)])
    answers = client.stream("etcdserverpb.Lease", "LeaseKeepAlive", renewals, "", "LeaseKeepAliveResponse", 20)
    assert next(answers).TTL == 3


def test_a_member_of_etcd_gets_the_many_keys_of_a_lease_from_our_leader():
    with Cluster(binary=REAL) as cluster:
        ours, real = cluster.followers()
        ours.stop()
        ours.binary = OURS
        ours.start()
        eventually(lambda: cluster.etcdctl("move-leader", cluster.ids()[ours.name])[0] == 0)
        client = real.client()
        client.lease("LeaseGrant", message("LeaseGrantRequest")(ID=7, TTL=1000))
        for first in range(0, len(KEYS), 100):
            puts = [{"request_put": {"key": key, "lease": 7}} for key in KEYS[first:first + 100]]
            client.kv("Txn", message("TxnRequest")(success=puts))
        answer = client.lease("LeaseTimeToLive", message("LeaseTimeToLiveRequest")(ID=7, keys=True))
        assert cluster.leader() is ours and answer.grantedTTL == 1000 and sorted(answer.keys) == KEYS


def test_a_tls_client_that_has_given_up_gets_no_handshake(tmp_path):
    hello = ssl.MemoryBIO()
    with contextlib.suppress(ssl.SSLWantReadError):
        ssl.create_default_context().wrap_bio(ssl.MemoryBIO(), hello, server_hostname="localhost").do_handshake()
    hello = hello.read()
    authority = make(tmp_path, "ca")
    with SecureServer(authority, make(tmp_path, "server", authority, LOCAL)) as secure:
        secure.start().process.send_signal(signal.SIGSTOP)
        os.waitpid(secure.process.pid, os.WUNTRACED)
        gone, waiting = (socket.create_connection(("127.0.0.1", secure.client_port), 20) for _ in range(2))
        with gone, waiting:
            gone.sendall(hello)
            gone.shutdown(socket.SHUT_WR)
            waiting.sendall(hello)
            secure.process.send_signal(signal.SIGCONT)
            assert (gone.recv(1), waiting.recv(1)) == (b"", b"\x16")
