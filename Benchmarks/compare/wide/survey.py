"""Plays each story at both kinds of server and at both sizes, and puts the worst row first."""

import contextlib
import dataclasses
import datetime
import pathlib
import statistics
import subprocess
import tempfile
import traceback
from collections.abc import Callable, Iterator

from framework.members.clusters import Cluster
from framework.members.servers import REAL, Server, eventually, free_ports, minor_of
from framework.security.certificates import LOCAL, SecureServer, make
from rows import Sheet, at_most
from run import Options, warm_flags
from secure import with_own_http_port
from wide import access, keys, leasing, member, programs, watching
from wide.callers import Caller, JSONCaller, WebSocketCaller
from wide.inputs import Inputs
from wide.site import Bystander, Cost, Site

Story = Callable[[Site], None]
CALLS: list[Story] = [keys.ranges, keys.writes, keys.maintenance, watching.history, leasing.leases, leasing.locks]
# The stories of each interface.
PLAN: dict[str, list[Story]] = {
    "gRPC": [
        *CALLS, keys.pages, keys.waiting_compactions, keys.large_deletion, watching.many_watchers,
        watching.mass_reconnect, watching.watched_deletion, leasing.crowds, access.accounts, access.tokens,
        member.life, member.membership, programs.etcdctl, programs.files, programs.library],
    "JWT": [access.tokens],
    "TLS": CALLS[:4],
    "follower": [*CALLS, leasing.new_leader],
    "JSON": [*CALLS, access.accounts, access.tokens],
    "WebSocket": [watching.history],
    "grpc-proxy": [keys.ranges, keys.writes, watching.history, watching.many_watchers, leasing.leases],
    "gateway": [keys.ranges],
}
FACTORS = (1, 10)
GROWTH_MAX = 15
# Below this many seconds a time says little.
NOISE = 0.002


@contextlib.contextmanager
def members(interface: str, binary: str, folder: pathlib.Path) -> Iterator[list[Server]]:
    """The first one gets the calls."""
    flags = [*warm_flags(binary), "--bcrypt-cost=4"]
    if interface == "follower":
        with Cluster(*flags, binary=binary) as cluster:
            yield [*cluster.followers(), cluster.leader()]
        return
    authority = make(folder, "authority")
    if interface == "JWT":
        flags.append(f"--auth-token=jwt,priv-key={authority[1]},sign-method=ES256")
    if interface == "TLS":
        own = make(folder, "own", authority, LOCAL)
        server = with_own_http_port(SecureServer(authority, own, *flags, binary=binary))
    else:
        server = Server(binary, *flags)
    with server:
        yield [server.start()]


@contextlib.contextmanager
def in_front(site: Site, command: str, folder: pathlib.Path) -> Iterator[None]:
    address = f"127.0.0.1:{free_ports(1)[0]}"
    words = [site.server.binary, command, "start", f"--endpoints={site.server.endpoint}", f"--listen-addr={address}"]
    if command == "grpc-proxy":
        # etcd 3.5 calls itself there before it serves.
        words.append(f"--advertise-client-url={address}")
    with subprocess.Popen(words, stderr=subprocess.DEVNULL, cwd=folder) as site.proxy:
        try:
            probe = ["curl", "--silent", "--output", "/dev/null", f"http://{address}/health"]
            eventually(lambda: subprocess.run(probe, check=False).returncode == 0)
            site.caller = Caller(address)
            yield
        finally:
            site.proxy.kill()


def play(story: Story, interface: str, binary: str, inputs: Inputs, bystander: Bystander) -> dict[str, Cost]:
    with contextlib.ExitStack() as stack:
        folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
        servers = stack.enter_context(members(interface, binary, folder))
        endpoint, credentials = servers[0].endpoint, servers[0].channel_credentials
        other = {"JSON": JSONCaller, "WebSocket": WebSocketCaller}.get(interface)
        caller = other(endpoint) if other else Caller(endpoint, credentials)
        site = Site(servers[0], servers, caller, Caller(endpoint, credentials), inputs, bystander)
        if interface in ("grpc-proxy", "gateway"):
            stack.enter_context(in_front(site, interface, folder))
        stack.callback(site.caller.close)
        stack.callback(site.direct.close)
        site.caller.ask("Status")
        story(site)
        if interface == "gateway":
            for cost in site.costs.values():
                cost.floor = "copying between sockets"
        return site.costs


