"""What `etcdctl doctor` finds, and what its commands do when they are typed as they stand."""

import json
import os
import signal

import pytest

from framework.clients.rpc import Client, message, outcome
from framework.commands.doctor import advice, findings
from framework.faults.advice import KEYS, has_keys, shell
from framework.faults.damage import PUT, count_keys, put_many
from framework.members.automatic import start, unstarted
from framework.members.clusters import Cluster
from framework.members.servers import OURS, QUICK, REAL, Server, eventually


def test_members_that_are_only_slow_are_asked_again_and_not_restored():
    with Cluster() as cluster:
        put_many(cluster.leader(), KEYS)
        for each in cluster.members[1:]:
            os.kill(each.process.pid, signal.SIGSTOP)

        def seen():
            """On a busy machine the first member may miss the short timeout too."""
            found = findings(cluster.members[0].endpoint, "--command-timeout=1s")
            assert "restore" not in json.dumps(found)
            return found and "may be overloaded" in found[0]["text"] and found

        found = eventually(seen)
        for each in cluster.members[1:]:
            os.kill(each.process.pid, signal.SIGCONT)
        cluster.leader()
        assert eventually(lambda: "3 members" in shell(found[0]["next"] + " || true"))
        assert count_keys(cluster.leader()) == KEYS


@pytest.mark.parametrize("binary", [OURS, REAL], ids=["ours", "etcd"])
def test_endpoints_of_two_clusters_are_found_in_any_order(binary):
    with unstarted(Cluster(*QUICK, binary=binary)) as cluster:
        cluster.members[0].initial = cluster.initial_of(cluster.members[:1])
        # A cluster that is new or empty would give way to the other one.
        assert cluster.members[0].start().etcdctl("put", "key", "1")[0] == 0
        cluster.members[0].kill()
        start(cluster.members[1:])
        cluster.members[0].start()
        for members in (cluster.members, cluster.members[::-1]):
            found = findings(",".join(each.endpoint for each in members))
            assert "endpoints of different clusters" in str(found[:1]) and "member remove" not in str(found)
        assert len({each["Status"]["header"]["cluster_id"] for each in json.loads(shell(found[0]["next"]))}) == 2


def test_members_that_are_down_are_to_be_started():
    with Cluster() as cluster:
        for each in cluster.members[1:]:
            each.kill()
        command = advice(cluster, "has no majority:", "--command-timeout=1s")
        assert all(each.name in command for each in cluster.members[1:]) and "restore" not in command


def test_of_a_dead_and_a_frozen_member_the_dead_one_is_to_be_started():
    with Cluster() as cluster:
        first, frozen, dead = cluster.members
        dead.kill()
        os.kill(frozen.process.pid, signal.SIGSTOP)
        try:
            (found,) = eventually(lambda: [
                each for each in findings(first.endpoint, "--command-timeout=1s") if "1 of 3" in each["text"]])
        finally:
            os.kill(frozen.process.pid, signal.SIGCONT)
        assert "overloaded" not in found["text"] and f" of {dead.name};" in found["next"]


@pytest.mark.parametrize(
    ("binary", "size"), [(OURS, 50_000), (OURS, 20), (REAL, 50_000)], ids=["large", "small", "etcd"])
def test_present_keys_that_fill_the_quota_are_named_and_no_compaction_is_advised(binary, size):
    # Each commit of etcd frees a leaf with several values, and those must stay a small share of its quota.
    quota = 10_000_000 if binary == REAL else 1_000_000
    with Server(binary, f"--quota-backend-bytes={quota}") as server:
        client, revision = Client(server.start().endpoint), 1

        def space():
            return next(each for each in findings(server.endpoint) if "NOSPACE" in each["text"])

        while outcome(client.kv, "Txn", message("TxnRequest")(success=[
                {"request_put": {"key": b"/app/logs/%d-%d" % (revision, each), "value": os.urandom(size)}}
                for each in range(1 if size > 100 else 128)]))[0] == "ok":
            revision += 1
        if binary == REAL:
            # etcd does not tell the size of its keys, so only a compaction shows that history is not the cause.
            assert "deletes all old revisions" in space()["next"]
            client.compact(client.kv("Range", message("RangeRequest")(key=b"k")).header.revision, physical=True)
        found = space()
        assert "present keys fill the quota of 1" in found["text"] and "compact" not in found["next"]
        assert binary == REAL or 'keys below "/app/logs/"' in found["text"]
        assert "--quota-backend-bytes" in found["next"] and "/app/logs/" in shell(found["next"])
        client.kv("DeleteRange", message("DeleteRangeRequest")(key=b"/app/", range_end=b"/app0"))
        client.close()
        eventually(lambda: "etcdctl compact" in space()["next"])


def test_a_member_that_never_started_is_removed_and_a_learner_is_added_and_promoted():
    with Cluster("--strict-reconfig-check=false", size=1) as cluster:
        put_many(cluster.members[0], KEYS)
        cluster.add("never", learner=True)
        cluster.members.pop()
        shell(advice(cluster, "has never started").partition("or: ")[2])
        second = cluster.new_member("m2")
        shell(advice(cluster, "has one member").replace("NAME", "m2").replace("URL", second.peer_url))
        second.state, second.initial = "existing", cluster.initial_of([*cluster.members, second])
        try:
            second.start()
            eventually(lambda: has_keys(second))
            shell(advice(cluster, "is a learner that has caught up"))
        finally:
            cluster.members.append(second)
        eventually(lambda: not second.status().isLearner)
        cluster.assert_equal_hashes()


@pytest.mark.parametrize("by_variable", [False, True], ids=["flag", "variable"])
@pytest.mark.parametrize("text", ["has no space left", "of its quota"])
def test_a_full_database_is_freed(text, by_variable):
    with Cluster("--quota-backend-bytes=2000000", size=1) as cluster:
        member = cluster.members[0]
        put_many(member, KEYS)
        client = member.client()
        eventually(lambda: outcome(client.kv, "Put", PUT(key=b"large", value=bytes(50_000)))[0] != "ok")
        client.close()
        if text == "of its quota":
            assert member.etcdctl("alarm", "disarm")[0] == 0
        options = {"by_variable": True} if by_variable else {}
        export = f"export ETCDCTL_ENDPOINTS={cluster.endpoints}" if by_variable else ""
        shell(export, advice(cluster, text, **options))
        assert member.status().dbSize < 1_000_000 and count_keys(member) == KEYS + 1
        assert member.etcdctl("put", "later", "1")[0] == 0


def test_a_member_with_the_alarm_corrupt_is_removed():
    with Cluster("--strict-reconfig-check=false") as cluster:
        leader, victim = cluster.leader(), cluster.followers()[0]
        put_many(leader, KEYS)
        client = leader.client()
        alarm = message("AlarmRequest")(action=1, memberID=victim.status().header.member_id, alarm=2)
        client.maintenance("Alarm", alarm)
        client.close()
        cluster.members.remove(victim)
        with victim:
            shell(advice(cluster, "alarm CORRUPT"))
        assert cluster.ids().keys() == {each.name for each in cluster.members}
        assert leader.etcdctl("put", "later", "1")[0] == 0 and count_keys(leader) == KEYS + 1
