"""A member whose clients hold all its file descriptors, and one whose disk hangs."""

import contextlib
import socket
import subprocess
import urllib.request

import pytest

from framework.members.clusters import Cluster
from framework.members.servers import OURS, REAL, Server, eventually, free_ports

# With empty settings behind it, so that the connection is not closed as silent.
HTTP2_PREFACE = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + bytes([0, 0, 0, 4, 0, 0, 0, 0, 0])


@pytest.mark.parametrize("binary", [OURS, REAL], ids=["ours", "etcd"])
@pytest.mark.slow(keep=1)
def test_leaked_connections_of_a_client_keep_out_neither_peers_nor_probes(binary):
    cluster = Cluster(size=2, binary=binary)
    flooded, other = cluster.members
    metrics = f"http://127.0.0.1:{free_ports(1)[0]}"
    flooded.prefix = ["prlimit", "--nofile=256"]
    flooded.flags.append(f"--listen-metrics-urls={metrics}")
    with cluster, contextlib.ExitStack() as leaked:
        other.kill()
        for _ in range(200):
            leaked.enter_context(socket.create_connection(("127.0.0.1", flooded.client_port))).sendall(HTTP2_PREFACE)
        with pytest.raises(TimeoutError):
            flooded.get("/version", timeout=1)
        with urllib.request.urlopen(f"{metrics}/metrics", timeout=20) as page:
            assert b"etcd_server_has_leader" in page.read()
        assert other.start().etcdctl("put", "a", "b")[0] == 0


@contextlib.contextmanager
def hanging_disk(server):
    """No library can be preloaded into etcd, which makes its system calls itself."""
    delay = ["-e", "trace=fdatasync", "-e", "inject=fdatasync:delay_enter=60s", "-o", "/dev/null"]
    with subprocess.Popen(["strace", "-f", *delay, "-p", str(server.process.pid)], stderr=subprocess.PIPE) as tracer:
        try:
            assert b"attached" in tracer.stderr.readline()
            yield
        finally:
            tracer.kill()


@pytest.mark.parametrize("binary", [OURS, REAL], ids=["ours", "etcd"])
@pytest.mark.slow(keep=1)
def test_a_lone_member_is_not_ready_while_its_disk_hangs(binary):
    with Server(binary).start() as member:
        with hanging_disk(member):
            # A small write would be synced by the event loop, whose stall is noticed by itself.
            assert member.etcdctl("--command-timeout=3s", "put", "a", "b" * 50_000)[0] != 0
            if binary == OURS:
                eventually(lambda: "the disk of the WAL hangs" in member.get("/readyz")[1])
                assert [member.get(each)[0] for each in ("/readyz", "/health", "/livez")] == [503, 503, 200]
            else:
                with pytest.raises(TimeoutError):
                    member.get("/readyz", timeout=1)
        eventually(lambda: member.get("/readyz")[0] == 200)
