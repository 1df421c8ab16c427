"""The verdicts of `tools/compare-with-etcd --baseline`."""

import subprocess
import sys
import threading

import pytest

from framework.members.servers import REPOSITORY

sys.path.append(str(REPOSITORY / "Benchmarks/compare"))

from baseline import Change, changes  # noqa: E402
from run import Options  # noqa: E402


@pytest.mark.parametrize("unit, now, verdict", [
    ("requests/s", [80, 81, 79, 80], "worse"),
    ("us", [80, 81, 79, 80], "holds"),
    ("us", [120, 121, 119, 120], "worse"),
    ("us", [102, 103, 102, 103], "holds"),
    ("us", [70, 130, 80, 120], "unclear"),
    ("us", [0, 100, 100, 100], "unclear"),
    ("us", [200], "unclear"),
])
def test_a_verdict_needs_the_whole_interval_on_one_side(unit, now, verdict):
    assert Change("Put", unit, now, [100] * len(now)).line().startswith(verdict)


def test_the_advantage_of_being_measured_first_cancels_out():
    cost = {"new": 30, "old": 20}

    def group(options, sheet):
        sheet.add_values("Put", "us", {"ours": cost[options.ours], "etcd": 2 * cost[options.etcd]}, "")
        sheet.add_values("log", "us", {"ours": cost[options.ours], "dd": 7}, "", beside="dd")

    assert [change.interval()[1] for change in changes(group, Options("new"), "old", 4)] == pytest.approx([1.5, 1.5])


def test_together_both_builds_are_loaded_at_once_and_a_floor_afterwards():
    both, ended = threading.Barrier(2, timeout=30), []

    def sample(target):
        if target != "floor":
            both.wait()
        ended.append(target)
        return len(target)

    samples = Options(rounds=2, together=True).samples({"ours": "a", "etcd": "bb", "bare": "floor"}, sample)
    assert samples == {"ours": [1, 1], "etcd": [2, 2], "bare": [5, 5]}
    assert ended[2::3] == ["floor", "floor"]


def test_the_comparison_finds_all_its_modules():
    listed = subprocess.check_output([sys.executable, REPOSITORY / "Benchmarks/compare", "--list"], text=True)
    assert "slow-disk" in listed
