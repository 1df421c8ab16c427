"""A damaged database never gives a wrong answer, and is rebuilt without an operator; the scrubber finds damage."""

import re
from functools import partial

import grpc
import pytest

from framework.clients.rpc import Client, message
from framework.faults.damage import PUT, count_keys, flip, put_many, segments
from framework.faults.healing import EVERYTHING, RECONNECTING, VALUE, answer_of, backup, database, flip_all, scrubbed
from framework.members.servers import OURS, QUICK, Server, eventually


def stored(server):
    """Starts it with VALUE in the database only, and returns a client."""
    client = Client(server.start().endpoint, *RECONNECTING)
    client.kv("Put", PUT(key=b"victim", value=VALUE))
    client.maintenance("Hash", message("HashRequest")())
    server.stop()
    server.start()
    return client


def first_event(client):
    request = message("WatchRequest")(create_request={"key": b"victim", "start_revision": 1})
    answers = client.stream("etcdserverpb.Watch", "Watch", iter([request]), "WatchRequest", "WatchResponse", 20)
    return next(each.events[0].kv.value for each in answers if each.events)


READERS = {
    "range": lambda client: client.kv("Range", EVERYTHING).kvs[0].value,
    "compare": lambda client: client.kv("Txn", message("TxnRequest")(
        compare=[{"key": b"victim", "target": "VALUE", "value": VALUE}],
        success=[{"request_put": {"key": b"written"}}])).succeeded,
    "watch": first_event,
    "hash": lambda client: client.maintenance("HashKV", message("HashKVRequest")(revision=2)).hash,
    "backup": backup,
    "defragment": lambda client: client.maintenance("Defragment", message("DefragmentRequest")()) is not None,
}


def test_whoever_meets_a_damaged_value_has_the_database_rebuilt():
    with Server(OURS, *QUICK) as server:
        client = stored(server)
        for count, (name, read) in enumerate(READERS.items(), 1):
            expected = answer_of(read, client)
            server.stop()
            server.start()
            places = flip_all(database(server), VALUE)
            assert answer_of(read, client) == expected, name
            eventually(lambda count=count: len(server.logged("the database is being rebuilt")) == count)
            line = server.logged("the member starts again to rebuild it")[-1]
            offset = int(re.search(re.escape(str(database(server))) + r" is damaged at offset (\d+)", line)[1])
            assert any(0 <= place - offset < 30 for place in places)
            assert database(server).with_suffix(".broken").exists()
            assert not database(server).with_suffix(".damaged").exists()
            client.maintenance("Hash", message("HashRequest")())
        assert server.process.poll() is None


def test_a_forced_member_repairs_itself_and_is_not_forced_again():
    with Server(OURS, *QUICK) as server:
        client = stored(server)
        server.stop()
        server.flags.append("--force-new-cluster")
        flip_all(database(server.start()), VALUE)
        with pytest.raises(grpc.RpcError):
            client.kv("Range", EVERYTHING)
        assert server.logged("the database is being rebuilt") and server.logged("--force-new-cluster is ignored")
        server.wait_until_healthy()
        assert count_keys(server) == 1


def test_the_scrubber_finds_damage_that_nobody_reads():
    with Server(OURS, *QUICK, "--scrub-interval=20ms", "--snapshot-count=50") as server:
        client = stored(server)
        put_many(server, 60)
        snapshot = eventually(lambda: sorted(database(server).parent.glob("0*.snap")))[-1]
        for files in ("database", "snapshots", "log"):
            assert eventually(partial(scrubbed, server, "last_completed_timestamp_seconds", files)) > 1e9
            assert scrubbed(server, "damages_total", files) == 0

        flip(snapshot, snapshot.stat().st_size // 2)
        assert snapshot.name in server.logged("a stored file is damaged")[0]
        eventually(lambda: snapshot.with_suffix(".snap.broken").exists() and len(server.logged("saved snapshot")) > 1)
        assert scrubbed(server, "damages_total", "snapshots") >= 1

        flip_all(database(server), VALUE)
        assert server.logged("the database is being rebuilt")
        assert answer_of(client.kv, "Range", message("RangeRequest")(key=b"victim")).kvs[0].value == VALUE

        flip_all(segments(server)[0], VALUE)
        assert "offset" in server.logged(segments(server)[0].name)[-1]
        eventually(lambda: scrubbed(server, "damages_total", "log"))
