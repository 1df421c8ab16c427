"""Three members with 30 GB of Pods each, of which one is rebooted and one is replaced.

etcd takes no part, because that is more than its makers advise. It needs about 60 GB of disk.
"""

import dataclasses
import time
from collections.abc import Callable

from lasting import disk_use
from loads import benchmark_text, started
from returning import RETURN_SECONDS_MAX, replace, revision, seconds_until_back
from rows import Sheet, at_most, ours_at_most
from run import FLAGS, Options, metric

# The imports above have put the folder of the acceptance tests on the path.
# isort: split
from framework.host.page_cache import evict
from framework.members.clusters import Cluster, Member
from framework.members.servers import eventually

PODS, NODES, NEW_PODS = 2_900_000, 2000, 10
WRITES_PER_SECOND = NODES / 10 + 13 * NEW_PODS
# Each of three apiservers lists everything once in a period, the first after a sixth of it.
PERIOD_SECONDS = 900
# `benchmark nodes` has one p99 for its whole run, so this client measures that of each phase.
PROBE = ["put", "--clients", 50, "--val-size", 485, "--key-space-size", 1000, "--rate", 50, "--duration", "1h"]


@dataclasses.dataclass
class Phase:
    seconds: float
    p99: float
    failed: int
    # Of the two members that stay.
    cores: float


def observe(action: Callable[[], object], leader: Member, other: Member) -> Phase:
    began, used = time.monotonic(), leader.cpu_seconds() + other.cpu_seconds()
    with started(leader, *PROBE) as reports:
        time.sleep(1)
        action()
    seconds, used = time.monotonic() - began, leader.cpu_seconds() + other.cpu_seconds() - used
    return Phase(seconds, reports[0].microseconds("99") / 1000, reports[0].json["failed"], used / seconds)


def reboot(member: Member, leader: Member) -> None:
    member.stop(seconds=120)
    evict(member)
    seconds_until_back(member, leader, WRITES_PER_SECOND)


def wait_for_revision(member: Member, wanted: int) -> None:
    """Fails when the writes have stood still for a minute."""
    while (reached := revision(member)) < wanted:
        time.sleep(1)
        eventually(lambda: revision(member) > reached, seconds=60)


def rebooted_and_replaced(options: Options, sheet: Sheet) -> None:
    pods, period = options.count(PODS), options.seconds(PERIOD_SECONDS)
    load = ["nodes", "--nodes", NODES, "--pods", pods, "--new-pods", NEW_PODS, "--compact-interval", f"{period}s",
            "--duration", "2h", "--compact-other-keys"]
    flags = [*FLAGS, f"--quota-backend-bytes={64 << 30}", "--snapshot-count=10000", "--log-level=info"]
    with Cluster(*flags, binary=options.ours) as cluster:
        # The load goes through the one member that stays.
        entrance = cluster.leader()
        with started(entrance, *load) as reports:
            wait_for_revision(entrance, pods + 2 * NODES)
            eventually(lambda: min(map(revision, cluster.members)) >= pods + 2 * NODES, seconds=RETURN_SECONDS_MAX)
            time.sleep(period / 10)
            leader, (first, second) = entrance, (each for each in cluster.members if each is not entrance)
            plain = metric(leader, "etcd_mvcc_db_total_size_in_bytes")
            sizes = {"database": metric(leader, "etcd_mvcc_db_file_size_in_bytes"), "directory": disk_use(leader.data)}
            before = observe(lambda: time.sleep(period / 8), leader, first)
            phases = {"rebooted": observe(lambda: reboot(first, leader), leader, second),
                      "replaced": observe(lambda: replace(second, leader, WRITES_PER_SECOND), leader, first)}
    command = f"{benchmark_text(*load)}; beside it {benchmark_text(*PROBE)}"
    for name, size in sizes.items():
        sheet.add_values(name, "GB", {"ours": size / 1e9, "plain database": plain / 1e9}, command,
                         beside="plain database")
    for name, phase in phases.items():
        samples = {"ours": [phase], "before": [before]}
        for what, unit, field, target in (("time", "s", "seconds", None), ("p99", "ms", "p99", at_most(3)),
                                          ("CPU of the other two", "cores", "cores", None)):
            sheet.add(f"a member is {name}: {what}", unit, samples, field, command, target, beside="before")
    failed = reports[0].json["failed"] + sum(each.failed for each in (before, *phases.values()))
    sheet.add_values("the whole run: failed requests", "", {"ours": failed, "succeeded": reports[0].json["succeeded"]},
                     command, ours_at_most(0), beside="succeeded")
    print(reports[0].text)
