"""The version of the cluster: held after a move, raised by an operator, lowered by a downgrade."""

import http.server
import json
import subprocess
import threading
import urllib.error
import urllib.request

import pytest

from framework.backup.backups import restore_flags
from framework.clients.rpc import Client, message, outcome
from framework.commands.tools import PROGRAMS
from framework.commands.tools import run as run_tool
from framework.members.clusters import Cluster
from framework.members.judges import needs_3_5
from framework.members.servers import ETCDUTL, OURS, REAL, Server, eventually, free_ports, minor_of
from framework.migration.mixed import BOTH, assert_all_serve, enable_auth, lead, mixed, run, swap

TOLD = {4: "3.4.45", 5: "3.5.37", 6: "3.6.18", 7: "3.7.5"}


def etcdctl(member, *arguments):
    return run_tool("etcdctl", "--endpoints", member.endpoint, *arguments)


def ask_peer(member, path, **headers):
    request = urllib.request.Request(f"http://127.0.0.1:{member.peer_port}{path}", headers=headers)
    try:
        with urllib.request.urlopen(request, timeout=20) as answer:
            return answer.status, answer.read().decode(), answer.headers
    except urllib.error.HTTPError as error:
        return error.code, error.read().decode(), error.headers


def assert_tells(member, minor):
    expected = {"etcdserver": TOLD[minor], "etcdcluster": f"3.{minor}.0", "storage": f"3.{minor}.0"}
    eventually(lambda: member.versions() == expected)
    assert json.loads(ask_peer(member, "/version")[1]) == expected
    assert ask_peer(member, "/raft/stream/message/1")[2]["X-Server-Version"] == TOLD[minor]
    assert f'etcd_server_version{{server_version="{TOLD[minor]}"}} 1' in member.get("/metrics")[1]
    status = Client(member.endpoint).maintenance("Status", message("StatusRequest")())
    assert (status.version, status.storageVersion) == (TOLD[minor], expected["storage"])


@BOTH
@pytest.mark.slow(keep=1)
def test_the_version_is_held_until_it_is_raised(real):
    minor = minor_of(real)
    with mixed(real) as cluster:
        first, second, third = cluster.members
        assert_tells(first, minor)
        lead(cluster, second)
        assert "2 of 3 members left, m3 is next, and the leader m2 comes last" in etcdctl(first, "doctor")[1]
        assert "the member that was asked runs etcd" in etcdctl(second, "raise-version")[2]
        swap(third)
        eventually(lambda: f'version: member "m2" runs etcd 3.{minor}' in etcdctl(first, "raise-version")[2])
        second.stop()
        eventually(lambda: 'member "m2" is not reachable' in etcdctl(first, "raise-version")[2])
        swap(second)

        # A member that joins now holds the version as well, also as the leader.
        joiner = cluster.add("m4")
        joiner.binary = OURS
        joiner.start()
        eventually(lambda: not joiner.status().isLearner)
        lead(cluster, joiner)
        assert_all_serve(cluster)
        for each in cluster.members:
            assert_tells(each, minor)
        code, out, _ = etcdctl(first, "doctor")
        assert code == 0 and f"is held at version 3.{minor}" in out
        assert ("closes the way back" in out) == (minor < 7)

        enable_auth(first)
        run(first, "--user=root:secret", "user", "add", "alice:pw")
        assert "permission denied" in etcdctl(first, "--user=alice:pw", "raise-version")[2]
        for _ in range(2):
            assert etcdctl(first, "--user=root:secret", "raise-version")[:2] == (0, "Cluster version is 3.7\n")
        run(first, "--user=root:secret", "auth", "disable")
        assert_all_serve(cluster)
        for each in cluster.members:
            assert_tells(each, 7)
        assert "is held" not in etcdctl(first, "doctor")[1]


@pytest.mark.skipif(minor_of(REAL) >= 7, reason="the judge is as new as this server")
def test_a_cluster_born_here_refuses_an_older_etcd_and_can_be_downgraded():
    with Cluster() as cluster:
        first, _, third = cluster.members
        assert_tells(first, 7)
        early = cluster.add("m4", learner=True)
        early.binary = REAL
        early.start(wait=False)
        assert early.process.wait(timeout=60) != 0
        assert "incompatible with current running cluster" in early.log_text()
        run(third, "put", "k", "v")

        # The member that never ran holds the downgrade up, so it can be looked at and cancelled.
        assert "invalid downgrade target version" in etcdctl(first, "downgrade", "validate", "3.5")[2]
        assert etcdctl(first, "downgrade", "enable", "3.6")[0] == 0
        assert ask_peer(third, "/downgrade/enabled")[:2] == (200, "true")
        assert "is being downgraded to 3.6" in etcdctl(first, "doctor")[1]
        assert "downgrade job in progress" in etcdctl(first, "raise-version")[2]
        assert etcdctl(first, "downgrade", "cancel")[1] == "Downgrade cancel success, cluster version 3.7\n"
        assert ask_peer(third, "/downgrade/enabled")[:2] == (200, "false")

        cluster.members.remove(early)
        run(first, "member", "remove", cluster.ids()[""])
        first.downgrade()
        for each in cluster.members:
            assert_tells(each, minor_of(REAL))


@needs_3_5
def test_a_downgrade_to_3_4_waits_for_etcd_3_5_which_would_end():
    with mixed(REAL, size=2) as cluster:
        ours, other = cluster.members
        lead(cluster, ours)
        assert etcdctl(ours, "downgrade", "enable", "3.4")[0] == 0
        assert "ends when etcd 3.4 or swift-etcd runs on m2" in etcdctl(ours, "doctor")[1]
        assert_all_serve(cluster)
        assert_tells(ours, 5)
        swap(other)
        assert_tells(other, 4)
        assert not other.status().downgradeInfo.enabled


