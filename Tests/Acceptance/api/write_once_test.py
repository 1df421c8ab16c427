"""No write is applied twice, and nothing waits for a leader that is gone. The client is etcd's own, in Go."""

import concurrent.futures
import contextlib
import json
import os
import random
import signal
import threading
import time
import urllib.error
import urllib.request

import grpc
import pytest

from framework.clients.frames import Connection, call
from framework.clients.go_clients import go_client, writing
from framework.clients.rpc import Client, message, outcome
from framework.faults.hanging_disks import HangingCluster, shim
from framework.faults.pauses import paused
from framework.members.clusters import Cluster
from framework.members.proxies import Proxy
from framework.members.servers import eventually, free_ports

__all__ = ["go_client", "shim"]

TIMED_OUT = "etcdserver: request timed out"


def read(member, prefix, **options):
    request = message("RangeRequest")(key=prefix, range_end=prefix + b"\xff", **options)
    with contextlib.closing(member.client()) as client:
        while (result := outcome(client.kv, "Range", request))[0] != "ok":
            assert result[2] == "etcdserver: leader changed", result
        return result[1]


def wait_for_writes(member, count=20):
    before = member.status(timeout=60).header.revision
    eventually(lambda: member.status(timeout=60).header.revision >= before + count, seconds=60)


def assert_written_once(member, *reports):
    versions = {pair.key.decode(): pair.version for pair in read(member, b"once/").kvs}
    assert [key for key, version in versions.items() if version > 1] == []
    for report in reports:
        assert report["Acknowledged"]
        assert set(report["Acknowledged"]) <= set(versions)


@contextlib.contextmanager
def sorting(members):
    """Keeps the event loops busy with sorted ranges for a quarter of the time, so that some passes are long."""
    with contextlib.closing(members[0].client()) as client:
        for block in range(40):
            puts = [{"request_put": {"key": b"bulk/%d/%d" % (block, n), "value": os.urandom(500)}} for n in range(128)]
            client.kv("Txn", message("TxnRequest")(success=puts))
    request = message("RangeRequest")(
        key=b"bulk/", range_end=b"bulk0", sort_order="ASCEND", sort_target="VALUE", limit=1, serializable=True)
    done = threading.Event()

    def sort(member):
        # A shared connection would make other clients wait out its pause after a member was killed.
        with contextlib.closing(Client(member.endpoint, ("grpc.use_local_subchannel_pool", 1))) as client:
            rest = 0
            while not done.wait(rest):
                began = time.monotonic()
                outcome(client.kv, "Range", request, timeout=2)
                rest = 0.02 + 3 * (time.monotonic() - began)

    with concurrent.futures.ThreadPoolExecutor() as pool:
        for member in members:
            pool.submit(sort, member)
        try:
            yield
        finally:
            done.set()


def test_no_write_is_applied_twice_under_pauses_slow_disks_and_lost_leaders(go_client, shim):
    chance = random.Random(1)
    with HangingCluster(shim) as cluster, Proxy(cluster.endpoints) as proxy:

        def slow_disks():
            for _ in range(3):
                for each in cluster.members:
                    cluster.hang(each)
                time.sleep(chance.uniform(0.3, 0.6))
                for each in cluster.members:
                    cluster.release(each)
                wait_for_writes(cluster.members[0])

        def pause_follower():
            with paused(chance.choice(cluster.followers())):
                time.sleep(0.6)

        def pause_leader():
            others = cluster.followers()
            with paused(cluster.leader()):
                wait_for_writes(cluster.leader(among=others, seconds=60))

        def kill_leader():
            leader = cluster.leader()
            leader.kill()
            leader.start()

        def move_leader():
            target = chance.choice(cluster.followers()).status(timeout=60).header.member_id
            cluster.leader().etcdctl("move-leader", f"{target:x}")

        with (
            sorting(cluster.members),
            writing(go_client, cluster.endpoints, "-prefix=once/brief/") as brief,
            writing(go_client, cluster.endpoints, "-prefix=once/patient/", "-deadline=20s") as patient,
            writing(go_client, proxy.address, "-prefix=once/proxied/") as proxied,
        ):
            for fault in [slow_disks, pause_follower, pause_leader, kill_leader, move_leader] * 2:
                wait_for_writes(cluster.leader())
                fault()
        assert cluster.running == cluster.members
        assert brief["Errors"], "no deadline has passed, so nothing was tried"
        assert_written_once(cluster.leader(), brief, patient, proxied)


