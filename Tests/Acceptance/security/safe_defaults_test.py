"""What a member keeps from strangers without being told to."""

import http.client
import json
import socket
import ssl
import struct
import subprocess
import zlib

import pytest

from framework.backup.archives import wait_until_archived
from framework.backup.restores import restore
from framework.clients.rpc import Client, message, outcome
from framework.commands.checks import check
from framework.commands.doctor import findings
from framework.members.clusters import Cluster
from framework.members.logs import rejections
from framework.members.metrics import until
from framework.members.servers import OURS, REAL, REAL_3_4, Server
from framework.migration.mixed import enable_auth, lead, mixed, run, swap, token
from framework.security.certificates import LOCAL, SecureCluster, SecureServer, make, revoke

BROWSER = {"User-Agent": "Mozilla/5.0 (X11; Linux x86_64)", "Accept-Language": "en"}
UPGRADE = {"Connection": "Upgrade", "Upgrade": "websocket", "Sec-WebSocket-Version": "13",
           "Sec-WebSocket-Key": "AAAAAAAAAAAAAAAAAAAAAA=="}
PUT = json.dumps({"key": "aw==", "value": "dg=="})


def status(port, method, path, body=None, headers=None):
    link = http.client.HTTPConnection("127.0.0.1", port, timeout=10)
    link.request(method, path, body, headers or {})
    return link.getresponse().status


@pytest.fixture(scope="module")
def plain():
    with Server(OURS, "--bcrypt-cost=4") as server:
        yield server.start()


@pytest.mark.parametrize(("headers", "refusal"), [
    ({"Origin": "https://other.test"}, 403), ({"Origin": "http://localhost:8080"}, 403), ({"Origin": "null"}, 403),
    ({"Origin": "http://rebound.test:2379", "Host": "rebound.test:2379"}, 421)])
def test_a_page_of_another_site_reaches_no_key(plain, headers, refusal):
    port = plain.client_port
    assert status(port, "POST", "/v3/kv/put", PUT, {**BROWSER, **headers}) == refusal
    assert status(port, "POST", "/v3/watch", iter([b"{}"]), {**BROWSER, **headers}) == refusal
    assert status(port, "OPTIONS", "/v3/kv/put", None, {**BROWSER, **headers}) == refusal
    assert status(port, "GET", "/v3/watch", None, {**BROWSER, **UPGRADE, **headers}) == refusal
    assert status(plain.peer_port, "POST", "/leases", "", {**BROWSER, **headers}) == 403
    assert run(plain, "get", "k") == ""
    # The WebSocket of a program is served with any origin, and a request without one under any name.
    assert status(port, "GET", "/v3/watch", None, {**UPGRADE, **headers}) == 101
    assert status(port, "POST", "/v3/kv/range", '{"key":"aw=="}', {"Host": "any.test"}) == 200


@pytest.mark.parametrize("allowed", ["*", "https://app.test:443"])
def test_cors_lets_a_site_in(allowed):
    with Server(OURS, f"--cors={allowed}") as server:
        server.start()
        found = [status(server.client_port, "POST", "/v3/kv/put", PUT, {**BROWSER, "Origin": each})
                 for each in ("https://app.test", "https://other.test")]
        assert found == [200, 200 if allowed == "*" else 403]


@pytest.mark.parametrize(
    "path", ["/leases", "/leases/internal", "/members/hashkv", "/members/promote/1", "/raft", "/x"])
@pytest.mark.parametrize("framing", ["Content-Length: 65537\r\n\r\n", "Transfer-Encoding: chunked\r\n\r\n10001\r\n"])
def test_a_large_body_at_a_small_page_of_the_peer_port_is_refused_before_it_comes(plain, path, framing):
    with socket.create_connection(("127.0.0.1", plain.peer_port), timeout=5) as link:
        link.sendall(f"POST {path} HTTP/1.1\r\nHost: x\r\n{framing}".encode())
        assert link.recv(100).startswith(b"HTTP/1.1 413")
    assert status(plain.peer_port, "POST", path, b"x" * 65536) != 413


def test_wrong_passwords_are_logged_at_a_bounded_rate_and_counted():
    with Server(OURS, "--bcrypt-cost=4") as server:
        enable_auth(server.start())
        client = Client(server.endpoint)
        for name in ["root"] * 100 + ["a-password-by-mistake"]:
            request = message("AuthenticateRequest")(name=name, password="wrong")
            assert outcome(client.unary, "etcdserverpb.Auth", "Authenticate", request)[0] == "error"
        until(server, lambda metrics: metrics["etcd_server_failed_logins_total"] == 101)
        lines = [json.loads(each) for each in server.logged("invalid password")]
        assert lines[0]["user-name"] == "root" and lines[0]["remote"].startswith("127.0.0.1:")
        assert 10 <= len(lines) < 100
        assert "by-mistake" not in server.log_text()


