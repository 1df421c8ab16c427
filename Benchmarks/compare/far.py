"""One connection from another region. A relay delays and paces the bytes, so TCP's own ramp-up is left out."""

import contextlib
import functools
import pathlib
import queue
import socket
import socketserver
import subprocess
import tempfile
import threading
import time
import types
from collections.abc import Iterator

from loads import Call, h2load, h2load_text
from rows import Sheet, at_least, at_most
from run import Options, single_members

# The imports above have put the folder of the acceptance tests on the path.
# isort: split
from framework.clients.rpc import Client, message
from framework.members.servers import Server

ROUND_TRIP_SECONDS, BYTES_PER_SECOND, BUFFER_SECONDS = 0.03, 125e6, 0.05
STORED_VALUES, STORED_BYTES = 2000, 100_000
# The bytes of a value, the Puts at once, and all Puts.
LOADS = [(10_000, 500, 20_000), (1_000_000, 50, 300)]


def carry(source: socket.socket, sink: socket.socket) -> None:
    """One direction of the link, until its end."""
    under_way: queue.SimpleQueue[tuple[float, bytes] | None] = queue.SimpleQueue()

    def deliver() -> None:
        with contextlib.suppress(OSError):
            for due, piece in iter(under_way.get, None):
                time.sleep(max(0, due - time.monotonic()))
                sink.sendall(piece)
            sink.shutdown(socket.SHUT_WR)

    sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    delivery, free_at = threading.Thread(target=deliver), 0.0
    delivery.start()
    with contextlib.suppress(OSError):
        while piece := source.recv(1 << 17):
            free_at = max(free_at, time.monotonic()) + len(piece) / BYTES_PER_SECOND
            under_way.put((free_at + ROUND_TRIP_SECONDS / 2, piece))
            time.sleep(max(0, free_at - BUFFER_SECONDS - time.monotonic()))
    under_way.put(None)
    delivery.join()


@contextlib.contextmanager
def far_endpoint(server: Server) -> Iterator[str]:
    class Link(socketserver.BaseRequestHandler):
        def handle(self) -> None:
            with socket.create_connection(("127.0.0.1", server.client_port)) as member:
                back = threading.Thread(target=carry, args=[member, self.request])
                back.start()
                carry(self.request, member)
                back.join()

    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), Link) as relay:
        threading.Thread(target=relay.serve_forever).start()
        try:
            yield f"127.0.0.1:{relay.server_address[1]}"
        finally:
            relay.shutdown()


def seconds_of(words: list[str], server: Server) -> float:
    """Runs the etcdctl that lies beside the server's binary."""
    etcdctl = pathlib.Path(server.binary).absolute().with_name("etcdctl")
    with far_endpoint(server) as endpoint, tempfile.TemporaryDirectory() as folder:
        began = time.monotonic()
        subprocess.run(
            [etcdctl, "--endpoints", endpoint, "--command-timeout=120s", *words], cwd=folder, check=True,
            stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, env={"ETCDCTL_API": "3"})
        return time.monotonic() - began


def rate_of(call: Call, streams: int, total: int, server: Server) -> float:
    with far_endpoint(server) as endpoint:
        target = types.SimpleNamespace(endpoint=endpoint, scheme=server.scheme, cpu_seconds=server.cpu_seconds)
        return float(h2load(target, call, 1, streams, requests=total).rate)


def one_connection(options: Options, sheet: Sheet) -> None:
    put, count = message("PutRequest"), options.count(STORED_VALUES)
    with single_members(options) as servers:
        for server in servers.values():
            with contextlib.closing(Client(server.endpoint)) as client:
                for number in range(count):
                    client.kv("Put", put(key=b"k%d" % number, value=bytes(STORED_BYTES)))
        for what, command in (("backup", "snapshot save FILE"), ("list", "get k --prefix -w protobuf")):
            samples = options.samples(servers, functools.partial(seconds_of, command.split()))
            title = f"far {what} of {count * STORED_BYTES / 1e6:.0f} MB, by its own etcdctl"
            sheet.add(title, "s", samples, float, f"etcdctl {command}", at_most(1))
        for size, streams, puts in LOADS:
            call = Call("etcdserverpb.KV/Put", put(key=b"k", value=bytes(size)), f"Put of {size:,} bytes")
            total = options.count(puts, least=streams)
            samples = options.samples(servers, functools.partial(rate_of, call, streams, total))
            command = h2load_text(call, 1, streams, requests=total)
            sheet.add(f"far {call.text}, 1 x {streams}", "requests/s", samples, float, command, at_least(1))
