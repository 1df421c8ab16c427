"""All threads of a member at work at once, for ThreadSanitizer to watch (`tools/test threads`)."""

import concurrent.futures
import itertools
import os
import threading

import pytest

from framework.clients.rpc import message, outcome
from framework.faults.advice import delete_log
from framework.faults.healing import backup
from framework.faults.lost_state import HEALED
from framework.members.clusters import Cluster
from framework.members.servers import eventually

pytestmark = pytest.mark.release

ALL = {"key": b"k", "range_end": b"l"}
RANGE, TXN = message("RangeRequest"), message("TxnRequest")


def revision(client):
    return client.kv("Range", RANGE(key=b"k")).header.revision


def put(client, turn):
    client.kv("Put", message("PutRequest")(key=b"k%d" % (turn % 50), value=os.urandom(turn % 4 * 9000), prev_kv=True))


def change_many(client, turn):
    puts = [{"request_put": {"key": b"k/%d/%d" % (turn % 20, number), "value": b"v"}} for number in range(100)]
    prefix = b"k/%d" % ((turn + 1) % 20)
    deletion = {"request_delete_range": {"key": prefix + b"/", "range_end": prefix + b"0", "prev_kv": True}}
    client.kv("Txn", TXN(success=[*puts, deletion, {"request_range": ALL}]))


def read(client, turn):
    answer = client.kv("Range", RANGE(**ALL, sort_target=turn % 5, serializable=turn % 2 == 0))
    assert len(answer.kvs) == answer.count


def watch(client, _):
    start = max(1, revision(client) - 10)
    request = message("WatchRequest")(create_request={**ALL, "start_revision": start, "prev_kv": True})
    answers = client.stream("etcdserverpb.Watch", "Watch", iter([request]), "WatchRequest", "WatchResponse", 10)
    seen = itertools.islice(itertools.takewhile(lambda each: not each.canceled, answers), 5)
    revisions = [event.kv.mod_revision for each in seen for event in each.events]
    answers.cancel()
    assert revisions == sorted(revisions)


def lease(client, _):
    granted = client.lease("LeaseGrant", message("LeaseGrantRequest")(TTL=60))
    client.kv("Put", message("PutRequest")(key=b"k-leased", lease=granted.ID))
    client.lease("LeaseRevoke", message("LeaseRevokeRequest")(ID=granted.ID))


def maintain(client, _):
    client.compact(max(1, revision(client) - 15), physical=True)
    client.maintenance("HashKV", message("HashKVRequest")())
    client.maintenance("Defragment", message("DefragmentRequest")())
    backup(client)


def test_reads_watches_compactions_and_a_healing_at_once():
    flags = ["--snapshot-count=50", "--snapshot-catchup-entries=10", "--election-timeout=3000"]
    done, over = dict.fromkeys((put, change_many, read, watch, lease, maintain), 0), threading.Event()
    with Cluster(*flags) as cluster, concurrent.futures.ThreadPoolExecutor(len(done)) as threads:
        def repeat(work):
            clients = [each.client() for each in cluster.members]
            for turn in itertools.takewhile(lambda _: not over.wait(0.02), itertools.count()):
                done[work] += outcome(work, clients[turn % 3], turn)[0] == "ok"

        def let_all_work():
            before = dict(done)
            eventually(lambda: all(done[work] >= before[work] + 6 for work in done), seconds=300)

        running = [threads.submit(repeat, work) for work in done]
        try:
            let_all_work()
            victim = cluster.followers()[0]
            victim.logged("saved snapshot", seconds=300)
            victim.kill()
            delete_log(victim)
            victim.start(wait=False).logged(HEALED, seconds=300)
            let_all_work()
        finally:
            over.set()
        for each in running:
            each.result()
        cluster.assert_equal_hashes()