@pytest.mark.parametrize("binary", [OURS, REAL], ids=["ours", "etcd"])
def test_only_the_key_exchanges_of_go_are_offered(binary, tmp_path):
    authority = make(tmp_path, "authority")
    with SecureServer(authority, make(tmp_path, "own", authority, LOCAL), binary=binary) as server:
        server.start()
        groups = ["X25519", "P-256", "P-384", "P-521", "X448", "ffdhe2048", "ffdhe8192"]
        accepted = [group for group in groups if subprocess.run(
            ["openssl", "s_client", "-tls1_3", "-groups", group, "-connect", server.endpoint],
            input=b"", capture_output=True, timeout=20, check=False).returncode == 0]
        assert accepted == groups[:4]


def connect(port, authority, pair):
    context = ssl.create_default_context(cafile=authority[0])
    context.load_cert_chain(*pair)
    link = http.client.HTTPSConnection("127.0.0.1", port, context=context, timeout=30)
    assert is_served(link)
    return link


def is_served(link):
    link.request("GET", "/version")
    response = link.getresponse()
    return response.read() and response.status == 200


def test_a_revoked_certificate_loses_its_connections_at_both_ports(tmp_path):
    listed = tmp_path / "revoked.crl"
    cluster = SecureCluster(tmp_path, f"--client-crl-file={listed}", f"--peer-crl-file={listed}")
    revoke(tmp_path, cluster.authority)
    with cluster:
        leader, (kept, expelled) = cluster.leader(), cluster.followers()
        stolen = make(tmp_path, "stolen", cluster.authority)
        links = [[connect(port, cluster.authority, pair) for port in (leader.client_port, leader.peer_port)]
                 for pair in (cluster.pair, stolen)]
        revoke(tmp_path, cluster.authority, stolen[0], expelled.own / "server.crt")
        for link in links[1]:
            assert link.sock.recv(1) == b""
        assert all(map(is_served, links[0]))
        for each in (leader, kept):
            each.logged("peer became inactive")
        assert any("revoked" in each for each in rejections(leader))
        run(leader, "put", "later", "secret")
        assert run(kept, "get", "later") == "later\nsecret\n"
        assert run(expelled, "get", "later", "--consistency=s") == ""


@pytest.mark.parametrize(("flags", "is_open"), [([], True), (["--peer-cert-allowed-cn=m1"], False)])
def test_check_and_doctor_report_a_peer_port_that_takes_the_certificates_of_clients(tmp_path, flags, is_open):
    with SecureCluster(tmp_path, *flags, size=1) as cluster:
        assert ("an application can act as a member" in check(cluster.members[0])[1]) == is_open
        found = findings(cluster.endpoints, *cluster.credentials)
        assert any("lets an application act as a member" in each["text"] for each in found) == is_open


def has_password(folder, password):
    return any(password in each.read_bytes() for each in folder.rglob("*") if each.is_file())


def archived_entries(archive):
    """The contents of all blocks, by docs/formats.md."""
    content = b""
    for each in archive.rglob("*.entries"):
        rest = each.read_bytes()[128:]
        while rest:
            stored, size, _ = struct.unpack_from("<III", rest)
            block, rest = rest[12:12 + stored], rest[12 + stored:]
            content += block if stored == size else zlib.decompress(block)
    return content


@pytest.mark.slow(keep=1)
def test_a_password_is_plain_only_beside_etcd_3_4_and_never_in_the_archive(tmp_path):
    with mixed(REAL_3_4) as cluster:
        ours, second, third = cluster.members
        ours.stop()
        ours.flags.append(f"--archive-dir={tmp_path / 'archive'}")
        ours.start().logged("another member runs etcd")
        run(ours, "user", "add", "ann:set-through-ours")
        run(second, "user", "add", "bob:set-through-etcd")
        run(third, "user", "add", "root:secret")
        assert has_password(ours.data, b"set-through-ours")
        for each in (second, third):
            swap(each)
        lead(cluster, ours)
        third.stop()
        run(ours, "user", "add", "eve:set-without-etcd")
        run(ours, "put", "last", "key")
        assert not has_password(ours.data, b"set-without-etcd")
        wait_until_archived(ours, 2)
    assert b"ann" in archived_entries(tmp_path / "archive") and b"set-" not in archived_entries(tmp_path / "archive")
    with Cluster(size=1) as cluster:
        (server,) = cluster.members
        server.stop()
        restore(server, tmp_path / "archive")
        run(server.start(), "user", "grant-role", "root", "root")
        run(server, "auth", "enable")
        for name, password in (("ann", "set-through-ours"), ("bob", "set-through-etcd"), ("eve", "set-without-etcd")):
            assert token(server, name, password)
            assert outcome(token, server, name, "")[0] == "error"
