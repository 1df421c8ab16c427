"""Writers that flood all members at once wait, and are not refused."""

import pytest

from framework.commands.tools import run
from framework.members.clusters import Cluster


@pytest.mark.slow(keep=1)
@pytest.mark.parametrize(("clients", "size", "total"), [(12_000, 256, 60_000), (600, 10_000, 30_000)])
def test_no_write_of_a_flood_through_three_members_is_refused(clients, size, total):
    with Cluster() as cluster:
        status, output, errors = run(
            "benchmark", "put", "--endpoints", cluster.endpoints, "--conns=60", f"--clients={clients}",
            f"--val-size={size}", f"--total={total}")
        assert status == 0, output + errors
        cluster.assert_equal_hashes()
        assert cluster.leader().status().header.revision == total + 1
