"""A member of ours in a cluster of real etcd: it does not end the others, and does not part from them."""

import urllib.request

import pytest

from framework.clients.rpc import message, outcome
from framework.commands.tools import run as run_tool
from framework.members.clusters import Cluster
from framework.members.servers import OURS, REAL_3_4, eventually, free_ports
from framework.migration.mixed import (
    BOTH,
    PUT,
    assert_all_serve,
    cluster_version,
    enable_auth,
    lead,
    mixed,
    run,
    swap,
    token,
)


@BOTH
@pytest.mark.slow(keep=1)
def test_members_are_swapped_one_by_one(real):
    with mixed(real) as cluster:
        ours, second, third = cluster.members
        assert_all_serve(cluster)
        assert len(ours.logged("another member runs etcd")) == 1
        assert "runs etcd on m" in run_tool("etcdctl", "--endpoints", ours.endpoint, "doctor")[1]
        lead(cluster, ours)
        assert "Authentication Status: false" in run(ours, "auth", "status")
        if real == REAL_3_4:
            request = message("DowngradeRequest")(action="ENABLE", version="3.3")
            assert outcome(ours.client().maintenance, "Downgrade", request)[1] == "INVALID_ARGUMENT"
        swap(second)
        assert_all_serve(cluster)
        swap(third)
        assert_all_serve(cluster)
        assert len(ours.logged("another member runs etcd")) == 1
        assert "runs etcd" not in run_tool("etcdctl", "--endpoints", ours.endpoint, "doctor")[1]


@BOTH
def test_a_cluster_is_founded_together_with_etcd(real):
    cluster = Cluster(binary=real)
    cluster.members[0].binary = OURS
    with cluster:
        lead(cluster, cluster.members[0])
        eventually(lambda: cluster_version(cluster.members[1]) == ("3.4.0" if real == REAL_3_4 else "3.5.0"))
        assert_all_serve(cluster)


@BOTH
def test_a_fresh_member_joins_etcd(real):
    with Cluster(binary=real, size=1) as cluster:
        cluster.members[0].client().kv("Put", PUT(key=b"k"))
        joiner = cluster.add("m2", through=cluster.members[0])
        joiner.binary = OURS
        joiner.start()
        assert_all_serve(cluster)


@BOTH
def test_passwords_set_through_ours_are_those_of_etcd(real):
    with mixed(real) as cluster:
        ours, other, _ = cluster.members
        run(ours, "user", "add", "alice:first")
        change = message("AuthUserChangePasswordRequest")(name="alice", password="second")
        ours.client().unary("etcdserverpb.Auth", "UserChangePassword", change, "AuthUserChangePasswordResponse")
        enable_auth(ours)
        for member in (ours, other):
            eventually(lambda member=member: outcome(token, member, "root", "secret")[0] == "ok")
            tried = [outcome(token, member, "alice", password)[0] for password in ("second", "first", "")]
            assert tried == ["ok", "error", "error"]
        log = b"".join(path.read_bytes()[:1 << 20] for path in ours.data.glob("d/member/wal/*.wal"))
        assert (b"second" in log) == (real == REAL_3_4)


@BOTH
@pytest.mark.slow(keep=1)
def test_revocations_with_an_old_token_have_the_result_of_etcd(real, tmp_path):
    (tmp_path / "key").write_text("a secret of all members")
    with mixed(real, f"--auth-token=jwt,sign-method=HS256,priv-key={tmp_path / 'key'},ttl=10m") as cluster:
        ours, other, _ = cluster.members
        client = other.client()
        for lease in (1, 2):
            client.lease("LeaseGrant", message("LeaseGrantRequest")(ID=lease, TTL=600))
        client.kv("Put", PUT(key=b"leased", lease=1))
        run(other, "user", "add", "alice:pw")
        enable_auth(other)
        old = {1: token(other, "root", "secret"), 2: token(other, "alice", "pw")}
        run(other, "--user=root:secret", "role", "add", "later")
        revoked = [outcome(client.lease, "LeaseRevoke", message("LeaseRevokeRequest")(ID=lease), metadata=metadata)[0]
                   for lease, metadata in old.items()]
        assert revoked == ["error" if real == REAL_3_4 else "ok", "ok"]
        run(other, "--user=root:secret", "auth", "disable")
        eventually(lambda: ours.etcdctl("get", "leased")[0] == 0)
        assert_all_serve(cluster)
        assert run(ours, "lease", "list") == run(other, "lease", "list")


@BOTH
@pytest.mark.slow(keep=1)
def test_there_is_no_second_learner_until_the_version_is_raised(real):
    with mixed(real) as cluster:
        ours, second, third = cluster.members

        def add(through, *flags):
            return through.etcdctl("member", "add", "x", f"--peer-urls=http://127.0.0.1:{free_ports(1)[0]}", *flags)

        lead(cluster, ours)
        assert add(ours, "--learner")[0] == 0
        # etcd proposes this one, and refuses it when it applies the entry.
        eventually(lambda: "too many learner" in add(second, "--learner")[2])
        third.stop()
        eventually(lambda: "peer became inactive" in ours.log_text())
        assert "unhealthy cluster" in add(ours)[2]
        run(ours, "put", "k", "v")
        listed = [sorted(run(each, "member", "list").splitlines()) for each in (ours, second)]
        assert listed[0] == listed[1] and len(listed[0]) == 4

        learner = next(line for line in listed[0] if "unstarted" in line).split(",")[0]
        swap(third)
        swap(second)
        assert sorted(run(second, "member", "list").splitlines()) == listed[0]
        run(ours, "member", "remove", learner)
        ours.stop()
        ours.flags.append("--max-learners=2")
        ours.start()
        assert add(ours, "--learner")[0] == 0
        assert "too many learner" in add(ours, "--learner")[2]
        first = next(line for line in run(ours, "member", "list").splitlines() if "unstarted" in line)
        run(ours, "member", "remove", first.split(",")[0])
        eventually(lambda: run_tool("etcdctl", "--endpoints", ours.endpoint, "raise-version")[0] == 0)
        assert [add(ours, "--learner")[0] for _ in range(2)] == [0, 0]


@BOTH
@pytest.mark.slow(keep=1)
def test_the_check_for_corruption_sees_a_member_of_etcd(real):
    with mixed(real) as cluster:
        ours, other, _ = cluster.members
        run(ours, "put", "k", "the value as it was")
        eventually(lambda: run(other, "get", "k"))
        other.stop()
        database = other.data / "d/member/snap/db"
        database.write_bytes(database.read_bytes().replace(b"the value as it was", b"the value as it is!"))
        other.start()
        ours.stop()
        ours.flags.append("--experimental-initial-corrupt-check=true")
        assert ours.start(wait=False).process.wait(timeout=60) == 1
        ours.logged("found different hash values")


@BOTH
def test_what_clients_of_etcd_put_into_the_log_stops_nobody(real):
    with Cluster("--enable-v2", binary=real, size=2) as cluster:
        ours, other = cluster.members
        ours.flags = []
        swap(ours)
        # An unknown field 9 that is a group, and one whose number is beyond those of protobuf.
        for request in (b"\x0a\x01g\x4b\x08\x01\x4c", b"\x0a\x01h\x80\x80\x80\x80\x10\x01"):
            other.client().channel.unary_unary("/etcdserverpb.KV/Put")(request, timeout=20)
        with urllib.request.urlopen(urllib.request.Request(f"{other.client_url}/v2/keys/k?value=v", method="PUT")):
            ours.logged("keys of the v2 API")
        assert_all_serve(cluster)
        assert run(ours, "get", "g", "i", "--keys-only").split() == ["g", "h"]
