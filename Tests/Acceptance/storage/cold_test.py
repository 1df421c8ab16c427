"""A member whose database is not in memory: no thread that serves waits for the disk, and it warms itself."""

import concurrent.futures
import itertools
import os
import pathlib
import random
import sys

import pytest

from framework.clients.rpc import Client, message
from framework.commands.doctor import findings
from framework.faults.damage import count_keys, flip, flush, put_many, segments, snapshots, value_of, wait_until_logged
from framework.host.control_groups import memory_cap
from framework.host.page_cache import cached_bytes, database, evict, major_faults
from framework.host.rights import needs_namespaces
from framework.members.clusters import Cluster
from framework.members.metrics import Metrics
from framework.members.servers import OURS, QUICK, TEST_PROGRAMS, Server, eventually

KEYS, SIZE, LEASE, MIB = 300, 20_000, 7, 1 << 20
# Each read below needs 1,500 pages. A few of LMDB's and of the binary may be missed, and the first value.
FAULTS_MAX = 100
RANGE, PUT, DELETE, TXN = (message(f"{name}Request") for name in ("Range", "Put", "DeleteRange", "Txn"))
PREFIXES = itertools.count()


class Store:
    """Keys under a prefix of their own, written in random order, which only the database has."""

    def __init__(self, member):
        self.client, rng = Client(member.endpoint), random.Random(1)
        prefix = b"%03d/" % next(PREFIXES)
        self.whole = {"key": prefix, "range_end": prefix + b"~"}
        self.written = {prefix + b"%03d" % number: rng.randbytes(SIZE) for number in rng.sample(range(KEYS), KEYS)}
        self.pairs = sorted(self.written.items())
        self.first = self.client.kv("Range", RANGE(key=prefix)).header.revision + 1
        puts = [{"request_put": PUT(key=key, value=value, lease=LEASE)} for key, value in self.written.items()]
        for start in range(0, KEYS, 5):
            self.last = self.client.kv("Txn", TXN(success=puts[start:start + 5])).header.revision

    def each(self, method, request, clients=4):
        with concurrent.futures.ThreadPoolExecutor(clients) as threads:
            return list(threads.map(lambda pair: self.client.kv(method, request(*pair)), self.pairs))

    def events(self, write=lambda: None, **options):
        request = message("WatchRequest")(create_request={**self.whole, **options})
        stream = self.client.stream("etcdserverpb.Watch", "Watch", iter([request]), "WatchRequest", "WatchResponse", 60)
        assert next(stream).created
        write()
        events = list(itertools.islice((event for response in stream for event in response.events), KEYS))
        stream.cancel()
        return events


def pairs(found):
    return [(pair.key, pair.value) for pair in found]


def a_list(store):
    assert pairs(store.client.kv("Range", RANGE(**store.whole)).kvs) == store.pairs


def a_stream(store):
    call = store.client.channel.unary_stream(
        "/etcdserverpb.KV/RangeStream", RANGE.SerializeToString, message("RangeStreamResponse").FromString)
    assert pairs(pair for chunk in call(RANGE(**store.whole)) for pair in chunk.range_response.kvs) == store.pairs


def gets(store):
    assert pairs(each.kvs[0] for each in store.each("Range", lambda key, _: RANGE(key=key))) == store.pairs


def a_txn_of_gets(store):
    found = store.client.kv("Txn", TXN(success=[{"request_range": RANGE(key=key)} for key, _ in store.pairs[:128]]))
    assert pairs(each.response_range.kvs[0] for each in found.responses) == store.pairs[:128]


def keys_with_leases(store):
    assert [pair.lease for pair in store.client.kv("Range", RANGE(**store.whole, keys_only=True)).kvs] == [LEASE] * KEYS


def a_sort_by_value(store):
    found = store.client.kv("Range", RANGE(**store.whole, sort_target="VALUE", sort_order="ASCEND"))
    assert pairs(found.kvs) == sorted(store.pairs, key=lambda pair: pair[1])


def a_comparison(store):
    compare = [{**store.whole, "target": "VALUE", "result": "NOT_EQUAL", "value": b"other"}]
    assert store.client.kv("Txn", TXN(compare=compare)).succeeded


