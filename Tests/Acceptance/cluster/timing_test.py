"""Members that are far apart, tuned to be quick, or still waiting for their cluster serve whoever etcd serves."""

import contextlib
import queue
import socket
import threading
import time
import urllib.error
import urllib.request

import pytest

from framework.clients.rpc import message
from framework.members.clusters import Cluster, Member
from framework.members.servers import OURS, REAL, Server, eventually, free_ports

both = pytest.mark.parametrize("binary", [REAL, OURS], ids=["etcd", "ours"])


def in_background(work, *arguments):
    def run():
        with contextlib.suppress(OSError):
            work(*arguments)

    threading.Thread(target=run, daemon=True).start()


class FarMember(Member):
    """Its peer port is behind a relay, which holds bytes back for `cluster.delay(start of the request)` seconds."""

    def __init__(self, cluster, name):
        super().__init__(cluster, name)
        self.inner_port = free_ports(1)[0]
        self.flags += ["--listen-peer-urls", f"http://127.0.0.1:{self.inner_port}"]
        self.relay = socket.create_server(("127.0.0.1", self.peer_port))
        in_background(self.accept)

    def accept(self):
        while True:
            in_background(self.connect, self.relay.accept()[0])

    def connect(self, outer):
        with outer, socket.create_connection(("127.0.0.1", self.inner_port)) as inner:
            request = outer.recv(100, socket.MSG_PEEK)
            in_background(self.carry, outer, inner, request)
            self.carry(inner, outer, request)

    def carry(self, source, target, request):
        def read():
            with contextlib.suppress(OSError):
                while data := source.recv(1 << 16):
                    pieces.put((time.monotonic() + self.cluster.delay(request), data))
            pieces.put(None)

        pieces = queue.Queue()
        in_background(read)
        for due, data in iter(pieces.get, None):
            time.sleep(max(0, due - time.monotonic()))
            target.sendall(data)
        target.shutdown(socket.SHUT_RDWR)

    def remove(self):
        super().remove()
        self.relay.shutdown(socket.SHUT_RDWR)
        self.relay.close()


class FarCluster(Cluster):
    member_class = FarMember

    @staticmethod
    def delay(_):
        return 0


def put(client, value):
    client.kv("Put", message("PutRequest")(key=b"a", value=b"%d" % value))


def get(client):
    return int(client.kv("Range", message("RangeRequest")(key=b"a")).kvs[0].value)


@both
def test_a_follower_whose_appends_come_late_answers_reads_while_others_write(binary):
    with FarCluster(binary=binary) as cluster:
        writer, late = cluster.leader().client(), cluster.followers()[0]
        appends = f"/raft/stream/msgapp/{cluster.ids()[late.name]}".encode()
        cluster.delay = lambda request: 0.8 if appends in request else 0
        written, done = [], threading.Event()

        def write():
            while not done.wait(0.02):
                put(writer, len(written))
                written.append(len(written))

        thread = threading.Thread(target=write)
        thread.start()
        try:
            eventually(lambda: len(written) > 20)
            assert written[-1] <= get(late.client())
            assert late.get("/health")[0] == 200
        finally:
            done.set()
            thread.join()


@pytest.mark.release
@both
def test_members_with_a_round_trip_of_more_than_a_second_serve_at_a_follower(binary):
    with FarCluster("--heartbeat-interval=1200", "--election-timeout=12000", binary=binary) as cluster:
        follower = cluster.followers()[0]
        term, client = follower.status().raftTerm, follower.client()
        cluster.delay = lambda _: 0.6
        put(client, 1)
        assert get(client) == 1
        lease = client.lease("LeaseGrant", message("LeaseGrantRequest")(TTL=100)).ID
        assert client.lease("LeaseTimeToLive", message("LeaseTimeToLiveRequest")(ID=lease)).grantedTTL == 100
        renewal = iter([message("LeaseKeepAliveRequest")(ID=lease)])
        answers = client.stream("etcdserverpb.Lease", "LeaseKeepAlive", renewal, None, "LeaseKeepAliveResponse", 20)
        assert next(answers).TTL == 100
        assert follower.status().raftTerm == term


@pytest.mark.timed
def test_a_short_election_timeout_is_not_taken_for_a_stall():
    with Cluster("--heartbeat-interval=10", "--election-timeout=100") as cluster:
        ids = cluster.ids()
        for _ in range(10):
            successor = cluster.followers()[0]
            code, _, error = cluster.etcdctl("move-leader", ids[successor.name])
            assert code == 0, error
        assert not [each.name for each in cluster.members if "lease expiry stalled" in each.log_text()]


def test_a_learner_is_promoted_as_soon_as_it_is_ready():
    """etcd accepts this too, but not every time on a busy machine."""
    with Cluster("--heartbeat-interval=400", "--election-timeout=2000", size=1) as cluster:
        client = cluster.members[0].client()
        for value in range(50):
            put(client, value)
        learner = cluster.add("new", learner=True)
        request = message("MemberPromoteRequest")(ID=int(cluster.ids()[""], 16))
        learner.start(wait=False).logged("ready to serve client requests")
        members = client.unary("etcdserverpb.Cluster", "MemberPromote", request).members
        assert [each.isLearner for each in members] == [False, False]


def status_of(url):
    try:
        with urllib.request.urlopen(url, timeout=10) as answer:
            return answer.status
    except urllib.error.HTTPError as error:
        return error.code
    except OSError:
        return None


@both
def test_a_member_without_a_quorum_answers_probes_at_its_metrics_port(binary):
    url = f"http://127.0.0.1:{free_ports(1)[0]}"
    with contextlib.ExitStack() as stack:
        first, second, _ = stack.push(Cluster(binary=binary)).members
        first.flags.append(f"--listen-metrics-urls={url}")
        first.start(wait=False)
        assert eventually(lambda: status_of(url + "/livez")) == 200
        pages = {"/metrics": 200, "/health?serializable=true": 200, "/health": 503}
        assert {page: status_of(url + page) for page in pages} == pages
        if binary == OURS:  # etcd takes a request timeout for the same answer.
            assert status_of(url + "/readyz") == 503
            second.start()
            eventually(lambda: status_of(url + "/readyz") == 200)


@pytest.mark.timed
@both
def test_a_scrape_counts_the_requests_that_were_just_answered(binary):
    with Server(binary) as server:
        server.start()
        for count in range(1, 6):
            assert server.etcdctl("put", "a", "b")[0] == 0
            lines = server.get("/metrics")[1].splitlines()
            requests = [line for line in lines if line.startswith("etcd_server_client_requests_total")]
            assert sum(int(line.split()[-1]) for line in requests) == count
