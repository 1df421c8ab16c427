"""The resident size of a member stays within the formula of docs/operating/sizing.md, whatever waits in it.

MEMORY_SEED chooses the calls, and MEMORY_ROUNDS their number (4).
"""

import contextlib
import json
import os
import random
import socket

import pytest
from google.protobuf import json_format

from framework.clients.flood import Flood, peak_under
from framework.clients.rpc import Client, message
from framework.faults.hanging_disks import shim
from framework.members.clusters import Cluster
from framework.members.servers import OURS, Server

__all__ = ["shim"]

MIB = 1 << 20
BUDGET = 16 * MIB
SEED, ROUNDS = int(os.environ.get("MEMORY_SEED", "1")), int(os.environ.get("MEMORY_ROUNDS", "4"))
LARGE = b"x" * 1_000_000
GET, PUT = {"request_range": {"key": b"k"}}, {"request_put": {"key": b"w"}}
LOCAL_GET = {"request_range": {"key": b"k", "serializable": True}}


def nested(operation):
    for _ in range(60):
        operation = {"request_txn": {"success": [operation]}}
    return operation


def kv(method, **fields):
    return f"etcdserverpb.KV/{method}", f"kv/{method.lower()}", message(f"{method}Request")(**fields)


# The method, its path as JSON, and the request. Those that write have "write" in their names.
CALLS = {
    "small Get": kv("Range", key=b"k"),
    "large Get": kv("Range", key=b"k", range_end=LARGE),
    "Get of 15 kB": kv("Range", key=b"k", range_end=LARGE[:15_000], serializable=True),
    "RangeStream": ("etcdserverpb.KV/RangeStream", None, message("RangeRequest")(key=b"k", range_end=b"l")),
    "128 Gets": kv("Txn", success=[GET] * 128),
    "128 serializable Gets": kv("Txn", success=[LOCAL_GET] * 128),
    "large comparison": kv("Txn", compare=[{"key": b"k", "target": "VALUE", "value": LARGE}], failure=[GET]),
    "3000 nested Gets": kv("Txn", success=[{"request_txn": {"success": [GET] * 60}}] * 50),
    "small write": kv("Put", key=b"w"),
    "large write": kv("Put", key=b"w", value=LARGE),
    "write with 127 Gets": kv("Txn", success=[PUT] + [GET] * 127),
    "nested write": kv("Txn", success=[nested(PUT), GET]),
    "write that deletes": kv("DeleteRange", key=b"w", range_end=LARGE, prev_kv=True),
    "write by Campaign": (
        "v3electionpb.Election/Campaign", "election/campaign", message("CampaignRequest")(name=b"e", value=LARGE)),
    "Leader": ("v3electionpb.Election/Leader", "election/leader", message("LeaderRequest")(name=LARGE)),
    "write by Lock": ("v3lockpb.Lock/Lock", "lock/lock", message("LockRequest")(name=b"l")),
    "write of a lease": ("etcdserverpb.Lease/LeaseGrant", "lease/grant", message("LeaseGrantRequest")(TTL=600)),
    "leases": ("etcdserverpb.Lease/LeaseLeases", "lease/leases", message("LeaseLeasesRequest")()),
    "login": (
        "etcdserverpb.Auth/Authenticate", "auth/authenticate",
        message("AuthenticateRequest")(name="u", password=LARGE.decode())),
    "Watch": (
        "etcdserverpb.Watch/Watch", "watch",
        message("WatchRequest")(create_request={"key": b"k", "start_revision": 1})),
    "Status": ("etcdserverpb.Maintenance/Status", "maintenance/status", message("StatusRequest")()),
}
STATES = ["sound", "no leader", "slow disk"]
# The number of connections, and of calls on each.
WAYS = {"one connection": (1, 50_000), "20 connections": (20, 2500), "JSON": (100, 1)}


def allowed_growth(name, connections, calls):
    """The terms of the formula that are not there at rest. Those for writes are left out unless the calls write."""
    return 3 * BUDGET + connections * 2 * MIB + calls * 3 * 1024 + ("write" in name) * 128 * MIB


class Post:
    """One request of HTTP/1.1, with the methods of a `Flood`."""

    begun = 1

    def __init__(self, server, path, body):
        self.socket = socket.create_connection(("127.0.0.1", server.client_port))
        self.socket.setblocking(False)
        head = f"POST /v3/{path} HTTP/1.1\r\nHost: localhost\r\nContent-Length: {len(body)}\r\n\r\n"
        self.rest = memoryview(head.encode() + body)
        self.close = self.socket.close

    def step(self):
        try:
            count = self.socket.send(self.rest) if self.rest else 0
        except BlockingIOError:
            return 0
        self.rest = self.rest[count:]
        return count


@contextlib.contextmanager
def member_in(state, library, folder):
    flag, hangs = f"--max-inflight-bytes={BUDGET}", folder / "hangs"
    with contextlib.ExitStack() as stack:
        if state == "no leader":
            cluster = stack.enter_context(Cluster(flag, size=2))
            member = cluster.followers()[0]
        else:
            environment = {"LD_PRELOAD": str(library), "HANG_WHILE": str(hangs)}
            member = stack.enter_context(Server(OURS, flag, environment=environment)).start()
        with contextlib.closing(Client(member.endpoint)) as client:
            client.kv("Put", message("PutRequest")(key=b"k", value=bytes(30_000)))
        if state == "no leader":
            cluster.leader().kill()
        if state == "slow disk":
            hangs.touch()
        yield member


def drawn():
    chance = random.Random(SEED)
    return [(chance.choice(list(CALLS)), chance.choice(list(WAYS)), chance.choice(STATES)) for _ in range(ROUNDS)]


@pytest.mark.parametrize(("name", "way", "state"), [
    ("128 Gets", "one connection", "sound"), ("large comparison", "one connection", "no leader"),
    ("Leader", "one connection", "no leader"), *drawn()])
@pytest.mark.slow(keep=1)
def test_calls_that_nobody_reads_keep_the_member_within_the_formula(name, way, state, shim, tmp_path):
    (method, path, request), (connections, count) = CALLS[name], WAYS[way]
    with member_in(state, shim, tmp_path) as member, contextlib.ExitStack() as stack:
        before = member.memory()[0]
        if way == "JSON" and path:
            body = json.dumps(json_format.MessageToDict(request, preserving_proto_field_name=True)).encode()
            floods = [Post(member, path, body) for _ in range(connections)]
        else:
            floods = [Flood(member, f"/{method}", request.SerializeToString(), count) for _ in range(connections)]
        for each in floods:
            stack.callback(each.close)
        growth = peak_under(member, floods, seconds=4) - before
        calls = sum(each.begun for each in floods)
        allowed = allowed_growth(name, connections, calls)
        print(f"{name}, {way}, {state}: {calls} calls, {growth // MIB} of {allowed // MIB} MiB")
        assert member.process.poll() is None
        assert growth <= allowed
