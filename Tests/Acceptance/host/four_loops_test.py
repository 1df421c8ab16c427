"""The precondition of `tools/test four-loops`, which a static program or a CPU quota would defeat."""

import pytest

from framework.members.servers import OURS, Server


@pytest.mark.release
def test_the_server_runs_four_event_loops():
    with Server(OURS).start() as server:
        assert len(server.threads("loop-")) == 4
