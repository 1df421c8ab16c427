"""A well-behaved client, and what it notices of the others."""

import contextlib
import itertools
import queue
import threading
import time
import urllib.request
from collections.abc import Callable, Iterator
from typing import Any

import grpc

from framework.clients.rpc import Client, message

PATIENCE = 12
LEASES, LEASE_SECONDS = 6, 5


def login(client: Client, name: str) -> str:
    """The token of a user whose password is the name."""
    request = message("AuthenticateRequest")(name=name, password=name)
    return str(client.unary("etcdserverpb.Auth", "Authenticate", request, timeout=PATIENCE).token)


class Victim:
    """Makes 50 small Gets and Puts a second, watches its key, renews leases and probes.

    `longest` is the longest wait for a Get, a renewal, or a Put with its event, in seconds, and which it was.
    """

    def __init__(self, endpoint: str, token: str) -> None:
        self.endpoint = endpoint
        self.client = Client(endpoint)
        self.options: dict[str, Any] = {"metadata": [("token", token)] if token else [], "timeout": PATIENCE}
        self.longest = (0.0, "")
        self.faults: list[str] = []
        self.is_over = threading.Event()

    @contextlib.contextmanager
    def running(self, *chores: Callable[[], object]) -> Iterator[None]:
        """`chores` are done once a second, too."""
        grant = message("LeaseGrantRequest")(TTL=LEASE_SECONDS)
        leases = [self.client.lease("LeaseGrant", grant, **self.options).ID for _ in range(LEASES)]
        create = message("WatchRequest")(create_request={"key": b"victim"})
        requests = itertools.chain([create], iter(queue.Queue[Any]().get, None))
        events = self.stream("Watch/Watch", "WatchResponse")(requests, **{**self.options, "timeout": 600})
        next(events)
        threads = [
            threading.Thread(target=self.repeat, args=work)
            for work in (
                (0.04, self.get), (0.04, lambda: self.put(events)), (1, lambda: self.renew(leases)),
                *((1, each) for each in (self.probe, *chores)))]
        for each in threads:
            each.start()
        try:
            yield
        finally:
            self.is_over.set()
            for each in threads:
                each.join()
            events.cancel()
        with self.noting_failure():
            for lease in leases:
                request = message("LeaseTimeToLiveRequest")(ID=lease)
                if self.client.lease("LeaseTimeToLive", request, **self.options).TTL < 0:
                    self.faults.append("a lease was lost")

    @contextlib.contextmanager
    def noting_failure(self) -> Iterator[None]:
        try:
            yield
        except grpc.RpcError as error:
            self.faults.append(error.details())
        except (OSError, StopIteration) as error:
            self.faults.append(repr(error))

    def stream(self, method: str, answer: str) -> Any:
        return self.client.channel.stream_stream(
            f"/etcdserverpb.{method}", lambda request: request.SerializeToString(), message(answer).FromString)

    def repeat(self, pause: float, work: Callable[[], object]) -> None:
        while not self.is_over.wait(pause):
            with self.noting_failure():
                work()

    @contextlib.contextmanager
    def waiting(self, what: str) -> Iterator[None]:
        began = time.monotonic()
        try:
            yield
        finally:
            self.longest = max(self.longest, (time.monotonic() - began, what))

    def ask(self, method: str) -> Any:
        """Asks again, as etcd's own client does, when permissions have changed during the call."""
        while True:
            try:
                return self.client.kv(method, message(f"{method}Request")(key=b"victim"), **self.options)
            except grpc.RpcError as error:
                if "revision of auth store is old" not in error.details():
                    raise

    def get(self) -> None:
        with self.waiting("Get"):
            self.ask("Range")

    def put(self, events: Iterator[Any]) -> None:
        with self.waiting("Put"):
            revision = self.ask("Put").header.revision
            while next(events).events[-1].kv.mod_revision < revision:
                pass

    def renew(self, leases: list[int]) -> None:
        requests = (message("LeaseKeepAliveRequest")(ID=each) for each in leases)
        with self.waiting("renewal"):
            list(self.stream("Lease/LeaseKeepAlive", "LeaseKeepAliveResponse")(requests, **self.options))

    def probe(self) -> None:
        urllib.request.urlopen(f"http://{self.endpoint}/health", timeout=1).close()
