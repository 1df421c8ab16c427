"""However a client encodes its request, members of etcd get from this server what their own encoder would write.

`ENCODING_SEEDS=A..B` runs other seeds.
"""

import os

import pytest

from framework.clients.encodings import OddEncoder, field
from framework.clients.random_operations import ENDS, KEYS, Generator
from framework.clients.rpc import Client, message, outcome
from framework.members.proxies import Proxy
from framework.members.servers import OURS, QUICK, REAL, REAL_3_4, Server, minor_of
from framework.migration.mixed import BOTH, PUT, mixed, run

FIRST, LAST = map(int, os.environ.get("ENCODING_SEEDS", "1..2").split(".."))
KEY_WITH_EMPTY_END = field(1, b"b") + field(2, b"")


def send(client, path, request):
    return outcome(client.channel.unary_unary(f"/{path}"), request, timeout=20)


def keys(member):
    return run(member, "get", "", "--prefix", "--keys-only").split()


@BOTH
@pytest.mark.parametrize("method, request_bytes", [
    ("DeleteRange", KEY_WITH_EMPTY_END), ("Txn", field(2, field(3, KEY_WITH_EMPTY_END)))], ids=["alone", "in a Txn"])
@pytest.mark.slow(keep=2)
def test_an_empty_range_end_deletes_one_key_at_every_member(real, method, request_bytes):
    with mixed(real, *QUICK, size=2) as cluster:
        ours = cluster.members[0].client()
        for key in (b"a", b"b", b"c"):
            ours.kv("Put", PUT(key=key))
        assert send(ours, f"etcdserverpb.KV/{method}", request_bytes)[0] == "ok"
        assert [keys(each) for each in cluster.members] == [["a", "c"]] * 2


def test_an_empty_range_end_reads_nothing_beyond_the_namespace_of_a_proxy():
    with Server(REAL_3_4).start() as real, Proxy(real.endpoint, "--namespace=a/") as proxy:
        for key in ("a/b", "secret"):
            run(real, "put", key, "v")
        answer = send(Client(proxy.address), "etcdserverpb.KV/Range", KEY_WITH_EMPTY_END)[1]
        assert [each.key for each in message("RangeResponse").FromString(answer).kvs] == [b"b"]


def account_request(random):
    name, role = random.choice(["ann", "bob", ""]), random.choice(["r", "s", ""])
    key, end = random.choice(KEYS), random.choice(ENDS)
    permission = {"permType": random.randint(0, 2), "key": key, "range_end": end}
    method, fields = random.choice([
        ("UserAdd", {"name": name, "password": "pw"}), ("UserAdd", {"name": name, "options": {"no_password": True}}),
        ("UserAdd", {"name": name, "password": "pw", "options": {}}), ("UserDelete", {"name": name}),
        ("UserChangePassword", {"name": name, "password": "new"}), ("UserGrantRole", {"user": name, "role": role}),
        ("UserRevokeRole", {"name": name, "role": role}), ("RoleAdd", {"name": role}), ("RoleAdd", {"name": role}),
        ("RoleDelete", {"role": role}), ("RoleGrantPermission", {"name": role, "perm": permission}),
        ("RoleGrantPermission", {"name": role, "perm": permission}),
        ("RoleRevokePermission", {"role": role, "key": key, "range_end": end})])
    return f"etcdserverpb.Auth/{method}", message(f"Auth{method}Request")(**fields)


def any_request(generator):
    random = generator.random
    lease = random.randint(1, 4)
    generator.leases = [lease]
    leader = {"name": b"e", "key": random.choice(KEYS), "rev": generator.any_revision(), "lease": lease}
    return random.choice([
        *[("etcdserverpb.KV/Put", generator.put())] * 4, ("etcdserverpb.KV/DeleteRange", generator.delete()),
        *[("etcdserverpb.KV/Txn", generator.txn())] * 4, *[account_request(random)] * 4,
        ("etcdserverpb.Lease/LeaseGrant", message("LeaseGrantRequest")(ID=lease, TTL=3600)),
        random.choice([
            ("etcdserverpb.Lease/LeaseRevoke", message("LeaseRevokeRequest")(ID=lease)),
            ("etcdserverpb.Maintenance/Alarm", message("AlarmRequest")(action=random.choice([0, 2]), alarm=1)),
            ("v3lockpb.Lock/Unlock", message("UnlockRequest")(key=random.choice(KEYS))),
            ("v3electionpb.Election/Proclaim", message("ProclaimRequest")(leader=leader)),
            ("v3electionpb.Election/Resign", message("ResignRequest")(leader=leader))])])


def state(server):
    """Keys, users, roles and leases."""
    client = Client(server.endpoint)

    def auth(method, **fields):
        return client.unary("etcdserverpb.Auth", method, message(f"Auth{method}Request")(**fields),
                            f"Auth{method}Response")

    found = client.kv("Range", message("RangeRequest")(key=b"\0", range_end=b"\0"))
    users = {each: list(auth("UserGet", name=each).roles) for each in auth("UserList").users}
    roles = {each: list(auth("RoleGet", role=each).perm) for each in auth("RoleList").roles}
    leases = sorted(each.ID for each in client.lease("LeaseLeases", message("LeaseLeasesRequest")()).leases)
    return found.header.revision, list(found.kvs), users, roles, leases


@pytest.mark.parametrize("seed", range(FIRST, LAST + 1))
@pytest.mark.slow(keep=1)
def test_members_of_three_kinds_end_equal(seed):
    """A fourth server gets the usual encoding of each request that was accepted, and must end alike."""
    generator = Generator(seed)
    encode = OddEncoder(generator.random)
    oldest = REAL_3_4 if minor_of(REAL) == 5 else REAL
    with mixed(oldest, *QUICK) as cluster, Server(OURS, "--bcrypt-cost=4") as twin:
        ours, _, third = cluster.members
        third.stop()
        third.binary = REAL
        third.start()
        client, plain, accepted = ours.client(), Client(twin.start().endpoint), 0
        for _ in range(600):
            path, request = any_request(generator)
            result = send(client, path, encode(request))
            # Beside etcd this server refuses what that would apply otherwise.
            if result[0] == "ok" or "runs etcd 3." not in result[2]:
                expected = send(plain, path, request.SerializeToString())
                assert result[0] == expected[0], (path, request, result, expected)
            accepted += result[0] == "ok"
            generator.revision = ours.status().header.revision
        assert accepted > 200
        cluster.assert_equal_hashes()
        assert [state(each) for each in cluster.members] == [state(twin)] * 3


@BOTH
@pytest.mark.parametrize("seed", range(FIRST, LAST + 1))
@pytest.mark.slow(keep=1)
def test_etcd_answers_an_odd_read_through_the_proxy_as_it_answers_the_usual_one(real, seed):
    generator = Generator(seed)
    encode = OddEncoder(generator.random)
    with Server(real).start() as server, Proxy(server.endpoint) as proxy:
        direct, indirect = Client(server.endpoint), Client(proxy.address)
        for key in KEYS:
            generator.revision = direct.kv("Put", PUT(key=key, value=b"x")).header.revision
        for _ in range(200):
            txn = message("TxnRequest")(compare=[generator.compare()], success=[{"request_range": generator.range()}])
            for method, request in [("Range", generator.range()), ("Txn", txn)]:
                path = f"etcdserverpb.KV/{method}"
                assert send(indirect, path, encode(request)) == send(direct, path, request.SerializeToString()), request
