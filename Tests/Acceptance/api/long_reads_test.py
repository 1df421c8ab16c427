"""Answers that are too long to be read at once: they are those of a real etcd, and take little memory."""

import base64
import json
import random
import urllib.request

import pytest

from framework.clients.rpc import Client, message, outcome
from framework.members.memory import peak_memory
from framework.members.servers import OURS, REAL, Server

RANGE, TXN, DELETE = message("RangeRequest"), message("TxnRequest"), message("DeleteRangeRequest")
KEYS = 4000
ALL = {"key": b"k", "range_end": b"l"}
MEBIBYTE = 1 << 20


def get(**fields):
    return {"request_range": fields}


def put(key, value=b"", **fields):
    return {"request_put": {"key": key, "value": value, **fields}}


def delete(key, end=b"", **fields):
    return {"request_delete_range": {"key": key, "range_end": end, **fields}}


def nested(success, failure=()):
    return {"request_txn": {"success": success, "failure": failure}}


@pytest.fixture(scope="module")
def servers():
    with Server(OURS) as ours, Server(REAL) as real:
        yield ours.start(), real.start()


@pytest.fixture(scope="module")
def clients(servers):
    both = [Client(server.endpoint) for server in servers]
    yield both
    for client in both:
        client.close()


def same(clients, method, request):
    """Asks both servers, and returns their common outcome."""
    ours, real = (outcome(client.kv, method, request, timeout=120) for client in clients)
    for result in (ours, real):
        if result[0] == "ok":
            result[1].header.cluster_id = result[1].header.member_id = result[1].header.raft_term = 0
    is_same = ours == real
    assert is_same, f"{request}"[:1000]
    return ours


def fill(clients, prefix):
    """Values are all different, because etcd's order of ties is arbitrary."""
    numbers = list(range(KEYS))
    random.Random(1).shuffle(numbers)
    for start in range(0, KEYS, 125):
        puts = [put(prefix + b"%04d" % n, b"%40d" % (n * 7919 % KEYS)) for n in numbers[start:start + 125]]
        same(clients, "Txn", TXN(success=puts))


def test_long_ranges_are_those_of_etcd(clients, servers):
    fill(clients, b"k")
    revision = same(clients, "Range", RANGE(key=b"k"))[1].header.revision
    for fields in [
        {}, {"keys_only": True}, {"count_only": True}, {"limit": 3000}, {"revision": revision - 9},
        {"min_mod_revision": revision - 20, "limit": 2500}, {"sort_order": "DESCEND"}, {"revision": revision + 1},
        {"sort_target": "VALUE", "sort_order": "DESCEND", "limit": 10}, {"sort_target": "VALUE", "limit": 2500},
        {"sort_target": "VALUE", "sort_order": "ASCEND", "keys_only": True},
        {"sort_order": "DESCEND", "limit": 10}, {"sort_order": "DESCEND", "limit": 10, "revision": revision - 9},
    ]:
        same(clients, "Range", RANGE(**ALL, **fields))
    for bound in (revision, revision + 1):
        condition = {**ALL, "target": "MOD", "result": "LESS", "mod_revision": bound}
        same(clients, "Txn", TXN(compare=[condition], success=[get(**ALL), get(key=b"k0001")],
                                 failure=[get(**ALL, revision=revision - 1, keys_only=True)]))

    def ask(server):
        ranges = {name: base64.b64encode(value).decode() for name, value in ALL.items()}
        body = json.dumps({"success": [{"request_range": ranges}] * 2}).encode()
        with urllib.request.urlopen(f"http://{server.endpoint}/v3/kv/txn", body, timeout=120) as answer:
            return json.load(answer)["responses"]

    is_same = ask(servers[0]) == ask(servers[1])
    assert is_same


def test_long_answers_of_writes_are_those_of_etcd(clients):
    fill(clients, b"w")
    written = {"key": b"w", "range_end": b"x"}
    result = same(clients, "Txn", TXN(success=[
        get(**written), put(b"w0001", b"new", prev_kv=True),
        nested([delete(b"w1", b"w2", prev_kv=True), get(**written, keys_only=True)]), put(b"w9", prev_kv=True),
        get(**written, sort_target="VALUE", sort_order="DESCEND", limit=3), get(**written, count_only=True)]))
    assert result[1].responses[-1].response_range.count == KEYS - 1000 + 1
    assert len(same(clients, "DeleteRange", DELETE(**written, prev_kv=True))[1].prev_kvs) == KEYS - 1000 + 1


