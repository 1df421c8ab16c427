"""The precondition of `tools/test full`, which a static program would defeat."""

import os
import pathlib

import pytest

from framework.members.servers import OURS, Server

QUOTAS = [pathlib.Path("/sys/fs/cgroup", name) for name in ("cpu.max", "cpu/cpu.cfs_quota_us")]
HAS_QUOTA = any(each.exists() and each.read_text()[0].isdigit() for each in QUOTAS)


@pytest.mark.skipif(HAS_QUOTA or "four_processors" not in os.environ.get("LD_PRELOAD", ""),
                    reason="no processors are pretended")
def test_the_server_runs_four_event_loops():
    with Server(OURS).start() as server:
        assert len(server.threads("loop-")) == 4
