"""Years of calls and watches through `etcd grpc-proxy` and `etcd gateway` leave nothing behind in them."""

import functools
import types

import pytest

from framework.members.metrics import Metrics
from framework.members.proxies import Gateway, Proxy
from framework.members.servers import eventually
from framework.years.ageing import PATIENT, AgeingCluster
from framework.years.rounds import assert_level
from framework.years.streams import LastingWatch
from framework.years.work import connect, portions, use_keys, watch_in_streams


@pytest.fixture
def cluster(tmp_path):
    with AgeingCluster(tmp_path, size=1) as ageing:
        yield ageing


@pytest.fixture(params=["grpc-proxy", "gateway"])
def address(request, cluster):
    endpoint = cluster.members[0].endpoint
    if request.param == "grpc-proxy":
        return cluster.start_in_front(request.param, Proxy, endpoint, PATIENT).address
    return cluster.start_in_front(request.param, Gateway, f"--endpoints={endpoint}").address


@pytest.fixture
def client(cluster, address):
    return cluster.connect_to_front()


def test_connections(cluster, address):
    front = types.SimpleNamespace(client_port=int(address.rpartition(":")[2]), channel_credentials=None)
    assert_level(cluster, functools.partial(connect, front), short=50, full=500)


def test_calls(cluster, client):
    assert_level(cluster, functools.partial(use_keys, client), short=50, full=500)


def awaiting_cancellations(cluster, watch):
    """grpc-proxy cancels only 400 watches a second at the member. Those that wait for that are still live state."""
    def work(times):
        for keys in portions(times):
            watch(len(keys))
            eventually(lambda: Metrics(cluster.members[0]).values["etcd_debugging_mvcc_watcher_total"] == 0)

    return work


def test_streams_of_watches(cluster, client):
    work = awaiting_cancellations(cluster, functools.partial(watch_in_streams, client))
    assert_level(cluster, work, short=50, full=500)


def test_watchers_in_a_stream_that_stays(cluster, client):
    with LastingWatch(client) as stream:
        assert_level(cluster, awaiting_cancellations(cluster, stream.watch), short=50, full=500)