def history(store):
    assert pairs(event.kv for event in store.events(start_revision=store.first)) == list(store.written.items())


def watched_puts(store):
    events = store.events(lambda: store.each("Put", lambda key, _: PUT(key=key)), prev_kv=True)
    assert [event.kv.mod_revision - store.last for event in events] == list(range(1, KEYS + 1))
    assert sorted(pairs(event.prev_kv for event in events)) == store.pairs


def a_watched_deletion(store):
    events = store.events(lambda: store.client.kv("DeleteRange", DELETE(**store.whole)), prev_kv=True)
    assert pairs(event.prev_kv for event in events) == store.pairs


def puts_with_previous_pairs(store):
    found = store.each("Put", lambda key, _: PUT(key=key, prev_kv=True), clients=1)
    assert pairs(each.prev_kv for each in found) == store.pairs


def puts_that_keep_the_value(store):
    store.each("Put", lambda key, _: PUT(key=key, ignore_value=True), clients=1)
    a_list(store)


def swaps(store):
    def swap(key, value):
        return TXN(compare=[{"key": key, "target": "VALUE", "value": value}], success=[{"request_put": PUT(key=key)}])

    assert all(each.succeeded for each in store.each("Txn", swap, clients=1))


READS = [a_list, a_stream, gets, a_txn_of_gets, keys_with_leases, a_sort_by_value, a_comparison, history, watched_puts,
         a_watched_deletion]
WRITES = [puts_with_previous_pairs, puts_that_keep_the_value, swaps]


@pytest.fixture(scope="module")
def cluster(request):
    with Cluster("--backend-batch-interval=10ms", size=request.param) as cluster:
        cluster.leader().client().lease("LeaseGrant", message("LeaseGrantRequest")(ID=LEASE, TTL=3600))
        yield cluster


@pytest.mark.parametrize(
    "cluster, work", [(1, work) for work in READS + WRITES] + [(3, work) for work in WRITES], indirect=["cluster"],
    scope="module")
def test_no_thread_that_serves_waits_for_the_disk(cluster, work):
    def faults():
        return {(member.name, thread): major_faults(member, thread)
                for member in cluster.members for thread in ("loop", "journal", "peers", "replica", "apply")}

    leader = cluster.leader()
    store = Store(leader)
    for member in cluster.members:
        member.client().maintenance("Hash", message("HashRequest")())
    read_before = Metrics(leader)["etcd_disk_backend_read_bytes_total"]
    for member in cluster.members:
        evict(member)
    before = faults()
    work(store)
    assert leader.get("/health")[0] == 200
    assert not {thread: more for thread, count in faults().items() if (more := count - before[thread]) > FAULTS_MAX}
    assert Metrics(leader)["etcd_disk_backend_read_bytes_total"] - read_before > KEYS * SIZE / 4


@pytest.fixture(scope="module")
def large():
    """A stopped member whose WAL has three segments, and whose start reads no value."""
    with Server(OURS, "--snapshot-count=50", *QUICK) as server:
        put_many(server.start(), 300, size=500_000)
        client = Client(server.endpoint)

        def has_snapshot_in_last_segment():
            client.kv("Put", PUT(key=b"small"))
            newest = [int(path.stem.split("-")[1], 16) for path in snapshots(server)[-1:] + segments(server)[-1:]]
            return len(newest) == 2 and newest[0] > newest[1]

        eventually(has_snapshot_in_last_segment, 120)
        wait_until_logged(server)
        server.stop()
        yield server


@pytest.fixture
def rebooted(large):
    flags = list(large.flags)
    evict(large)
    yield large
    large.stop()
    large.flags = flags


def wait_until_warm(server):
    eventually(lambda: Metrics(server)["etcd_disk_backend_cold"] == 0, 60)


@pytest.mark.parametrize("prefix", [
    pytest.param([], id="plain"),
    pytest.param([sys.executable, TEST_PROGRAMS / "hardened.py", "@system-service"], id="SystemCallFilter"),
    pytest.param(["unshare", "--mount", "sh", "-c", 'mount -t proc -o subset=pid proc /proc && exec "$@"', "sh"],
                 id="ProcSubset", marks=needs_namespaces)])
