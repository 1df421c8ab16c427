"""Members that are restarted or replaced while the load goes on."""

import dataclasses
import re
import shutil
import time
from collections.abc import Callable

import grpc

from lasting import LASTING_FLAGS, Load, compacted
from loads import Report, benchmark, benchmark_text, started
from rows import Sheet, ours_at_most
from run import Options

# The imports above have put the folder of the acceptance tests on the path.
# isort: split
from framework.clusters import Cluster, Member
from framework.rpc import message
from framework.servers import eventually

AWAY_SECONDS = 8
# A member that is not back by then counts with this time.
RETURN_SECONDS_MAX = 600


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


def returns(
    options: Options, gigabytes: int, leave: Callable[[Options, Cluster, Member], None]
) -> tuple[dict[str, list[Return]], str]:
    """What a stopped follower costs that does `leave` before its start, for each program; and the load."""
    load = Load(1000, 10_000, gigabytes * 100_000, 30).scaled(options)
    lasting = load.lasting(2 * RETURN_SECONDS_MAX)

    def measure(binary: str) -> Return:
        with Cluster(*LASTING_FLAGS, binary=binary) as cluster:
            load.fill(cluster.leader())
            leader, follower = cluster.leader(), cluster.followers()[0]
            with compacted(leader, load.period):
                before = benchmark(leader, *load.lasting(options.seconds(30)))
                with started(leader, *lasting) as during:
                    follower.stop(seconds=120)
                    leave(options, cluster, follower)
                    seconds = seconds_until_back(follower, leader, load.rate)
            return Return(seconds, snapshots_received(follower), before, during[0])

    return options.samples(options.binaries(), measure, rounds_max=1), benchmark_text(*lasting)


def away(options: Options, sheet: Sheet) -> None:
    rounds, command = returns(options, 3, stay_away)
    title = f"a follower that was away for {AWAY_SECONDS} s, 3 GB"
    sheet.add(f"{title}: back after", "s", rounds, "seconds", command, ours_at_most(8))
    sheet.add(f"{title}: snapshots", "", rounds, "snapshots", command, ours_at_most(0))


def replaced(options: Options, sheet: Sheet) -> None:
    for gigabytes in (3, 10):
        rounds, command = returns(options, gigabytes, replace)
        title = f"a follower that was replaced, {gigabytes} GB"
        sheet.add(f"{title}: back after", "s", rounds, "seconds", command)
        sheet.add(f"{title}: snapshots", "", rounds, "snapshots", command, ours_at_most(1))
        sheet.add(f"{title}: p99 meanwhile", "us", rounds, lambda each: each.during.microseconds("99"), command)
        sheet.add(
            f"{title}: p99 meanwhile ÷ before", "", rounds,
            lambda each: each.during.microseconds("99") / each.before.microseconds("99"), command, ours_at_most(3))
