"""Clusters of etcd 3.1, 3.2 and 3.3 move over and back. `tools/test old-releases` gets these programs."""

import contextlib
import os
import pathlib
import random
import shutil
import subprocess

import pytest

from framework.clients.load import Watcher, Writers
from framework.clients.odd_requests import (
    ODD,
    RANGE,
    TXN,
    add_alice,
    alarm,
    assert_refused_for,
    nested,
    put,
    txn,
)
from framework.clients.random_operations import Generator, flat
from framework.clients.rpc import Client, message, outcome
from framework.commands.checks import assert_refused_untouched, check, wait_for_stored_version
from framework.commands.tools import PROGRAMS
from framework.commands.tools import run as run_tool
from framework.faults.lagging import ONE_SEGMENT, drop_segment
from framework.host.rights import needs_namespaces
from framework.members.clusters import Cluster, Member
from framework.members.operations import restore, start_together
from framework.members.servers import OURS, QUICK, REPOSITORY, eventually, free_ports, minor_of
from framework.migration.debian_machines import ENDPOINTS, THREE_MEMBERS, debian, on, section
from framework.migration.debian_machines import run as run_on_machines
from framework.migration.mixed import PUT, cluster_version, enable_auth, run, swap, token
from framework.migration.moving import ETCD_CATCH_UP, OWN_CONNECTION, MovingMember, insist, minor_version, revert
from framework.security.certificates import SecureCluster

pytestmark = pytest.mark.release

FOLDER = pathlib.Path(os.environ.get("OLD_ETCD", REPOSITORY / ".build-old-etcd"))
SEED = int(os.environ.get("MIXED_SEED", "1"))
LEASES = range(1000, 1100)


@pytest.fixture(params=["3.1.16", "3.2.21", "3.3.15"])
def old(request):
    return str(FOLDER / request.param / "bin/etcd")


class OldMember(Member):
    is_ours, change_program, swap = MovingMember.is_ours, MovingMember.change_program, MovingMember.swap

    def command(self):
        own = ["--snapshot-catchup-entries=100", ONE_SEGMENT, "--feature-gates=LeaseCheckpoint=true"]
        return super().command() + (own if self.is_ours else [])

    def client(self):
        return Client(self.endpoint, OWN_CONNECTION)

    def old_etcdctl(self, *words, api="3"):
        return subprocess.check_output(
            [self.cluster.binary + "ctl", "--endpoints", self.client_url, *words], env={"ETCDCTL_API": api}, text=True)

    def ask(self, method, **fields):
        """One call of the Auth service."""
        request = message(f"Auth{method}Request")(**fields)
        return outcome(self.client().unary, "etcdserverpb.Auth", method, request, f"Auth{method}Response")

    def contents(self):
        """Its revision, keys, users and roles."""
        keys = insist(lambda: self.client().kv("Range", RANGE(key=b"\0", range_end=b"\0")))
        users = {each: list(self.ask("UserGet", name=each)[1].roles) for each in self.ask("UserList")[1].users}
        roles = {
            each: sorted(map(str, self.ask("RoleGet", role=each)[1].perm)) for each in self.ask("RoleList")[1].roles}
        return keys.header.revision, list(keys.kvs), users, roles


