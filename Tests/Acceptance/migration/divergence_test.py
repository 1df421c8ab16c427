"""Where etcd applies an entry otherwise than this server, the difference is found and the member is named."""

import json
import os
import re
import subprocess
import threading

import pytest

from framework.clients.odd_requests import ODD, OP, TXN, alarm, member_id
from framework.clients.rpc import message, outcome
from framework.commands.checks import check
from framework.commands.tools import PROGRAMS
from framework.commands.tools import run as run_tool
from framework.faults.advice import shell
from framework.members.judges import needs_3_5, spelled_for
from framework.members.servers import OURS, QUICK, REAL, REAL_3_4, eventually, free_ports, minor_of
from framework.migration.mixed import BOTH, PUT, enable_auth, lead, mixed, run, swap, token


def to_replace(member):
    """The reasons by member id, as the metric has them."""
    found = re.findall(r'member_to_replace\{reason="(.*)",server_id="(.*)"\} 1', member.get("/metrics")[1])
    return {each: reason for reason, each in found}


def advice(member, *flags):
    """The next commands of doctor by the members that it would replace."""
    findings = json.loads(run_tool("etcdctl", "--endpoints", member.endpoint, *flags, "doctor", "-w", "json")[1])
    return {each["member"]: each["next"] for each in findings["findings"] if "has found" in each["text"]}


def write_with_a_failing_range(member):
    assert outcome(member.client().kv, "Txn", TXN(success=ODD))[0] == "error"


def put_in_a_nested_txn_without_space(member):
    alarm(member, "ACTIVATE", "NOSPACE")
    member.client().kv("Txn", TXN(success=[OP(request_txn=TXN(success=[OP(request_put=PUT(key=b"odd"))]))]))


def delete_without_permission_and_space(member):
    run(member, "user", "add", "alice:pw")
    alarm(member, "ACTIVATE", "NOSPACE")
    enable_auth(member)
    request = message("DeleteRangeRequest")(key=b"k")
    assert member.client().kv("DeleteRange", request, metadata=token(member, "alice", "pw")).deleted == 1


def put_after_one_of_two_alarms(member):
    for action, kind in [("ACTIVATE", "NOSPACE"), ("ACTIVATE", "CORRUPT"), ("DEACTIVATE", "CORRUPT")]:
        alarm(member, action, kind)
    member.client().kv("Put", PUT(key=b"odd"))


def grant_a_reversed_range(member):
    run(member, "role", "add", "r")
    run(member, "role", "grant-permission", "r", "read", "z", "a")


@pytest.mark.parametrize("real, fault, what", [
    (REAL, put_in_a_nested_txn_without_space, "revision"), (REAL, delete_without_permission_and_space, "revision"),
    (REAL, put_after_one_of_two_alarms, "revision"), (REAL_3_4, grant_a_reversed_range, "auth revision"),
])
@pytest.mark.slow(keep=1)
@needs_3_5
def test_what_only_etcd_applies_is_found_in_an_idle_cluster(real, fault, what):
    with mixed(real, *QUICK, size=2) as cluster:
        ours, other = cluster.members
        expected = {member_id(ours): "undecided"}
        run(other, "put", "k", "v")
        fault(other)
        line = json.loads(ours.logged("a member has to be replaced", seconds=60)[0])
        assert line["name"] == "m1" and line["difference"].startswith(what)
        assert to_replace(ours) == expected


@needs_3_5
def test_the_members_at_which_a_user_has_made_itself_root_are_replaced_and_not_ours():
    with mixed(REAL, *QUICK, "--strict-reconfig-check=false") as cluster:
        ours, *others = cluster.members
        assert "any user can make itself root" in check(ours)[1]
        ids, root = [member_id(each) for each in others], "--user=root:secret"
        lead(cluster, others[0])
        run(ours, "user", "add", "alice:pw")
        alarm(ours, "ACTIVATE", "NOSPACE")
        enable_auth(ours)
        run(others[0], "--user=alice:pw", "user", "grant-role", "alice", "root")
        assert eventually(lambda: to_replace(ours), seconds=60) == dict.fromkeys(ids, "intruded")
        assert ours.get("/readyz")[0] == 503
        run(others[0], root, "alarm", "disarm")
        commands = advice(ours, root)
        assert sorted(commands) == ["m2", "m3"] and "then start swift-etcd there" in commands["m2"]
        for name, command in commands.items():
            shell("export ETCDCTL_PASSWORD=secret", command)
            other = next(each for each in others if each.name == name)
            other.process.wait(timeout=60)
            other.binary, other.state, other.data = OURS, "existing", other.data / "new"
            other.log_path.unlink()
            other.start(wait=False).logged("ready to serve client requests")
            learner = next(each for each in run(ours, root, "member", "list").splitlines() if each.endswith("true"))
            eventually(lambda learner=learner: ours.etcdctl(root, "member", "promote", learner.split(",")[0])[0] == 0)
        for each in cluster.members:
            eventually(lambda each=each: each.get("/readyz")[0] == 200, seconds=90)
            assert run(each, root, "user", "get", "alice").split() == ["User:", "alice", "Roles:"]


