"""What a well-behaved client notices of one careless neighbour at the same member (careless.py, victim.py).

As a program it measures one etcd, and ends with status 1 if a case misses a limit. It needs `etcdctl` and `benchmark`
of `tools/build-release`.
"""

import argparse
import collections
import contextlib
import dataclasses
import json
import subprocess
import sys
import time
from collections.abc import Callable, Iterable, Iterator

import careless
from framework.members.clusters import Cluster, Member
from keyspace import fill, transactions
from run import ETCDCTL, FLAGS, ON_LOAD_CORE, PeakMemory, metric, wait_until_idle
from victim import Victim, login

KEYS = 1_000_000
GROWTH_MAX = 256


@dataclasses.dataclass
class Setting:
    binary: str
    members: int = 1
    keys: int = KEYS
    follower: bool = False
    anonymous: bool = False
    memory: int | None = None


@dataclasses.dataclass
class Harm:
    milliseconds: float
    waited_for: str
    # Failed calls and probes, lost leases, elections, and a neighbour that is not answered or not named.
    faults: list[str]
    growth: float
    peak: float


def wait_max(case: str) -> int:
    """Every write has to wait while one that changes very many keys is applied."""
    return 1000 if case in ("delete", "revoke") else 250


def measure(setting: Setting, cases: Iterable[str]) -> Iterator[tuple[str, Harm]]:
    """The members have both cores, as at default settings. They start anew for each case, with no spare memory."""
    # Cheap passwords, or the login of a client would be most of what `top` has counted for it.
    with Cluster(*FLAGS, "--bcrypt-cost=4", binary=setting.binary, size=setting.members) as cluster:
        fill(cluster.leader(), transactions(range(setting.keys)))
        if not setting.anonymous:
            for name in ("root", "victim", "neighbour"):
                for command in (f"user add {name}:{name}", f"user grant-role {name} root"):
                    assert cluster.etcdctl(*command.split())[0] == 0
            assert cluster.etcdctl("auth", "enable")[0] == 0
        prefix = pretend_limit(cluster, setting.memory) if setting.memory else []
        for case in cases:
            wait_until_idle(cluster.running, seconds_max=2)
            for each in cluster.running:
                each.kill()
            for each in cluster.members:
                each.flags = FLAGS
                each.start(wait=False, prefix=prefix)
            for each in cluster.members:
                each.wait_until_healthy()
            yield case, harm(cluster, case, setting)


def pretend_limit(cluster: Cluster, mebibytes: int) -> list[str]:
    """The prefix of a command that reads this limit as that of its cgroup. The kernel does not enforce it."""
    files = {
        "cgroup": "0::/", "mountinfo": f"1 1 0:1 / {cluster.folder} rw - cgroup2 cgroup2 rw",
        "memory.max": mebibytes << 20}
    for name, text in files.items():
        (cluster.folder / name).write_text(f"{text}\n")
    script = 'for f in cgroup mountinfo; do mount --bind "$0/$f" /proc/$$/$f || exit; done; exec "$@"'
    return ["unshare", "--mount", "sh", "-c", script, str(cluster.folder)]


def harm(cluster: Cluster, case: str, setting: Setting) -> Harm:
    member = next(each for each in cluster.members if metric(each, "etcd_server_is_leader") != setting.follower)
    client = member.client()
    own, token = ("" if setting.anonymous else login(client, name) for name in ("victim", "neighbour"))
    victim = Victim(member.endpoint, own)
    rankings: list[list[str]] = []
    chores: list[Callable[[], object]] = [lambda: login(client, "victim")] if case == "logins" else []
    if not setting.anonymous:
        chores.append(lambda: rankings.append(ranking(member)))

    def term() -> int:
        return int(client.kv("Range", careless.RANGE(key=b"victim"), **victim.options).header.raft_term)

    first_term = term()
    # The memory that the start has freed is returned after a second.
    time.sleep(1.5)
    with contextlib.ExitStack() as stack:
        memories = [stack.enter_context(PeakMemory(each)) for each in cluster.members]
        with victim.running(*chores):
            command = [*ON_LOAD_CORE, sys.executable, careless.__file__, case, member.endpoint, token]
            if subprocess.run([*command, str(setting.keys)], check=False).returncode != 0:
                victim.faults.append("the neighbour did not get its answers")
            # The end of a client is work, too.
            time.sleep(1.5)
    faults = victim.faults
    with victim.noting_failure():
        faults += ["an election"] * (term() - first_term)
    names = careless.names(case)
    firsts = [each[0] in names for each in rankings if set(each) & set(names)]
    if any(rankings) and firsts.count(True) <= firsts.count(False):
        faults.append("top mostly names another client first")
    growth, peak = (max(getattr(each, field) for each in memories) / 2**20 for field in ("growth", "peak"))
    if setting.memory and peak > setting.memory:
        faults.append("a member needs more memory than its limit")
    return Harm(victim.longest[0] * 1000, victim.longest[1], faults, growth, peak)


def ranking(member: Member) -> list[str]:
    """The clients as `etcdctl top` lists them, apart from itself. Empty if the server does not count."""
    command = [ETCDCTL["ours"], "top", "victim", "-w", "json", "--user=root:root", "--endpoints", member.endpoint]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    if "does not count it" in done.stderr:
        return []
    if done.returncode != 0:
        raise OSError(done.stderr)
    return [each["name"] for each in json.loads(done.stdout)["members"][0]["clients"] if each["name"] != "root"]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary", help="the etcd to measure")
    parser.add_argument("cases", nargs="*", metavar="case", help=f"all by default: {', '.join(careless.CASES)}")
    parser.add_argument("--members", type=int, default=1)
    parser.add_argument("--keys", type=int, default=KEYS, help="with fewer keys the cases are smaller, too")
    parser.add_argument("--follower", action="store_true", help="both clients use a follower, not the leader")
    parser.add_argument("--anonymous", action="store_true", help="no authentication: both clients have one name")
    parser.add_argument("--memory", type=int, metavar="MIB", help="the limit that members find for their cgroup")
    arguments = vars(parser.parse_intermixed_args())
    chosen = arguments.pop("cases") or list(careless.CASES)
    if unknown := set(chosen) - set(careless.CASES):
        parser.error(f"no case {', '.join(unknown)}; --help names them")
    if arguments["follower"] and arguments["members"] < 2:
        parser.error("--follower needs --members 3")
    misses = 0
    if arguments["anonymous"]:
        chosen = set(chosen) - {"logins"}
    for case, found in measure(Setting(**arguments), [each for each in careless.CASES if each in chosen]):
        is_miss = found.milliseconds > wait_max(case) or found.growth > GROWTH_MAX or bool(found.faults)
        misses += is_miss
        faults = "".join(f"; {count} x {text}" for text, count in collections.Counter(found.faults).items())
        print(f"{case:16}{'misses' if is_miss else 'holds':7}{found.milliseconds:6.0f} ms for a {found.waited_for:8}"
              f"{found.growth:5.0f} MiB more, {found.peak:4.0f} MiB in all{faults}", flush=True)
    return 1 if misses else 0


if __name__ == "__main__":
    sys.exit(main())
