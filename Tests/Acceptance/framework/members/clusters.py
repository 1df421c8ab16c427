"""Clusters of several members of one binary, on loopback or each in a network namespace of its own."""

import functools
import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import time

import grpc
from framework.host.rights import needs_namespaces
from framework.clients.rpc import Client, message
from framework.members.metrics import Metrics
from framework.members.servers import OURS, REPOSITORY, Server, eventually

# The addresses in a `NamespaceCluster`.
MEMBERS, HUB = "10.77.0.0/25", "10.77.0.254"


class Member(Server):
    """One member of a `Cluster`: a `Server` that knows the others."""

    def __init__(self, cluster, name, host="127.0.0.1", prefix=()):
        super().__init__(cluster.binary, *cluster.flags, name=name, data=cluster.folder / name)
        self.cluster = cluster
        self.host = host
        self.prefix = list(prefix)
        self.state = "new"
        self.initial = None

    @property
    def endpoint(self):
        return f"{self.host}:{self.client_port}"

    @property
    def client_url(self):
        return f"http://{self.endpoint}"

    @property
    def peer_url(self):
        return f"http://{self.host}:{self.peer_port}"

    def command(self):
        return [
            self.binary, "--name", self.name, "--data-dir", str(self.data / "d"),
            "--listen-client-urls", self.client_url, "--advertise-client-urls", self.client_url,
            "--listen-peer-urls", self.peer_url, "--initial-advertise-peer-urls", self.peer_url,
            "--initial-cluster", self.initial or self.cluster.initial, "--initial-cluster-state", self.state,
            "--initial-cluster-token", self.cluster.token, *self.flags,
        ]

    def start(self, wait=True, prefix=()):
        self.data.mkdir(parents=True, exist_ok=True)
        return super().start(wait, [*self.prefix, *prefix])

    @property
    def is_running(self):
        return self.process is not None and self.process.poll() is None

    def client(self):
        return Client(self.endpoint)

    def status(self, timeout=5):
        client = self.client()
        try:
            return client.maintenance("Status", message("StatusRequest")(), timeout=timeout)
        finally:
            client.close()


class Cluster:
    """`size` members that found a cluster together; `with` starts them all and removes them."""

    member_class = Member

    def __init__(self, *flags, size=3, binary=OURS, token="acceptance"):
        self.binary = binary
        self.flags = list(flags)
        self.token = token
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="etcd-cluster-"))
        self.members = [self.new_member(f"m{number}") for number in range(1, size + 1)]
        self.initial = self.initial_of(self.members)

    def new_member(self, name):
        return self.member_class(self, name)

    @staticmethod
    def initial_of(members):
        return ",".join(f"{each.name}={each.peer_url}" for each in members)

    def __enter__(self):
        try:
            for each in self.members:
                each.start(wait=False)
            for each in self.members:
                each.wait_until_healthy()
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        for each in self.members:
            each.remove()
        shutil.rmtree(self.folder, ignore_errors=True)

    @property
    def running(self):
        return [each for each in self.members if each.is_running]

    @property
    def endpoints(self):
        return ",".join(each.endpoint for each in self.members)

    def etcdctl(self, *arguments, **options):
        """etcdctl with the endpoints of all members."""
        first = self.members[0]
        code, out, err = first.etcdctl("--endpoints", self.endpoints, *arguments, **options)
        return code, out, err

    def leader(self, seconds=20, among=None):
        """The running member that the others follow, waiting until there is one."""
        deadline = time.monotonic() + seconds
        while time.monotonic() < deadline:
            for each in among or self.running:
                try:
                    status = each.status(timeout=1)
                except grpc.RpcError:
                    continue
                if status.leader and status.leader == status.header.member_id:
                    return each
            time.sleep(0.05)
        raise AssertionError(f"no leader after {seconds} s")

    def followers(self):
        leader = self.leader()
        return [each for each in self.running if each is not leader]

    def wait_until_settled(self):
        """Returns when --strict-reconfig-check relies on all members, as it does after 5 s of a connection.

        No member shows that, so the time is counted from when all show their connections. A longer one does no harm.
        """
        def is_connected(member):
            return Metrics(member).total("etcd_network_active_peers") == len(self.running) - 1

        eventually(lambda: all(map(is_connected, self.running)))
        time.sleep(5)

    def add(self, name, learner=False, through=None):
        """Adds a member by etcdctl, and returns it, not started."""
        member = self.new_member(name)
        flags = ["--learner"] if learner else []
        code, out, err = (through or self).etcdctl("member", "add", name, f"--peer-urls={member.peer_url}", *flags)
        assert code == 0, out + err
        member.state = "existing"
        self.members.append(member)
        member.initial = self.initial_of(self.members)
        return member

    def ids(self):
        """Member ids in hexadecimal, by name; members that never started are not named."""
        code, out, err = self.etcdctl("member", "list", "-w", "json")
        assert code == 0, err
        return {each.get("name", ""): f"{each['ID']:x}" for each in json.loads(out)["members"]}

    def hashes(self, members=None):
        """HashKV of the running members at the newest revision all of them have."""
        members = members or self.running
        deadline = time.monotonic() + 30
        while True:
            revisions = [each.status().header.revision for each in members]
            if len(set(revisions)) == 1 or time.monotonic() > deadline:
                break
            time.sleep(0.05)
        revision = min(revisions)
        answers = []
        for each in members:
            client = each.client()
            answer = client.maintenance("HashKV", message("HashKVRequest")(revision=revision), timeout=60)
            answers.append((answer.hash, answer.compact_revision))
            client.close()
        return answers

    def assert_equal_hashes(self, members=None):
        answers = self.hashes(members)
        assert len(set(answers)) == 1, f"the members' key spaces differ: {answers}"


