"""kill -9 under load, again and again on one data folder: nothing acknowledged is lost.

CRASH_ROUNDS (50) and CRASH_SEED choose the run. After each restart every revision since the last one is read
through a watch: they must be dense, hold every acknowledged write, and hash to what HashKV answers.
"""

import collections
import os
import queue
import random
import struct
import threading
import time

import google_crc32c
import grpc

from framework.clients.rpc import Client, message
from framework.members.servers import OURS, Server, eventually

ROUNDS = int(os.environ.get("CRASH_ROUNDS", "50"))
SEED = int(os.environ.get("CRASH_SEED", "1"))


class Replay:
    """What the store must hold, rebuilt from the events of a watch; its hash is HashKV's."""

    def __init__(self):
        self.revision = 1
        self.sub = 0
        self.crc = google_crc32c.extend(0, b"key")
        self.values = {}

    def take(self, event):
        main = event.kv.mod_revision
        self.sub = self.sub + 1 if main == self.revision else 0
        assert main in (self.revision, self.revision + 1), f"revision {main} follows {self.revision}"
        self.revision = main
        key = struct.pack(">qcq", main, b"_", self.sub)
        if event.type == 1:
            record = message("KeyValue")(key=event.kv.key)
            key += b"t"
            self.values.pop(event.kv.key, None)
        else:
            record = event.kv
            self.values[event.kv.key] = event.kv.value
        self.crc = google_crc32c.extend(google_crc32c.extend(self.crc, key), record.SerializeToString())

    def catch_up(self, client):
        target = client.kv("Range", message("RangeRequest")(key=b"x")).header.revision
        assert target >= self.revision, "acknowledged revisions are gone"
        if target == self.revision:
            return
        requests = queue.Queue()
        create = message("WatchCreateRequest")(key=b"\x00", range_end=b"\x00", start_revision=self.revision + 1)
        requests.put(message("WatchRequest")(create_request=create))
        stream = client.stream(
            "etcdserverpb.Watch", "Watch", iter(requests.get, None), "WatchRequest", "WatchResponse", timeout=60)
        for answer in stream:
            for event in answer.events:
                self.take(event)
            if self.revision >= target:
                break
        requests.put(None)
        stream.cancel()


def draw(rng):
    """A method, its request, and the changes that it makes: keys and values, of which a deletion has none."""
    changes = [(b"k%d" % key, rng.randbytes(rng.choice([2, 20, 400])) * 5) for key in rng.sample(range(200), 2)]
    puts = [message("PutRequest")(key=key, value=value) for key, value in changes]
    return rng.choice([
        ("Put", puts[0], changes[:1]),
        ("DeleteRange", message("DeleteRangeRequest")(key=puts[0].key), [(puts[0].key, None)]),
        ("Txn", message("TxnRequest")(success=[{"request_put": put} for put in puts]), changes)])


def load(client, rng, acknowledged, stop):
    """Puts, deletes and two-key transactions, 32 in flight, until stopped or the server is gone."""
    in_flight = []
    while not stop.is_set():
        method, request, changes = draw(rng)
        call = client.channel.unary_unary(
            f"/etcdserverpb.KV/{method}", type(request).SerializeToString, message(f"{method}Response").FromString)
        in_flight.append((method, changes, call.future(request, timeout=20)))
        if len(in_flight) >= 32:
            settle(in_flight.pop(0), acknowledged)
    for each in in_flight:
        settle(each, acknowledged)


def settle(item, acknowledged):
    method, changes, future = item
    try:
        response = future.result()
    except grpc.RpcError:
        return
    if method != "DeleteRange" or response.deleted:
        acknowledged.append((response.header.revision, method, changes))


def test_no_acknowledged_write_is_lost_by_kill_9():
    rng = random.Random(SEED)
    replay = Replay()
    with Server(OURS, "--snapshot-count=2000") as server:
        for number in range(ROUNDS):
            server.flags[1:] = [f"--storage-compression={rng.choice(['none', 'lz4', 'lz4'])}"]
            server.start()
            client = Client(server.endpoint)
            replay.catch_up(client)
            answer = client.maintenance("HashKV", message("HashKVRequest")(revision=replay.revision))
            assert answer.hash == replay.crc, f"seed {SEED} round {number}: HashKV differs at {replay.revision}"
            acknowledged, stop = [], threading.Event()
            work = (client, random.Random(rng.random()), acknowledged, stop)
            worker = threading.Thread(target=load, args=work, daemon=True)
            worker.start()
            eventually(lambda: len({method for _, method, _ in acknowledged}) == 3)
            time.sleep(rng.uniform(0, 0.4))
            server.kill()
            stop.set()
            worker.join()
            client.close()
            verify_acknowledged(server, replay, acknowledged, number)


def verify_acknowledged(server, replay, acknowledged, number):
    server.start()
    client = Client(server.endpoint)
    history = collections.defaultdict(list)
    take = replay.take

    def remember(event):
        take(event)
        history[event.kv.mod_revision].append((event.kv.key, None if event.type == 1 else event.kv.value))

    replay.take = remember
    replay.catch_up(client)
    replay.take = take
    for revision, _, changes in acknowledged:
        assert history.get(revision) == changes, f"seed {SEED} round {number}: revision {revision} was lost"
    client.close()
    server.kill()
