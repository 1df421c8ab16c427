"""A lock has one holder, and a client that goes on reading is served to its end, whatever else waits."""

import concurrent.futures
import contextlib
import os
import pathlib
import queue
import re
import threading
import time

import pytest

from framework.clients.flood import Flood
from framework.clients.frames import DATA, RST_STREAM, Connection, call
from framework.clients.large_responses import ALL, delete, json_messages
from framework.clients.rpc import Client, message, outcome
from framework.clients.windows import MIB, SMALL_WINDOWS, ask, fill, open_windows
from framework.faults.pauses import paused
from framework.faults.small_disks import on_small_disk
from framework.members.clusters import Cluster
from framework.members.memory import held_bytes
from framework.members.proxies import Proxy
from framework.members.servers import OURS, REAL, Server, eventually

PUT, RANGE, TXN = message("PutRequest"), message("RangeRequest"), message("TxnRequest")
BOTH = pytest.mark.parametrize("binary", [OURS, REAL], ids=["ours", "etcd"])
SMALL_BUDGET = f"--max-inflight-bytes={8 * MIB}"


def connect(stack, endpoint, *options):
    return stack.enter_context(contextlib.closing(Client(endpoint, ("grpc.use_local_subchannel_pool", 1), *options)))


@BOTH
@pytest.mark.slow(keep=1)
def test_a_lock_that_is_asked_for_again_after_its_deadline_has_one_holder(binary):
    with Cluster("--election-timeout=3000", binary=binary) as cluster, contextlib.ExitStack() as stack:
        followers = cluster.followers()
        client = connect(stack, cluster.leader().endpoint)
        for lease in (1, 2):
            client.lease("LeaseGrant", message("LeaseGrantRequest")(ID=lease, TTL=600))
        for path in ("/v3lockpb.Lock/Lock", "/v3electionpb.Election/Campaign"):
            take = client.channel.unary_unary(path)
            own, rival = (message("LockRequest")(name=path.encode(), lease=each).SerializeToString() for each in (1, 2))
            with paused(*followers):
                assert outcome(take, own, timeout=0.2)[0] == "error"
                again = take.future(own, timeout=30)
                assert outcome(client.kv, "Put", PUT(key=b"later"), timeout=0.2)[0] == "error"
            again.result()
            client.kv("Put", PUT(key=b"after the clean-up"))
            assert client.kv("Range", RANGE(key=path.encode() + b"/1")).count == 1
            assert outcome(take, rival, timeout=0.5)[0] == "error"


def range_stream(client):
    method = client.channel.unary_stream(
        "/etcdserverpb.KV/RangeStream", response_deserializer=message("RangeStreamResponse").FromString)
    return method(RANGE(**ALL).SerializeToString(), timeout=120)


@pytest.mark.parametrize(
    ("binary", "flags", "workers"), [(OURS, [], 90), (OURS, [SMALL_BUDGET], 30), (REAL, [], 90)],
    ids=["ours", "small budget", "etcd"])
def test_workers_that_make_a_get_for_each_chunk_of_their_range_streams_finish(binary, flags, workers):
    def work(stream):
        keys = []
        for chunk in stream:
            keys += [pair.key for pair in chunk.range_response.kvs]
            assert client.kv("Range", RANGE(key=keys[-1]), timeout=30).count == 1
        return keys

    with Server(binary, "--unsafe-no-fsync", *flags) as server, contextlib.ExitStack() as stack:
        fill(server.start(), 80, 20_000)
        if binary == REAL and re.search(r'"etcdserver":"3\.[456]\.', server.get("/version")[1]):
            pytest.skip("RangeStream needs etcd 3.7 in JUDGE_ETCD or MORE_JUDGES")
        client = connect(stack, server.endpoint, SMALL_WINDOWS)
        streams = [range_stream(client) for _ in range(workers)]
        # One thread stands for all: while it works on a stream, the others are not read.
        assert all(work(stream) == [b"k%02d" % number for number in range(80)] for stream in reversed(streams))


def test_range_streams_that_a_client_of_the_proxy_does_not_read_hold_up_no_other_client():
    with Server(OURS, "--unsafe-no-fsync", SMALL_BUDGET) as server, contextlib.ExitStack() as stack:
        fill(server.start(), 60, 100_000)
        proxy = stack.enter_context(Proxy(server.endpoint))
        careless = connect(stack, proxy.address, SMALL_WINDOWS)
        streams = [range_stream(careless) for _ in range(25)]
        for each in streams:
            assert next(each).range_response.kvs
        assert connect(stack, proxy.address).kv("Range", RANGE(key=b"k00")).count == 1


def watch(client, **request):
    requests = iter([message("WatchRequest")(create_request=request)])
    return client.stream("etcdserverpb.Watch", "Watch", requests, "WatchRequest", "WatchResponse", timeout=30)


def observe(client, name):
    method = client.channel.unary_stream(
        "/v3electionpb.Election/Observe", response_deserializer=message("LeaderResponse").FromString)
    return method(message("LeaderRequest")(name=name).SerializeToString(), timeout=30)


