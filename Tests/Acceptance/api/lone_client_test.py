"""A client that is alone: its writes need few threads (`GuestTurns`), and are as safe as any other."""

import signal
import threading

import grpc
import pytest

from framework.clients.rpc import Client, message
from framework.members.servers import OURS, Server


@pytest.fixture
def server():
    with Server(OURS) as server:
        yield server.start()


def put(client, key, value=b"v"):
    return client.kv("Put", message("PutRequest")(key=key, value=value)).header.revision


def get(client, key):
    return client.kv("Range", message("RangeRequest")(key=key)).kvs[0].value


def turns(server, thread):
    """How often a thread of the server has run."""
    return int((server.threads(f"{thread}\n")[0] / "schedstat").read_text().split()[2])


@pytest.mark.timed
def test_one_client_has_no_need_of_the_apply_thread(server):
    client = Client(server.endpoint)
    first = put(client, b"k")
    before = turns(server, "apply")
    for number in range(400):
        assert put(client, b"k", b"%d" % number) == first + 1 + number
        assert get(client, b"k") == b"%d" % number
    used = turns(server, "apply") - before
    client.close()
    assert used < 200


def test_what_a_lone_client_writes_is_seen_by_watchers_and_txns(server):
    client = Client(server.endpoint)
    requests = iter([message("WatchRequest")(create_request=message("WatchCreateRequest")(key=b"k"))])
    stream = client.stream("etcdserverpb.Watch", "Watch", requests, "WatchRequest", "WatchResponse", timeout=60)
    assert next(stream).created
    writer = Client(server.endpoint)
    revision = put(writer, b"k")
    seen = []
    while len(seen) < 1:
        seen += [event.kv.mod_revision for event in next(stream).events]
    for _ in range(50):
        compare = message("Compare")(key=b"k", target=2, mod_revision=revision)
        operation = message("RequestOp")(request_put=message("PutRequest")(key=b"k", value=b"w"))
        answer = writer.kv("Txn", message("TxnRequest")(compare=[compare], success=[operation]))
        assert answer.succeeded
        revision = answer.header.revision
        seen += [event.kv.mod_revision for event in next(stream).events]
    assert seen == list(range(revision - 50, revision + 1))
    stream.cancel()
    client.close()
    writer.close()


def test_kill_9_loses_nothing_acknowledged_to_a_lone_client(server):
    for round in range(3):
        client, acknowledged = Client(server.endpoint), 1
        put(client, b"k%d" % round, b"1")
        threading.Timer(0.3, server.process.kill).start()
        with pytest.raises(grpc.RpcError):
            while True:
                put(client, b"k%d" % round, b"%d" % (acknowledged + 1))
                acknowledged += 1
        client.close()
        assert server.process.wait() == -signal.SIGKILL
        server.start()
        client = Client(server.endpoint)
        # The write that was under way may be there or not.
        assert int(get(client, b"k%d" % round)) in (acknowledged, acknowledged + 1)
        client.close()
