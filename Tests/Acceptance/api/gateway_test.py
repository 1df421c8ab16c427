"""The JSON gateway: etcd's answers, streams, WebSockets, and what is no request.

Golden/gateway.txt holds what etcd 3.5.30 answers to gateway_requests.py. GATEWAY_ORACLE=FILE starts that etcd
beside ours and writes it anew first.
"""

import base64
import http.client
import json
import os
import pathlib
import subprocess
import time

import pytest
import websocket

from framework.security.certificates import LOCAL, SecureServer, make
from framework.clients.gateway_requests import REQUESTS, Ask
from framework.members.servers import ETCDCTL, OURS, Server, eventually

GOLDEN = pathlib.Path(__file__).parents[1] / "Golden/gateway.txt"
ORACLE = os.environ.get("GATEWAY_ORACLE")

# Different on every cluster, or of the store beneath.
OWN = {
    "cluster_id", "member_id", "raft_term", "token", "hash", "leader", "dbSize", "dbSizeInUse", "raftIndex",
    "raftAppliedIndex", "raftTerm", "peerURLs", "clientURLs",
}
OWN_OF = {"/v3/cluster": {"ID"}, "/v3/maintenance": {"version"}, "/v3/lease/time": {"TTL"}}
# Later releases say more.
ADDED = {"storageVersion", "dbSizeQuota", "downgradeInfo", "hash_revision"}


@pytest.fixture(scope="module")
def server():
    with Server(OURS) as server:
        yield server.start()


def connection(server, timeout=20):
    return http.client.HTTPConnection("127.0.0.1", server.client_port, timeout=timeout)


def post(server, path, request, **headers):
    """Status and answer, both sides as Python has them."""
    link = connection(server)
    link.request("POST", path, request if isinstance(request, str) else json.dumps(request), headers)
    answer = link.getresponse()
    return answer.status, json.loads(answer.read())


def text(data):
    return base64.b64encode(data).decode()


def common(value, path):
    """An answer without what two servers never share."""
    if isinstance(value, list):
        values = [common(each, path) for each in value]
        return sorted(values, key=json.dumps) if path.startswith("/v3/cluster") else values
    if not isinstance(value, dict):
        return value
    own = OWN.union(*(names for prefix, names in OWN_OF.items() if path.startswith(prefix)))
    # Gateways until etcd 3.4 said it, and clients look for it.
    assert value.get("error", value.get("message")) == value.get("message") or isinstance(value["error"], dict)
    return {
        name: "…" if name in own and not isinstance(each, dict) else common(each, path)
        for name, each in value.items() if name not in ADDED and (name, type(each)) != ("error", str)}


class Session:
    """Asks one server, and remembers what later requests need."""

    def __init__(self, server):
        self.server = server
        self.seen = {}

    def remember(self, value):
        if isinstance(value, dict):
            for name, each in value.items():
                self.seen[name] = json.dumps(each)
                self.remember(each)

    def ask(self, request: Ask):
        body = request.body
        for name in ("leader", "ID"):
            if f"${name}" in body:
                body = body.replace(f"${name}", self.seen[name])
        headers = {"Authorization": json.loads(self.seen["token"])} if request.user else {}
        link = connection(self.server)
        link.request(request.method, request.path, body if request.method == "POST" else None, headers)
        answer = link.getresponse()
        if request.lines:
            lines = [answer.readline() for _ in range(request.lines)]
        else:
            lines = answer.read().splitlines()
        link.close()
        kinds = [answer.headers[name] or "" for name in ("Content-Type", "Grpc-Metadata-Content-Type")]
        shown = [f"{request.method} {request.path} {request.body}", " ".join([str(answer.status), *kinds]).rstrip()]
        for line in lines:
            if "json" not in (answer.headers["Content-Type"] or ""):
                shown.append(line.decode())
                continue
            # Some builds of Go's protobuf write one kind of space, some the other, so that nobody compares.
            value = json.loads(line.decode().replace("proto:\xa0", "proto: "))
            if answer.status == 200:
                self.remember(value)
            shown.append(json.dumps(common(value, request.path), ensure_ascii=False, separators=(",", ":")))
        return "\n".join(shown)