@pytest.mark.slow
@needs_3_5
def test_revisions_show_a_difference_in_a_store_that_is_too_large_to_hash_at_the_start():
    with mixed(REAL, *QUICK, size=2) as cluster:
        ours, other = cluster.members
        for number in range(270):
            other.client().kv("Put", PUT(key=b"%d" % number, value=bytes(1 << 20)))
        put_in_a_nested_txn_without_space(other)
        run(other, "alarm", "disarm")
        ours.logged("a member has to be replaced", seconds=60)
        # The start forgets the doubtful entry.
        ours.stop()
        ours.log_path.unlink()
        line = json.loads(ours.start().logged("a member has to be replaced", seconds=90)[0])
        assert line["difference"].startswith("revision")


def test_a_second_learner_that_only_etcd_has_is_found():
    if "--max-learners" not in subprocess.run([REAL, "--help"], capture_output=True, text=True, check=False).stdout:
        pytest.skip("the judge allows only one learner")
    with mixed(REAL, *QUICK, "--max-learners=2", "--strict-reconfig-check=false", size=2) as cluster:
        ours, other = cluster.members
        lead(cluster, other)
        for port in free_ports(2):
            added = run(other, "member", "add", f"l{port}", "--learner", f"--peer-urls=http://127.0.0.1:{port}")
        ours.logged(f"only some members have the learner {added.split()[1]}", seconds=60)
        run(ours, "put", "k", "v")
        # etcd refuses a voter at the address of that learner, and this server sees no reason to.
        assert other.etcdctl("member", "add", "voter", f"--peer-urls=http://127.0.0.1:{port}")[0] != 0
        assert '"difference":"voters (' in ours.logged("a member has to be replaced", seconds=60)[0]
        assert ours.get("/readyz")[0] == 503


@pytest.mark.slow
@needs_3_5
def test_a_follower_finds_under_load_that_etcd_has_parted_from_etcd():
    with mixed(REAL, *QUICK) as cluster:
        ours, asked, third = cluster.members
        lead(cluster, third)
        is_over = threading.Event()

        def load():
            client = asked.client()
            while not is_over.wait(0.005):
                revision = client.kv("Put", PUT(key=b"k", value=os.urandom(8))).header.revision
                if revision % 100 == 0:
                    client.compact(revision)

        def hashes():
            return float(re.search(r"etcd_mvcc_hash_rev_duration_seconds_count (.*)", third.get("/metrics")[1])[1])

        writer = threading.Thread(target=load)
        writer.start()
        try:
            # All members refuse this Txn, so each comparison that it causes must find nothing.
            refused = TXN(success=[OP(request_txn=TXN(success=ODD))])
            for _ in range(3):
                count = hashes()
                assert outcome(asked.client().kv, "Txn", refused)[0] == "error"
                eventually(lambda count=count: hashes() > count)
            assert "has to be replaced" not in ours.log_text()
            write_with_a_failing_range(asked)
            assert eventually(lambda: to_replace(ours), seconds=60) == {member_id(third): "misapplied"}
        finally:
            is_over.set()
            writer.join()
        assert list(advice(ours)) == ["m3"]


@pytest.mark.slow
@needs_3_5
def test_the_advice_of_doctor_mends_a_cluster_in_which_ours_is_the_minority():
    with mixed(REAL, *QUICK, "--strict-reconfig-check=false") as cluster:
        ours, *others = cluster.members
        lead(cluster, others[0])
        create = message("WatchRequest")(create_request={"key": b"k"})
        watch = ours.client().stream("etcdserverpb.Watch", "Watch", iter([create]), None, "WatchResponse", timeout=60)
        assert next(watch).created
        put_in_a_nested_txn_without_space(others[0])
        run(others[0], "alarm", "disarm")
        assert "holds other data" in outcome(next, watch)[2]
        eventually(lambda: to_replace(ours) == {member_id(ours): "minority"}, seconds=60)
        commands = advice(ours)
        assert list(commands) == ["m1"] and "then start etcd there" in commands["m1"]
        subprocess.run(commands["m1"], shell=True, check=True, env={"PATH": f"{PROGRAMS}:{os.environ['PATH']}"})
        ours.stop()
        ours.binary, ours.state, ours.data = REAL, "existing", ours.data / "new"
        ours.log_path.unlink()
        ours.start(wait=False).logged("ready to serve client requests")
        eventually(lambda: others[0].etcdctl("member", "promote", member_id(ours))[0] == 0)
        ours.wait_until_healthy()
        swap(ours)
        cluster.assert_equal_hashes()
        assert advice(ours) == {} and run(ours, "get", "odd").split() == ["odd"]


