"""Beside etcd a request has the same result on all members, or this server does not propose it."""

import subprocess

import pytest

from framework.clients.odd_requests import (
    DELETE,
    ODD,
    OP,
    RANGE,
    add_alice,
    alarm,
    assert_refused_for,
    member_id,
    nested,
    put,
    txn,
)
from framework.members.clusters import Cluster
from framework.members.servers import OURS, QUICK, REAL, eventually, minor_of
from framework.migration.mixed import BOTH, assert_all_serve, lead, mixed, run, swap, token


def delete(key, end=b""):
    return OP(request_delete_range=DELETE(key=key, range_end=end))


@BOTH
@pytest.mark.slow(keep=1)
def test_what_etcd_would_apply_otherwise_is_refused(real):
    with mixed(real, *QUICK, size=2) as cluster:
        ours, other = cluster.members
        assert txn(ours, put(b"a"), put(b"c"))[0] == "ok"
        assert_refused_for("m2", txn(ours, delete(b"b", b"\0"), put(b"c", ignore_lease=True)))
        assert_refused_for("m2", txn(ours, nested(delete(b"c", b"\0")), nested(put(b"c", ignore_value=True))))
        kept = [put(b"c", ignore_lease=True), delete(b"b", b"\0"), put(b"a", ignore_lease=True)]
        assert txn(ours, *kept)[0] == "ok"
        assert txn(ours, *ODD)[1] == ("FAILED_PRECONDITION" if minor_of(real) < 7 else "OUT_OF_RANGE")

        alice = add_alice(ours)
        assert_refused_for("m2", txn(ours, put(b"a/k"), delete(b"c/5", b"a/5"), user=alice))
        assert txn(ours, put(b"a/k"), delete(b"c/5", b"c/6"), user=alice)[0] == "ok"
        assert txn(ours, put(b"a/k"), delete(b"c/5", b"a/5"), user=token(ours, "root", "secret"))[0] == "ok"
        for forbidden in (nested(put(b"z")), put(b"b/k", prev_kv=True), OP(request_range=RANGE(key=b"z"))):
            assert txn(ours, put(b"a/k"), forbidden, user=alice)[1] == "PERMISSION_DENIED"
        assert ours.etcdctl("--user=root:secret", "role", "grant-permission", "r", "read", "z", "y")[0] != 0
        run(ours, "--user=root:secret", "auth", "disable")

        alarm(ours, "ACTIVATE", "NOSPACE")
        assert txn(ours, nested(put(b"k")))[1] == "RESOURCE_EXHAUSTED"
        run(ours, "alarm", "disarm")
        eventually(lambda: other.etcdctl("get", "k")[0] == 0)
        assert run(other, "role", "get", "r") == run(ours, "role", "get", "r")
        assert_all_serve(cluster)


def test_an_etcd_that_was_down_gets_a_snapshot_instead_of_an_entry_that_would_end_it():
    with mixed(REAL, *QUICK) as cluster:
        ours, second, third = cluster.members
        swap(second)
        lead(cluster, ours)
        run(ours, "put", "c", "v")
        third.stop()
        eventually(lambda: txn(ours, delete(b"b", b"\0"), put(b"c", ignore_lease=True))[0] == "ok")
        third.start()
        ours.logged("gets a snapshot instead")
        assert_all_serve(cluster)


def test_a_member_stops_serving_after_a_reversed_range_that_etcd_has_proposed_and_denied():
    with mixed(REAL, *QUICK) as cluster:
        ours, other, _ = cluster.members
        lead(cluster, ours)
        alice = add_alice(other)
        assert txn(other, put(b"a/k"), delete(b"c/5", b"a/5"), user=alice)[1] == "PERMISSION_DENIED"
        ours.logged("stops serving clients", seconds=25)
        eventually(lambda: "holds other data" in str(txn(ours, put(b"a/l"), user=alice)))
        assert ours.get("/readyz")[0] == 503 and ours.get("/livez")[0] == 200
        eventually(lambda: "etcd_server_is_leader 0" in ours.get("/metrics")[1])
        eventually(lambda: txn(other, put(b"a/m"), user=alice)[0] == "ok")


def test_a_joiner_has_the_voters_that_were_learners_at_the_same_time():
    if "--max-learners" not in subprocess.run([REAL, "--help"], capture_output=True, text=True, check=False).stdout:
        pytest.skip("the judge allows only one learner")
    with Cluster(*QUICK, "--max-learners=3", "--strict-reconfig-check=false", binary=REAL, size=1) as cluster:
        first = cluster.members[0]
        learners = [cluster.add(f"m{number}", learner=True, through=first) for number in (2, 3, 4)]
        for each in learners:
            each.initial = cluster.initial_of(cluster.members)
            each.start(wait=False).logged("ready to serve client requests")
        for each in learners:
            eventually(lambda each=each: first.etcdctl("member", "promote", member_id(each))[0] == 0)
        ours = cluster.add("m5", through=first)
        ours.binary, ours.flags = OURS, QUICK
        ours.start()
        assert_all_serve(cluster)
        assert run(ours, "member", "list") == run(first, "member", "list")
