"""--audit-log: who changed which key, and when."""

import json
import os
import stat
import subprocess

from framework.security.certificates import LOCAL, SecureServer, make
from framework.members.clusters import Cluster
from framework.members.logs import wait_for
from framework.clients.rpc import message
from framework.members.servers import eventually


def entries(path, count, seconds=30):
    """The lines of the file, once there are so many."""
    eventually(lambda: path.read_bytes().count(b"\n") >= count, seconds)
    return [json.loads(line) for line in path.read_text().split("\n")[:-1]]


def test_a_call_through_the_gateway_is_recorded_with_its_certificate(tmp_path):
    path, authority = tmp_path / "audit.log", make(tmp_path, "ca")
    own, pair = make(tmp_path, "server", authority, LOCAL), make(tmp_path, "client", authority, LOCAL, common="alice")
    with SecureServer(authority, own, f"--audit-log={path}", pair=pair).start() as server:
        for version in ("--http1.1", "--http2"):
            url = f"https://{server.endpoint}/v3/kv/put"
            subprocess.run(["curl", "-sf", version, *server.credentials, "-d", '{"key":"aw=="}', url], check=True)
        assert [(line.get("certificate"), line.get("user")) for line in entries(path, 2)] == [("alice", None)] * 2


def test_every_change_is_a_line_with_its_author(tmp_path):
    path = tmp_path / "audit.log"
    with Cluster(f"--audit-log={path}", size=1) as cluster:
        member = cluster.members[0]
        client = member.client()
        assert stat.S_IMODE(os.stat(path).st_mode) == 0o600
        revision = client.kv("Put", message("PutRequest")(key=b"a\xff\"\n", value=b"secret")).header.revision
        client.kv("Range", message("RangeRequest")(key=b"a"))
        operation = message("RequestOp")
        client.kv("Txn", message("TxnRequest")(success=[
            operation(request_put=message("PutRequest")(key=b"one")),
            operation(request_delete_range=message("DeleteRangeRequest")(key=b"a", range_end=b"b"))]))
        put, first, second = entries(path, 3)
        assert put["key"] == r'a\xff\"\n' and put["revision"] == revision and put["result"] == "OK"
        assert put["method"] == "/etcdserverpb.KV/Put" and put["address"].startswith("127.0.0.1:")
        assert "user" not in put and put["time"].endswith("Z")
        assert (first["key"], second["key"], second["range_end"]) == ("one", "a", "b")
        assert first["revision"] == second["revision"] == revision + 1

        for command in [
            "user add root:secret", "user grant-role root root", "user add u:secret", "auth enable",
            "--user root:secret put k v",
        ]:
            code, out, err = member.etcdctl(*command.split())
            assert code == 0, command + out + err
        assert member.etcdctl("--user", "u:secret", "put", "k", "v")[0] != 0
        assert member.etcdctl("--user", "u:wrong", "put", "k", "v")[0] != 0
        lines = entries(path, 3 + 4 + 2 + 2 + 1)
        written = [(line.get("user"), line["result"]) for line in lines if line.get("key") == "k"]
        assert written == [("root", "OK"), ("u", "PermissionDenied: etcdserver: permission denied")]
        logins = [(line["name"], line["result"][:15]) for line in lines if line["method"].endswith("Authenticate")]
        assert logins == [("root", "OK"), ("u", "OK"), ("u", "InvalidArgument")]
        assert "secret" not in path.read_text()


def test_a_key_that_went_with_its_lease_is_told(tmp_path):
    path = tmp_path / "audit.log"
    with Cluster(f"--audit-log={path}", size=1) as cluster:
        client = cluster.members[0].client()
        client.lease("LeaseGrant", message("LeaseGrantRequest")(ID=16, TTL=1))
        client.kv("Put", message("PutRequest")(key=b"short", lease=16))
        grant, put, end = entries(path, 3)
        assert (grant["lease"], end["lease"], end["key"], end["cause"]) == ("10", "10", "short", "expired")
        assert end["revision"] == put["revision"] + 1 and "address" not in end


def test_a_file_that_takes_nothing_holds_up_no_request():
    """/dev/full refuses every line."""
    with Cluster("--audit-log=/dev/full", size=1) as cluster:
        client = cluster.members[0].client()
        for number in range(200):
            client.kv("Put", message("PutRequest")(key=b"%d" % number))
        eventually(lambda: "\netcd_server_audit_lines_dropped_total 200\n" in cluster.members[0].get("/metrics")[1])


def test_a_file_that_cannot_be_made_ends_the_start(tmp_path):
    with Cluster(size=1) as cluster:
        member = cluster.members[0]
        member.stop()
        member.flags.append(f"--audit-log={tmp_path}/missing/audit.log")
        member.start(wait=False)
        assert member.process.wait(timeout=20) == 1
        assert wait_for(member, "No such file or directory")


def test_a_long_key_is_cut_and_its_transaction_is_told(tmp_path):
    path = tmp_path / "audit.log"
    with Cluster(f"--audit-log={path}", size=1) as cluster:
        operation = message("RequestOp")
        cluster.members[0].client().kv("Txn", message("TxnRequest")(success=[
            operation(request_put=message("PutRequest")(key=b"short")),
            operation(request_delete_range=message("DeleteRangeRequest")(key=b"\1" * 900_000))]))
        put, delete = entries(path, 2)
        assert put["key"] == "short" and "key_bytes" not in put
        assert (delete["key"], delete["key_bytes"]) == (r"\x01" * 1024, 900_000)


def test_every_key_of_a_large_lease_is_told(tmp_path):
    path = tmp_path / "audit.log"
    keys = [b"%d" % number for number in range(40_000)]
    with Cluster(f"--audit-log={path}", "--max-txn-ops=1000", size=1) as cluster:
        client = cluster.members[0].client()
        client.lease("LeaseGrant", message("LeaseGrantRequest")(ID=16, TTL=600))
        for start in range(0, len(keys), 1000):
            puts = [message("PutRequest")(key=key, lease=16) for key in keys[start:start + 1000]]
            client.kv("Txn", message("TxnRequest")(success=[message("RequestOp")(request_put=put) for put in puts]))
        client.lease("LeaseRevoke", message("LeaseRevokeRequest")(ID=16), timeout=60)
        client.kv("Put", message("PutRequest")(key=b"last"))
        lines = entries(path, 2 * len(keys) + 2, seconds=60)
        assert sorted(line["key"].encode() for line in lines if line["method"].endswith("Revoke")) == sorted(keys)
        assert lines[-1]["key"] == "last"
