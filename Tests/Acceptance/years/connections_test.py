"""Years of connections that come and go, or that the member evicts, leave nothing behind."""

import contextlib
import functools

from framework.clients import frames
from framework.members.servers import eventually
from framework.years.ageing import AgeingCluster
from framework.years.rounds import assert_level
from framework.years.work import connect

# A member keeps so many descriptors for its files.
RESERVED_DESCRIPTORS = 150
CONNECTIONS_MAX = 50
# After this time without a request a connection may be evicted.
IDLE_SECONDS = 10


def test_connections(tmp_path):
    with AgeingCluster(tmp_path) as cluster:
        assert_level(cluster, functools.partial(connect, cluster.members[0]), short=100, full=1000)


def test_evictions_of_idle_connections(tmp_path):
    cluster = AgeingCluster(tmp_path, size=1)
    (member,) = cluster.members
    member.prefix = ["prlimit", f"--nofile={RESERVED_DESCRIPTORS + CONNECTIONS_MAX}"]

    def flood():
        with contextlib.ExitStack() as stack:
            leaked = [stack.enter_context(contextlib.closing(frames.Connection(member, "127.0.0.2")))
                      for _ in range(CONNECTIONS_MAX + 1)]
            # The last one is not accepted before the member has evicted the others.
            leaked[-1].socket.settimeout(0.12)
            eventually(lambda: is_accepted_later(leaked[-1]), seconds=60)

    def is_accepted_later(connection):
        cluster.clock.advance(IDLE_SECONDS // 2)
        with contextlib.suppress(TimeoutError):
            return connection.socket.recv(1)

    def evict(times):
        for _ in range(times // CONNECTIONS_MAX):
            flood()
        cluster.regroup()

    with cluster:
        assert_level(cluster, evict, short=50, full=100)