def test_many_comparisons_of_ranges_are_those_of_etcd(clients):
    fill(clients, b"c")
    chance = random.Random(38)

    def condition():
        first = chance.randrange(KEYS)
        end = first + chance.choice([0, 2, 900])
        return {"key": b"c%04d" % first, "range_end": b"c%04d" % end, "target": "VALUE",
                "result": chance.choice(["LESS", "GREATER", "NOT_EQUAL"]), "value": b"%40d" % chance.randrange(KEYS)}

    costly = [{"key": b"c", "range_end": b"d", "target": "VERSION", "version": 1}] * 6
    inner = [{"request_txn": {"compare": [condition()]}} for _ in range(100)]
    answer = same(clients, "Txn", TXN(compare=costly, success=inner))[1]
    assert 10 < sum(each.response_txn.succeeded for each in answer.responses) < 90


def test_txns_with_thousands_of_operations_are_those_of_etcd(clients):
    parts = [nested([put(b"t%d/%d" % (part, number)) for number in range(50)]) for part in range(50)]
    assert same(clients, "Txn", TXN(success=parts))[0] == "ok"
    assert "duplicate key" in same(clients, "Txn", TXN(success=[*parts, put(b"t7/7")]))[2]
    assert "too many operations" in same(clients, "Txn", TXN(success=[get(key=b"t")] * 5000))[2]


def test_nested_txns_with_thousands_of_gets_are_those_of_etcd(clients):
    fill(clients, b"n")
    revision = same(clients, "Range", RANGE(key=b"n"))[1].header.revision
    chance = random.Random(38)

    def read():
        first = chance.randrange(20)
        end = chance.choice([b"", b"", b"n%04d" % (first + 3)])
        return get(key=b"n%04d" % first, range_end=end, revision=chance.choice([0, 0, revision - chance.randrange(9)]))

    def part(*writes):
        condition = {"key": b"n%04d" % chance.randrange(20), "target": "MOD", "result": "LESS",
                     "mod_revision": revision - 15}
        branch = [*(read() for _ in range(20)), *writes, *(read() for _ in range(20))]
        return {"request_txn": {"compare": [condition], "success": branch, "failure": branch[10:30]}}

    parts = [part() for _ in range(40)]
    writing = [*parts[:20], part(put(b"n0003", b"new", prev_kv=True)), part(delete(b"n0005", b"n0009")), *parts[20:]]
    for operations in (parts, writing):
        assert "future revision" in same(clients, "Txn", TXN(success=[*operations, get(key=b"n", revision=1 << 40)]))[2]
        answer = same(clients, "Txn", TXN(success=[*operations, get(key=b"n", range_end=b"o")]))[1]
        assert {each.response_txn.succeeded for each in answer.responses[:-1]} == {False, True}
    assert answer.header.revision == revision + 1


def test_a_nested_txn_with_thousands_of_gets_does_not_go_through_the_log(clients):
    def index():
        return clients[0].maintenance("Status", message("StatusRequest")()).raftIndex

    before = index()
    assert len(clients[0].kv("Txn", TXN(success=[nested([get(key=b"k")] * 50)] * 50)).responses) == 50
    assert index() == before


def test_such_a_txn_is_refused_as_by_etcd_while_the_store_is_corrupt():
    with Server(OURS) as ours, Server(REAL) as real:
        both = [Client(server.start().endpoint) for server in (ours, real)]
        for client in both:
            client.maintenance("Alarm", message("AlarmRequest")(action="ACTIVATE", memberID=1, alarm="CORRUPT"))
        assert "corrupt cluster" in same(both, "Txn", TXN(success=[nested([get(key=b"k")] * 50)] * 50))[2]


def test_a_small_txn_for_4_gb_is_refused_without_building_them(clients, servers):
    client = clients[0]
    client.kv("Put", message("PutRequest")(key=b"large", value=b"v" * 1_000_000))
    before = peak_memory(servers[0])
    result = outcome(client.kv, "Txn", TXN(success=[nested([get(key=b"large")] * 64)] * 64), timeout=120)
    assert result[:2] == ("error", "RESOURCE_EXHAUSTED") and "larger than max (4096" in result[2]
    answer = client.kv("Txn", TXN(success=[get(key=b"large")] * 100), timeout=120)
    assert [len(each.response_range.kvs[0].value) for each in answer.responses] == [1_000_000] * 100
    assert peak_memory(servers[0]) < before + 50 * MEBIBYTE
    clients[1].kv("Put", message("PutRequest")(key=b"large"))  # the revisions of both stay equal


def test_overlapping_writes_are_refused_as_by_etcd(clients):
    chance = random.Random(38)

    def key():
        return b"o%d" % chance.randrange(10, 40)

    def operations(depth):
        makers = [lambda: put(key()), lambda: delete(key(), chance.choice([b"", b"", b"\0", key()]))]
        if depth < 3:
            makers.append(lambda: nested(operations(depth + 1), operations(depth + 1)))
        return [chance.choice(makers)() for _ in range(chance.randrange(5))]

    # The branch is checked, but not taken.
    verdicts = [same(clients, "Txn", TXN(failure=operations(0)))[0] for _ in range(400)]
    assert 40 < verdicts.count("error") < 360
