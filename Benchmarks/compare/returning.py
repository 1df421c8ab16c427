"""Members that are restarted while the load goes on, or replaced."""

import dataclasses
import re
import shutil
import time

import grpc

from lasting import Load, compacted, running
from loads import benchmark_text, started
from rows import Sheet, at_most, ours_at_most
from run import Options

# The imports above have put the folder of the acceptance tests on the path.
# isort: split
from framework.clients.rpc import message
from framework.host.cloud_volumes import MEBIBYTES
from framework.members.clusters import Member
from framework.members.servers import eventually

AWAY_SECONDS = 8
# A member that is not back by then counts with this time.
RETURN_SECONDS_MAX = 1800
LOAD_SECONDS = 2 * RETURN_SECONDS_MAX


@dataclasses.dataclass
class Return:
    seconds: float
    snapshots: float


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


def replace(member: Member, leader: Member, rate: float) -> float:
    """Returns the seconds from the start of the new member until it has caught up."""
    member.stop(seconds=120)
    # Each change is refused until the members that stay have been connected for 5 s.
    eventually(lambda: leader.etcdctl("member", "remove", member.cluster.ids()[member.name])[0] == 0)
    shutil.rmtree(member.data)
    eventually(lambda: leader.etcdctl("member", "add", member.name, f"--peer-urls={member.peer_url}")[0] == 0)
    member.state = "existing"
    return seconds_until_back(member, leader, rate)


def measure(options: Options, binary: str, load: Load) -> Return:
    with running(binary, load) as cluster:
        load.fill(cluster.leader())
        leader, follower = cluster.leader(), cluster.followers()[0]
        with compacted(leader, load.period), started(leader, *load.lasting(LOAD_SECONDS)):
            time.sleep(load.period)
            follower.stop(seconds=120)
            time.sleep(options.seconds(AWAY_SECONDS))
            return Return(seconds_until_back(follower, leader, load.rate), snapshots_received(follower))


def away(options: Options, sheet: Sheet) -> None:
    load = Load(1000, 10_000, 300_000, 30, members=3).scaled(options)
    rounds = options.samples(options.binaries(), lambda each: measure(options, each, load), rounds_max=1)
    title, command = f"a follower that was away for {AWAY_SECONDS} s, 3 GB", benchmark_text(*load.lasting(LOAD_SECONDS))
    sheet.add(f"{title}: back after", "s", rounds, "seconds", command, ours_at_most(8))
    sheet.add(f"{title}: snapshots", "", rounds, "snapshots", command, ours_at_most(0))


def new_member(options: Options, sheet: Sheet) -> None:
    # Without any write, a new member of etcd 3.7.1 can try for ever to publish its attributes.
    load = Load(10, 10_000, 30_000, 0, members=3, mebibytes=MEBIBYTES).scaled(options)

    def seconds(binary: str) -> float:
        with running(binary, load) as cluster:
            load.fill(cluster.leader())
            with started(cluster.leader(), *load.lasting(LOAD_SECONDS)):
                return replace(cluster.followers()[0], cluster.leader(), load.rate)

    sheet.add("a new member with 300 MB: serves after", "s", options.samples(options.binaries(), seconds), float,
              "member remove, member add; from its start until it serves and is less than a second behind", at_most(1))
