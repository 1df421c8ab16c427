"""Access ends when it is taken away: through the proxy, with a web token, and at the peer port."""

import json
import urllib.error
import urllib.request

import grpc
import pytest

from framework.clients.rpc import Client, message, outcome
from framework.members.clusters import Cluster
from framework.members.proxies import Proxy, Watch, creation, watchers
from framework.members.servers import OURS, REAL, Server, eventually, free_ports
from framework.security.certificates import SecureCluster, SecureMember

FLAGS = ["--bcrypt-cost=4"]
ROOT = ["--user", "root:secret"]
NO_USER = (500, "etcdserver: user name is empty")
OLD = ("error", "INVALID_ARGUMENT", "etcdserver: revision of auth store is old")


def do(server, *commands, user=()):
    for command in commands:
        code, out, err = server.etcdctl(*user, *command.split(), stdin="new\n")
        assert code == 0, command + out + err


def add_users(server):
    do(server, "user add root:secret", "user grant-role root root", "user add alice:pw", "role add r",
       "role grant-permission r read k", "user grant-role alice r")


def login(server, name, password):
    request = message("AuthenticateRequest")(name=name, password=password)
    return Client(server.endpoint).unary("etcdserverpb.Auth", "Authenticate", request).token


def ask(address, path, request=b"", token=None):
    """The outcome of a call with one request, as bytes. Of many answers the first counts."""
    call = Client(address).channel.unary_stream(path)
    return outcome(lambda: next(call(request, timeout=20, metadata=[("token", token)] if token else None)))


def field(number, payload):
    return header(number, len(payload)) + payload


def header(number, size):
    encoded = bytes([number << 3 | 2])
    while size > 127:
        encoded += bytes([size & 127 | 128])
        size >>= 7
    return encoded + bytes([size])


# The proxy.

def watch(address, token):
    """The answers to a watch of `k`."""
    call = Client(address).channel.stream_stream(
        "/etcdserverpb.Watch/Watch", request_serializer=lambda request: request.SerializeToString(),
        response_deserializer=message("WatchResponse").FromString)
    request = message("WatchRequest")(create_request=creation(b"k"))
    return call(iter([request]), timeout=30, metadata=[("token", token)] if token else None)


@pytest.mark.parametrize("binary", [OURS, REAL], ids=["ours", "etcd"])
@pytest.mark.parametrize("change", [
    "user revoke-role alice r", "role revoke-permission r k", "user passwd alice --interactive=false",
    "user delete alice", "auth enable",
])
@pytest.mark.slow(keep=2)
def test_the_cluster_judges_a_watch_that_equals_an_open_one(binary, change):
    with Server(binary, *FLAGS) as server, Proxy(server.start().endpoint) as proxy:
        add_users(server)
        token = None
        if change != "auth enable":
            do(server, "auth enable")
            token = login(server, "alice", "pw")
        earlier = []
        for _ in range(2):
            earlier.append(watch(proxy.address, token))
            assert not next(earlier[-1]).canceled
        do(server, change, user=ROOT)
        late, direct = next(watch(proxy.address, token)), next(watch(server.endpoint, token))
        assert late.canceled and late.cancel_reason == direct.cancel_reason
        do(server, "put k v", user=ROOT)
        # etcd judges a watch only when it is created.
        if binary == REAL or "passwd" in change:
            assert [next(each).events[0].kv.value for each in earlier] == [b"v", b"v"]
        else:
            for each in earlier:
                with pytest.raises(grpc.RpcError, match="permission denied|user name is empty"):
                    next(each)


def test_more_watchers_than_a_member_takes_resets_still_share_one_watch():
    with Server(OURS) as server, Proxy(server.start().endpoint) as proxy:
        many = Watch(proxy.address, *[creation(b"k")] * 3000)
        do(server, "put k v")
        assert len({each[0] for each in many.events(3000)}) == 3000
        eventually(lambda: watchers(server) == 1)
        many.close()


def test_a_permission_revoked_through_the_proxy_ends_its_remembered_answers():
    with Server(OURS, *FLAGS) as server, Proxy(server.start().endpoint) as proxy:
        add_users(server)
        do(server, "auth enable")
        root, alice = login(server, "root", "secret"), login(server, "alice", "pw")
        read = message("RangeRequest")(key=b"k", serializable=True).SerializeToString()
        assert ask(proxy.address, "/etcdserverpb.KV/Range", read, alice)[0] == "ok"
        assert ask(proxy.address, "/etcdserverpb.Auth/RoleDelete", field(1, b"r"), root)[0] == "ok"
        assert ask(proxy.address, "/etcdserverpb.KV/Range", read, alice)[1] == "PERMISSION_DENIED"


