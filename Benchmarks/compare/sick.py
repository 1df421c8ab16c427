"""What etcd's Go client gets from three members on cloud volumes while one of them is sick. It needs root.

Each fault is measured by this file as a program, in a network of its own whose links it can cut.
"""

import concurrent.futures
import contextlib
import dataclasses
import functools
import json
import math
import operator
import os
import pathlib
import signal
import statistics
import sys
import tempfile
import time
from collections.abc import Callable, Iterator

from rows import Sheet, ours_at_most
from run import Options, measure_in_own_network, warm_flags

# The imports above have put the folder of the acceptance tests on the path.
# isort: split
from framework.clients.go_clients import build_ordinary
from framework.clients.rpc import message
from framework.clients.steady import STEADY_HABITS, Record, SteadyClients, steady_clients
from framework.host.cloud_volumes import cloud_volume, delayed
from framework.members.clusters import Member, NamespaceCluster, ip

SOUND_SECONDS, SICK_SECONDS = 2, 15
# Two election timeouts, in which a member cannot know that it is cut off.
NOTICE_SECONDS = 2
CLIENT_FLAGS = ["-rate=50", "-deadline=5s", "-require-leader"]


def slow(member: Member) -> Iterator[None]:
    with delayed(member.data.parent, 0.2):
        yield


def hung(member: Member) -> Iterator[None]:
    with delayed(member.data.parent, math.inf):
        yield


def cut(member: Member) -> Iterator[None]:
    member.cluster.cut_from_peers(member)
    yield


def killed(member: Member) -> Iterator[None]:
    member.kill()
    yield


def restarted(member: Member) -> Iterator[None]:
    member.stop()
    member.start(wait=False)
    yield


def defragmented(member: Member) -> Iterator[None]:
    with contextlib.closing(member.client()) as client:
        client.maintenance("Defragment", message("DefragmentRequest")(), timeout=120)
    yield


@dataclasses.dataclass
class Fault:
    # It yields while the member is sick.
    inflict: Callable[[Member], Iterator[None]]
    # The figures of `ROWS` that are shown, each with the most that ours should have.
    bounds: dict[str, float | None]
    of_leader: bool = False
    # So many values of 10 KB are stored first.
    values: int = 0


SLOW: dict[str, float | None] = {"median": None, "slowdown": 2}
HUNG: dict[str, float | None] = {"failed": 0, "failed_alone": 0, "stalest": 1}
PASSING: dict[str, float | None] = {"failed": None, "longest": None}
FAULTS = {
    "a follower's volume takes 200 ms": Fault(slow, SLOW),
    "the leader's volume takes 200 ms": Fault(slow, SLOW, of_leader=True),
    "a follower's volume hangs": Fault(hung, HUNG),
    "the leader's volume hangs": Fault(hung, HUNG, of_leader=True),
    "a follower is cut from its peers": Fault(cut, {"failed": None, "failed_later": 0, "stalest": None}),
    "the leader is killed": Fault(killed, PASSING, of_leader=True),
    "a follower is restarted": Fault(restarted, PASSING),
    "a follower with 200 MB is defragmented": Fault(defragmented, PASSING, values=20_000),
}
# The title and the unit of each figure.
ROWS = {
    "failed": ("failed calls of a client of all three", "%"),
    "failed_later": (f"failed calls begun after {NOTICE_SECONDS} s", "%"),
    "longest": ("longest call of a client of all three", "ms"),
    "failed_alone": ("failed calls of a client of only that member", "%"),
    "median": ("median call of a client of only that member", "ms"),
    "slowdown": ("slowdown of the median call", ""),
    "stalest": ("longest delay of a watch that began there", "s"),
}


def one_member(options: Options, sheet: Sheet) -> None:
    client = " ".join(["GoOrdinary", *CLIENT_FLAGS, *STEADY_HABITS])
    command = f"{client}; three such clients; the calls of {SICK_SECONDS} s"
    with tempfile.TemporaryDirectory() as folder:
        program = build_ordinary(pathlib.Path(folder))
        for title, fault in FAULTS.items():
            sample = functools.partial(measure_in_own_network, __file__, title, str(program), options.scale)
            samples = options.samples(options.binaries(), sample, rounds_max=1)
            for figure, bound in fault.bounds.items():
                (what, unit), target = ROWS[figure], None if bound is None else ours_at_most(bound)
                sheet.add(f"{title}: {what}", unit, samples, operator.itemgetter(figure), command, target)


def measure(title: str, program: str, scale: float, binary: str) -> dict[str, float]:
    fault, options = FAULTS[title], Options(scale=scale)
    ip("link", "set", "lo", "up")
    with contextlib.ExitStack() as stack:
        volumes = [stack.enter_context(cloud_volume(gibibytes=3)) for _ in range(3)]
        cluster = NamespaceCluster(*warm_flags(binary), binary=binary)
        for member, volume in zip(cluster.members, volumes, strict=True):
            member.data = volume / member.name
        stack.enter_context(cluster)
        fill(cluster.leader(), options.count(fault.values))
        sick = cluster.leader() if fault.of_leader else cluster.followers()[0]
        clients = stack.enter_context(steady_clients(pathlib.Path(program), cluster, sick, *CLIENT_FLAGS))
        time.sleep(SOUND_SECONDS)
        began = time.time()
        ended = began + NOTICE_SECONDS + options.seconds(SICK_SECONDS - NOTICE_SECONDS)
        with contextlib.contextmanager(fault.inflict)(sick):
            time.sleep(max(0, ended - time.time()))
            return figures(clients, began, ended)


def fill(member: Member, values: int) -> None:
    with contextlib.closing(member.client()) as client, concurrent.futures.ThreadPoolExecutor(32) as threads:
        def put(number: int) -> None:
            client.kv("Put", message("PutRequest")(key=b"large/%d" % number, value=os.urandom(10_000)))

        list(threads.map(put, range(values)))


def figures(clients: SteadyClients, began: float, ended: float) -> dict[str, float]:
    """Those of `ROWS`. An event that has not come by the end counts as delayed until then."""
    def failed(calls: list[Record]) -> float:
        return 100 * statistics.fmean(bool(each.error) for each in calls)

    def median(calls: list[Record]) -> float:
        return 1000 * float(statistics.median(each.seconds for each in calls))

    of_all, of_sick, of_sound = (client.calls(began, ended) for client in clients)
    seen = {event.key: event.ended for event in clients.of_all.records["event"]}
    delays = [seen.get(each.key, ended) - each.ended for each in of_sound if each.kind == "write" and not each.error]
    return {
        "failed": failed(of_all),
        "failed_later": failed(clients.of_all.calls(began + NOTICE_SECONDS, ended)),
        "longest": 1000 * max(each.seconds for each in of_all),
        "failed_alone": failed(of_sick),
        "median": median(of_sick),
        "slowdown": median(of_sick) / median(clients.of_sick.calls(began - SOUND_SECONDS, began)),
        "stalest": max(delays, default=ended - began),
    }


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    print(json.dumps(measure(*json.loads(sys.argv[1]))))
