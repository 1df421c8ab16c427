"""Watchers that come and go: what they see from their first revision on, and whom a write wakes."""

import collections
import contextlib
import os
import queue
import threading
import time

import grpc
import pytest

from framework.members.clusters import Cluster
from framework.clients.frames import (
    DATA, END_HEADERS, END_STREAM, HEADERS, WINDOW_UPDATE, Connection, frame, request_headers)
from framework.clients.rpc import Client, message
from framework.members.servers import OURS, QUICK, REAL, Server

PREFIX, END = b"w/", b"w0"
OWN_CONNECTION = ("grpc.use_local_subchannel_pool", 1)


@pytest.fixture
def server():
    with Server(OURS) as server:
        yield server.start()


def put(client, number):
    return client.kv("Put", message("PutRequest")(key=PREFIX + b"%d" % (number % 10), value=b"v")).header.revision


def revisions(client, seconds):
    """A watch from now on, for so long: the revision its creation named, and those of its events."""
    over = threading.Event()

    def requests():
        create = message("WatchCreateRequest")(key=PREFIX, range_end=END)
        yield message("WatchRequest")(create_request=create)
        over.wait()

    stream = client.stream("etcdserverpb.Watch", "Watch", requests(), "WatchRequest", "WatchResponse")
    created = next(stream)
    assert created.created and not created.canceled, created
    timer = threading.Timer(seconds, stream.cancel)
    timer.start()
    seen = []
    try:
        for response in stream:
            assert not response.canceled, response
            seen += [event.kv.mod_revision for event in response.events]
    except grpc.RpcError as error:
        assert error.code() == grpc.StatusCode.CANCELLED, error
    finally:
        timer.cancel()
        over.set()
    return created.header.revision, seen


@pytest.mark.timed
def test_a_loops_first_watcher_misses_nothing_though_all_is_compacted_at_once(server):
    end, failures, watches = time.monotonic() + 4, queue.Queue(), queue.Queue()

    def run(work):
        client = Client(server.endpoint, OWN_CONNECTION)
        try:
            while time.monotonic() < end:
                work(client)
        except Exception as error:
            failures.put(error)
        client.close()

    def write(client):
        revision = put(client, time.monotonic_ns())
        if revision % 7 == 0:
            client.compact(revision)

    def watch(client):
        first, seen = revisions(client, 0.02)
        assert seen == list(range(first + 1, first + 1 + len(seen)))
        watches.put(len(seen))

    # A connection each: a loop has one watcher or none, or, by chance, both.
    threads = [threading.Thread(target=run, args=(work,), daemon=True) for work in (write, watch, watch)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    assert failures.empty(), failures.get()
    counts = [watches.get() for _ in range(watches.qsize())]
    assert len(counts) > 20 and sum(counts) > 100


@pytest.mark.parametrize("binary", [OURS, REAL], ids=["ours", "etcd"])
@pytest.mark.parametrize("count, size", [(100, 10_000), (8, 1_200_000)], ids=["batches", "large"])
def test_a_client_that_resumes_behind_any_header_misses_no_event(binary, count, size):
    def watch(start):
        request = message("WatchRequest")(create_request={"key": b"k", "start_revision": start, "prev_kv": True})
        stream = reader.stream("etcdserverpb.Watch", "Watch", iter([request]), "WatchRequest", "WatchResponse", 60)
        assert next(stream).created
        return stream

    with Server(binary).start() as server:
        # With a window that does not grow, the live watcher falls behind.
        writer, reader = Client(server.endpoint), Client(server.endpoint, ("grpc.http2.bdp_probe", 0))
        live = watch(0)
        for _ in range(count):
            writer.kv("Put", message("PutRequest")(key=b"k", value=bytes(size)))
        for stream in (live, watch(2)):
            seen = []
            while len(seen) < count:
                response = next(stream)
                seen += [event.kv.mod_revision for event in response.events]
                assert seen == list(range(2, response.header.revision + 1))


def turns(server):
    """How often each event loop has run."""
    return {task.name: int((task / "schedstat").read_text().split()[2]) for task in server.threads("loop-")}


@pytest.mark.timed
@pytest.mark.skipif(len(os.sched_getaffinity(0)) < 2, reason="one core has one loop")
def test_a_write_wakes_no_loop_that_has_nothing_to_show(server):
    client = Client(server.endpoint)
    put(client, 0)
    before, began = turns(server), time.monotonic()
    for number in range(400):
        put(client, number)
    ticks = 10 * (time.monotonic() - began)
    idle = [turn - before[loop] for loop, turn in turns(server).items()]
    idle.remove(max(idle))
    client.close()
    assert max(idle) < 100 + 2 * ticks


@pytest.mark.parametrize("count", [100, 5000], ids=["all at each tick", "in turns"])
@pytest.mark.slow(keep=1)
def test_every_stream_of_a_loop_is_told_its_progress_and_the_loss_of_the_leader(count):
    create = message("WatchRequest")(create_request={"key": b"k", "progress_notify": True}).SerializeToString()
    head = request_headers(b"/etcdserverpb.Watch/Watch", (b"hasleader", b"true"))
    streams = range(1, 2 * count, 2)
    with Cluster(*QUICK, "--watch-progress-notify-interval=1s", size=2) as cluster:
        with contextlib.closing(Connection(cluster.members[0])) as connection:
            connection.send(frame(WINDOW_UPDATE, payload=(1 << 30).to_bytes(4, "big")) + b"".join(
                frame(HEADERS, END_HEADERS, each, head) + frame(DATA, 0, each, len(create).to_bytes(5, "big") + create)
                for each in streams))
            responses, uninformed, unended = collections.Counter(), set(streams), set(streams)
            for kind, flags, stream, payload in connection.frames():
                responses[stream] += kind == DATA
                assert responses[stream] < 30, (len(uninformed), len(unended))
                if kind == DATA and responses[stream] == 2:
                    uninformed.remove(stream)
                    if not uninformed:
                        cluster.members[1].kill()
                if kind == HEADERS and flags & END_STREAM:
                    assert b"no leader" in payload and not uninformed
                    unended.remove(stream)
                    if not unended:
                        break
            assert not unended