def in_own_network(test, more=()):
    """Runs a test by a pytest of its own, whose network is the hub of a `NamespaceCluster`.

    A thread keeps the network in which it began. Were this process to change its own for a while, gRPC's threads
    would take the calls of later tests to addresses that nobody has there. `more` are further arguments of unshare.
    """
    mark = "IN_OWN_NETWORK"

    @functools.wraps(test)
    def run(**fixtures):
        if mark in os.environ:
            ip("link", "set", "lo", "up")
            return test(**fixtures)
        name = os.environ["PYTEST_CURRENT_TEST"].rsplit(" ", 1)[0]
        done = subprocess.run(
            ["unshare", "--net", *more, sys.executable, "-m", "pytest", "-p", "no:cacheprovider", name],
            cwd=REPOSITORY, env={**os.environ, mark: "1"}, capture_output=True, text=True)
        assert done.returncode == 0, done.stdout + done.stderr

    return needs_namespaces(run)


class NamespaceCluster(Cluster):
    """Members in network namespaces on one bridge, which can be cut from each other (needs iproute2).

    Only for tests that run `in_own_network`: the bridge is there, with an address from which they reach the members.
    With `is_routed` they reach each other only through the hub's `long_link`.
    """

    member_class = Member

    def __init__(self, *flags, size=3, is_routed=False, **options):
        self.is_routed = is_routed
        self.tag = f"e{os.getpid()}"
        self.count = 0
        ip("link", "add", "br0", "type", "bridge")
        ip("addr", "add", f"{HUB}/24", "dev", "br0")
        ip("link", "set", "br0", "up")
        super().__init__(*flags, size=size, **options)

    def new_member(self, name):
        self.count += 1
        space = f"{self.tag}-{self.count}"
        host, port = f"10.77.0.{self.count}", f"p{self.count}"
        ip("netns", "add", space)
        ip("link", "add", port, "type", "veth", "peer", "name", "eth0", "netns", space)
        ip("-n", space, "addr", "add", f"{host}/24", "dev", "eth0")
        for device in ("eth0", "lo"):
            ip("-n", space, "link", "set", device, "up")
        if self.is_routed:
            ip("-n", space, "route", "add", MEMBERS, "via", HUB)
        ip("link", "set", port, "master", "br0")
        ip("link", "set", port, "up")
        member = self.member_class(self, name, host=host, prefix=["ip", "netns", "exec", space])
        member.space = space
        member.port = port
        return member

    def isolate(self, member):
        """Cuts a member from everybody, both ways."""
        ip("link", "set", member.port, "down")

    def mute(self, member, towards):
        """What `member` sends to `towards` is lost; the other way packets still arrive."""
        ip("-n", member.space, "route", "replace", "blackhole", f"{towards.host}/32")

    def cut_from_peers(self, member):
        """Its clients still reach it."""
        for other in self.members:
            if other is not member:
                self.mute(member, other)
                self.mute(other, member)

    def heal(self):
        for each in self.members:
            ip("link", "set", each.port, "up")
            for other in self.members:
                ip("-n", each.space, "route", "del", "blackhole", f"{other.host}/32", check=False)

    def __exit__(self, *arguments):
        super().__exit__(*arguments)
        for each in self.members:
            ip("netns", "del", each.space, check=False)
        ip("link", "del", "br0", check=False)


def ip(*arguments, check=True):
    subprocess.run(["ip", *arguments], check=check, capture_output=True)