def test_no_voter_enters_as_a_learner_beside_an_etcd_that_has_not_dialled_yet():
    with mixed(REAL, *QUICK, size=2) as cluster:
        ours = cluster.members[0]
        ours.stop()
        # It reaches etcd, but etcd does not find it at its advertised URL.
        elsewhere, newcomer = (f"http://127.0.0.1:{port}" for port in free_ports(2))
        ours.flags.append(f"--listen-peer-urls={elsewhere}")
        status, _, error = ours.start().etcdctl("member", "add", "voter", f"--peer-urls={newcomer}")
        # On a slow machine the link is 5 s old by now, and a voter is rightly added.
        assert status == 0 or "unhealthy cluster" in error
        assert not any(each.get("isLearner") for each in json.loads(run(ours, "member", "list", "-w=json"))["members"])


@BOTH
@pytest.mark.slow(keep=1)
def test_learners_leases_alarms_and_tokens_work_whichever_kind_leads(real):
    with mixed(real, *QUICK, spelled_for(real, "--experimental-corrupt-check-time=300ms"), size=2) as cluster:
        ours, other = cluster.members
        for leader, follower in [(ours, other), (other, ours)]:
            lead(cluster, leader)
            lease = run(follower, "lease", "grant", "600").split()[1]
            assert "TTL(600)" in run(follower, "lease", "keep-alive", "--once", lease)
            assert "granted with TTL(600s)" in run(follower, "lease", "timetolive", lease)
            short = follower.client().lease("LeaseGrant", message("LeaseGrantRequest")(TTL=1)).ID
            eventually(lambda short=short: f"{short:x}" not in run(ours, "lease", "list") + run(other, "lease", "list"))
            alarm(follower, "ACTIVATE", "NOSPACE")
            assert "database space exceeded" in leader.etcdctl("put", "k", "v")[2]
            run(leader, "alarm", "disarm")
            run(follower, "put", "k", "v")

        # The link is too young for a voter, and etcd would never promote one that entered as a learner.
        ours.stop()
        url = f"--peer-urls=http://127.0.0.1:{free_ports(1)[0]}"
        assert "unhealthy cluster" in ours.start().etcdctl("member", "add", "voter", url)[2]
        lead(cluster, other)
        learner = cluster.add("m3", learner=True, through=ours)
        learner.binary = OURS
        learner.start(wait=False).logged("ready to serve client requests")
        name = member_id(learner)
        errors = ours.etcdctl("member", "update", name, f"--peer-urls={learner.peer_url}")[2]
        assert ("would take the updated learner" in errors) == (minor_of(real) < 6)

        enable_auth(ours)
        for giver, taker in [(ours, other), (other, ours)]:
            metadata = token(giver, "root", "secret")
            # etcd may judge a token before it has applied its entry.
            eventually(lambda taker=taker, metadata=metadata: outcome(
                taker.client().kv, "Put", PUT(key=b"k"), metadata=metadata)[0] == "ok")
        promote = ["--user=root:secret", "member", "promote", name]
        if real == REAL_3_4:
            assert "send it to the leader itself" in ours.etcdctl(*promote)[2]
        eventually(lambda: (other if real == REAL_3_4 else ours).etcdctl(*promote)[0] == 0)
        assert run(other, "--user=root:secret", "alarm", "list") == ""
        assert "comparing the hashes" in ours.log_text() and "has to be replaced" not in ours.log_text()


@needs_3_5
def test_a_learner_that_etcd_takes_for_a_voter_is_not_promoted():
    with mixed(REAL, *QUICK, size=2) as cluster:
        ours, other = cluster.members
        urls = [f"--peer-urls=http://127.0.0.1:{port}" for port in free_ports(2)]
        name = f"{json.loads(run(ours, 'member', 'add', 'x', '--learner', urls[0], '-w', 'json'))['member']['ID']:x}"
        eventually(lambda: other.etcdctl("member", "update", name, urls[1])[0] == 0)
        assert eventually(lambda: to_replace(ours)) == {name: "updated-learner"}
        assert "takes this learner for a voter" in ours.etcdctl("member", "promote", name)[2]
        assert f"member remove {name}" in advice(ours)[name]