def back_up(client):
    return client.channel.unary_stream("/etcdserverpb.Maintenance/Snapshot")(b"", timeout=30)


UNREAD = {
    "watches": lambda client: watch(client, **ALL, start_revision=1),
    "observers": lambda client: observe(client, b"large"),
    "backups": back_up,
}


@contextlib.contextmanager
def beside_unread(kind):
    """Gives a client whose unread streams fill the budget, and checks that they can be read afterwards."""
    budget = f"--max-inflight-bytes={2 * MIB}"
    with Server(OURS, "--unsafe-no-fsync", budget) as server, contextlib.ExitStack() as stack:
        fill(server.start(), 3, 1_000_000)
        client = connect(stack, server.endpoint, SMALL_WINDOWS)
        client.kv("Put", PUT(key=b"large/1", value=bytes(1_400_000)))
        # Backups are written one after the other, which takes time.
        streams = [UNREAD[kind](client) for _ in range(4 if kind == "backups" else 20)]
        eventually(lambda: held_bytes(server) > MIB)
        yield client
        assert held_bytes(server) < 6 * MIB
        with concurrent.futures.ThreadPoolExecutor(len(streams)) as pool:
            assert all(pool.map(lambda each: next(each) and each.cancel(), streams))


@pytest.mark.parametrize("kind", UNREAD)
def test_unread_streams_hold_up_no_get_of_their_connection(kind):
    with beside_unread(kind) as client:
        for _ in range(3):
            assert client.kv("Range", RANGE(key=b"k00")).count == 1


@pytest.mark.parametrize("kind", UNREAD)
def test_unread_streams_hold_up_no_event_whether_it_fits_the_window_of_its_stream_or_not(kind):
    with beside_unread(kind) as client:
        watcher, observer = watch(client, key=b"e/1"), observe(client, b"e")
        assert next(watcher).created
        for size in (2_000, 40_000, 41_000, 70_000, 1_000_000, 2_000):
            value = os.urandom(size)
            client.kv("Put", PUT(key=b"e/1", value=value))
            assert next(watcher).events[0].kv.value == next(observer).kv.value == value
        assert len(next(observe(client, b"large")).kv.value) == 1_400_000


def test_small_events_pass_the_unread_small_events_of_their_connection():
    with Server(OURS, "--unsafe-no-fsync", f"--max-inflight-bytes={MIB}") as server, contextlib.ExitStack() as stack:
        client = connect(stack, server.start().endpoint, SMALL_WINDOWS)
        watcher, *_unread = (watch(client, key=b"k") for _ in range(200))
        assert next(watcher).created
        for _ in range(20):
            value = os.urandom(20_000)
            client.kv("Put", PUT(key=b"k", value=value))
            assert next(watcher).events[0].kv.value == value
        assert eventually(lambda: held_bytes(server)) < 4 * MIB


def test_unread_watch_streams_hold_up_no_backup_of_their_connection():
    with beside_unread("watches") as client:
        backups = [back_up(client) for _ in range(3)]
        with concurrent.futures.ThreadPoolExecutor(3) as pool:
            assert all(pool.map(lambda each: sum(map(len, each)) > 4_000_000, backups))


@BOTH
def test_slow_uploads_hold_up_no_write_of_another_connection(binary):
    with Server(binary, "--unsafe-no-fsync") as server, contextlib.ExitStack() as stack:
        server.start()
        request = PUT(key=b"slow", value=bytes(1_000_000)).SerializeToString()
        # Whichever event loop the other client gets, it has a slow one.
        floods = [Flood(server, "/etcdserverpb.KV/Put", request, 0) for _ in range(4)]
        for each in floods:
            stack.callback(each.close)
            each.begin_all(40)
        client = connect(stack, server.endpoint)
        pool = stack.enter_context(concurrent.futures.ThreadPoolExecutor())
        puts = pool.submit(lambda: [client.kv("Put", PUT(key=b"k", value=bytes(size))) for size in (30_000, 500_000)])
        while not puts.done():
            for each in floods:
                each.step(bytes_max=1)
            time.sleep(0.1)
        assert len(puts.result()) == 2


@pytest.mark.parametrize("binary", [OURS, pytest.param(REAL, marks=pytest.mark.release)], ids=["ours", "etcd"])
def test_read_only_txns_of_15_kb_that_are_read_as_they_come_are_all_answered(binary):
    flags = [f"--max-inflight-bytes={MIB}"] if binary == OURS else []
    with Server(binary, "--unsafe-no-fsync", *flags) as server, contextlib.ExitStack() as stack:
        fill(server.start(), 1, 30_000)
        request = TXN(success=[{"request_range": {"key": b"k00", "range_end": b"l" * 15_000}}]).SerializeToString()
        flood = stack.enter_context(contextlib.closing(Flood(server, "/etcdserverpb.KV/Txn", request, 5000)))
        # The client falls behind first, as any does that sends faster than the responses come.
        idle_since = time.monotonic()
        while time.monotonic() < idle_since + 0.5:
            idle_since = time.monotonic() if flood.step() else idle_since
        flood.open_windows()
        eventually(lambda: [flood.step() for _ in range(20)] and flood.ended == 5000, 120)
        assert flood.received > 5000 * 30_000


