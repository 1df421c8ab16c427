"""A cluster with TLS and authentication whose members change between etcd and this server, and its clients."""

import contextlib
import itertools
import json
import re
import shutil
import subprocess
import threading
import time

import grpc

from framework.clients.load import Watcher, Writers, assert_nothing_lost
from framework.clients.rpc import Client, message
from framework.commands.tools import run
from framework.faults.damage import segments
from framework.faults.lagging import ONE_SEGMENT, drop_segment
from framework.members.servers import OURS, eventually
from framework.security.certificates import SecureCluster, SecureMember

# The entries that a leader of etcd keeps behind a snapshot. Before 3.6 there is no flag for that.
ETCD_CATCH_UP = 5000
# Ours forgets entries when a thousand more than `--snapshot-catchup-entries` are applied.
OUR_CATCH_UP = 100 + 1000
# Without it, gRPC would remember that a member was down, and wait before it tries again.
OWN_CONNECTION = ("grpc.use_local_subchannel_pool", 1)


def minor_version(binary):
    return re.search(r"Version: (\d+\.\d+)", subprocess.check_output([binary, "--version"], text=True))[1]


def revert(member, target, *more):
    return run("etcdutl", "revert", "--data-dir", member.data / "d", "--target-version", target, *more)


def insist(call, seconds=30):
    """Makes a call again until it succeeds."""
    deadline = time.monotonic() + seconds
    while True:
        try:
            return call()
        except grpc.RpcError:
            if time.monotonic() > deadline:
                raise
            time.sleep(0.05)


class MovingMember(SecureMember):
    @property
    def is_ours(self):
        return self.binary == OURS

    def command(self):
        return super().command() + (["--snapshot-catchup-entries=100", ONE_SEGMENT] if self.is_ours else [])

    def client(self):
        return Client(self.endpoint, OWN_CONNECTION, credentials=self.cluster.channel_credentials)

    def change_program(self):
        """Prepares the stopped member for the other program."""
        if not self.is_ours:
            self.binary = OURS
            return
        while "more writes" in (done := revert(self, minor_version(self.cluster.binary)))[2]:
            self.start().stop()
        assert done[0] == 0, done
        self.binary = self.cluster.binary

    def swap(self):
        self.stop()
        self.change_program()
        self.start()

    def snapshots_received(self):
        counts = re.findall(r"^etcd_network_snapshot_receive_success\S* (\d+)", self.get("/metrics")[1], re.MULTILINE)
        return sum(map(int, counts))

    def cluster_version(self):
        return json.loads(self.get("/version")[1])["etcdcluster"]


class LoggedIn(Client):
    """A client that asks for a token of the user `writer` before its first call."""

    token = None

    def kv(self, method, request, **options):
        if self.token is None:
            login = message("AuthenticateRequest")(name="writer", password="secret")
            self.token = self.unary("etcdserverpb.Auth", "Authenticate", login, **options).token
        return super().kv(method, request, metadata=[("token", self.token)], **options)


class Anywhere:
    """Stands for a member: each new client goes to the next one. It does not know which of them are down."""

    name = "any member"

    def __init__(self, cluster, first=0, kind=Client):
        self.cluster, self.turns, self.kind = cluster, itertools.count(first), kind

    def client(self):
        members = list(self.cluster.members)
        endpoint = members[next(self.turns) % len(members)].endpoint
        return self.kind(endpoint, OWN_CONNECTION, credentials=self.cluster.channel_credentials)


