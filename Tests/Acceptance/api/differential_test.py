"""Random operations to our server and to a real etcd; any difference beyond ids, terms and times fails.

The seed is printed on failure; DIFFERENTIAL_SEED and DIFFERENTIAL_OPERATIONS replay or lengthen a run.
Where later releases of etcd changed an answer on purpose, the operation avoids it.
"""

import contextlib
import os
import queue
import re
import threading

import pytest

from framework.clients.random_operations import ENDS, KEYS, Generator
from framework.clients.rpc import Client, message, outcome
from framework.members.servers import OURS, REAL, Server, eventually, minor_of

SEED = int(os.environ.get("DIFFERENTIAL_SEED", "20261122"))
OPERATIONS = int(os.environ.get("DIFFERENTIAL_OPERATIONS", "10000"))


def canonical(result):
    """The answer without what must differ: cluster, member, term, sizes; lists without order sorted."""
    if result[0] == "error":
        return result
    answer = type(result[1])()
    answer.CopyFrom(result[1])
    if answer.DESCRIPTOR.fields_by_name.get("header") and answer.HasField("header"):
        answer.header.cluster_id = answer.header.member_id = answer.header.raft_term = 0
    if answer.DESCRIPTOR.name == "LeaseTimeToLiveResponse":
        answer.keys.sort()
        if answer.TTL > 0:
            answer.TTL = answer.grantedTTL
    if answer.DESCRIPTOR.name == "LeaseLeasesResponse":
        ids = sorted(lease.ID for lease in answer.leases)
        del answer.leases[:]
        for each in ids:
            answer.leases.add(ID=each)
    if minor_of(REAL) >= 7:
        # It leaves out the lease of a key whose value was not asked for.
        return ("ok", re.sub(r"(version: \d+\n) *lease: .*\n", r"\1", str(answer)))
    return ("ok", str(answer))


class Watches:
    """One Watch stream; gathers the events of each watcher until a wanted revision has been seen."""

    def __init__(self, client):
        self.requests = queue.Queue()
        self.events = {}
        self.created = []
        self.canceled = {}
        self.seen = 0
        self.last = {}
        self.is_over = False
        self.changed = threading.Condition()
        self.stream = client.stream(
            "etcdserverpb.Watch", "Watch", iter(self.requests.get, None), "WatchRequest", "WatchResponse")
        self.reader = threading.Thread(target=self._read, args=(self.stream,), daemon=True)
        self.reader.start()

    def _read(self, stream):
        try:
            for answer in stream:
                with self.changed:
                    if self.is_over:
                        return
                    self.take(answer)
                    self.changed.notify_all()
        except Exception:  # the channel was closed: the test is over
            pass

    def take(self, answer):
        if answer.created:
            self.created.append((answer.watch_id, answer.canceled, answer.cancel_reason))
        elif answer.canceled:
            self.canceled[answer.watch_id] = answer.compact_revision
        gathered = self.events.setdefault(answer.watch_id, [])
        gathered.extend(str(event) for event in answer.events)
        if answer.events:
            self.last[answer.watch_id] = answer.events[-1].kv.mod_revision
        self.seen = max([self.seen] + [event.kv.mod_revision for event in answer.events])

    def create(self, **fields):
        self.requests.put(message("WatchRequest")(create_request=message("WatchCreateRequest")(**fields)))

    def wait(self, condition, seconds=20):
        with self.changed:
            assert self.changed.wait_for(condition, timeout=seconds), "watch events did not arrive"

    def end(self):
        self.requests.put(None)
        # A server goes on sending events to a client that has only closed its own side.
        self.stream.cancel()


def sees_marker(fields):
    key, end = fields["key"], fields.get("range_end", b"")
    is_watched = key <= b"marker" and (end == b"\x00" or b"marker" < end) if end else key == b"marker"
    return is_watched and 0 not in fields.get("filters", [])


def compare_watches(clients, generator, marker):
    """The same watches from old revisions on both servers see the same events in the same order."""
    r = generator.random
    wanted = []
    for _ in range(6):
        start = r.randint(max(1, generator.compacted - 3), generator.revision)
        wanted.append(dict(
            key=r.choice(KEYS), range_end=r.choice(ENDS), start_revision=start, prev_kv=r.random() < 0.5,
            filters=[r.randint(0, 1)] if r.random() < 0.2 else [], fragment=r.random() < 0.3))
    wanted.append(dict(key=b"marker", start_revision=generator.revision))
    gathered = []
    for client in clients:
        watches = Watches(client)
        for fields in wanted:
            watches.create(**fields)
        watches.wait(lambda: len(watches.created) == len(wanted))
        gathered.append(watches)
    for client in clients:
        client.kv("Put", message("PutRequest")(key=b"marker", value=marker))
    generator.revision += 1
    for watches in gathered:
        watches.wait(lambda: watches.seen >= generator.revision)
    # A second marker: whatever the catch-up of another watcher still owed has come by then.
    for client in clients:
        client.kv("Put", message("PutRequest")(key=b"marker", value=marker + b"2"))
    generator.revision += 1
    for watches in gathered:
        watches.wait(lambda: watches.seen >= generator.revision)
    ours, real = gathered
    # Each watcher of the marker gets it in a response of its own. Both streams may look alike before the last one.
    for watches in gathered:
        ids = [watch_id for watch_id, is_refused, _ in watches.created if not is_refused]
        accepted = [fields for fields, (_, is_refused, _) in zip(wanted, watches.created) if not is_refused]
        owed = [watch_id for watch_id, fields in zip(ids, accepted) if sees_marker(fields)]
        watches.wait(lambda: all(
            watch_id in watches.canceled or watches.last.get(watch_id) == generator.revision for watch_id in owed))

    def is_settled():
        with ours.changed, real.changed:
            ours.is_over = real.is_over = ours.events == real.events and ours.canceled == real.canceled
            return ours.is_over

    with contextlib.suppress(AssertionError):  # the comparisons below tell more
        eventually(is_settled, seconds=10)
    for watches in gathered:
        watches.end()
    assert ours.created == real.created, wanted
    assert ours.canceled == real.canceled, wanted
    assert ours.events == real.events, wanted


def test_random_operations_have_the_same_outcome_on_both_servers():
    generator = Generator(SEED)
    with Server(OURS) as ours, Server(REAL, "--unsafe-no-fsync") as real:
        clients = [Client(ours.start().downgrade().endpoint), Client(real.start().endpoint)]
        for number in range(OPERATIONS):
            name, call = generator.next()
            results = [canonical(outcome(call, client)) for client in clients]
            if results[0] != results[1]:
                pytest.fail(
                    f"seed {SEED}, operation {number} ({name}) differs\n"
                    f"--- ours\n{results[0]}\n--- etcd\n{results[1]}")
            if number % 100 == 99:
                status = message("RangeRequest")(key=b"a", count_only=True, serializable=True)
                generator.revision = clients[1].kv("Range", status).header.revision
            if number % 500 == 499:
                compare_watches(clients, generator, b"%d" % number)
        for client in clients:
            client.close()
