"""Clients that read large values slowly, beside clients that write: nobody waits for them, and memory is bounded.

SLOW_READERS_SECONDS is how long it goes on (5).
"""

import collections
import os
import threading
import time

import pytest

from framework.faults.damage import PUT
from framework.clients.frames import DATA, END_STREAM, HEADERS, WINDOW_UPDATE, Connection, call, frame
from framework.clients.load import Writers
from framework.clients.rpc import Client, message
from framework.members.servers import OURS, Server

SECONDS = float(os.environ.get("SLOW_READERS_SECONDS", "5"))
MEBIBYTE = 1 << 20
VALUE_SIZE = 500_000
STREAMS = 100
RANGE_PATH = b"/etcdserverpb.KV/Range"


class SlowReaders(threading.Thread):
    """One connection with 100 reads under way, of which 64 KiB come every 0.05 s; each that ends is made anew."""

    def __init__(self, server, key):
        super().__init__(daemon=True)
        self.request = message("RangeRequest")(key=key).SerializeToString()
        self.connection = Connection(server)
        self.stopped = threading.Event()
        self.next_stream = 1
        # How answers ended: header blocks of those without data, and of the others.
        self.refused = collections.Counter()
        self.answered = 0
        for _ in range(STREAMS):
            self.ask()

    def ask(self):
        self.connection.send(call(self.next_stream, RANGE_PATH, self.request))
        self.next_stream += 2

    def run(self):
        has_data = set()
        for kind, flags, stream, payload in self.connection.frames():
            if kind == DATA and payload:
                has_data.add(stream)
                more = len(payload).to_bytes(4, "big")
                self.connection.send(frame(WINDOW_UPDATE, 0, 0, more) + frame(WINDOW_UPDATE, 0, stream, more))
                time.sleep(0.05 * len(payload) / 65_536)
            if kind == HEADERS and flags & END_STREAM:
                if stream in has_data:
                    self.answered += 1
                else:
                    self.refused[payload] += 1
                    time.sleep(0.01)
                self.ask()
            if self.stopped.is_set():
                return


@pytest.fixture
def server():
    with Server(OURS) as one:
        yield one.start()


@pytest.mark.timed
def test_1500_slow_readers_of_large_values_hinder_no_writer(server):
    client = Client(server.endpoint)
    for number in range(10):
        client.kv("Put", PUT(key=b"large%d" % number, value=bytes([number]) * VALUE_SIZE))
    before = server.memory()[0]
    readers = [SlowReaders(server, b"large%d" % (number % 10)) for number in range(15)]
    for each in readers:
        each.start()
    highest = 0
    with Writers([server], count=4, timeout=10) as writers:
        end = time.monotonic() + SECONDS
        while time.monotonic() < end:
            time.sleep(0.2)
            highest = max(highest, server.memory()[0])
            # What is read changes meanwhile: old values stay with those who read them.
            client.kv("Put", PUT(key=b"large1", value=os.urandom(VALUE_SIZE)))
    for each in readers:
        each.stopped.set()
    latencies = sorted(writers.latencies)
    print(f"writes: {len(latencies)}, p99 {latencies[len(latencies) * 99 // 100] * 1000:.1f} ms; "
          f"memory {before / MEBIBYTE:.0f} to {highest / MEBIBYTE:.0f} MiB; "
          f"answers {sum(each.answered for each in readers)}")
    assert not writers.failures
    assert writers.count > 20 * SECONDS
    refused = sum((each.refused for each in readers), collections.Counter())
    assert all(b"too many requests" in block for block in refused), refused
    assert highest < before + 400 * MEBIBYTE
    client.close()