@pytest.mark.timed
@pytest.mark.parametrize("how", [signal.SIGKILL, signal.SIGSTOP], ids=["killed", "silent"])
def test_writes_and_renewals_go_to_the_next_leader(go_client, how):
    with Cluster() as cluster:
        leader, followers = cluster.leader(), cluster.followers()
        endpoints = ",".join(each.endpoint for each in followers)
        with writing(go_client, endpoints, "-deadline=20s", "-leases=20") as report:
            wait_for_writes(leader)
            leader.process.send_signal(how)
            # Renewals come every 1.7 s. A lease that got none has ended 5 s and an election timeout later.
            successor = cluster.leader(among=followers)
            time.sleep(7)
            assert successor.etcdctl("lease", "list")[1].startswith("found 20 leases")
        assert report["Errors"] == {}
        # A silent leader is noticed after one to two election timeouts, and votes may be split once.
        assert report["Longest"] < (2 if how == signal.SIGKILL else 5)
        assert_written_once(successor, report)


def test_a_question_to_a_silent_leader_is_answered_by_the_next():
    with Cluster("--election-timeout=2000") as cluster:
        leader, followers = cluster.leader(), cluster.followers()
        with contextlib.closing(followers[0].client()) as client:
            client.lease("LeaseGrant", message("LeaseGrantRequest")(ID=7, TTL=600))
            url = f"http://127.0.0.1:{free_ports(1)[0]}"
            with paused(leader), concurrent.futures.ThreadPoolExecutor() as pool:
                request = message("MemberUpdateRequest")(ID=followers[1].status().header.member_id)
                request.peerURLs.extend([followers[1].peer_url, url])
                update = pool.submit(client.unary, "etcdserverpb.Cluster", "MemberUpdate", request)
                assert client.lease("LeaseTimeToLive", message("LeaseTimeToLiveRequest")(ID=7)).grantedTTL == 600
                assert any(url in each.peerURLs for each in update.result().members)


def trailers_at_deadline(server, path, request):
    """Of a call whose client does not watch its own deadline."""
    with contextlib.closing(Connection(server)) as connection:
        connection.send(call(1, path, request.SerializeToString(), (b"grpc-timeout", b"200m")))
        return connection.answer(1)[1]


class Front:
    """A proxy as `Connection` wants a server."""

    channel_credentials = None

    def __init__(self, proxy):
        self.client_port = proxy.port


def test_a_write_past_its_deadline_gets_no_status_on_which_clients_repeat_it(shim):
    writes = {
        b"KV/Put": message("PutRequest")(key=b"k"),
        b"KV/DeleteRange": message("DeleteRangeRequest")(key=b"k"),
        b"KV/Txn": message("TxnRequest")(success=[{"request_put": {"key": b"k"}}]),
        b"Lease/LeaseGrant": message("LeaseGrantRequest")(TTL=60),
        b"Auth/RoleAdd": message("AuthRoleAddRequest")(name="r"),
    }
    with HangingCluster(shim, size=2) as cluster, Proxy(cluster.members[0].endpoint) as proxy:
        member = cluster.members[0]
        for each in cluster.members:
            cluster.hang(each)
        for server in (member, Front(proxy)):
            for name, request in writes.items():
                assert TIMED_OUT.encode() in trailers_at_deadline(server, b"/etcdserverpb." + name, request), name
        web = urllib.request.Request(
            f"{member.client_url}/v3/kv/put", b'{"key":"aw=="}', {"Grpc-Timeout": "200m"})
        with pytest.raises(urllib.error.HTTPError) as refusal:
            urllib.request.urlopen(web, timeout=20)
        assert (refusal.value.code, json.load(refusal.value)["message"]) == (503, TIMED_OUT)


@pytest.mark.parametrize("code", [grpc.StatusCode.CANCELLED, grpc.StatusCode.DEADLINE_EXCEEDED])
def test_the_proxy_does_not_pass_on_such_a_status_of_a_member(code):
    class Refusing(grpc.GenericRpcHandler):
        def service(self, details):
            if details.method.endswith("/Range"):
                return grpc.unary_unary_rpc_method_handler(lambda request, context: b"")
            return grpc.unary_unary_rpc_method_handler(lambda request, context: context.abort(code, "gave up"))

    member = grpc.server(concurrent.futures.ThreadPoolExecutor(2), [Refusing()])
    port = member.add_insecure_port("127.0.0.1:0")
    member.start()
    try:
        with Proxy(f"127.0.0.1:{port}") as proxy, contextlib.closing(Client(proxy.address)) as client:
            assert outcome(client.kv, "Put", message("PutRequest")(key=b"k")) == ("error", "UNAVAILABLE", TIMED_OUT)
            assert outcome(client.maintenance, "Status", message("StatusRequest")()) == ("error", code.name, "gave up")
    finally:
        member.stop(0)