def answers(binary):
    with Server(binary) as server:
        session = Session(server.start())
        return [session.ask(request) for request in REQUESTS]


def test_every_answer_is_that_of_etcd():
    if ORACLE:
        GOLDEN.write_text("\n\n".join(answers(ORACLE)) + "\n")
    expected = GOLDEN.read_text().rstrip("\n").split("\n\n")
    ours = answers(OURS)
    assert len(ours) == len(expected)
    differences = [f"ours: {one}\netcd: {other}" for one, other in zip(ours, expected) if one != other]
    assert not differences, "\n\n".join(differences)


def test_old_clients_find_it_under_old_names(server):
    for prefix in ("/v3beta", "/v3alpha"):
        assert post(server, f"{prefix}/kv/put", {"key": text(b"old"), "value": text(b"1")})[0] == 200
        assert post(server, f"{prefix}/kv/range", {"key": text(b"old")})[1]["count"] == "1"


def test_a_browser_of_another_site_may_ask_if_cors_allows_it():
    with Server(OURS, "--cors=*").start() as server:
        link = connection(server)
        link.request("OPTIONS", "/v3/kv/put", headers={"Origin": "http://else.where"})
        answer = link.getresponse()
        assert (answer.status, answer.read()) == (200, b"")
    for name, value in [
        ("Origin", "*"), ("Methods", "POST, GET, OPTIONS, PUT, DELETE"),
        ("Headers", "accept, content-type, authorization"),
    ]:
        assert answer.headers[f"Access-Control-Allow-{name}"] == value


def lines(answer):
    """The `result` of each line of an endless answer."""
    while line := answer.readline():
        yield json.loads(line)["result"]


def test_a_watch_goes_on_while_its_request_does(server):
    link = connection(server)
    link.putrequest("POST", "/v3/watch")
    link.putheader("Transfer-Encoding", "chunked")
    link.endheaders()

    def send(request):
        body = json.dumps(request).encode()
        link.send(b"%x\r\n%s\r\n" % (len(body), body))

    send({"create_request": {"key": text(b"w"), "range_end": text(b"x")}})
    results = lines(link.getresponse())
    assert next(results)["created"]
    post(server, "/v3/kv/put", {"key": text(b"w1"), "value": text(b"a")})
    assert next(results)["events"][0]["kv"]["value"] == text(b"a")
    send({"create_request": {"key": text(b"y"), "watch_id": 7}})
    assert next(results)["watch_id"] == "7"
    send({"cancel_request": {"watch_id": 7}})
    assert next(results)["canceled"]
    post(server, "/v3/kv/deleterange", {"key": text(b"w1")})
    assert next(results)["events"][0]["type"] == "DELETE"
    link.close()


def test_a_websocket_speaks_as_a_post_does(server):
    url = f"ws://{server.endpoint}/v3"
    watch = websocket.create_connection(f"{url}/watch", timeout=20)
    watch.send(json.dumps({"create_request": {"key": text(b"s")}}))
    assert json.loads(watch.recv())["result"]["created"]
    post(server, "/v3/kv/put", {"key": text(b"s"), "value": text(b"x" * 100_000)})
    assert json.loads(watch.recv())["result"]["events"][0]["kv"]["value"] == text(b"x" * 100_000)
    watch.ping("here?")
    assert watch.recv_data(control_frame=True) == (websocket.ABNF.OPCODE_PONG, b"here?")
    watch.close()
    once = websocket.create_connection(f"{url}/kv/range", timeout=20)
    once.send(json.dumps({"key": text(b"s"), "count_only": True}))
    assert json.loads(once.recv())["count"] == "1"
    assert once.recv() == ""  # closed in order


