"""Clients that write and watch while a cluster is hurt, and what they know afterwards."""

import contextlib
import queue
import random
import threading
import time

import grpc

from framework.clients.rpc import Client, message
from framework.members.servers import eventually


def connect(member):
    return member.client() if hasattr(member, "client") else Client(member.endpoint)


class Writers:
    """Threads that put, each through its own member, and go to the next one when theirs fails.

    `acknowledged`: what was answered, by revision. `slow`: the longest time between two answers of anybody.
    """

    def __init__(self, members, count=4, seed=1, pause=0.0, timeout=0.6, keys=100, padding=b""):
        self.members = list(members)
        self.acknowledged = {}
        self.latencies = []
        self.failures = []
        self.last_answer = time.monotonic()
        self.longest_gap = 0.0
        self._pause = pause
        self._keys = keys
        self._padding = padding
        self.timeout = timeout
        self._lock = threading.Lock()
        self._stop = threading.Event()
        self._threads = [
            threading.Thread(
                target=self._write, args=(number, random.Random(f"{seed}/{number}")), daemon=True)
            for number in range(count)]

    def __enter__(self):
        self.last_answer = time.monotonic()
        for each in self._threads:
            each.start()
        return self

    def __exit__(self, failure, *_):
        self._stop.set()
        for each in self._threads:
            each.join(timeout=20)
        assert failure or self.acknowledged, f"no write was acknowledged: {self.failures[-3:]}"

    def reset_gap(self):
        with self._lock:
            self.longest_gap = 0.0
            self.last_answer = time.monotonic()

    @property
    def count(self):
        return len(self.acknowledged)

    def wait_for_more(self, more, seconds=30):
        """Waits until so many more writes were acknowledged."""
        target = self.count + more
        try:
            eventually(lambda: self.count >= target, seconds)
        except AssertionError:
            raise AssertionError(f"no progress: {self.failures[-3:]}") from None

    def _write(self, number, rng):
        turn, client = number, None
        serial = 0
        while not self._stop.is_set():
            if client is None:
                client = connect(self.members[turn % len(self.members)])
            serial += 1
            key, value = b"load/%d" % rng.randrange(self._keys), b"%d-%d-" % (number, serial) + rng.randbytes(20)
            value += self._padding
            begun = time.monotonic()
            try:
                answer = client.kv("Put", message("PutRequest")(key=key, value=value), timeout=self.timeout)
            except grpc.RpcError as error:
                with self._lock:
                    self.failures.append((time.monotonic(), error.code().name, error.details()))
                client.close()
                client = None
                turn += 1
                time.sleep(0.01)
                continue
            now = time.monotonic()
            with self._lock:
                self.acknowledged[answer.header.revision] = (key, value)
                self.latencies.append(now - begun)
                self.longest_gap = max(self.longest_gap, now - self.last_answer)
                self.last_answer = now
            if self._pause:
                time.sleep(self._pause)
        if client is not None:
            client.close()


def answers_of(call, client):
    """Yields the answers of a stream until it ends or fails. Then its client is closed.

    When a server stops just as a stream is opened, Python's gRPC may record the failure and yet never return from
    reading. So another thread reads, and is left behind in that case.
    """
    answers = queue.Queue()

    def read():
        with contextlib.closing(client), contextlib.suppress(grpc.RpcError):
            for answer in call:
                answers.put(answer)
        answers.put(None)

    threading.Thread(target=read, daemon=True).start()
    while True:
        try:
            yield from iter(lambda: answers.get(timeout=0.5), None)
            return
        except queue.Empty:
            if call.done():
                return


class Watcher:
    """Follows every key through one member, again from where it was when its stream breaks."""

    def __init__(self, member, revision=1):
        self.member = member
        self.next = revision
        self.events = {}
        self.faults = []
        self._stop = threading.Event()
        self._call = None
        self._thread = threading.Thread(target=self._watch, daemon=True)

    def __enter__(self):
        self._thread.start()
        return self

    def __exit__(self, *_):
        self.stop()

    def stop(self):
        self._stop.set()
        if self._call is not None:
            self._call.cancel()
        self._thread.join(timeout=20)

    def wait_for(self, revision, seconds=60):
        try:
            eventually(lambda: self.next > revision, seconds)
        except AssertionError:
            raise AssertionError(f"the watch on {self.member.name} is at {self.next}, not {revision}") from None

    def _watch(self):
        while not self._stop.is_set():
            self._follow(connect(self.member))
            self._stop.wait(0.05)

    def _follow(self, client):
        requests = queue.Queue()
        create = message("WatchCreateRequest")(
            key=b"\x00", range_end=b"\x00", start_revision=self.next, fragment=True)
        requests.put(message("WatchRequest")(create_request=create))
        self._call = client.stream(
            "etcdserverpb.Watch", "Watch", iter(requests.get, None), "WatchRequest", "WatchResponse")
        try:
            for answer in answers_of(self._call, client):
                if answer.canceled:
                    self.faults.append(f"cancelled: {answer.cancel_reason} at {answer.compact_revision}")
                    return
                for event in answer.events:
                    self._take(event)
                if answer.events and not answer.fragment:
                    self.next = answer.events[-1].kv.mod_revision + 1
        finally:
            requests.put(None)
            self._call.cancel()

    def _take(self, event):
        revision, key = event.kv.mod_revision, event.kv.key
        if revision < self.next or (revision, key) in self.events:
            self.faults.append(f"event of revision {revision} came twice")
        if self.events and revision < max(self.next - 1, 0):
            self.faults.append(f"event of revision {revision} came late")
        self.events[revision, key] = event.kv.value


def assert_nothing_lost(writers, watchers, cluster):
    """Every acknowledged write was seen by every watcher once, and revisions have no holes."""
    last = max(writers.acknowledged)
    for watcher in watchers:
        watcher.wait_for(last)
        assert not watcher.faults, f"{watcher.member.name}: {watcher.faults[:5]}"
        seen = {revision for revision, _ in watcher.events}
        holes = [r for r in range(min(seen), last) if r not in seen]
        assert not holes, f"{watcher.member.name} missed revisions {holes[:5]}"
        for revision, (key, value) in writers.acknowledged.items():
            assert watcher.events.get((revision, key)) == value, f"revision {revision} was lost"
    cluster.assert_equal_hashes()
