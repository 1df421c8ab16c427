"""A member that catches up by a snapshot from far away."""

import contextlib
import os
import queue
import socket
import socketserver
import threading
import time

from loads import benchmark, benchmark_text
from rows import Sheet, at_most
from run import FLAGS, Options, metric, wait_until_idle

# The imports above have put the folder of the acceptance tests on the path.
# isort: split
from framework.clusters import Cluster, Member
from framework.servers import eventually, free_ports

KEYS, VALUE_SIZE = 60_000, 4100
ROUND_TRIP = 0.06
# The largest send buffer of TCP with the defaults of Linux.
WINDOW = 4 << 20


def carry(source: socket.socket, target: socket.socket) -> None:
    """Passes bytes on after half a round trip, and at most a window of them in a whole one."""
    under_way: queue.Queue[tuple[float, bytes]] = queue.Queue()

    def deliver() -> None:
        with contextlib.suppress(OSError):
            while True:
                due, piece = under_way.get()
                time.sleep(max(0, due - time.monotonic()))
                if not piece:
                    return target.shutdown(socket.SHUT_RDWR)
                target.sendall(piece)

    delivery = threading.Thread(target=deliver, daemon=True)
    delivery.start()
    free = 0.0
    with contextlib.suppress(OSError):
        while delivery.is_alive() and (piece := source.recv(1 << 20)):
            now = time.monotonic()
            under_way.put((now + ROUND_TRIP / 2, piece))
            free = max(free, now - ROUND_TRIP) + ROUND_TRIP * len(piece) / WINDOW
            time.sleep(max(0, free - now))
    under_way.put((0, b""))
    delivery.join()


class DistantMember(Member):  # type: ignore[misc]  # The helpers of the tests have no types.
    """Its peers reach it through a relay. Many kernels have no netem."""

    def __init__(self, cluster: Cluster, name: str) -> None:
        super().__init__(cluster, name)
        self.own_port = port = free_ports(1)[0]

        class Handler(socketserver.BaseRequestHandler):
            def handle(self) -> None:
                with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", port)) as member:
                    threading.Thread(target=carry, args=(self.request, member), daemon=True).start()
                    carry(member, self.request)

        class Relay(socketserver.ThreadingTCPServer):
            allow_reuse_address = daemon_threads = True

        self.relay = Relay(("127.0.0.1", self.peer_port), Handler)
        threading.Thread(target=self.relay.serve_forever, daemon=True).start()

    def command(self) -> list[str]:
        return [*super().command(), f"--listen-peer-urls=http://127.0.0.1:{self.own_port}"]

    def remove(self) -> None:
        super().remove()
        self.relay.shutdown()
        self.relay.server_close()


class DistantCluster(Cluster):  # type: ignore[misc]  # The helpers of the tests have no types.
    member_class = DistantMember


def by_snapshot(options: Options, sheet: Sheet) -> None:
    keys = options.count(KEYS)
    fill: list[object] = [
        "put", "--conns", 10, "--clients", 1000, "--val-size", VALUE_SIZE, "--key-space-size", keys,
        "--sequential-keys", "--total", keys]

    def seconds(binary: str) -> float:
        with DistantCluster(*FLAGS, "--snapshot-count=10000", "--max-wals=1", binary=binary) as cluster:
            late = cluster.followers()[0]
            late.stop()
            benchmark(cluster.leader(), *fill)
            wait_until_idle(cluster.running)
            os.sync()
            began = time.monotonic()
            late.start()
            eventually(lambda: metric(late, "etcd_debugging_mvcc_keys_total") >= keys, seconds=120)
            return time.monotonic() - began

    title = f"start of a member that lacks {keys * VALUE_SIZE / 1e6:.0f} MB, {ROUND_TRIP * 1e3:.0f} ms away"
    sheet.add(title, "s", options.samples(options.binaries(), seconds), float, benchmark_text(*fill), at_most(1))
