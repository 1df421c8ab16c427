"""Members that are restarted or replaced while the load goes on."""

import dataclasses
import re
import shutil
import time
from collections.abc import Callable

import grpc

from lasting import LASTING_FLAGS, Load, compacted
from loads import Report, benchmark, benchmark_text, started
from rows import Sheet, Target, ours_at_most
from run import Options

# The imports above have put the folder of the acceptance tests on the path.
# isort: split
from framework.clients.rpc import message
from framework.members.clusters import Cluster, Member
from framework.members.servers import eventually

AWAY_SECONDS = 8
# A member that is not back by then counts with this time.
RETURN_SECONDS_MAX = 600
LOAD_SECONDS = 2 * RETURN_SECONDS_MAX


@dataclasses.dataclass
class Return:
    seconds: float
    snapshots: float
    # Of the load before the member has left, and from then until it is back.
    before: Report
    during: Report


def revision(member: Member) -> int:
    """0 while the member does not serve."""
    client = member.client()
    try:
        return int(client.kv("Range", message("RangeRequest")(key=b"\0", serializable=True), timeout=2).header.revision)
    except grpc.RpcError:
        return 0
    finally:
        client.close()


def snapshots_received(member: Member) -> float:
    """Since its start. A member that does not serve yet may not tell, and has at least begun one."""
    try:
        page = member.get("/metrics")[1]
    except OSError:
        return 1
    return sum(map(float, re.findall(r"^etcd_network_snapshot_receive_success\S* (\S+)$", page, re.MULTILINE)))


def seconds_until_back(member: Member, other: Member, rate: float) -> float:
    """Starts the member, and waits until it serves and is less than a second behind the other."""
    began = time.monotonic()
    member.start(wait=False)
    while time.monotonic() < began + RETURN_SECONDS_MAX:
        if (own := revision(member)) and revision(other) - own < rate:
            break
        time.sleep(0.1)
    return time.monotonic() - began


def stay_away(options: Options, cluster: Cluster, member: Member) -> None:
    time.sleep(options.seconds(AWAY_SECONDS))


def replace(options: Options, cluster: Cluster, member: Member) -> None:
    leader = cluster.leader()
    # Each change is refused until the members that stay have been connected for 5 s.
    eventually(lambda: leader.etcdctl("member", "remove", cluster.ids()[member.name])[0] == 0)
    shutil.rmtree(member.data)
    eventually(lambda: leader.etcdctl("member", "add", member.name, f"--peer-urls={member.peer_url}")[0] == 0)
    member.state = "existing"


def store_load(options: Options, gigabytes: int) -> Load:
    return Load(1000, 10_000, gigabytes * 100_000, 30).scaled(options)


def measure(options: Options, binary: str, load: Load, leave: Callable[[Options, Cluster, Member], None]) -> Return:
    """What a stopped follower costs that does `leave` before its start."""
    with Cluster(*LASTING_FLAGS, binary=binary) as cluster:
        load.fill(cluster.leader())
        leader, follower = cluster.leader(), cluster.followers()[0]
        with compacted(leader, load.period):
            before = benchmark(leader, *load.lasting(options.seconds(30)))
            with started(leader, *load.lasting(LOAD_SECONDS)) as during:
                follower.stop(seconds=120)
                leave(options, cluster, follower)
                seconds = seconds_until_back(follower, leader, load.rate)
        return Return(seconds, snapshots_received(follower), before, during[0])


def away(options: Options, sheet: Sheet) -> None:
    load = store_load(options, 3)
    rounds = options.samples(options.binaries(), lambda each: measure(options, each, load, stay_away), rounds_max=1)
    title, command = f"a follower that was away for {AWAY_SECONDS} s, 3 GB", benchmark_text(*load.lasting(LOAD_SECONDS))
    sheet.add(f"{title}: back after", "s", rounds, "seconds", command, ours_at_most(8))
    sheet.add(f"{title}: snapshots", "", rounds, "snapshots", command, ours_at_most(0))


def replaced(options: Options, sheet: Sheet) -> None:
    """etcd takes no part, because 10 GB are more than its makers advise."""
    loads = {"3 GB": store_load(options, 3), "ours": store_load(options, 10)}
    rounds = options.samples(loads, lambda each: measure(options, options.ours, each, replace), rounds_max=1)
    command = benchmark_text(*loads["ours"].lasting(LOAD_SECONDS))

    def add(what: str, unit: str, value: Callable[[Return], float], target: Target | None = None) -> None:
        sheet.add(f"a follower that was replaced, 10 GB: {what}", unit, rounds, value, command, target, beside="3 GB")

    add("back after", "s", lambda each: each.seconds)
    add("snapshots", "", lambda each: each.snapshots, ours_at_most(1))
    add("Puts meanwhile", "requests/s", lambda each: each.during.json["requestsPerSecond"])
    add("p99 meanwhile", "us", lambda each: each.during.microseconds("99"))
    add("p99 meanwhile ÷ before", "", lambda each: each.during.microseconds("99") / each.before.microseconds("99"),
        ours_at_most(3))