@pytest.mark.parametrize("name", [b"", field(1, b""), field(1, b"x") + field(1, b"")], ids=["none", "empty", "twice"])
def test_locks_and_elections_without_a_name_stay_in_the_namespace(name):
    election = "/v3electionpb.Election/"
    with Server(OURS) as server, Proxy(server.start().endpoint, "--namespace=ns/") as proxy:
        do(server, "put /outside secret")
        assert ask(proxy.address, election + "Leader", name)[2] == "election: no leader"
        answer = ask(proxy.address, election + "Campaign", name + field(3, b"me"))[1]
        won = message("CampaignResponse").FromString(answer)
        assert won.leader.name == b"" and won.leader.key.startswith(b"/")
        for method in ("Leader", "Observe"):
            leader = message("LeaderResponse").FromString(ask(proxy.address, election + method, name)[1]).kv
            assert (leader.key, leader.value) == (won.leader.key, b"me")
        assert ask(proxy.address, election + "Resign", field(1, won.leader.SerializeToString()))[0] == "ok"
        lock = message("LockResponse").FromString(ask(proxy.address, "/v3lockpb.Lock/Lock", name)[1])
        keys = server.etcdctl("get", "", "--prefix", "--keys-only")[1].split()
        assert keys == ["/outside", "ns/" + lock.key.decode()]


def nested_transaction(depth):
    innermost = field(2, field(2, field(1, b"k")))
    heads, size = [], len(innermost)
    for number in [4, 2] * (depth - 1):
        heads.append(header(number, size))
        size += len(heads[-1])
    return b"".join(reversed(heads)) + innermost


def test_a_deep_transaction_is_answered_through_a_namespace_as_by_a_member():
    with Server(OURS) as server, Proxy(server.start().endpoint, "--namespace=ns/") as proxy:
        for depth in (100_000, 513, 512, 129):
            through, direct = (
                ask(address, "/etcdserverpb.KV/Txn", nested_transaction(depth))
                for address in (proxy.address, server.endpoint))
            assert through == direct and through[0] == "error", depth
        assert ask(proxy.address, "/etcdserverpb.KV/Txn", nested_transaction(100))[0] == "ok"
        assert server.etcdctl("get", "ns/k", "--keys-only")[1].split() == ["ns/k"]


# Web tokens.

@pytest.fixture
def signing(tmp_path):
    (tmp_path / "key").write_text("a secret of the members")
    with Server(OURS, *FLAGS, f"--auth-token=jwt,sign-method=HS256,priv-key={tmp_path}/key") as server:
        add_users(server.start())
        do(server, "auth enable")
        yield server


def test_a_web_token_from_before_a_new_password_is_good_for_no_call(signing):
    old = login(signing, "root", "secret")
    do(signing, "user passwd root --interactive=false", user=ROOT)
    calls = {
        "Maintenance": ["Snapshot", "Defragment", "Hash", "HashKV", "Status", "Alarm", "MoveLeader", "Downgrade"],
        "Cluster": ["MemberAdd", "MemberRemove", "MemberUpdate", "MemberPromote", "MemberList"],
        "Lease": ["LeaseGrant", "LeaseRevoke", "LeaseTimeToLive", "LeaseLeases"],
        "KV": ["Compact"],
        "Auth": [
            "AuthDisable", "AuthStatus", "UserAdd", "UserGet", "UserList", "UserDelete", "UserChangePassword",
            "UserGrantRole", "UserRevokeRole", "RoleAdd", "RoleGet", "RoleList", "RoleDelete", "RoleGrantPermission",
            "RoleRevokePermission"],
    }
    for service, methods in calls.items():
        for method in methods:
            request = field(1, b"root") if service == "Auth" else b""
            assert ask(signing.endpoint, f"/etcdserverpb.{service}/{method}", request, old) == OLD, method
    assert post(signing, "/members/promote/1", token=old) == (500, OLD[2])
    assert ask(signing.endpoint, "/etcdserverpb.Maintenance/Snapshot", token=login(signing, "root", "new"))[0] == "ok"


def test_a_script_changes_several_roles_with_one_web_token(signing):
    token = login(signing, "root", "secret")
    for name in (b"first", b"second"):
        assert ask(signing.endpoint, "/etcdserverpb.Auth/RoleAdd", field(1, name), token)[0] == "ok"
    assert ask(signing.endpoint, "/etcdserverpb.KV/Range", field(1, b"k"), token) == OLD
    signing.stop()
    assert ask(signing.start().endpoint, "/etcdserverpb.Auth/RoleList", b"", token) == OLD


# The peer port.

def post(member, path, body=b"", token=None):
    request = urllib.request.Request(
        f"http://127.0.0.1:{member.peer_port}{path}", body, {"Authorization": token} if token else {})
    try:
        with urllib.request.urlopen(request, timeout=20) as answer:
            return answer.status, answer.read().decode().strip()
    except urllib.error.HTTPError as error:
        return error.code, error.read().decode().strip()


