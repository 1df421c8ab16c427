"""Our own clients while certificates, users and the connections of a proxy come and go."""

import concurrent.futures
import contextlib
import os
import socket
import subprocess

import pytest

from framework.clients.programs import programs
from framework.clients.rpc import Client, message, revision
from framework.commands import tools
from framework.faults.relays import run
from framework.host.libraries import preloading
from framework.members.proxies import Proxy
from framework.members.servers import OURS, REAL, Server, eventually, free_ports
from framework.security.certificates import LOCAL, SecureServer, flags, make

__all__ = ["programs"]

NGINX = """daemon off; master_process off; pid nginx.pid; events {{}}
http {{
    access_log off;
    server {{ listen 127.0.0.1:{port} http2; keepalive_requests 50; location / {{ grpc_pass {endpoint}; }} }}
}}"""


def listens(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


def test_writes_that_nginx_refuses_with_goaway_are_repeated_and_run_once(programs, tmp_path):
    with Server(OURS) as server:
        port = free_ports(1)[0]
        (tmp_path / "nginx.conf").write_text(NGINX.format(port=port, endpoint=server.start().endpoint))
        programs.processes.append(subprocess.Popen(["nginx", "-p", tmp_path, "-c", "nginx.conf", "-e", "stderr"]))
        eventually(lambda: listens(port))
        assert programs.start("swift-client", f"127.0.0.1:{port}", "put", "1000").wait(60) == 0
        assert revision(server) == 1001


def test_the_next_connection_uses_renewed_certificates(programs, tmp_path):
    def issue():
        authority = make(tmp_path, "ca")
        own, pair = (make(tmp_path, name, authority, LOCAL, subject="/O=test") for name in ("server", "client"))
        return authority, own, pair

    authority, own, pair = issue()
    with SecureServer(authority, own, pair=pair) as server:
        url = f"https://{server.start().endpoint}"
        with Proxy(url, *flags(authority, pair)) as proxy:
            programs.start("etcdctl", "--endpoints", url, *flags(authority, pair), "watch", "key", "--rev=1")
            run(server, "put", "key", "old")
            programs.expect("old")
            issue()
            server.stop()
            run(server.start(), "put", "key", "new")
            programs.expect("new")
            assert proxy.etcdctl("get", "key")[:2] == (0, "key\nnew\n")


@pytest.mark.slow(keep=1)
@pytest.mark.parametrize("binary", [OURS, REAL], ids=["ours", "etcd"])
def test_the_user_of_a_certificate_writes_while_users_are_added_and_deleted(binary, tmp_path):
    authority = make(tmp_path, "ca")
    own, pair = (make(tmp_path, name, authority, LOCAL) for name in ("server", "root"))
    with SecureServer(authority, own, pair=pair, binary=binary) as server:
        server.start()
        for command in ("role add root", "user add root --no-password", "user grant-role root root", "auth enable"):
            run(server, *command.split())
        put = ["etcdctl", "--endpoints", f"https://{server.endpoint}", *server.credentials, "put", "key", "value"]
        add = message("AuthUserAddRequest")(name="guest", options={"no_password": True})
        delete = message("AuthUserDeleteRequest")(name="guest")
        client = Client(server.endpoint, credentials=server.channel_credentials)
        with contextlib.closing(client), concurrent.futures.ThreadPoolExecutor() as pool:
            results = pool.submit(lambda: {tools.run(*put) for _ in range(20)})
            while not results.done():
                client.unary("etcdserverpb.Auth", "UserAdd", add, "AuthUserAddResponse")
                client.unary("etcdserverpb.Auth", "UserDelete", delete, "AuthUserDeleteResponse")
        assert results.result() == {(0, "OK\n", "")}


@pytest.mark.parametrize("line", [
    "etcdctl --endpoints URL put key value", "benchmark put --total 1 --endpoints URL", "swift-client URL put 20"])
def test_exit_leaves_openssl_to_the_threads_that_still_run(line, tmp_path):
    authority = make(tmp_path, "ca")
    environment = preloading({**os.environ, "SSL_CERT_FILE": str(authority[0])}, "openssl_at_exit", "-lcrypto")
    with SecureServer(authority, make(tmp_path, "server", authority, LOCAL)) as server:
        program, *arguments = line.replace("URL", f"https://{server.start().endpoint}").split()
        done = subprocess.run(
            [tools.PROGRAMS / program, *arguments], env=environment, capture_output=True, text=True, timeout=60,
            check=True)
    assert done.stderr.endswith("OpenSSL works\n")