@BOTH
def test_watchers_of_one_stream_that_is_read_get_a_large_deletion_that_is_compacted_at_once(binary):
    with Server(binary, "--unsafe-no-fsync") as server, contextlib.ExitStack() as stack:
        client, requests = connect(stack, server.start().endpoint), queue.SimpleQueue()
        for first in range(0, 5000, 125):
            client.kv("Txn", TXN(success=[{"request_put": {"key": b"k%099d" % (first + n)}} for n in range(125)]))
        stack.callback(requests.put, None)
        stream = connect(stack, server.endpoint, SMALL_WINDOWS).stream(
            "etcdserverpb.Watch", "Watch", iter(requests.get, None), "WatchRequest", "WatchResponse", timeout=60)
        for _ in range(4):
            requests.put(message("WatchRequest")(create_request=ALL))
            assert next(stream).created
        client.compact(delete(server, **ALL))
        assert [len(next(stream).events) for _ in range(4)] == [5000] * 4


def grpc_bytes(server, path, request, is_hurried):
    """As `json_messages`, but it has opened its windows, so that the socket's buffer fills."""
    with contextlib.closing(Connection(server)) as connection:
        open_windows(connection)
        connection.send(call(1, path, request.SerializeToString()))
        received = 0
        for kind, _, _, payload in connection.frames():
            assert kind != RST_STREAM
            received += len(payload) if kind == DATA else 0
            if received > 12_000_000:
                return
            if received > 1000:
                yield
            is_hurried.wait(len(payload) / 300e3)


def json_bytes(server, path, request, is_hurried):
    for each in json_messages(server, path, request, is_hurried):
        is_hurried.wait(0.14)
        yield each


@pytest.mark.timed
@pytest.mark.skipif(os.geteuid() != 0, reason="a small file system needs root")
@BOTH
def test_slow_readers_outlast_a_physical_compaction_on_a_disk_without_room_for_their_responses(tmp_path, binary):
    def read(pieces):
        next(pieces)
        have_begun.wait(30)
        return list(pieces)[-1]

    have_begun, is_hurried = threading.Barrier(4), threading.Event()
    with on_small_disk(tmp_path, 400, binary=binary) as server, concurrent.futures.ThreadPoolExecutor() as pool:
        fill(server.start(), 12, 1_000_000)
        revision = delete(server, **ALL)
        watch = message("WatchRequest")(create_request={**ALL, "prev_kv": True, "start_revision": revision - 1})
        readers = [pool.submit(read, each) for each in (
            grpc_bytes(server, b"/etcdserverpb.KV/Range", RANGE(**ALL, revision=revision - 2), is_hurried),
            grpc_bytes(server, b"/etcdserverpb.Watch/Watch", watch, is_hurried),
            json_bytes(server, "/v3/kv/range", {"key": "aw==", "range_end": "bA==", "revision": revision - 2},
                       is_hurried))]
        have_begun.wait(30)
        # It may wait for the readers. They must not be taken for stalled meanwhile, which would happen after 2 s.
        server.etcdctl("compaction", "--physical", str(revision), "--command-timeout=5s")
        is_hurried.set()
        assert len([each.result() for each in readers][2]["kvs"]) == 12


def has_event_loops(server):
    try:
        threads = pathlib.Path(f"/proc/{server.process.pid}/task").iterdir()
        return any((each / "comm").read_text().startswith("loop-") for each in threads)
    except OSError:
        return server.process.poll() is None


@pytest.mark.timed
def test_clients_that_do_not_read_do_not_delay_a_stop():
    with Server(OURS, "--unsafe-no-fsync", SMALL_BUDGET) as server, contextlib.ExitStack() as stack:
        fill(server.start(), 20, 1_000_000)
        for _ in range(11):
            with contextlib.closing(Flood(server, "/etcdserverpb.Lease/LeaseGrant", b"\x08\x7f", 100)) as grants:
                eventually(lambda grants=grants: not grants.step() and grants.ended == 100)
        for method in (b"Range", b"RangeStream"):
            connection = stack.enter_context(ask(server, method, RANGE(**ALL), 200))
            connection.send(call(401, b"/etcdserverpb.Lease/LeaseLeases", b""))
        for path in (b"Maintenance/Snapshot", b"Lease/LeaseLeases"):
            connection = stack.enter_context(contextlib.closing(Connection(server)))
            connection.send(b"".join(call(stream, b"/etcdserverpb." + path, b"") for stream in range(1, 40, 2)))
        eventually(lambda: held_bytes(server) > 2 * MIB)
        server.process.terminate()
        # What follows the event loops depends on the disk.
        eventually(lambda: not has_event_loops(server), 4)
