"""Calls made frame by frame, by a client that chooses its own flow-control windows."""

import contextlib
import time

from framework.clients.frames import DATA, END_STREAM, HEADERS, SETTINGS, WINDOW_UPDATE, Connection, call, frame
from framework.clients.rpc import Client, message

PUT, RANGE, TXN = message("PutRequest"), message("RangeRequest"), message("TxnRequest")
MIB = 1 << 20
# Without this option grpcio widens its windows, and takes what its caller does not read.
SMALL_WINDOWS = ("grpc.http2.bdp_probe", 0)


def fill(server, count, size):
    with contextlib.closing(Client(server.endpoint)) as client:
        for number in range(count):
            client.kv("Put", PUT(key=b"k%02d" % number, value=bytes(size)))


def open_windows(connection):
    connection.socket.settimeout(60)
    connection.send(frame(SETTINGS, 0, 0, b"\0\4\x7f\0\0\0") + frame(WINDOW_UPDATE, 0, 0, b"\x7f\0\0\0"))


def answer_sizes(connection, count, bytes_per_second=None):
    """Reads until `count` calls have ended, and returns the number of bytes that each has brought."""
    open_windows(connection)
    sizes, ended = [0] * count, 0
    for kind, flags, stream, payload in connection.frames():
        if kind == DATA:
            sizes[stream // 2] += len(payload)
            if bytes_per_second:
                time.sleep(len(payload) / bytes_per_second)
        ended += kind == HEADERS and flags & END_STREAM
        if ended == count:
            break
    return sizes


def ask(server, method, request, count):
    connection, data = Connection(server), request.SerializeToString()
    connection.send(b"".join(call(2 * number + 1, b"/etcdserverpb.KV/" + method, data) for number in range(count)))
    return contextlib.closing(connection)
