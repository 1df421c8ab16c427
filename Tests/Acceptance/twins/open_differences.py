"""The differences from etcd that are known and not yet mended. Remove a name when its test passes."""

import pytest

# The names of stories in kept.py, and of tests in health_test.py.
OPEN = [
    "watches-with-a-password-outlast-an-election",
    "nginx-disables-no-member",
    "quiet-watches-outlast-a-cut-and-a-compaction",
    "an-evicted-page-resets-no-connection",
    "few-attempts-outlast-a-lost-majority",
    "a-plain-watch-gets-only-its-events",
    "a-watch-of-the-proxy-outlasts-a-pause",
    "a-thin-follower-slows-no-writer",
    "a-new-leader-of-etcd-floods-no-hung-follower",
    "test_a_member_whose_database_hangs_beside_a_sound_wal_does_not_pass_for_healthy",
    "test_a_learner_whose_wal_hangs_is_not_promoted_beside_one_voter",
    "test_a_sole_member_tells_that_its_wal_hangs",
]


def unless_open(name: str) -> pytest.MarkDecorator:
    """The test of an open difference runs only with pytest's --runxfail."""
    return pytest.mark.xfail(name in OPEN, run=False, reason="the difference is known, and not yet mended")
