"""The round trips that a far client needs for its uploads, beside etcd."""

import contextlib
import itertools
import time

from framework.clients.frames import END_STREAM, HEADERS, PING, SETTINGS, WINDOW_UPDATE, Connection, call, frame
from framework.clients.rpc import message
from framework.members.servers import OURS, REAL, Server

ROUND_TRIP_SECONDS, ACKNOWLEDGEMENT = 0.3, 1
PUT = message("PutRequest")(key=b"k", value=bytes(10_000)).SerializeToString()


def round_trips(server, puts):
    """In each one the client sends what the window allows, and learns of a new window only with the responses."""
    window, size, streams, acknowledgements = 65_535, 5 + len(PUT), itertools.count(1, 2), b""
    with contextlib.closing(Connection(server)) as connection:
        connection.socket.settimeout(60)
        connection.send(frame(WINDOW_UPDATE, 0, 0, b"\x7f\0\0\0"))
        incoming, count = connection.frames(), 0
        while puts:
            waiting = min(puts, window // size)
            assert waiting
            puts, window, count = puts - waiting, window - waiting * size, count + 1
            calls = (call(next(streams), b"/etcdserverpb.KV/Put", PUT) for _ in range(waiting))
            connection.send(acknowledgements + b"".join(calls))
            acknowledgements = b""
            while waiting:
                kind, flags, stream, payload = next(incoming)
                waiting -= kind == HEADERS and flags & END_STREAM
                if kind == WINDOW_UPDATE and stream == 0:
                    window += int.from_bytes(payload, "big")
                elif kind in (SETTINGS, PING) and not flags & ACKNOWLEDGEMENT:
                    acknowledgements += frame(kind, ACKNOWLEDGEMENT, 0, payload if kind == PING else b"")
            time.sleep(ROUND_TRIP_SECONDS)
    return count


def test_15_megabytes_of_puts_take_no_more_round_trips_than_with_etcd():
    with Server(OURS, "--unsafe-no-fsync").start() as ours, Server(REAL, "--unsafe-no-fsync").start() as real:
        assert round_trips(ours, 1500) <= round_trips(real, 1500)