def test_a_later_cluster_is_not_joined_and_a_peer_that_needs_one_is_refused():
    port = free_ports(1)[0]
    with Server(OURS) as server:
        urls = [f"http://127.0.0.1:{each}" for each in (port, server.peer_port)]
        pages = {"/version": {"etcdserver": "3.8.0", "etcdcluster": "3.8.0"},
                 "/members": [{"id": number, "peerURLs": [url]} for number, url in enumerate(urls, 1)]}

        class Later(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                body = json.dumps(pages[self.path]).encode()
                self.send_response(200)
                self.send_header("X-Etcd-Cluster-ID", "ab")
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)

        with http.server.ThreadingHTTPServer(("127.0.0.1", port), Later) as later:
            threading.Thread(target=later.serve_forever, daemon=True).start()
            server.flags = ["--initial-cluster-state=existing", f"--initial-cluster=later={urls[0]},m1={urls[1]}"]
            assert server.start(wait=False).process.wait(timeout=60) == 1
            later.shutdown()
        assert "its version is 3.8, and this program is 3.7" in server.log_text()

        server.flags = []
        server.start()
        for version, minimum in (("3.9.0", "3.8.0"), ("2.3.0", "2.0.0")):
            headers = {"X-Server-Version": version, "X-Min-Cluster-Version": minimum}
            assert ask_peer(server, "/raft/stream/message/1", **headers)[:2] == (412, "incompatible version\n")
        run(server, "put", "k", "v")


@pytest.mark.parametrize("is_held", [False, True], ids=["new", "held"])
def test_a_backup_has_the_version_of_its_cluster_and_the_judge_restores_it(tmp_path, is_held):
    minor, backup = minor_of(REAL) if is_held else 7, tmp_path / "backup.db"
    with Server(OURS) as server:
        server.start()
        assert_tells(server.downgrade() if is_held else server, minor)
        run(server, "put", "k", "v")
        assert f"Server version 3.{minor}.0" in etcdctl(server, "snapshot", "save", backup)[1]
        server.stop()
        for path in (backup, server.data / "d/member/snap/db"):
            status = json.loads(run_tool("etcdutl", "snapshot", "status", path, "-w", "json")[1])
            assert status.get("version") == (f"3.{minor}.0" if minor > 5 else None)
        migrate = ["etcdutl", "migrate", "--data-dir", server.data / "d", "--target-version"]
        assert run_tool(*migrate, f"3.{minor}") == (0, f"storage version up-to-date: 3.{minor}\n", "")
        assert (f"the cluster keeps version 3.{minor}" in run_tool(*migrate, "3.5")[2]) == (minor > 5)
    for binary, tool in ((OURS, str(PROGRAMS / "etcdutl")), (REAL, ETCDUTL)):
        # From 3.6 on etcd refuses a storage version above its own.
        if binary == REAL and 6 <= minor_of(REAL) < minor:
            continue
        with Server(binary) as back:
            subprocess.run([tool, "snapshot", "restore", backup, "--data-dir", back.data / "d", *restore_flags(back)],
                           check=True, capture_output=True)
            assert run(back.start(), "get", "k") == "k\nv\n"
            if binary == OURS:
                assert_tells(back, minor)


def answers_that_changed(server):
    """What the releases of etcd answer differently."""
    client, operation = Client(server.endpoint), message("RequestOp")
    for _ in range(3):
        client.kv("Put", message("PutRequest")(key=b"k"))
    client.compact(3)
    compacted = operation(request_range=message("RangeRequest")(key=b"k", revision=2))
    no_lease = operation(request_put=message("PutRequest")(key=b"other", lease=7))
    neither = operation(request_put=message("PutRequest")(key=b"other", lease=7, ignore_value=True))

    def transaction(*operations):
        return outcome(client.kv, "Txn", message("TxnRequest")(success=operations))[2:]

    answers = {"range, lease": transaction(compacted, no_lease), "key, lease": transaction(neither)}
    run(server, "role", "add", "root")
    request = message("AuthRoleGetRequest")(role="root")
    answers["root"] = len(client.unary("etcdserverpb.Auth", "RoleGet", request, "AuthRoleGetResponse").perm)
    answers["cancel"] = outcome(client.maintenance, "Downgrade", message("DowngradeRequest")(action="CANCEL"))[2:]
    enable_auth(server)
    answers["status"] = outcome(client.unary, "etcdserverpb.Auth", "AuthStatus", message("AuthStatusRequest")())[2:]
    answers["empty"] = transaction() + transaction(operation(request_txn=message("TxnRequest")()))
    answers["hash"] = outcome(client.maintenance, "HashKV", message("HashKVRequest")())[1:]
    return answers


def test_answers_are_those_of_the_version_of_the_cluster():
    with Server(OURS) as new, Server(OURS) as held, Server(REAL) as real:
        assert answers_that_changed(held.start().downgrade()) == answers_that_changed(real.start())
        # Recorded from etcd 3.7.1.
        assert answers_that_changed(new.start()) == {
            "range, lease": ("etcdserver: mvcc: required revision has been compacted",),
            "key, lease": ("etcdserver: requested lease not found",),
            "root": 1, "cancel": (), "status": (), "empty": (),
            "hash": ("INVALID_ARGUMENT", "etcdserver: user name is empty"),
        }
