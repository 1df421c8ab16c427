"""What holds for all acceptance tests: their markers, their order, and which of them CI may skip."""

import os
import pathlib
import sys

import pytest

# Makes the package `framework` importable, whatever folder pytest runs in.
sys.path.insert(0, str(pathlib.Path(__file__).parent))
pytest.register_assert_rewrite("framework")

# The files that take longest, by `--durations`. They begin first, so that no worker is left with one at the end.
LONGEST = [
    "archive_bad_day", "migrate_page", "write_once", "thresholds", "flow_control", "differential",
    "etcdctl_commands", "membership", "operations_members",
    "divergence", "names", "etcd_snapshots", "revert", "versions",
    "last_copy", "own_files", "same_result", "other_history", "archive_history", "doctor_ways",
    "peer_healing", "archive", "moving_metrics", "crash", "snapshot", "operations_backup", "ends", "doctor",
    "benchmark_watch", "failover", "takeover", "benchmark", "cluster_etcdctl", "advice", "auth", "round_trip",
    "bad_input", "lifecycle", "proxy", "damaged_files", "operations_space", "operations_page", "tls_cluster",
    "memory_cap", "undo", "console", "automatic", "suggested_commands", "tls_renewal", "tracing", "surroundings",
]

# With CI=true a test that is skipped for any other reason fails.
MAY_SKIP = {
    "RangeStream needs etcd 3.7 in JUDGE_ETCD or MORE_JUDGES",
    "no memory cgroup can be made",
    "one core has one loop",
    "the disk is too slow for the short way",
    "the judge allows only one learner",
    "the judge is not static",
    "there is no helm",
    "there is no pwsh",
    "there is no rclone",
}


def pytest_configure(config):
    config.addinivalue_line("markers", "timed: fails on a busy machine, and so runs alone after the others")
    config.addinivalue_line("markers", "release: needs a long build or large downloads, so it runs before a release")


def pytest_collection_modifyitems(items):
    places = {f"{name}_test.py": place for place, name in enumerate(LONGEST)}
    items.sort(key=lambda item: places.get(item.path.name, len(places)))


def refuse_skip(report):
    if os.environ.get("CI") == "true" and report.skipped and not hasattr(report, "wasxfail"):
        reason = report.longrepr[2].removeprefix("Skipped: ")
        if reason not in MAY_SKIP:
            report.outcome = "failed"
            report.longrepr = f"skipped with CI=true for a reason that conftest.py does not list: {reason}"
    return report


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport():
    return refuse_skip((yield))


@pytest.hookimpl(wrapper=True)
def pytest_make_collect_report():
    return refuse_skip((yield))
