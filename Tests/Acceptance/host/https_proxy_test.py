"""`etcdctl` beside etcd's, with a member that is reached only through HTTPS_PROXY."""

import base64
import contextlib
import http.server
import select
import socket
import subprocess
import threading

import pytest

from framework.commands.tools import PROGRAMS
from framework.members.clusters import in_own_network
from framework.members.servers import ETCDCTL, OURS, Server
from framework.security.certificates import LOCAL, SecureServer, make

# The host of the endpoint, NO_PROXY, and whether the proxy is used.
CASES = [
    ("db.shop.test", "hop.test, .db.shop.test,db.shop.test:1,10.0.0.0/8", True),
    ("db.shop.test", "a, SHOP.test", False),
    ("db.shop.test", "*.shop.test", False), ("db.shop.test", "db.shop.test:2379", False), ("db.shop.test", "*", False),
    ("10.1.2.3", "10.1.4.0/22,10.1.2.30,::/0", True), ("10.1.2.3", "10.1.0.0/22", False),
    ("10.1.2.3", "10.1.2.3", False),
    ("[fd00::1]", "fd01::/16", True), ("[fd00::1]", "fd00:0::1", False),
    ("localhost", "", False), ("127.0.0.9", "", False),
]


@contextlib.contextmanager
def proxy_to(server, port=0):
    """Yields the URL of a proxy that wants a password, and leads every tunnel to that server."""
    class Tunnel(http.server.BaseHTTPRequestHandler):
        def do_CONNECT(self):
            if self.headers["Proxy-Authorization"] != "Basic " + base64.b64encode(b"bob:p@ss").decode():
                self.send_error(407)
                return
            with socket.create_connection(("127.0.0.1", server.client_port)) as member, contextlib.suppress(OSError):
                self.wfile.write(b"HTTP/1.1 200 Connection established\r\n\r\n")
                across = {member: self.connection, self.connection: member}
                while piece := (source := select.select(across, [], [])[0][0]).recv(65536):
                    across[source].sendall(piece)

    with http.server.ThreadingHTTPServer(("127.0.0.1", port), Tunnel) as proxy:
        threading.Thread(target=proxy.serve_forever, args=[0.01], daemon=True).start()
        yield f"http://bob:p%40ss@127.0.0.1:{proxy.server_port}"
        proxy.shutdown()


def run(*command, **variables):
    return subprocess.run(command, env=variables, capture_output=True, text=True, timeout=60, check=False)


@in_own_network
@pytest.mark.slow
def test_the_same_endpoints_go_through_the_proxy_as_with_etcd():
    with Server(OURS).start() as server, proxy_to(server) as url:
        for host, exempt, is_proxied in CASES:
            words = [f"--endpoints={host}:2379", f"--command-timeout={30 if is_proxied else 0.2}s", "put", "a", "b"]
            for tool in (ETCDCTL, PROGRAMS / "etcdctl"):
                done = run(tool, *words, HTTPS_PROXY=url, no_proxy=exempt)
                assert (done.stdout == "OK\n") == is_proxied, (exempt, done)


@in_own_network
def test_calls_and_pages_have_tls_inside_the_tunnel_and_a_refusal_names_the_proxy(tmp_path):
    authority = make(tmp_path, "authority")
    server = SecureServer(authority, make(tmp_path, "member", authority, LOCAL + ",DNS:db.test"))
    etcdctl = [PROGRAMS / "etcdctl", "--endpoints=https://db.test:2379", *server.credentials]
    server.flags.append("--advertise-client-urls=https://db.test:2379")
    with server.start(), proxy_to(server) as url:
        assert run(*etcdctl, "put", "a", "b", https_proxy=url.removeprefix("http://")).stdout == "OK\n"
        report = run(*etcdctl, "doctor", "-wjson", HTTPS_PROXY=url).stdout
        assert '"conclusive":true' in report and "about disks" not in report
        errors = run(*etcdctl, "get", "a", "--command-timeout=2s", HTTPS_PROXY=url.replace("p%40ss", "hunter2")).stderr
        assert "of HTTPS_PROXY answers HTTP/1.0 407" in errors and "hunter2" not in errors


@in_own_network
def test_a_proxy_without_a_port_is_at_443_as_with_etcd():
    with Server(OURS).start() as server, proxy_to(server, 443) as url:
        for tool in (ETCDCTL, PROGRAMS / "etcdctl"):
            done = run(tool, "--endpoints=10.1.2.3:2379", "put", "a", "b", HTTPS_PROXY=url.removesuffix(":443"))
            assert done.stdout == "OK\n", done