class MovingCluster(SecureCluster):
    """Begins as a cluster of the etcd `binary`. The certificate of the clients has the role root."""

    member_class = MovingMember

    def __init__(self, directory, binary, *flags):
        super().__init__(directory, "--bcrypt-cost=4", "--snapshot-count=200", *flags, binary=binary)
        self.anywhere = Anywhere(self)

    def __enter__(self):
        with contextlib.ExitStack() as stack:
            stack.push(self)
            super().__enter__()
            for each in self.members:
                eventually(lambda each=each: each.cluster_version() == minor_version(self.binary) + ".0")
            for command in (
                "user add root:secret", "user grant-role root root", "user add client:secret",
                "user grant-role client root", "user add writer:secret", "role add writer",
                "role grant-permission writer --prefix write load/", "user grant-role writer writer", "auth enable",
            ):
                code, _, err = self.members[0].etcdctl(*command.split())
                assert code == 0, err
            stack.pop_all()
        return self

    def __exit__(self, failure=None, *_):
        """After a failure the logs stay in the test's folder."""
        for log in self.folder.glob("*.log") if failure else ():
            shutil.copy(log, self.directory)
        super().__exit__()

    def call(self, service, method, through=None, **fields):
        """One call as root, through the next member."""
        name = f"Auth{method}" if service == "Auth" else method
        name = {"Compact": "Compaction", "AuthAuthenticate": "Authenticate"}.get(name, name)
        with contextlib.closing((through or self.anywhere).client()) as client:
            return client.unary(
                f"etcdserverpb.{service}", method, message(f"{name}Request")(**fields), f"{name}Response", timeout=3)

    def hand_leadership_to(self, member):
        target = insist(member.status).header.member_id
        while (leader := self.leader()) is not member:
            with contextlib.suppress(grpc.RpcError):
                self.call("Maintenance", "MoveLeader", through=leader, targetID=target)

    def outrun(self):
        """Writes so much that a member that is down needs a snapshot, whichever member leads when it returns."""
        present = {each: segments(each)[-1] for each in self.running if each.is_ours}
        kept = max(OUR_CATCH_UP if each.is_ours else ETCD_CATCH_UP for each in self.running)
        with contextlib.closing(self.leader().client()) as client:
            for member, segment in present.items():
                drop_segment(member, client, segment)
            put = client.channel.unary_unary("/etcdserverpb.KV/Put")
            request = message("PutRequest")(key=b"filler").SerializeToString()
            # etcd forgets entries in the background, once the next snapshot is synced.
            for _ in range((kept + 1000) // 100):
                for answer in [put.future(request, timeout=30) for _ in range(100)]:
                    answer.result()


class Holder(threading.Thread):
    """Renews a lease of 5 s, which has the key `held`, twice a second."""

    def __init__(self, cluster):
        super().__init__(daemon=True)
        self.cluster, self.members, self.is_over = cluster, Anywhere(cluster), threading.Event()
        self.lease = cluster.call("Lease", "LeaseGrant", TTL=5).ID
        cluster.call("KV", "Put", key=b"held", lease=self.lease)

    def renew(self):
        request = message("LeaseKeepAliveRequest")(ID=self.lease)
        with contextlib.closing(self.members.client()) as client, contextlib.suppress(grpc.RpcError):
            list(client.stream(
                "etcdserverpb.Lease", "LeaseKeepAlive", iter([request]), None, "LeaseKeepAliveResponse", timeout=1))
            self.is_over.wait(0.5)

    def run(self):
        while not self.is_over.wait(0.01):
            # A stream of Python's gRPC may outlive its timeout, and must not hold up the next renewal.
            attempt = threading.Thread(target=self.renew, daemon=True)
            attempt.start()
            attempt.join(timeout=1.5)

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_):
        self.is_over.set()
        self.join()


@contextlib.contextmanager
def under_load(cluster):
    """Three writers with tokens, a watcher and a lease run beside the block, and must not notice it.

    Gives the watcher.
    """
    writers = [Writers([Anywhere(cluster, number, LoggedIn)], count=1, seed=number, pause=0.02) for number in range(3)]
    with Holder(cluster), Watcher(Anywhere(cluster)) as watcher:
        with contextlib.ExitStack() as stack:
            for each in writers:
                stack.enter_context(each)
            yield watcher
            for each in writers:
                each.wait_for_more(5)
        for each in writers:
            assert_nothing_lost(each, [watcher], cluster)
        assert insist(lambda: cluster.call("KV", "Range", key=b"held")).count == 1, "the lease has expired"
    pause = max(each.longest_gap for each in writers)
    print(f"{sum(each.count for each in writers)} writes; the longest pause of a writer was {pause:.2f} s")
    assert pause <= 2
