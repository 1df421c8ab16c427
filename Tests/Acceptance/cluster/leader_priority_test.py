"""--leader-priority: the leadership moves to the preferred voter, unless somebody has just moved it."""

import time

import pytest

from framework.members.automatic import QUICK, put, start, unstarted
from framework.members.clusters import Cluster
from framework.members.operations import done
from framework.members.servers import OURS, REAL

ASKING = "asking for the leadership"


@pytest.mark.parametrize("binary", [pytest.param(OURS, marks=pytest.mark.release), REAL], ids=["ours", "etcd"])
@pytest.mark.slow
def test_the_preferred_voter_takes_the_leadership_and_does_not_undo_move_leader(binary):
    with unstarted(Cluster(*QUICK, binary=binary)) as cluster:
        preferred, *others = cluster.members
        start(others)
        put(others[0], b"early")
        preferred.binary = OURS
        preferred.flags.append("--leader-priority=1")
        preferred.start().logged("became leader", seconds=90)
        done(lambda: cluster.leader().etcdctl("move-leader", cluster.ids()[others[0].name]))
        # It would ask again after ten election timeouts.
        time.sleep(7)
        assert ASKING not in preferred.log_text().partition("became leader")[2]
