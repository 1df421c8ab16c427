"""The precondition of `tools/test four-loops`, which a static program or a CPU quota would defeat."""

import pathlib

import pytest

from servers import OURS, Server


@pytest.mark.release
def test_the_server_runs_four_event_loops():
    with Server(OURS).start() as server:
        threads = pathlib.Path(f"/proc/{server.process.pid}/task").glob("*/comm")
        assert sum(each.read_text().startswith("loop") for each in threads) == 4
