"""Careless clients. `careless.py CASE ENDPOINT TOKEN KEYS` is one of them, in a process of its own.

A case gets a store of KEYS keys. It ends with status 0 when it has got the answers that it waits for.
"""

import itertools
import queue
import sys
import threading
import time
from collections.abc import Callable, Iterable, Iterator
from typing import Any

import grpc

from keyspace import END, PREFIX, key
from rpc import Client, message

PATIENCE = 300


class Neighbour:
    """One user with several connections. Answers are not decoded, so that the client is not the slower side."""

    def __init__(self, endpoint: str, token: str, keys: int) -> None:
        self.keys = keys
        self.metadata = [("token", token)]
        self.clients = [Client(endpoint, ("grpc.use_local_subchannel_pool", 1)) for _ in range(20)]
        self.turns = itertools.cycle(self.clients)

    def share(self, count: int) -> int:
        """`count` with a million keys, and less with fewer."""
        return max(2, count * self.keys // 1_000_000)

    def begin(self, method: str, request: bytes) -> Any:
        call = next(self.turns).channel.unary_unary(f"/etcdserverpb.{method}", response_deserializer=len)
        return call.future(request, timeout=PATIENCE, metadata=self.metadata)

    def ask(self, method: str, request: Any, times: int = 1) -> None:
        """Makes the calls at once. Those that are told `too many requests` are made again."""
        encoded = request.SerializeToString()
        while times:
            failures = [each.exception() for each in [self.begin(method, encoded) for _ in range(times)]]
            for failure in filter(None, failures):
                if "too many requests" not in failure.details():
                    raise failure
            times = sum(each is not None for each in failures)

    def watch(self, count: int, **fields: Any) -> Iterator[bytes]:
        """Creates watches in one stream, and gives its answers, which nobody has to read."""
        request = message("WatchRequest")(create_request=message("WatchCreateRequest")(**fields)).SerializeToString()
        requests = itertools.chain(itertools.repeat(request, count), iter(queue.Queue[bytes]().get, None))
        call = next(self.turns).channel.stream_stream("/etcdserverpb.Watch/Watch")
        answers: Iterator[bytes] = call(requests, timeout=PATIENCE, metadata=self.metadata)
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


def everything(**fields: Any) -> Any:
    return message("RangeRequest")(key=PREFIX, range_end=END, **fields)


def covering(neighbour: Neighbour, count: int) -> Any:
    """A Txn of `count` ranges that cover the store."""
    cuts = [key(neighbour.keys * part // count) for part in range(count + 1)]
    ranges = (message("RangeRequest")(key=low, range_end=high) for low, high in itertools.pairwise(cuts))
    return message("TxnRequest")(success=[{"request_range": each} for each in ranges])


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
        neighbour.ask("KV/Put", message("PutRequest")(key=b"leaked/key", value=bytes(256)))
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
    drain(neighbour.watch(1000, key=PREFIX, range_end=END, start_revision=1))
    time.sleep(5)


def large_puts(neighbour: Neighbour) -> None:
    """2,000 Puts of 1 MiB at once"""
    neighbour.ask("KV/Put", message("PutRequest")(key=b"careless", value=bytes(1 << 20)), neighbour.share(2000))


def small_puts(neighbour: Neighbour) -> None:
    """20,000 small Puts at once"""
    neighbour.ask("KV/Put", message("PutRequest")(key=b"careless"), neighbour.share(20_000))


def logins(neighbour: Neighbour) -> None:
    """200 Authenticate at once"""
    request = message("AuthenticateRequest")(name="neighbour", password="neighbour")
    neighbour.ask("Auth/Authenticate", request, neighbour.share(200))


def delete(neighbour: Neighbour) -> None:
    """one delete of everything under 8 watches with prev_kv"""
    for _ in range(8):
        answers = neighbour.watch(1, key=PREFIX, range_end=END, prev_kv=True, fragment=True)
        take(answers, 1)
        drain(answers)
    neighbour.ask("KV/DeleteRange", message("DeleteRangeRequest")(key=PREFIX, range_end=END))
    time.sleep(5)


# In the order in which they can share one store.
CASES: dict[str, Callable[[Neighbour], None]] = {
    case.__name__: case
    for case in (
        sort, reading_txn, writing_txn, lists, first_pages, old_watches, leaked_watches, ending_watches, small_puts,
        logins, large_puts, delete)
}

if __name__ == "__main__":
    CASES[sys.argv[1]](Neighbour(sys.argv[2], sys.argv[3], int(sys.argv[4])))
