"""How long etcd's Go client waits for members in different zones, each on a cloud volume. It needs root.

Each member has a client next to it, as with kubeadm. Each cluster is measured by this file as a program, in a network
of its own.
"""

import collections
import contextlib
import functools
import json
import operator
import pathlib
import signal
import statistics
import subprocess
import sys
import tempfile
import time

from rows import Sheet, at_most
from run import Options, measure_in_own_network, warm_flags

# The imports above have put the folder of the acceptance tests on the path.
# isort: split
from framework.clients.go_clients import build_ordinary
from framework.clients.steady import Record, records_in
from framework.host.cloud_volumes import cloud_volume
from framework.host.distances import long_link
from framework.members.clusters import Member, NamespaceCluster, ip

SECONDS = 20
# The members, and the milliseconds of a round trip between them.
CLUSTERS = [(3, 2), (3, 10), (5, 10)]
CLIENT = ["--rate=50", "--at-random", "write", "read", "renew-once", "watch"]
CALLS = {"read": "linearizable read", "write": "write", "renew-once": "renewal"}
LINK, EVENT, CPU = "round trip of the link", "from a write to its event", "CPU of all members"
# Prints the median seconds in which a connection to that address is made.
DIALLING = """
import socket, statistics, sys, timeit
print(statistics.median(timeit.repeat(lambda: socket.create_connection(sys.argv[1:]).close(), number=1, repeat=25)))
"""


def compare(options: Options, sheet: Sheet) -> None:
    command = f"GoOrdinary {' '.join(CLIENT)}; one such client at each member; medians of {SECONDS} s"
    with tempfile.TemporaryDirectory() as folder:
        program = str(build_ordinary(pathlib.Path(folder)))
        for size, milliseconds in CLUSTERS:
            arguments = (size, milliseconds, options.seconds(SECONDS), program)
            sample = functools.partial(measure_in_own_network, __file__, *arguments)
            samples = options.samples(options.binaries(), sample, rounds_max=1)
            for figure in samples["ours"][0]:
                unit = "us/request" if figure == CPU else "ms"
                sheet.add(f"{size} members, {milliseconds} ms apart: {figure}", unit, samples,
                          operator.itemgetter(figure), command, None if figure == LINK else at_most(1))


def measure(size: int, milliseconds: float, seconds: int, program: str, binary: str) -> dict[str, float]:
    ip("link", "set", "lo", "up")
    with contextlib.ExitStack() as stack:
        stack.enter_context(long_link(milliseconds / 1000))
        cluster = NamespaceCluster(*warm_flags(binary), size=size, binary=binary, is_routed=True)
        for member in cluster.members:
            member.data = stack.enter_context(cloud_volume(gibibytes=1)) / member.name
        stack.enter_context(cluster)
        leader, before = cluster.leader(), sum(each.cpu_seconds() for each in cluster.members)
        records = load(cluster.members, program, seconds)
        used = sum(each.cpu_seconds() for each in cluster.members) - before
        assert cluster.leader() is leader, "The leader has changed during the load."
        calls = sum(each.kind in CALLS for own in records.values() for each in own)
        waits = medians(records, leader)
        return {LINK: 1000 * round_trip(leader, cluster.followers()[0]), **waits, CPU: 1e6 * used / calls}


def load(members: list[Member], program: str, seconds: int) -> dict[Member, list[Record]]:
    """What the client of each member has seen."""
    with contextlib.ExitStack() as stack:
        outputs = {each: stack.enter_context(tempfile.TemporaryFile()) for each in members}
        with contextlib.ExitStack() as clients:
            for member, output in outputs.items():
                command = [program, f"--endpoints={member.client_url}", f"--name={member.name}", *CLIENT]
                client = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=output, text=True)
                print(file=clients.enter_context(client).stdin, flush=True)
            time.sleep(seconds)
        for output in outputs.values():
            output.seek(0)
        return {member: list(records_in(output)) for member, output in outputs.items()}


def medians(records: dict[Member, list[Record]], leader: Member) -> dict[str, float]:
    """In milliseconds, by the name of the figure."""
    written = {each.revision: each.began for own in records.values() for each in own if each.kind == "write"}
    waits = collections.defaultdict(list)
    for member, own in records.items():
        place = "the leader" if member is leader else "a follower"
        for each in own:
            assert not each.error, f"A {each.kind} at {member.name} has failed: {each.error}"
            if each.kind in CALLS:
                waits[f"{CALLS[each.kind]} at {place}"].append(each.seconds)
            elif each.kind == "event":
                waits[EVENT].append(each.ended - written[each.revision])
    return {figure: 1000 * statistics.median(waits[figure]) for figure in sorted(waits)}


def round_trip(member: Member, other: Member) -> float:
    command = [*member.prefix, sys.executable, "-c", DIALLING, other.host, str(other.peer_port)]
    return float(subprocess.check_output(command))


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    print(json.dumps(measure(*json.loads(sys.argv[1]))))
