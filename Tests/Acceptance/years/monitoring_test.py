"""Years of scrapes and probes leave nothing behind."""

from framework.members.servers import OURS, Server, eventually
from framework.years.ageing import AgeingCluster
from framework.years.holdings import stack_bytes
from framework.years.rounds import assert_level

PROBES = ("/health", "/health?serializable=true", "/livez", "/readyz?verbose", "/version")


def get(member, path, times):
    for _ in range(times):
        # A probe may time out right after a jump of the clocks.
        eventually(lambda: member.get(path, timeout=60)[0] == 200)


def test_scrapes(tmp_path):
    with AgeingCluster(tmp_path, "--metrics=extensive") as cluster:
        def scrape(times):
            for member in cluster.members[:2]:
                get(member, "/metrics", times)

        assert_level(cluster, scrape, short=10, full=50)


def test_probes(tmp_path):
    with AgeingCluster(tmp_path) as cluster:
        def probe(times):
            for member in cluster.members[:2]:
                for path in PROBES:
                    get(member, path, times)

        assert_level(cluster, probe, short=10, full=50)


def test_the_stacks_are_as_deep_after_many_scrapes_as_after_a_few():
    with Server(OURS).start() as server:
        get(server, "/metrics", 20)
        before = stack_bytes(server.process)
        get(server, "/metrics", 400)
        # With 131 bytes for each scrape they would grow by 51 KiB, and overflow on the eleventh day.
        assert 0 < stack_bytes(server.process) <= before + (24 << 10)
