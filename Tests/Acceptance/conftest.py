"""What holds for all acceptance tests: their markers, their order, which CI may skip, and that no member crashes."""

import collections
import os
import pathlib
import sys

import pytest

# Makes the package `framework` importable, whatever folder pytest runs in.
sys.path.insert(0, str(pathlib.Path(__file__).parent))
pytest.register_assert_rewrite("framework")

from framework.members.endings import take_faults  # noqa: E402

# The files that take longest, by `--durations`. They begin first, so that no worker is left with one at the end.
LONGEST = [
    "power", "package", "kubernetes", "image", "rpm",
    "thresholds", "differential", "console", "takeover", "membership", "etcdctl_commands", "after_disaster",
    "catch_up", "beside_etcd", "supervision", "other_history", "archive", "undo", "proxy", "cluster_etcdctl",
    "doctor_ways", "own_files", "flow_control", "console_tasks", "auth", "advice", "access", "names", "peer_healing",
    "damaged_files", "memory_cap", "last_copy", "careless_clients", "certificate_forms", "automatic", "doctor",
    "backlog", "etcd_snapshots", "suggested_commands", "lifecycle", "disaster_page", "revert", "old_kernel", "waits",
    "benchmark_watch", "moving_metrics", "benchmark", "archive_history", "undo_safety", "crash",
    "client_package", "client_uses",
]

# With CI=true a test that is skipped for any other reason fails.
MAY_SKIP = {
    "RangeStream needs etcd 3.7 in JUDGE_ETCD or MORE_JUDGES",
    "no memory cgroup can be made",
    "no processors are pretended",
    "one core has one loop",
    "the disk is too slow for the short way",
    "the judge allows only one learner",
    "the judge is as new as this server",
    "the judge is not 3.5",
    "the judge is not static",
    "there is no helm",
    "there is no pwsh",
    "there is no rclone",
}


def pytest_configure(config):
    config.addinivalue_line("markers", "timed: fails on a busy machine, and so runs alone after the others")
    config.addinivalue_line("markers", "release: needs a long build or large downloads, so it runs before a release")
    config.addinivalue_line("markers", "slow(keep=0): takes too long for CI, which keeps so many of its cases")
    config.addinivalue_line("markers", "postponed: a case of a slow test that is left to `tools/test release`")


def postpone_slow_cases(items):
    """The cases that are kept are the first one, and others at even distances."""
    cases_by_test = collections.defaultdict(list)
    for item in items:
        if item.get_closest_marker("slow") and not item.get_closest_marker("release"):
            cases_by_test[item.path, item.originalname].append(item)
    for cases in cases_by_test.values():
        count = cases[0].get_closest_marker("slow").kwargs.get("keep", 0)
        for case in set(cases) - {cases[place * len(cases) // count] for place in range(count)}:
            case.add_marker("postponed")


def pytest_collection_modifyitems(items):
    postpone_slow_cases(items)
    places = {f"{name}_test.py": place for place, name in enumerate(LONGEST)}
    items.sort(key=lambda item: places.get(item.path.name, len(places)))


def refuse_skip(report):
    if os.environ.get("CI") == "true" and report.skipped and not hasattr(report, "wasxfail"):
        reason = report.longrepr[2].removeprefix("Skipped: ")
        if reason not in MAY_SKIP:
            report.outcome = "failed"
            report.longrepr = f"skipped with CI=true for a reason that conftest.py does not list: {reason}"
    return report


def refuse_unasked_ends(report):
    """After the set-up, the test and the teardown each, so a member of a shared fixture fails the test it ends in."""
    if faults := "\n\n".join(take_faults()):
        if report.failed:
            report.sections.append(("members that have ended", faults))
        else:
            report.outcome, report.longrepr = "failed", faults
            vars(report).pop("wasxfail", None)
    return report


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport():
    return refuse_unasked_ends(refuse_skip((yield)))


@pytest.hookimpl(wrapper=True)
def pytest_make_collect_report():
    return refuse_skip((yield))
