"""Why a request was slow: the log of the member that was asked names the stage that took the time.

`CallStageTests` makes every stage slow, these tests those that depend on a disk, on other members and on a client.
"""

import os
import signal
import threading
import time

import grpc
import pytest

from framework.members.clusters import Cluster
from framework.clients.frames import DATA, HEADERS, WINDOW_UPDATE, Connection, call, frame
from framework.faults.hanging_disks import shim
from framework.clients.rpc import Client, message
from framework.members.logs import find
from framework.members.servers import OURS, Server, eventually

__all__ = ["shim"]

SLOW = 1.2


def seconds(text):
    """Go's way to write a duration, below a minute."""
    for unit, factor in (("ns", 1e-9), ("µs", 1e-6), ("ms", 1e-3), ("s", 1)):
        if text.endswith(unit):
            return float(text.removesuffix(unit)) * factor
    raise ValueError(text)


STAGES = ["queue", "commit", "apply", "read-point", "read", "work", "send"]


def slow_stage(server, method):
    """The stage with most of the time, of the last slow call of that method."""
    line = eventually(
        lambda: [each for each in find(server, "request stats") if each["response type"].endswith(f"/{method}")])[-1]
    times = {name: seconds(line[name]) for name in STAGES if name in line}
    assert sum(times.values()) > 0.3
    slowest = max(times, key=times.get)
    assert times[slowest] > 0.8 * sum(times.values()), times
    return slowest


def put(server, **options):
    return Client(server.endpoint).kv("Put", message("PutRequest")(key=b"a", value=b"b"), **options)


@pytest.mark.timed
def test_a_slow_disk_shows_in_commit(shim, tmp_path):
    hangs = tmp_path / "hangs"
    with Server(OURS, environment={"LD_PRELOAD": str(shim), "HANG_WHILE": str(hangs)}) as server:
        put(server.start())
        hangs.touch()
        threading.Timer(SLOW, hangs.unlink).start()
        put(server)
        assert slow_stage(server, "Put") == "commit"


@pytest.mark.timed
def test_paused_followers_show_in_commit_and_read_point():
    with Cluster() as cluster:
        leader = cluster.leader()
        put(leader)
        followers = cluster.followers()
        for method, request, stage in (
            ("Put", message("PutRequest")(key=b"a"), "commit"),
            ("Range", message("RangeRequest")(key=b"a"), "read-point"),
        ):
            for each in followers:
                os.kill(each.process.pid, signal.SIGSTOP)
            try:
                with pytest.raises(grpc.RpcError):
                    leader.client().kv(method, request, timeout=SLOW / 2)
            finally:
                for each in followers:
                    os.kill(each.process.pid, signal.SIGCONT)
            assert slow_stage(leader, method) == stage
            leader = cluster.leader()
            followers = cluster.followers()


@pytest.mark.timed
def test_a_slow_reader_shows_in_send():
    value = b"v" * 1_000_000
    with Server(OURS) as server:
        Client(server.start().endpoint).kv("Put", message("PutRequest")(key=b"a", value=value))
        connection = Connection(server)
        connection.send(call(1, b"/etcdserverpb.KV/Range", message("RangeRequest")(key=b"a").SerializeToString()))
        frames = connection.frames()
        while next(frames)[0] != DATA:
            pass
        time.sleep(SLOW)
        for stream in (0, 1):
            connection.send(frame(WINDOW_UPDATE, 0, stream, (2 * len(value)).to_bytes(4, "big")))
        while next(frames)[0] != HEADERS:
            pass
        assert slow_stage(server, "Range") == "send"
