"""Every connection, call and watch ends for a reason that is logged and counted."""

import queue

import grpc
import pytest

from framework.members.clusters import Cluster
from framework.members.logs import find, wait_for
from framework.members.metrics import until
from framework.clients.rpc import message


def ended(what, reason):
    return f'etcd_server_ends_total{{reason="{reason}",what="{what}"}}'


def watch(client, **options):
    requests = queue.Queue()
    requests.put(message("WatchRequest")(create_request=message("WatchCreateRequest")(**options)))
    call = client.stream("etcdserverpb.Watch", "Watch", iter(requests.get, None), "WatchRequest", "WatchResponse")
    return requests, call


def test_ends_are_logged_at_debug_and_counted():
    with Cluster("--log-level=debug", size=1) as cluster:
        member = cluster.members[0]
        client = member.client()
        for number in range(10):
            client.kv("Put", message("PutRequest")(key=b"k", value=b"%d" % number))
        client.compact(8, physical=True)
        _, late = watch(client, key=b"k", start_revision=2)
        assert [next(late).canceled, next(late).compact_revision] == [False, 8]
        late.cancel()
        _, cancelled = watch(client, key=b"k")
        assert next(cancelled).created
        cancelled.cancel()
        with pytest.raises(grpc.RpcError):
            client.kv("Put", message("PutRequest")(value=b"no key"))
        client.close()
        wanted = [
            ended("watch", "compacted"), ended("watch", "cancelled_by_client"), ended("call", "refused"),
            ended("call", "answered"), ended("connection", "closed_by_client")]
        metrics = until(member, lambda m: all(m.so_far(name) > 0 for name in wanted))
        assert metrics[ended("watch", "compacted")] == metrics[ended("watch", "cancelled_by_client")] == 1
        assert wait_for(member, "watch ended", level="debug", reason="compacted")[0]["remote"]
        assert wait_for(member, "connection ended", level="debug", reason="closed_by_client")
        refused = wait_for(member, "key is not provided", reason="refused")[0]
        assert (refused["level"], refused["method"]) == ("debug", "/etcdserverpb.KV/Put")


@pytest.mark.slow
def test_what_the_cluster_owes_its_clients_is_a_warning():
    with Cluster() as cluster:
        leader = cluster.leader()
        client = leader.client()
        client.kv("Put", message("PutRequest")(key=b"k"))
        for each in cluster.followers():
            each.kill()
        for method, request in [("Put", message("PutRequest")(key=b"k")), ("Range", message("RangeRequest")(key=b"k"))]:
            with pytest.raises(grpc.RpcError):
                client.kv(method, request)
        told = wait_for(leader, "etcdserver: request timed out", level="warn", reason="timed_out")
        assert told[0]["method"].startswith("/etcdserverpb.KV/")
        assert wait_for(leader, "waiting for ReadIndex response took too long, retrying")
        # Its log is complete when it has stopped.
        leader.stop()
        assert not find(leader, "ended")  # What clients do is for debugging.