class OldCluster(Cluster):
    member_class = OldMember

    def lead(self, wanted):
        """Restarts leaders of etcd until that member leads, for before 3.3 they have no MoveLeader."""
        request = message("MoveLeaderRequest")(targetID=insist(wanted.status).header.member_id)
        while (leader := self.leader()) is not wanted:
            if outcome(leader.client().maintenance, "MoveLeader", request, timeout=3)[1] == "UNIMPLEMENTED":
                leader.kill()
                self.leader()
                leader.start()

    def outrun(self, member):
        """Keeps the member down until it needs a snapshot."""
        member.stop()
        if (leader := self.leader()).is_ours:
            insist(lambda: drop_segment(leader, leader.client()))
        call = self.leader().client().channel.unary_unary("/etcdserverpb.KV/Put")
        for _ in range(ETCD_CATCH_UP // 100 + 8):
            insist(lambda: [each.result() for each in [call.future(b"\x0a\x01f", timeout=10) for _ in range(100)]])
        member.log_path.unlink()
        return member.start()

    def assert_same_state(self):
        first, *others = (each.contents() for each in self.members)
        assert others == [first] * len(others)
        assert not any("has to be replaced" in each.log_text() for each in self.members)


@contextlib.contextmanager
def cluster_of(old, *flags):
    with OldCluster(*QUICK, *flags, binary=old) as cluster:
        eventually(lambda: all(cluster_version(each) == minor_version(old) + ".0" for each in cluster.members))
        try:
            yield cluster
        except BaseException:
            print(*(f"{each.name}:\n{each.log_text()[-2500:]}" for each in cluster.members), sep="\n")
            raise


def test_a_cluster_moves_over_and_back_while_it_serves(old):
    with cluster_of(old, "--snapshot-count=200") as cluster:
        first, second, third = cluster.members

        def kill_as_leader(member):
            cluster.lead(member)
            member.kill()
            writers.wait_for_more(20)
            member.start()

        with Writers(cluster.members, count=3, pause=0.02) as writers:
            writers.wait_for_more(20)
            assert not check(first)[0]
            first.swap()
            cluster.outrun(first).logged("snapshot received")
            cluster.lead(first)
            cluster.outrun(third).logged("finished applying incoming snapshot")
            kill_as_leader(first)
            kill_as_leader(second)
            second.swap()
            kill_as_leader(third)
            kill_as_leader(first)
            third.swap()
            assert txn(first, nested(put(b"f", ignore_value=True)))[0] == "ok"
            for each in cluster.members:
                writers.wait_for_more(20)
                assert cluster_version(each) == minor_version(old) + ".0"
                each.swap()
            writers.wait_for_more(20)
        cluster.assert_same_state()
        for each in cluster.members:
            with Watcher(each) as watcher:
                watcher.wait_for(max(writers.acknowledged))
            assert all(watcher.events.get((at, key)) == value for at, (key, value) in writers.acknowledged.items())


@pytest.mark.parametrize("ahead", [0, 1], ids=["ours", "etcd"])
def test_the_one_member_with_the_whole_log_is_elected_by_the_other_kind(old, ahead):
    with cluster_of(old) as cluster:
        cluster.members[0].swap()
        winner, behind, third = cluster.members[ahead], cluster.members[1 - ahead], cluster.members[2]
        behind.kill()
        insist(lambda: third.client().kv("Put", PUT(key=b"k"), timeout=2))
        winner.kill()
        third.kill()
        start_together([winner, behind])
        assert insist(lambda: behind.client().kv("Range", RANGE(key=b"k"))).count == 1


def test_a_new_member_of_either_kind_joins(old):
    with OldCluster(*QUICK, "--strict-reconfig-check=false", binary=old, size=1) as cluster:
        first = cluster.members[0]
        eventually(lambda: cluster_version(first) == minor_version(old) + ".0")
        run(first, "put", "k", "v")
        ours = cluster.add("m2", through=first)
        ours.binary = OURS
        ours.start()
        cluster.add("m3", through=ours).start()
        cluster.assert_same_state()


def test_a_member_moves_over_in_a_cluster_with_tls(old, tmp_path):
    with SecureCluster(tmp_path, *QUICK, binary=old) as cluster:
        ours, asked, _ = cluster.members
        eventually(lambda: cluster_version(ours) == minor_version(old) + ".0")
        run(swap(ours), "put", "k", "v")
        assert run(asked, "get", "k") == "k\nv\n"
        assert txn(asked, *ODD)[0] == "error"
        ours.logged("a member has to be replaced")


class Requests(Generator):
    """Leaves out, for a member of etcd, what ends it or parts it from other members of etcd."""

    # The minor version of the etcd that gets the next request; None for this server.
    etcd = None

    def operations(self, depth):
        known = ("request_put", "request_range", "request_delete_range")
        return [each for each in super().operations(depth) if self.etcd != 1 or each.WhichOneof("request") in known]

    def txn(self, depth=0):
        request = super().txn(depth)
        for operation in flat(request) if self.etcd else ():
            if operation.HasField("request_range"):
                operation.request_range.revision = 0
        return request

    def change_of_users(self):
        user, role = self.random.choice("uvw"), self.random.choice("rs")
        keys = {"key": self.random.choice([b"a", b"b"]), "range_end": self.random.choice([b"", b"c", b"\0"])}
        return self.random.choice([
            ("UserAdd", {"name": user, "password": "pw", "options": {"no_password": self.random.random() < 0.3}}),
            ("UserDelete", {"name": user}), ("UserChangePassword", {"name": user, "password": "new"}),
            ("RoleAdd", {"name": role}), ("RoleDelete", {"role": role}),
            ("UserGrantRole", {"user": user, "role": role}), ("UserRevokeRole", {"name": user, "role": role}),
            ("RoleGrantPermission", {"name": role, "perm": {"permType": self.random.randrange(3), **keys}}),
            ("RoleRevokePermission", {"role": role, **keys})])


def test_seeded_requests_to_both_kinds_leave_the_same_state(old):
    requests, turns = Requests(SEED), random.Random(SEED)
    with cluster_of(old) as cluster:
        cluster.members[0].swap()
        clients = {each: each.client() for each in cluster.members}
        for step in range(1, 2001):
            member = turns.choice(cluster.members[:2])
            requests.etcd = None if member.is_ours else minor_of(old)
            # A Range is judged by the state of the member that is asked, which may lag behind a compaction.
            requests.revision = clients[member].kv("Range", RANGE(key=b"a")).header.revision
            outcome(requests.next()[1], clients[member])
            if step % 8 == 0:
                method, fields = requests.change_of_users()
                member.ask(method, **fields)
            if step % 100 == 0:
                cluster.assert_same_state()
        assert requests.revision > 500
        # Only the leader tells which leases it has.
        found = []
        for each in cluster.members[:2]:
            cluster.lead(each)
            asked = [message("LeaseTimeToLiveRequest")(ID=lease, keys=True) for lease in LEASES]
            answers = [outcome(each.client().lease, "LeaseTimeToLive", request)[:2] for request in asked]
            found.append({it.ID: sorted(it.keys) for result, it in answers if result == "ok" and it.grantedTTL})
        assert found[0] == found[1] != {}


def test_what_an_old_member_lacks_is_refused_until_it_is_gone(old):
    with cluster_of(old, "--strict-reconfig-check=false") as cluster:
        ours, second, third = cluster.members
        run(ours, "put", "k", "v")
        ours.swap()
        second.swap()
        assert "runs etcd on m3" in run_tool("etcdctl", "--endpoints", ours.endpoint, "doctor")[1]
        client = ours.client()
        learner = message("MemberAddRequest")(peerURLs=[f"http://127.0.0.1:{free_ports(1)[0]}"], isLearner=True)

        def compare(**fields):
            return outcome(client.kv, "Txn", TXN(compare=[{"key": b"k", **fields}], success=[put(b"c")]))

        since = [
            (1, lambda: outcome(client.unary, "v3lockpb.Lock", "Lock", message("LockRequest")(name=b"lock"))),
            (2, lambda: outcome(client.kv, "Put", PUT(key=b"k", ignore_value=True))),
            (3, lambda: txn(ours, nested(put(b"n")))), (3, lambda: compare(range_end=b"l", version=1)),
            (3, lambda: compare(target="LEASE", lease=1)), (3, compare),
            (4, lambda: ours.ask("UserAdd", name="u", options={"no_password": True})),
            (4, lambda: outcome(client.unary, "etcdserverpb.Cluster", "MemberAdd", learner))]
        lacking = [call for minor, call in since if minor > minor_of(old)]
        for _, call in since:
            if call in lacking:
                assert_refused_for("m3", call())
            else:
                assert call()[0] == "ok"
        if minor_of(old) < 3:
            assert_refused_for("m3", outcome(alarm, ours, "ACTIVATE", "CORRUPT"))
        cluster.assert_same_state()
        third.swap()
        for call in lacking:
            eventually(lambda call=call: call()[0] == "ok")
        assert not compare()[1].succeeded
        cluster.assert_same_state()
        third.stop()
        assert "has no learners" in revert(third, minor_version(old))[2]


def test_users_and_leases_have_the_same_results(old):
    with cluster_of(old, "--election-timeout=2000") as cluster:
        other, ours = cluster.leader(), cluster.followers()[0]
        add_alice(other)
        run(other, "--user=root:secret", "put", "k", "v")
        eventually(lambda: ours.etcdctl("--user=root:secret", "get", "k")[1])
        ours.swap()
        root, alice = token(ours, "root", "secret"), token(other, "alice", "pw")
        for lease, seconds in ((1, 600), (2, 3)):
            other.client().lease("LeaseGrant", message("LeaseGrantRequest")(ID=lease, TTL=seconds), metadata=root)
            assert txn(other, put(b"z%d" % lease, lease=lease), user=root)[0] == "ok"
        for member in (ours, other):
            shared = outcome(member.client().kv, "Put", PUT(key=b"a/k", lease=1), metadata=alice)
            revoked = outcome(member.client().lease, "LeaseRevoke", message("LeaseRevokeRequest")(ID=1), metadata=alice)
            assert shared[0] == revoked[0] == ("ok" if member is other and minor_of(old) < 3 else "error")
        eventually(lambda: ours.client().kv("Range", RANGE(key=b"z2"), metadata=root).count == 0)
        run(ours, "--user=root:secret", "role", "grant-permission", "r", "--from-key", "write", "x")
        assert txn(ours, put(b"a/l"), user=alice)[0] == "ok"
        assert txn(ours, put(b"y"), user=alice)[0] == ("ok" if minor_of(old) > 1 else "error")
        assert ours.etcdctl("--user=root:secret", "user", "delete", "root")[0] != 0
        run(ours, "--user=root:secret", "auth", "disable")
        cluster.assert_same_state()


def test_a_member_that_has_parted_from_old_ones_stops_serving(old):
    with cluster_of(old) as cluster:
        ours, asked, third = cluster.members
        ours.swap()
        run(asked, "put", "k", "v")
        assert txn(asked, *ODD)[0] == "error"
        assert f'"name":"{third.name}"' in ours.logged("a member has to be replaced")[0]
        assert txn(ours, put(b"k"))[0] == "ok"
        cluster.lead(ours)
        eventually(lambda: ours.etcdctl("member", "remove", f"{asked.status().header.member_id:x}")[0] == 0)
        ours.logged("stops serving clients")


def test_the_check_and_the_start_agree(old):
    with cluster_of(old) as cluster:
        first, second, third = cluster.members
        run(first, "put", "k", "v")
        wait_for_stored_version(first)
        wrong, text = check(first)
        warnings = [line.split("warning: ")[1] for line in text.splitlines() if "warning: " in line]
        assert not wrong and "serves the v2 API" in text
        first.swap()
        assert [each for each in warnings if each not in first.log_text()] == []

        second.old_etcdctl("--no-sync", "set", "/late/key", "value", api="2")
        assert '"key":"/late"' in first.logged("keys of the v2 API, which this member does not keep")[0]
        second.stop()
        assert "/late" in check(second)[0]["data directory"]
        assert_refused_untouched(second, [], "/late")
        second.start().old_etcdctl("--no-sync", "rm", "--recursive", "/late", api="2")

        add_alice(second)
        run(second, "--user=root:secret", "role", "grant-permission", "r", "read", "k")
        second.stop()
        assert "counts that change twice" in check(second)[0]["releases"]
        assert_refused_untouched(second, [], "counts that change twice")
        eventually(lambda: third.etcdctl("--user=root:secret", "put", "k", "v")[0] == 0)
        third.swap()
        third.logged("m2 at http")
        run(third, "--user=root:secret", "put", "k", "v")


@pytest.mark.parametrize("end", [Member.stop, Member.kill])
def test_all_members_are_swapped_at_once(old, end):
    # Hashing the passwords of the log must not look like a stalled leader.
    with cluster_of(old, "--election-timeout=2500") as cluster:
        first = cluster.members[0]
        first.old_etcdctl("put", "k", "v")
        enable_auth(first)
        for each in cluster.members:
            end(each)
            each.change_program()
        start_together(cluster.members)
        for each in cluster.members:
            assert each.old_etcdctl("--user=root:secret", "get", "k") == "k\nv\n"
            assert each.etcdctl("get", "k")[0] != 0 and cluster_version(each) == minor_version(old) + ".0"
        eventually(
            lambda: run_tool("etcdctl", "--endpoints", first.endpoint, "--user=root:secret", "raise-version")[0] == 0)
        assert cluster_version(first) == "3.7.0"


def test_backups_are_restored_in_both_directions(old, tmp_path):
    with OldCluster(binary=old, size=1) as cluster:
        member = cluster.members[0]
        eventually(lambda: cluster_version(member) == minor_version(old) + ".0")

        def save(name):
            member.old_etcdctl("put", name, "v")
            member.old_etcdctl("snapshot", "save", tmp_path / name)
            member.stop()
            shutil.rmtree(member.data / "d")
            return tmp_path / name

        restore(cluster, save("first"))
        member.binary = OURS
        member.start().old_etcdctl(
            "snapshot", "restore", save("second"), "--name=m1", "--data-dir", member.data / "d",
            "--initial-cluster", cluster.initial, "--initial-advertise-peer-urls", member.peer_url)
        member.binary = old
        assert member.start().old_etcdctl("get", "a", "z").split() == ["first", "v", "second", "v"]


@needs_namespaces
def test_programs_that_were_copied_move_as_the_manual_says(old, tmp_path, tmp_path_factory):
    media, machines = tmp_path_factory.mktemp("media"), "etcd1 etcd2 etcd3"
    for each in (old, old + "ctl"):
        shutil.copy(each, media)
    (media / "Packages").touch()
    subprocess.run([
        "tar", "--create", "--file", media / "swift-etcd-v1.tar.gz", "--transform=s,^,swift-etcd-v1/,",
        "--directory", PROGRAMS, "etcd", "etcdctl", "etcdutl"], check=True)

    def serves(is_ours):
        return on(machines, f"""export ETCDCTL_API=3 ETCDCTL_ENDPOINTS={ENDPOINTS}
[ "$(etcdctl get kept --print-value-only)" = value ]
cmp /proc/$(cat /run/etcd.pid)/exe {"/opt/swift-etcd" if is_ours else "/media"}/etcd""")

    settings = f"cp /media/etcd /media/etcdctl /usr/bin\n{THREE_MEMBERS}"
    settings += "echo ETCD_DATA_DIR=/var/lib/etcd >>/etc/default/etcd"
    run_on_machines(tmp_path, media, "".join([
        debian(machines, settings, ENDPOINTS),
        on("etcd1", f"until curl -s 10.0.0.11:2379/version | grep -F {minor_version(old)}.0; do sleep 1; done"),
        section("Check first", machines), section("Come from programs that were copied", machines),
        serves(is_ours=True),
        section("Go back to programs that were copied", machines).replace("n 3.1", f"n {minor_version(old)}"),
        serves(is_ours=False)]))
    shutil.rmtree(media)
