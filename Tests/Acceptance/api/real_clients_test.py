"""Clients as their packages have them: OpenStack's etcd3gw, websocket-client, and etcd's client in Go."""

import json
import queue

import etcd3gw
import pytest
import websocket
from etcd3gw.watch import Watcher

from framework.clients.go_clients import go_client, writing
from framework.clients.transports import GRPC, encoded
from framework.members.proxies import Proxy
from framework.members.servers import OURS, REAL, Server

__all__ = ["go_client"]

SIZES = [10, 190_000, 200_000, 1_000_000, 10]


@pytest.fixture(scope="module", params=[OURS, REAL], ids=["ours", "etcd"])
def server(request):
    with Server(request.param) as one:
        yield one.start()


def test_etcd3gw_watches_large_values_and_bursts_of_small_ones(server):
    client = etcd3gw.client("127.0.0.1", server.client_port, api_path="/v3/")
    client.session.trust_env = False
    events = queue.Queue()
    # The first event follows the answer `created` at once.
    client.put("gw", "old")
    watcher = Watcher(client, "gw", events.put, start_revision=1)
    try:
        assert events.get(timeout=30)["kv"]["value"] == b"old"
        values = [b"v" * size for size in SIZES] + [b"%d" % number for number in range(50)]
        for value in values:
            client.put("gw", value)
        assert all(events.get(timeout=30)["kv"]["value"] == value for value in values)
    finally:
        watcher.stop()


def test_a_websocket_client_watches_large_values(server):
    link = websocket.create_connection(f"ws://{server.endpoint}/v3/watch", 30)
    link.send(json.dumps({"create_request": {"key": "d3M="}}))
    assert json.loads(link.recv())["result"]["created"]
    for value in (encoded(b"v" * size) for size in SIZES):
        GRPC(server.endpoint).call("Put", {"key": "d3M=", "value": value})
        assert json.loads(link.recv())["result"]["events"][0]["kv"]["value"] == value
    link.close()


def test_the_go_client_ends_thousands_of_streams_by_a_reset_on_one_connection(go_client):
    with Server(OURS).start() as member, Proxy(member.endpoint) as proxy:
        for endpoint, count in ((member.endpoint, 4000), (proxy.address, 2000)):
            with writing(go_client, endpoint, f"-resets={count}", "-deadline=30s") as report:
                pass
            assert not report["Errors"]
        # The client would have connected again without telling.
        metrics = member.get("/metrics")[1]
        assert "cancelled_by_client" in metrics and "client_too_busy" not in metrics
