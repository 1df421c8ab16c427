"""Careless clients. `careless.py CASE ENDPOINT TOKEN KEYS` is one of them, in a process of its own.

TOKEN is empty without authentication. A case gets a store of KEYS keys. It ends with status 0 when it has got the
answers that it waits for.
"""

import base64
import concurrent.futures
import contextlib
import http.client
import itertools
import json
import queue
import socket
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Iterable, Iterator
from typing import Any

import grpc

from framework.clients.rpc import Client, message
from keyspace import END, PREFIX, key
from run import BENCHMARK

# The imports above have put the folder of the acceptance tests on the path.
# isort: split
from framework.clients.frames import DATA, END_HEADERS, HEADERS, PREFACE, SETTINGS, call, frame, request_headers

PATIENCE = 120
RANGE, PUT, TXN = message("RangeRequest"), message("PutRequest"), message("TxnRequest")


class Neighbour:
    """One user with several connections. Answers are not decoded, so that the client is not the slower side."""

    def __init__(self, endpoint: str, token: str, keys: int) -> None:
        self.endpoint = endpoint
        self.keys = keys
        self.metadata = [("token", token)] if token else []
        self.headers = [(name.encode(), value.encode()) for name, value in self.metadata]
        self.clients = [Client(endpoint, ("grpc.use_local_subchannel_pool", 1)) for _ in range(20)]
        self.turns = itertools.cycle(self.clients)

    def share(self, count: int) -> int:
        """`count` with a million keys, and less with fewer."""
        return max(2, count * self.keys // 1_000_000)

    def begin(self, method: str, request: bytes) -> Any:
        unary = next(self.turns).channel.unary_unary(f"/etcdserverpb.{method}", response_deserializer=len)
        return unary.future(request, timeout=PATIENCE, metadata=self.metadata)

    def ask(self, method: str, request: Any, times: int = 1) -> None:
        self.ask_all(method, [request.SerializeToString()] * times)

    def ask_all(self, method: str, requests: list[bytes]) -> None:
        """Makes the calls at once. Those that are told `too many requests` are made again."""
        while requests:
            failures = [each.exception() for each in [self.begin(method, request) for request in requests]]
            for failure in filter(None, failures):
                if "too many requests" not in failure.details():
                    raise failure
            requests = [request for request, failure in zip(requests, failures) if failure]

    def be_refused(self, method: str, request: Any) -> None:
        failure = self.begin(method, request.SerializeToString()).exception()
        assert failure.code() in (grpc.StatusCode.INVALID_ARGUMENT, grpc.StatusCode.RESOURCE_EXHAUSTED), failure

    def flood(self, pieces: Iterable[bytes]) -> None:
        """Sends on a connection of its own and reads nothing, until the server hangs up or stops reading."""
        host, port = self.endpoint.rsplit(":", 1)
        with socket.create_connection((host, int(port)), timeout=3) as link, contextlib.suppress(OSError):
            for piece in pieces:
                link.sendall(piece)
            time.sleep(2)

    def load(self, arguments: str) -> None:
        """Runs `benchmark`, which asks for more than Python can."""
        user = ["--user=neighbour:neighbour"] if self.metadata else []
        command = [BENCHMARK, *arguments.split(), "--endpoints", self.endpoint, "--quiet", *user]
        subprocess.run(command, check=True, stdout=subprocess.DEVNULL)

    def post(self, path: str, request: dict[str, Any], times: int) -> None:
        """Sends JSON on so many connections at once. Those that are told `too many requests` send it again."""
        body = json.dumps(request).encode()
        headers = {"Authorization": self.metadata[0][1]} if self.metadata else {}

        def send(_: int) -> None:
            with contextlib.closing(http.client.HTTPConnection(self.endpoint, timeout=PATIENCE)) as link:
                link.request("POST", path, body, headers)
                answer = link.getresponse()
                text = answer.read()
            if b"too many requests" in text:
                return send(0)
            assert answer.status == 200, text

        with concurrent.futures.ThreadPoolExecutor(times) as threads:
            list(threads.map(send, range(times)))

    def watch(self, count: int, **fields: Any) -> Iterator[bytes]:
        """Creates watches in one stream, and gives its answers, which nobody has to read."""
        request = message("WatchRequest")(create_request=message("WatchCreateRequest")(**fields)).SerializeToString()
        requests = itertools.chain(itertools.repeat(request, count), iter(queue.Queue[bytes]().get, None))
        stream = next(self.turns).channel.stream_stream("/etcdserverpb.Watch/Watch")
        answers: Iterator[bytes] = stream(requests, timeout=PATIENCE, metadata=self.metadata)
        return answers


def drain(answers: Iterable[bytes]) -> None:
    def read() -> None:
        try:
            for _ in answers:
                pass
        except grpc.RpcError:
            pass

    threading.Thread(target=read, daemon=True).start()


def take(answers: Iterator[bytes], count: int) -> None:
    for _ in range(count):
        next(answers)


def take_bytes(answers: Iterator[bytes], size: int) -> None:
    while size > 0:
        size -= len(next(answers))


def everything(**fields: Any) -> Any:
    return RANGE(key=PREFIX, range_end=END, **fields)


def covering(neighbour: Neighbour, count: int) -> Any:
    """A Txn of `count` ranges that cover the store."""
    cuts = [key(neighbour.keys * part // count) for part in range(count + 1)]
    ranges = (RANGE(key=low, range_end=high) for low, high in itertools.pairwise(cuts))
    return TXN(success=[{"request_range": each} for each in ranges])


def sort(neighbour: Neighbour) -> None:
    """one Range sorted by value, limit 10"""
    neighbour.ask("KV/Range", everything(limit=10, sort_target="VALUE", sort_order="DESCEND"))


def reading_txn(neighbour: Neighbour) -> None:
    """one read-only Txn of 128 ranges that cover the store"""
    neighbour.ask("KV/Txn", covering(neighbour, 128))


def writing_txn(neighbour: Neighbour) -> None:
    """one Txn of a Put and 127 ranges that cover the store"""
    request = covering(neighbour, 127)
    request.success.add(request_put={"key": b"careless"})
    neighbour.ask("KV/Txn", request)


def leaked_watches(neighbour: Neighbour) -> None:
    """100,000 leaked watches of one prefix, 20 Puts/s"""
    count = neighbour.share(100_000)
    answers = neighbour.watch(count, key=b"leaked/", range_end=b"leaked0")
    take(answers, count)
    for _ in range(100):
        neighbour.ask("KV/Put", PUT(key=b"leaked/key", value=bytes(256)))
        time.sleep(0.05)


def ending_watches(neighbour: Neighbour) -> None:
    """a client with 100,000 watches of one key ends"""
    count = neighbour.share(100_000)
    take(neighbour.watch(count, key=b"careless"), count)


def lists(neighbour: Neighbour) -> None:
    """32 keys-only lists at once"""
    neighbour.ask("KV/Range", everything(keys_only=True), times=32)


def first_pages(neighbour: Neighbour) -> None:
    """1,000 first pages of 500 at once"""
    neighbour.ask("KV/Range", everything(limit=500), times=1000)


def old_watches(neighbour: Neighbour) -> None:
    """1,000 watches from revision 1"""
    answers = neighbour.watch(1000, key=PREFIX, range_end=END, start_revision=1)
    take_bytes(answers, 256 * neighbour.keys)
    drain(answers)
    time.sleep(3)


def large_puts(neighbour: Neighbour) -> None:
    """2,000 Puts of 1 MiB at once"""
    neighbour.ask("KV/Put", PUT(key=b"careless", value=bytes(1 << 20)), neighbour.share(2000))


def small_puts(neighbour: Neighbour) -> None:
    """small Puts of 50,000 callers on 20 connections"""
    neighbour.load(f"put --conns 20 --clients {neighbour.share(50_000)} --total {neighbour.share(400_000)}")


def logins(neighbour: Neighbour) -> None:
    """200 Authenticate at once"""
    user = {"name": "careless", "password": "careless"}
    neighbour.ask("Auth/UserAdd", message("AuthUserAddRequest")(**user))
    neighbour.ask("Auth/Authenticate", message("AuthenticateRequest")(**user), neighbour.share(200))


def delete(neighbour: Neighbour) -> None:
    """one delete of everything under 8 watches with prev_kv"""
    watches = [neighbour.watch(1, key=PREFIX, range_end=END, prev_kv=True) for _ in range(8)]
    for answers in watches:
        take(answers, 1)
    with concurrent.futures.ThreadPoolExecutor(len(watches)) as threads:
        readers = [threads.submit(take_bytes, answers, 256 * neighbour.keys) for answers in watches]
        neighbour.ask("KV/DeleteRange", message("DeleteRangeRequest")(key=PREFIX, range_end=END))
        for each in readers:
            each.result()


def fill_lease(neighbour: Neighbour, lease: int) -> None:
    neighbour.ask("Lease/LeaseGrant", message("LeaseGrantRequest")(ID=lease, TTL=36_000))
    keys = (b"leased/%d/%d" % (lease, number) for number in range(neighbour.share(200_000)))
    puts = [{"request_put": {"key": each, "lease": lease}} for each in keys]
    batches = (TXN(success=puts[first:first + 100]) for first in range(0, len(puts), 100))
    neighbour.ask_all("KV/Txn", [each.SerializeToString() for each in batches])


def revoke(neighbour: Neighbour) -> None:
    """the revoke of a lease with 200,000 keys"""
    fill_lease(neighbour, 1)
    neighbour.ask("Lease/LeaseRevoke", message("LeaseRevokeRequest")(ID=1))


def lease_keys(neighbour: Neighbour) -> None:
    """100 lists of the 200,000 keys of a lease at once"""
    fill_lease(neighbour, 2)
    neighbour.ask("Lease/LeaseTimeToLive", message("LeaseTimeToLiveRequest")(ID=2, keys=True), times=100)


def lease_lists(neighbour: Neighbour) -> None:
    """100 lists of 100,000 leases at once"""
    def grant(ids: range) -> None:
        requests = (message("LeaseGrantRequest")(ID=each, TTL=36_000).SerializeToString() for each in ids)
        path = b"/etcdserverpb.Lease/LeaseGrant"
        calls = (call(2 * number + 1, path, each, *neighbour.headers) for number, each in enumerate(requests))
        neighbour.flood([PREFACE, frame(SETTINGS), b"".join(calls)])

    # Python's client would need a minute for the grants. Each of these ids takes six bytes of the list.
    ids = range(20_000, 20_000 + neighbour.share(100_000))
    while neighbour.begin("Lease/LeaseLeases", b"").result() < 6 * len(ids):
        with concurrent.futures.ThreadPoolExecutor(10) as threads:
            list(threads.map(grant, (ids[first::40] for first in range(40))))
    neighbour.ask("Lease/LeaseLeases", message("LeaseLeasesRequest")(), times=100)


def json_puts(neighbour: Neighbour) -> None:
    """500 Puts of 1 MiB in JSON at once"""
    value = base64.b64encode(bytes(1 << 20)).decode()
    neighbour.post("/v3/kv/put", {"key": "Y2FyZWxlc3M=", "value": value}, neighbour.share(500))


def nested_reads(neighbour: Neighbour) -> None:
    """20 Txns of 57,600 Gets in JSON at once"""
    request: dict[str, Any] = {"request_range": {"key": "aw=="}}
    for count in (40, 40, 36):
        request = {"request_txn": {"success": [request] * count}}
    neighbour.post("/v3/kv/txn", request["request_txn"], neighbour.share(20))


def nested_writes(neighbour: Neighbour) -> None:
    """100 Txns of 57,600 Gets and a Put at once"""
    request: dict[str, Any] = {"request_range": {"key": b"careless"}}
    for count in (40, 40, 36):
        request = {"request_txn": {"success": [request] * count}}
    put = {"request_put": {"key": b"careless"}}
    neighbour.ask("KV/Txn", TXN(success=[put, *request["request_txn"]["success"]]), neighbour.share(100))


def json_streams(neighbour: Neighbour) -> None:
    """50 streams in JSON with a message of 3 MB each at once"""
    neighbour.post("/v3/lease/keepalive", {"ID": 7, "unknown": [0] * 1_000_000}, neighbour.share(50))


def nested_ranges(neighbour: Neighbour) -> None:
    """a Txn of 64 x 64 Ranges of a value of 1 MB"""
    neighbour.ask("KV/Put", PUT(key=b"large", value=bytes(1_000_000)))
    inner = TXN(success=[{"request_range": {"key": b"large"}}] * 64)
    neighbour.be_refused("KV/Txn", TXN(success=[{"request_txn": inner}] * 64))


def overlaps(neighbour: Neighbour) -> None:
    """a Txn of 115,200 writes, of which the last overlaps"""
    keys = (number.to_bytes(3) for number in itertools.count())

    def nested(*counts: int) -> Any:
        if not counts:
            return {"request_delete_range": {"key": next(keys)}}
        return {"request_txn": {"success": [nested(*counts[1:]) for _ in range(counts[0])]}}

    request = TXN(success=[nested(40, 40) for _ in range(36)], failure=[nested(40, 40) for _ in range(36)])
    request.failure.add(request_put={"key": (115_199).to_bytes(3)})
    neighbour.be_refused("KV/Txn", request)


def grants(neighbour: Neighbour) -> None:
    """5,000 permissions granted at once"""
    neighbour.ask("Auth/RoleAdd", message("AuthRoleAddRequest")(name="careless"))
    grant = message("AuthRoleGrantPermissionRequest")
    requests = (grant(name="careless", perm={"key": key(number)}) for number in range(neighbour.share(5000)))
    neighbour.ask_all("Auth/RoleGrantPermission", [each.SerializeToString() for each in requests])


def unread_gets(neighbour: Neighbour) -> None:
    """20 connections with 500 Gets of 1 MB each, never read"""
    neighbour.ask("KV/Put", PUT(key=b"large", value=bytes(1_000_000)))
    get = RANGE(key=b"large").SerializeToString()
    calls = b"".join(call(2 * number + 1, b"/etcdserverpb.KV/Range", get, *neighbour.headers) for number in range(500))
    with concurrent.futures.ThreadPoolExecutor(20) as threads:
        list(threads.map(neighbour.flood, [[PREFACE, frame(SETTINGS), calls]] * 20))


def unread_renewals(neighbour: Neighbour) -> None:
    """keep-alives whose answers are never read"""
    headers = request_headers(b"/etcdserverpb.Lease/LeaseKeepAlive", *neighbour.headers)
    opening = [PREFACE, frame(SETTINGS), frame(HEADERS, END_HEADERS, 1, headers)]
    neighbour.flood([*opening, *[frame(DATA, 0, 1, b"\0\0\0\0\2\x08\7" * 2000)] * neighbour.share(5000)])


def unread_pongs(neighbour: Neighbour) -> None:
    """260 MB of WebSocket pings whose pongs are never read"""
    opening = (
        b"GET /v3/watch HTTP/1.1\r\nHost: localhost\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
        b"Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\nSec-WebSocket-Version: 13\r\n\r\n")
    neighbour.flood([opening, *[(b"\x89\xfd" + bytes(129)) * 1000] * neighbour.share(2000)])


def small_gets(neighbour: Neighbour) -> None:
    """Gets of 100,000 callers on 50 connections"""
    callers = neighbour.share(100_000)
    neighbour.load(f"range careless --conns {min(50, callers)} --clients {callers} --total {5 * callers}")


def short_lists(neighbour: Neighbour) -> None:
    """lists of 100 keys of 20,000 callers on 20 connections"""
    callers = neighbour.share(20_000)
    neighbour.load(f"range {key(0).decode()} {key(100).decode()} --conns 20 --clients {callers} --total {3 * callers}")


def middling_puts(neighbour: Neighbour) -> None:
    """Puts of 10 kB of 20,000 callers on 200 connections"""
    callers = neighbour.share(20_000)
    neighbour.load(f"put --conns {min(200, callers)} --clients {callers} --total {2 * callers} --val-size 10000")


def full_txns(neighbour: Neighbour) -> None:
    """5,000 Txns of 128 small Puts at once"""
    puts = [{"request_put": {"key": b"%d" % number}} for number in range(128)]
    neighbour.ask("KV/Txn", TXN(success=puts), neighbour.share(5000))


def names(case: str) -> list[str]:
    """What a member may call the neighbour. Until a token is checked, a connection has only its address."""
    if case in ("logins", "overlaps", "unread_renewals", "unread_pongs", "json_puts", "nested_reads", "json_streams"):
        return ["neighbour", "careless", "127.0.0.1"]
    return ["neighbour"]


# In the order in which they can share one store.
CASES: dict[str, Callable[[Neighbour], None]] = {
    case.__name__: case
    for case in (
        sort, reading_txn, writing_txn, lists, first_pages, old_watches, leaked_watches, ending_watches, logins,
        small_gets, short_lists, nested_ranges, nested_reads, nested_writes, json_streams, overlaps, unread_gets,
        unread_renewals, unread_pongs, grants, revoke, lease_keys, delete, small_puts, full_txns, middling_puts,
        large_puts, json_puts, lease_lists)
}

if __name__ == "__main__":
    CASES[sys.argv[1]](Neighbour(sys.argv[2], sys.argv[3], int(sys.argv[4])))
