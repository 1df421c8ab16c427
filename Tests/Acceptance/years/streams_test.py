"""The durations of all streams add up to more than the 292 years that 64 bits of nanoseconds hold."""

import contextlib

from framework.clients.rpc import Client
from framework.host.clocks import YEAR, Clock
from framework.members.metrics import until
from framework.members.servers import OURS, Server
from framework.years.calls import watch_stream

STREAMS, ROUNDS = 200, 10


def ended_streams(metrics):
    return sum(count for name, count in metrics.values.items()
               if name.startswith("grpc_server_handled_total") and "etcdserverpb.Watch" in name)


def test_a_member_goes_on_after_streams_that_have_lasted_2000_years_together(tmp_path):
    clock = Clock(tmp_path)
    with Server(OURS, environment=clock.environment).start() as server:
        for _ in range(ROUNDS):
            with contextlib.closing(Client(server.endpoint)) as client:
                streams = [watch_stream(client, b"k") for _ in range(STREAMS)]
                assert all(next(each).created for each in streams)
                clock.advance(YEAR)
        until(server, lambda metrics: ended_streams(metrics) == STREAMS * ROUNDS)