def test_of_many_messages_at_once_a_call_with_one_request_takes_the_first(server):
    def send_five(path, request):
        link = websocket.create_connection(f"ws://{server.endpoint}/v3/{path}", timeout=20)
        frames = [websocket.ABNF.create_frame(json.dumps(request), websocket.ABNF.OPCODE_TEXT) for _ in range(5)]
        link.sock.sendall(b"".join(frame.format() for frame in frames))
        answer = json.loads(link.recv())
        assert link.recv() == ""
        return answer

    def leases():
        return {each["ID"] for each in post(server, "/v3/lease/leases", {})[1].get("leases", [])}

    before = leases()
    granted = send_five("lease/grant", {"TTL": 600})["ID"]
    send_five("kv/put", {"key": text(b"five")})
    assert post(server, "/v3/kv/put", {"key": text(b"five"), "prev_kv": True})[1]["prev_kv"]["version"] == "1"
    assert leases() - before == {granted}


def test_a_websocket_brings_its_token_as_a_subprotocol():
    with Server(OURS) as server:
        server.start()
        for path, request in [
            ("user/add", {"name": "root", "password": "p"}), ("user/grant", {"user": "root", "role": "root"}),
            ("enable", {}),
        ]:
            assert post(server, f"/v3/auth/{path}", request)[0] == 200
        status, answer = post(server, "/v3/auth/authenticate", {"name": "root", "password": "p"})
        assert status == 200
        for protocols, isKnown in [(["Bearer", answer["token"]], True), ([], False)]:
            watch = websocket.create_connection(
                f"ws://{server.endpoint}/v3/watch", timeout=20, subprotocols=protocols)
            watch.send(json.dumps({"create_request": {"key": text(b"s")}}))
            assert json.loads(watch.recv())["result"].get("canceled", False) != isKnown
            watch.close()
        bearer = post(server, "/v3/kv/range", {"key": text(b"a")}, Authorization=f"Bearer {answer['token']}")
        assert bearer[0] == 200


def test_a_snapshot_is_one_that_etcdctl_reads(server, tmp_path):
    link = connection(server)
    link.request("POST", "/v3/maintenance/snapshot", "{}")
    file = tmp_path / "snapshot.db"
    with open(file, "wb") as out:
        for result in lines(link.getresponse()):
            out.write(base64.b64decode(result.get("blob", "")))
    done = subprocess.run([ETCDCTL, "snapshot", "status", str(file)], capture_output=True, env={"ETCDCTL_API": "3"})
    assert done.returncode == 0, done.stderr


def test_an_answer_of_any_size_comes_whole(server):
    value = text(os.urandom(900_000))
    for number in range(60):
        assert post(server, "/v3/kv/put", {"key": text(b"big%03d" % number), "value": value})[0] == 200
    status, answer = post(server, "/v3/kv/range", {"key": text(b"big"), "range_end": text(b"bih")})
    assert (status, answer["count"], len(answer["kvs"])) == (200, "60", 60)
    assert all(each["value"] == value for each in answer["kvs"])
    assert post(server, "/v3/kv/deleterange", {"key": text(b"big"), "range_end": text(b"bih")})[0] == 200


def test_who_no_longer_waits_for_a_lock_does_not_get_it(server):
    leases = [post(server, "/v3/lease/grant", {"TTL": 600})[1]["ID"] for _ in range(3)]
    name = text(b"lock")
    held = post(server, "/v3/lock/lock", {"name": name, "lease": leases[0]})[1]["key"]
    gone = connection(server)
    gone.request("POST", "/v3/lock/lock", json.dumps({"name": name, "lease": leases[1]}))
    waiting = {"key": text(b"lock/"), "range_end": text(b"lock0"), "count_only": True}
    eventually(lambda: post(server, "/v3/kv/range", waiting)[1]["count"] == "2")
    gone.close()
    post(server, "/v3/lock/unlock", {"key": held})
    assert post(server, "/v3/lock/lock", {"name": name, "lease": leases[2]})[0] == 200


