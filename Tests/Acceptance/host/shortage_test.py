"""A member whose clients hold all its file descriptors, and one whose disk hangs."""

import contextlib
import socket
import urllib.request

import pytest

from framework.clusters import Cluster
from framework.hanging_disks import HangingCluster, shim
from framework.servers import OURS, REAL, eventually, free_ports

__all__ = ["shim"]

# With empty settings behind it, so that the connection is not closed as silent.
HTTP2_PREFACE = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + bytes([0, 0, 0, 4, 0, 0, 0, 0, 0])


@pytest.mark.parametrize("binary", [OURS, REAL], ids=["ours", "etcd"])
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


def test_a_lone_member_is_not_ready_while_its_disk_hangs(shim):
    with HangingCluster(shim, size=1) as cluster:
        (member,) = cluster.members
        cluster.hang(member)
        # A small write would be synced by the event loop, whose stall is noticed by itself.
        assert member.etcdctl("--command-timeout=3s", "put", "a", "b" * 50_000)[0] != 0
        eventually(lambda: "the disk of the WAL hangs" in member.get("/readyz")[1])
        assert [member.get(each)[0] for each in ("/readyz", "/health", "/livez")] == [503, 503, 200]
        cluster.release(member)
        eventually(lambda: member.get("/readyz")[0] == 200)