@dataclasses.dataclass
class Finding:
    what: str
    factor: int
    ours: Cost
    etcd: Cost
    # Our costs at the small size.
    small: Cost

    @property
    def lead(self) -> float:
        return self.etcd.cpu / max(self.ours.cpu, 1e-6)

    @property
    def aim(self) -> int:
        return 1 if self.ours.floor else 2

    @property
    def growth(self) -> float:
        return max(self.ours.cpu / max(self.small.cpu, NOISE), self.ours.memory / max(self.small.memory, 1))

    def line(self) -> str:
        faults = {
            "slow": self.lead < self.aim, "grows": self.growth > GROWTH_MAX,
            "blocks": self.ours.wait > max(self.etcd.wait, 10 * NOISE), "DIFFERS": self.ours.answer != self.etcd.answer}
        pairs = (
            f"{getattr(self.ours, name) * unit:7.1f} {getattr(self.etcd, name) * unit:7.1f}"
            for name, unit in (("cpu", 1e3), ("wall", 1e3), ("memory", 2**-20), ("wait", 1e3)))
        notes = ", ".join([name for name, is_there in faults.items() if is_there] + [self.ours.floor]).strip(", ")
        return f"{self.lead:6.1f} | {' | '.join(pairs)} | {self.factor:2} | {self.what}{f' ({notes})' if notes else ''}"


def at_both_sizes(options: Options, interface: str, story: Story, seed: int, bystander: Bystander) -> list[Finding]:
    found: list[Finding] = []
    small: dict[str, Cost] = {}
    for factor in FACTORS:
        ours, etcd = (
            play(story, interface, binary, Inputs(seed, factor, options.scale), bystander)
            for binary in (options.ours, options.etcd))
        small = small or ours
        found += [Finding(f"{interface}, {what}".removeprefix("gRPC, "), factor, ours[what], cost, small[what])
                  for what, cost in etcd.items()]
    return found


def findings(options: Options, plan: dict[str, list[Story]], seed: int) -> tuple[list[Finding], list[str]]:
    """Also returns the stories that have failed. One of them does not cost the rows of the others."""
    found, failed = [], []
    for interface, stories in plan.items():
        for story in stories:
            try:
                with contextlib.closing(Bystander()) as bystander:
                    found += at_both_sizes(options, interface, story, seed, bystander)
            except Exception:  # noqa: BLE001
                traceback.print_exc()
                failed.append(f"{story.__name__} through {interface}")
    return sorted(found, key=lambda each: each.lead / each.aim), failed


def survey(options: Options, sheet: Sheet) -> None:
    """The sheet gets the median, the best row, and each row of the large size that has not twice etcd's speed."""
    seed = datetime.datetime.now(datetime.UTC).toordinal()
    # Debian 12's etcd has no etcdutl, and lacks calls that are timed here.
    if minor_of(options.etcd) < 5:
        options = dataclasses.replace(options, etcd=REAL)
    found, failed = findings(options, PLAN, seed)
    print("  lead |  processor, ms |       wall, ms |    memory, MiB |  bystander, ms | size; ours, then etcd's")
    print(*(each.line() for each in found), sep="\n")
    missed, minor = sum(each.lead < each.aim for each in found), minor_of(options.etcd)
    command = f"{len(found)} rows, of which {missed} miss their aim, from the seed {seed}, beside etcd 3.{minor}"
    by_lead = sorted(found, key=lambda each: each.lead)
    shown = {"the worst row": by_lead[0], "the best row": by_lead[-1],
             "the median row": by_lead[statistics.median_low(range(len(by_lead)))]}
    shown |= {each.what: each for each in found if each.lead < 2 and each.factor == FACTORS[-1]}
    for title, each in shown.items():
        floor = f", bound by {each.ours.floor}" if each.ours.floor else ""
        named = title + floor if title == each.what else f"{title} ({each.what}{floor})"
        sheet.add_values(f"{named.replace(':', ',')}: CPU", "ms",
                         {"ours": each.ours.cpu * 1e3, "etcd": each.etcd.cpu * 1e3}, command,
                         at_most(0.25 if title == "the median row" else 1 / each.aim))
    if failed:
        raise RuntimeError(f"these stories have failed: {', '.join(failed)}")
    if different := [each.what for each in found if each.ours.answer != each.etcd.answer]:
        raise RuntimeError(f"the answers differ in {', '.join(different)}")