def members(server, user=ROOT):
    return json.loads(server.etcdctl(*user, "member", "list", "-w", "json")[1])["members"]


def test_the_peer_port_changes_the_members_for_root_only():
    with Server(OURS, *FLAGS) as server:
        add_users(server.start())
        do(server, "auth enable")
        root, alice = login(server, "root", "secret"), login(server, "alice", "pw")
        learner = json.dumps({"id": 7, "peerURLs": [f"http://127.0.0.1:{free_ports(1)[0]}"], "isLearner": True})
        # A ConfChange that adds the learner 7, and room for one learner.
        change = b"\x08\x01\x10\x03\x18\x07" + field(4, learner.encode()) + b"\x30\x01"
        assert post(server, "/members/change", change) == (404, "authentication is on, and the request has no token")
        assert post(server, "/members/change", change, "x.1") == (409, "16 etcdserver: invalid auth token")
        assert post(server, "/members/change", change, alice) == (409, "7 etcdserver: permission denied")
        assert len(members(server)) == 1
        assert post(server, "/members/change", change, root)[0] == 200
        eventually(lambda: len(members(server)) == 2)
        assert post(server, "/members/promote/7") == NO_USER
        assert post(server, "/members/promote/7", token=alice) == (500, "etcdserver: permission denied")
        assert post(server, "/members/promote/7", token="Bearer " + root)[0] == 412  # it has never started


def join(cluster, through, *user, learner):
    """Adds a member and starts it. Returns its id."""
    member = cluster.new_member(f"m{len(cluster.members) + 1}")
    words = ["member", "add", member.name, f"--peer-urls={member.peer_url}", "-w", "json", *["--learner"] * learner]
    answer = eventually(lambda: through.etcdctl(*user, *words)[1])
    cluster.members.append(member)
    member.state, member.initial = "existing", cluster.initial_of(cluster.members)
    member.start(wait=False)
    return f"{json.loads(answer)['member']['ID']:x}"


def voters(server, user=ROOT):
    return sum(not each.get("isLearner") for each in members(server, user))


def test_members_are_added_and_promoted_through_a_follower_with_authentication_on():
    with Cluster(*FLAGS, size=1) as cluster:
        first = cluster.members[0]
        add_users(first)
        do(first, "auth enable")
        # The second voter enters as a learner, and the leader promotes it for nobody.
        join(cluster, first, *ROOT, learner=False)
        eventually(lambda: voters(first) == 2)
        follower = cluster.members[1]
        eventually(lambda: follower.etcdctl(*ROOT, "get", "k")[0] == 0)
        learner = join(cluster, follower, *ROOT, learner=True)
        assert post(first, f"/members/promote/{int(learner, 16)}") == NO_USER
        eventually(lambda: follower.etcdctl(*ROOT, "member", "promote", learner)[0] == 0)
        assert voters(first) == 3


class PlainPeer(SecureMember):
    @property
    def peer_url(self):
        return f"http://{self.host}:{self.peer_port}"


class PlainPeers(SecureCluster):
    member_class = PlainPeer


@pytest.mark.parametrize("kind", [SecureCluster, PlainPeers])
@pytest.mark.slow(keep=1)
def test_root_known_by_its_certificate_changes_the_members_through_a_follower(tmp_path, kind):
    with kind(tmp_path, size=2) as cluster:
        do(cluster.members[0], "user add client --no-password", "user grant-role client root", "user add root:secret",
           "auth enable")
        follower = cluster.followers()[0]
        learner = join(cluster, follower, learner=True)
        eventually(lambda: follower.etcdctl("member", "promote", learner)[0] == 0)


def test_a_promotion_passes_between_etcd_and_us_with_its_token(tmp_path):
    """Simple tokens of one are no good at the other, web tokens are."""
    (tmp_path / "key").write_text("a secret of the members")
    cluster = Cluster(*FLAGS, f"--auth-token=jwt,sign-method=HS256,priv-key={tmp_path}/key", size=2)
    cluster.members[1].binary = REAL
    with cluster:
        ids = cluster.ids()
        add_users(cluster.members[0])
        do(cluster.members[0], "auth enable")
        for leader, follower in (cluster.members, reversed(cluster.members)):
            eventually(lambda: leads(leader, follower, ids[leader.name]))  # noqa: B023
            # Only a leader that has accepted the caller looks for the member.
            assert "member not found" in follower.etcdctl(*ROOT, "member", "promote", "1234")[2]


def leads(member, other, number):
    other.etcdctl(*ROOT, "move-leader", number)
    return "\netcd_server_is_leader 1\n" in member.get("/metrics")[1]