@pytest.mark.timed
@pytest.mark.parametrize("body", [b"[" * 1_000_000, b'{"a":' * 500_000, b"\x00" * 1000, b'{"key":"' + b"A" * 100])
def test_what_is_no_request_is_refused_at_once(server, body):
    begun = time.monotonic()
    link = connection(server)
    link.request("POST", "/v3/kv/range", body)
    answer = link.getresponse()
    assert (answer.status, json.loads(answer.read())["code"]) == (400, 3)
    assert time.monotonic() - begun < 2


@pytest.mark.parametrize("framing", ["Content-Length: 100000000000", "Transfer-Encoding: chunked"])
def test_what_is_too_large_is_refused_before_it_is_sent(server, framing):
    link = connection(server)
    name, value = framing.split(": ")
    link.putrequest("POST", "/v3/kv/put")
    link.putheader(name, value)
    link.endheaders()
    if value == "chunked":
        link.send(b"100000000\r\n")
    assert link.getresponse().status in (400, 413)


@pytest.mark.parametrize("is_chunked", [False, True])
def test_large_and_many_values_of_a_stream_keep_their_order(server, is_chunked):
    def renew(values):
        pieces = [each.encode() for each in values]
        link.request("POST", "/v3/lease/keepalive", iter(pieces) if is_chunked else b"".join(pieces))
        return [json.loads(line) for line in link.getresponse().read().splitlines()]

    link = connection(server)
    sizes = {1: 300_000, 2: 100_000, 1500: 1_000_000}
    values = [json.dumps({"ID": number, "unknown": "x" * sizes.get(number, 50)}) for number in range(1, 3000)]
    # The second time shows that the connection is read again.
    for _ in range(2):
        assert [each["result"]["ID"] for each in renew(values)] == [str(number) for number in range(1, 3000)]
    assert "invalid character" in json.dumps(renew([values[0][:-1] + "]"]))


def test_a_websocket_may_send_large_values_one_after_the_other(server):
    link = websocket.create_connection(f"ws://{server.endpoint}/v3/lease/keepalive", timeout=20)
    for number in range(1, 31):
        link.send(json.dumps({"ID": number, "unknown": [0] * 300_000}))
    assert [json.loads(link.recv())["result"]["ID"] for _ in range(30)] == [str(number) for number in range(1, 31)]
    link.close()


@pytest.mark.parametrize("version", ["--http2", "--http1.1"])
@pytest.mark.slow(keep=1)
def test_it_speaks_both_versions_of_http_over_tls_but_for_nobody_with_a_name(tmp_path, version):
    authority = make(tmp_path, "ca")
    own = make(tmp_path, "server", authority, LOCAL)
    pair = make(tmp_path, "client", authority, common="root")
    with SecureServer(authority, own, pair=pair) as server:
        server.start()

        def ask(path, body):
            url = f"https://{server.endpoint}/v3{path}"
            return server.curl(version, "--max-time", "3", "-d", json.dumps(body), url).stdout

        assert json.loads(ask("/kv/put", {"key": text(b"a"), "value": text(b"b")}))["header"]["revision"] == "2"
        events = ask("/watch", {"create_request": {"key": text(b"a"), "start_revision": 2}}).splitlines()
        assert json.loads(events[1])["result"]["events"][0]["kv"]["value"] == text(b"b")
        for path, body in [
            ("/auth/user/add", {"name": "root", "password": "p"}),
            ("/auth/user/grant", {"user": "root", "role": "root"}), ("/auth/enable", {}),
        ]:
            assert "header" in ask(path, body)
        # Else everybody whom the gateway serves would be who the certificate names.
        assert ask("/kv/range", {"key": text(b"a")}).startswith("CommonName of client sending a request")


def test_the_gateway_can_be_switched_off():
    with Server(OURS, "--enable-grpc-gateway=false") as server:
        assert server.start().get("/v3/kv/range")[0] == 404
        assert server.get("/version")[0] == 200
