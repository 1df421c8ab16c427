"""Any member knows the writes that another one has answered, and no read waits for those that nobody has."""

import base64
import concurrent.futures
import contextlib
import json
import os
import signal
import time
import urllib.request

import pytest

from framework.clients.go_clients import build_ordinary, transfer_errors
from framework.clients.rpc import Client, message, outcome
from framework.host.distances import long_link
from framework.members.clusters import Cluster, NamespaceCluster, in_own_network, ip
from framework.members.proxies import Proxy
from framework.members.servers import eventually

PUT, RANGE = message("PutRequest"), message("RangeRequest")


def streamed(client, path, request, response):
    call = client.channel.unary_stream(f"/etcdserverpb.{path}", response_deserializer=message(response).FromString)
    return list(call(request.SerializeToString(), timeout=20))


def backup(client):
    parts = streamed(client, "Maintenance/Snapshot", message("SnapshotRequest")(), "SnapshotResponse")
    return b"".join(each.blob for each in parts)


def post(member, path, **request):
    with urllib.request.urlopen(f"{member.client_url}/v3/{path}", json.dumps(request).encode(), 20) as page:
        return [json.loads(line) for line in page]


def old_read(revision):
    return RANGE(key=b"k", revision=revision, serializable=True)


def ways_to_see(client):
    """Each takes the value and the revision of a write, and says whether its response has that write."""
    def hashed(revision):
        return client.maintenance("HashKV", message("HashKVRequest")(revision=revision)).hash_revision

    def in_txn(revision):
        request = message("TxnRequest")(success=[{"request_range": old_read(revision)}])
        return client.kv("Txn", request).responses[0].response_range

    return {
        "backup": lambda value, _: value in backup(client),
        "hash of the revision": lambda _, revision: hashed(revision) == revision,
        "newest hash": lambda _, revision: hashed(0) == revision,
        "Range": lambda value, revision: client.kv("Range", old_read(revision)).kvs[0].value == value,
        "Txn": lambda value, revision: in_txn(revision).kvs[0].value == value,
        "RangeStream": lambda value, revision: value in b"".join(
            each.SerializeToString()
            for each in streamed(client, "KV/RangeStream", old_read(revision), "RangeStreamResponse")),
        "Compact": lambda _, revision: client.compact(revision).header.revision == revision,
    }


def ways_in_json(member):
    return {
        "backup": lambda value, _: value in b"".join(
            base64.b64decode(each["result"]["blob"]) for each in post(member, "maintenance/snapshot")),
        "Range": lambda value, revision: value == base64.b64decode(
            post(member, "kv/range", key="aw==", revision=revision, serializable=True)[0]["kvs"][0]["value"]),
    }


@in_own_network
def test_the_leader_has_the_write_that_a_far_follower_has_just_answered():
    cluster = NamespaceCluster(is_routed=True)
    with long_link(0.06), cluster:
        asked, writer = cluster.leader(), cluster.followers()[0].client()
        with Proxy(asked.endpoint) as proxy:
            routes = {
                "gRPC": ways_to_see(asked.client()), "proxy": ways_to_see(Client(proxy.address)),
                "JSON": ways_in_json(asked)}
            missed = []
            for route, ways in routes.items():
                for name, sees in ways.items():
                    value = f"the value for {name} by {route}".encode()
                    revision = writer.kv("Put", PUT(key=b"k", value=value)).header.revision
                    try:
                        result = outcome(sees, value, revision)
                    except urllib.error.HTTPError as error:
                        result = error.read()
                    if result != ("ok", True):
                        missed.append((route, name, result))
            assert missed == []
        assert "future revision" in outcome(asked.client().kv, "Range", old_read(revision + 1))[2]
        assert "no majority confirms" not in asked.log_text()


@in_own_network
@pytest.mark.slow
def test_the_stm_of_go_meets_no_future_revision(tmp_path):
    program = build_ordinary(tmp_path)
    cluster = NamespaceCluster(is_routed=True)
    with long_link(0.01), cluster:
        with concurrent.futures.ThreadPoolExecutor() as pool, contextlib.closing(cluster.leader().client()) as other:
            output = pool.submit(transfer_errors, program, cluster.endpoints)
            while not output.done():
                other.kv("Put", PUT(key=b"other"))
        assert output.result() == [""] * 100


@pytest.mark.timed
@pytest.mark.slow
@pytest.mark.parametrize("place", ["leader", "follower"])
def test_without_a_majority_a_member_answers_from_what_it_has(place):
    with Cluster() as cluster, concurrent.futures.ThreadPoolExecutor(8) as pool:
        last = cluster.leader() if place == "leader" else cluster.followers()[0]
        client = last.client()
        revision = client.kv("Put", PUT(key=b"k", value=b"the last value")).header.revision
        for each in set(cluster.members) - {last}:
            each.process.send_signal(signal.SIGSTOP)
            os.waitid(os.P_PID, each.process.pid, os.WSTOPPED)

        def seconds_for_all():
            began = time.monotonic()
            saved = pool.submit(backup, client)
            future = pool.submit(outcome, client.kv, "Range", old_read(revision + 1))
            assert client.kv("Range", old_read(0)).kvs and client.kv("Range", old_read(revision)).kvs
            assert last.status().header.revision == revision and time.monotonic() - began < 0.5
            assert b"the last value" in saved.result() and "future revision" in future.result()[2]
            return time.monotonic() - began

        assert seconds_for_all() < 1.3
        assert last.logged("no majority confirms this backup")
        eventually(lambda: not last.status().leader and 'reason="cut_off"} 1' in last.get("/metrics")[1])
        assert seconds_for_all() < 0.5


@in_own_network
@pytest.mark.timed
def test_no_read_waits_for_a_large_write_on_a_slow_link():
    with NamespaceCluster() as cluster, concurrent.futures.ThreadPoolExecutor() as pool:
        clients = [each.client() for each in [cluster.leader(), *cluster.followers()]]
        for each in cluster.members:
            shaping = "tc qdisc add dev eth0 root tbf rate 10mbit burst 16kb latency 50ms"
            ip("netns", "exec", each.space, *shaping.split())
        write = pool.submit(clients[0].kv, "Put", PUT(key=b"large", value=bytes(1_400_000)))

        def waits(client):
            while not write.done():
                began = time.monotonic()
                client.kv("Range", RANGE(key=b"k"))
                yield time.monotonic() - began

        seconds = [sorted(each) for each in pool.map(lambda client: list(waits(client)), clients)]
        assert write.result().header.revision == 2
        # A follower that is slower than the other has to wait for the entry once that is committed.
        assert sorted(each[-1] for each in seconds)[1] < 0.8, [each[-3:] for each in seconds]
