"""A client that sends calls as fast as flow control lets it, and opens no window for their responses."""

import collections
import select
import time

from framework.clients.frames import (
    DATA,
    END_HEADERS,
    END_STREAM,
    HEADERS,
    SETTINGS,
    WINDOW_UPDATE,
    Connection,
    frame,
    request_headers,
)

OWN_CONNECTION = ("grpc.use_local_subchannel_pool", 1)
# It begins no further call while so many wait for their windows.
UNFINISHED_MAX = 500


class Flood:
    """`count` equal calls on one connection. Each `step` reads and sends what it can without waiting."""

    def __init__(self, server, path, request, count, *headers):
        self.socket = Connection(server).socket
        self.socket.setblocking(False)
        self.head = request_headers(path.encode(), *headers)
        self.body = len(request).to_bytes(5, "big") + request
        self.streams = collections.deque(range(1, 2 * count, 2))
        # The calls that it has begun, those that have ended, and the bytes of their responses.
        self.begun = self.ended = self.received = 0
        # The bytes that each unfinished call has sent, and the window that it was given beyond the first.
        self.sent, self.granted = {}, collections.Counter()
        self.window, self.first_window = 65_535, 65_535
        self.incoming, self.outgoing = b"", bytearray()

    def step(self, bytes_max=1 << 20):
        """Returns the number of bytes that it has written."""
        self.read()
        if not self.outgoing:
            for stream in list(self.sent):
                self.go_on(stream, bytes_max)
            while self.streams and self.window and len(self.sent) < UNFINISHED_MAX and len(self.outgoing) < bytes_max:
                stream = self.streams.popleft()
                self.outgoing += frame(HEADERS, END_HEADERS, stream, self.head)
                self.sent[stream], self.begun = 0, self.begun + 1
                self.go_on(stream, bytes_max)
        try:
            count = self.socket.send(self.outgoing) if self.outgoing else 0
        except BlockingIOError:
            return 0
        del self.outgoing[:count]
        return count

    def begin_all(self, count):
        """Sends the first frame of each of so many calls, for a flood that was made with none."""
        for stream in range(1, 2 * count, 2):
            self.outgoing += frame(HEADERS, END_HEADERS, stream, self.head) + frame(DATA, 0, stream, self.body[:1000])
            self.sent[stream], self.window = 1000, self.window - 1000
        self.step()

    def open_windows(self):
        """Lets the responses come."""
        self.outgoing += frame(SETTINGS, 0, 0, b"\0\4\x7f\0\0\0") + frame(WINDOW_UPDATE, 0, 0, b"\x7f\0\0\0")

    def go_on(self, stream, bytes_max):
        while len(self.outgoing) < bytes_max:
            start = self.sent[stream]
            count = min(16_384, len(self.body) - start, self.window, self.first_window + self.granted[stream] - start)
            if count <= 0:
                return
            is_last = start + count == len(self.body)
            self.outgoing += frame(DATA, END_STREAM if is_last else 0, stream, self.body[start:start + count])
            self.window -= count
            self.sent[stream] += count
            if is_last:
                del self.sent[stream]
                return

    def read(self):
        while select.select([self.socket], [], [], 0)[0]:
            piece = self.socket.recv(1 << 20)
            assert piece, "the member hung up"
            self.incoming += piece
        start = 0
        while (end := start + 9 + int.from_bytes(self.incoming[start:start + 3], "big")) <= len(self.incoming):
            head, payload, start = self.incoming[start:start + 9], self.incoming[start + 9:end], end
            self.ended += head[3] == HEADERS and head[4] & END_STREAM
            self.received += len(payload) if head[3] == DATA else 0
            if head[3] == SETTINGS and not head[4]:
                self.outgoing += frame(SETTINGS, 1)
            if head[3] == WINDOW_UPDATE and head[5:] == bytes(4):
                self.window += int.from_bytes(payload, "big")
            elif head[3] == WINDOW_UPDATE:
                self.granted[int.from_bytes(head[5:], "big")] += int.from_bytes(payload, "big")
            for place in range(0, len(payload) if head[3] == SETTINGS else 0, 6):
                if payload[place:place + 2] == b"\0\4":
                    self.first_window = int.from_bytes(payload[place + 2:place + 6], "big")
        self.incoming = self.incoming[start:]

    def close(self):
        self.socket.close()


def peak_under(server, floods, seconds):
    """Sends until the member rests or the time is over. Returns the most anonymous memory that it had."""
    peak, end, last_busy, cpu = 0, time.monotonic() + seconds, time.monotonic(), server.cpu_seconds()
    while (now := time.monotonic()) < min(end, last_busy + 0.7):
        if sum(each.step() for each in floods) or server.cpu_seconds() > cpu + 0.1:
            last_busy, cpu = now, server.cpu_seconds()
        else:
            time.sleep(0.005)
        peak = max(peak, server.memory()[0])
    return peak


def begin(client, path, request, count):
    """So many calls at once."""
    method = client.channel.unary_unary(f"/etcdserverpb.{path}")
    data = request.SerializeToString()
    return [method.future(data, timeout=120) for _ in range(count)]