def test_a_member_warms_itself_by_large_requests(rebooted, prefix):
    wait_until_warm(rebooted.start(prefix=prefix))
    metrics = Metrics(rebooted)
    assert metrics["etcd_disk_backend_read_bytes_total"] > 100e6
    assert metrics["etcd_disk_backend_read_bytes_total"] > metrics["etcd_disk_backend_reads_total"] * 150_000
    assert not [each for each in findings(rebooted.endpoint) if "memory" in each["text"]]


@pytest.mark.parametrize("scrubs", [False, pytest.param(True, marks=pytest.mark.slow)])
def test_a_start_skips_old_segments_and_the_scrubber_finds_their_damage(rebooted, scrubs):
    rebooted.flags.append(f"--scrub-interval={int(scrubs)}s")
    oldest = segments(rebooted)[0]
    flip(oldest, MIB)
    try:
        assert count_keys(rebooted.start()) == 301
        eventually(lambda: cached_bytes(*segments(rebooted)[1:]) < MIB)
        if scrubs:
            assert oldest.name in rebooted.logged("a stored file is damaged", seconds=300)[0]
    finally:
        flip(oldest, MIB)


def test_a_database_that_does_not_fit_is_served_and_doctor_says_so(rebooted):
    with memory_cap(140) as prefix:
        try:
            client = Client(rebooted.start(prefix=prefix).endpoint)
            for first in list(range(0, 300, 20)) * 2:
                page = client.kv("Range", RANGE(key=b"key%06d" % first, range_end=b"l", limit=20), timeout=60).kvs
                assert [pair.value for pair in page] == [value_of(first + at, 500_000) for at in range(20)]
            assert Metrics(rebooted)["etcd_disk_backend_cold"] == 1
            assert [each for each in findings(rebooted.endpoint) if "reads wait for the disk" in each["text"]]
        finally:
            rebooted.stop()


def test_a_locked_database_stays_in_memory_and_so_does_what_it_grows_by(rebooted):
    def is_kept():
        evict(rebooted)
        return cached_bytes(database(rebooted)) == database(rebooted).stat().st_size

    rebooted.flags.append("--memory-mlock")
    wait_until_warm(rebooted.start())
    eventually(is_kept)
    size = database(rebooted).stat().st_size
    put_many(rebooted, 20, size=500_000)
    eventually(lambda: database(rebooted).stat().st_size > size)
    eventually(is_kept)


def test_snapshots_and_segments_leave_the_cache():
    with Server(OURS, "--snapshot-count=20", "--scrub-interval=1s") as server:
        client = Client(server.start().endpoint)
        for number in range(20):
            client.kv("Put", PUT(key=b"%d" % number, value=os.urandom(100_000)))
        eventually(lambda: snapshots(server))
        eventually(lambda: 'etcd_disk_scrub_last_completed_timestamp_seconds{files="log"}' in Metrics(server).values)
        eventually(lambda: cached_bytes(*snapshots(server), *segments(server)) < 100_000)


@pytest.mark.slow
def test_a_new_member_does_not_read_its_snapshot_back_from_the_disk():
    with Cluster("--snapshot-count=100", "--snapshot-catchup-entries=1", size=1) as cluster:
        client = cluster.leader().client()
        for number in range(110):
            client.kv("Put", PUT(key=b"%d" % number, value=os.urandom(MIB)))
        eventually(lambda: snapshots(cluster.leader()))
        new = cluster.add("new", learner=True).start(wait=False)
        eventually(lambda: new.logged("applied snapshot"))
        counts = pathlib.Path(f"/proc/{new.process.pid}/io").read_text().split()
        assert int(counts[counts.index("read_bytes:") + 1]) < 40 * MIB
        eventually(lambda: cached_bytes(*snapshots(new)) < MIB)


def test_a_read_that_fails_is_damage():
    with Server(OURS) as server:
        put_many(server.start(), 100, size=SIZE)
        flush(server)
        evict(server)
        client = Client(server.endpoint)
        os.truncate(database(server), 4 * 4096)
        server.etcdctl("get", "--prefix", "key")
        server.logged("the database is damaged")
        server.wait_until_healthy()
        assert len(client.kv("Range", RANGE(key=b"key", range_end=b"l")).kvs) == 100
