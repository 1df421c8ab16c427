"""What a well-behaved client notices of one careless neighbour at the same member (careless.py, victim.py)."""

import contextlib
import dataclasses
import subprocess
import sys
import time

import careless
from clusters import Cluster
from keyspace import fill, transactions
from rows import Sheet, ours_at_most
from run import FLAGS, ON_LOAD_CORE, Options, PeakMemory, wait_until_idle
from victim import Victim, login

KEYS = 1_000_000


@dataclasses.dataclass
class Harm:
    milliseconds: float
    # Failed calls and probes, lost leases, elections, and a neighbour that did not get its answers.
    faults: int
    mebibytes: float


def one_member(options: Options, sheet: Sheet) -> None:
    compare(options, sheet, size=1)


def three_members(options: Options, sheet: Sheet) -> None:
    compare(options, sheet, size=3)


def compare(options: Options, sheet: Sheet, size: int) -> None:
    keys = options.count(KEYS, least=10_000)
    found = {kind: every_case(binary, size, keys) for kind, binary in options.binaries().items()}
    for name, case in careless.CASES.items():
        samples = {kind: [harms[name]] for kind, harms in found.items()}
        command = f"Benchmarks/compare/careless.py {name} SERVER TOKEN {keys}"
        # Every write has to wait while the deletion is applied.
        longest = ours_at_most(1000 if case is careless.delete else 250)
        sheet.add(f"{case.__doc__}: longest wait of another", "ms", samples, "milliseconds", command, longest)
        sheet.add(f"{case.__doc__}: faults", "", samples, "faults", command, ours_at_most(0))
        sheet.add(f"{case.__doc__}: growth of a member", "MiB", samples, "mebibytes", command, ours_at_most(256))


def every_case(binary: str, size: int, keys: int) -> dict[str, Harm]:
    """The members have both cores, as they would at default settings."""
    with Cluster(*FLAGS, binary=binary, size=size) as cluster:
        fill(cluster.leader(), transactions(range(keys)))
        for name in ("root", "victim", "neighbour"):
            for command in (f"user add {name}:{name}", f"user grant-role {name} root"):
                assert cluster.etcdctl(*command.split())[0] == 0
        assert cluster.etcdctl("auth", "enable")[0] == 0
        return {name: harm(cluster, name, keys) for name in careless.CASES}


def harm(cluster: Cluster, case: str, keys: int) -> Harm:
    wait_until_idle(cluster.members)
    member = cluster.members[0]
    victim = Victim(member.endpoint)
    token = login(victim.client, "neighbour")

    def term() -> int:
        return int(victim.client.kv("Range", careless.everything(count_only=True), **victim.options).header.raft_term)

    first_term = term()
    with contextlib.ExitStack() as stack:
        memories = [stack.enter_context(PeakMemory(each)) for each in cluster.members]
        with victim.running():
            program = [*ON_LOAD_CORE, sys.executable, careless.__file__]
            neighbour = subprocess.run([*program, case, member.endpoint, token, str(keys)], check=False)
            # The end of a client is work, too.
            time.sleep(2)
    faults = victim.failures + victim.leases_lost + term() - first_term + (neighbour.returncode != 0)
    return Harm(victim.longest * 1000, faults, max(each.growth for each in memories) / 2**20)
