"""A relay between the Go client and a member plants a wrong response, and the judge finds it in what the client saw."""

import concurrent.futures
import contextlib
import time

import grpc
import pytest

from framework.clients.go_clients import go_client
from framework.clients.rpc import message
from framework.members.clusters import Cluster
from framework.members.servers import eventually, free_ports
from twins.clients import RunningClient
from twins.faults import COMPACTED, faults
from twins.outcome import Outcome
from twins.side import compactions
from twins.story import Client, Setup, Story

__all__ = ["go_client"]

STORY = Story(Setup(size=1), [Client(("write", "read", "watch"), (1,), deadline=None)], [])
EVENT = '"kind":"event"'
WATCH_RESPONSE = message("WatchResponse")


class Relay(grpc.GenericRpcHandler):
    """Passes all calls on to the member."""

    def __init__(self, client):
        self.client = client

    def service(self, details):
        if details.method.endswith("/Watch"):
            stream = self.client.channel.stream_stream(details.method)
            return grpc.stream_stream_rpc_method_handler(lambda requests, _: self.watch(stream(requests)))
        call = self.client.channel.unary_unary(details.method)
        change = self.range if details.method.endswith("/Range") else bytes
        return grpc.unary_unary_rpc_method_handler(lambda request, _: change(call(request)))

    def range(self, response):
        return response

    def watch(self, responses):
        return responses


class StaleReads(Relay):
    first = None

    def range(self, response):
        self.first = self.first or response
        return self.first


class NoCompaction(Relay):
    """Ends each watch after its first event, by a compaction that nobody has made."""

    def watch(self, responses):
        for each in responses:
            yield each
            if (response := WATCH_RESPONSE.FromString(each)).events:
                revision = self.compact(response.events[-1].kv.mod_revision)
                yield WATCH_RESPONSE(
                    header=response.header, watch_id=response.watch_id, canceled=True, compact_revision=revision,
                ).SerializeToString()
                responses.cancel()
                return

    def compact(self, reached):
        return reached + 2


class HarmlessCompaction(NoCompaction):
    """The compaction is real, but takes nothing that the watch needs."""

    def compact(self, reached):
        self.client.compact(reached, physical=True)
        return reached


@contextlib.contextmanager
def serving(relay):
    address = f"127.0.0.1:{free_ports(1)[0]}"
    server = grpc.server(concurrent.futures.ThreadPoolExecutor(32), [relay])
    server.add_insecure_port(address)
    server.start()
    try:
        yield address
    finally:
        server.stop(0).wait()


@pytest.mark.parametrize(("relay", "awaited", "expected"), [
    (Relay, EVENT, []),
    (StaleReads, EVENT, ["a stale read"]),
    (NoCompaction, COMPACTED, ["a watch ends by a compaction that has not happened"]),
    (HarmlessCompaction, COMPACTED, ["a watch ends by a compaction that has left its revision"]),
], ids=["nothing", "stale-read", "no-compaction", "harmless-compaction"])
def test_the_judge_finds_what_was_planted(go_client, tmp_path, relay, awaited, expected):
    with (Cluster(size=1) as cluster, contextlib.closing(cluster.members[0].client()) as direct,
          serving(relay(direct)) as address,
          RunningClient(go_client, STORY.clients[0], [f"--endpoints={address}"], tmp_path) as client):
        def count(kind):
            return client.output.read_text().count(f'"kind":"{kind}"')

        def wait_for_more(kind):
            wanted = count(kind) + 3
            eventually(lambda: count(kind) >= wanted)

        began = time.time()
        client.begin()
        # The relay ends the stream too, and the client may report that in place of the compaction.
        eventually(lambda: awaited in client.output.read_text())
        # Some reads begin after a write that the first read has not seen.
        for kind in ("read", "write", "read"):
            wait_for_more(kind)
        client.stop()
        records = client.records()
        if relay is HarmlessCompaction:
            last = max(each.revision for each in records if each.kind == "lost watch")
            eventually(lambda: last in [revision for _, revision in compactions(cluster)])
        outcome = Outcome(began, time.time(), [records], compactions=compactions(cluster))
    assert [each.split(": ")[1] for each in faults(STORY, outcome)] == expected
