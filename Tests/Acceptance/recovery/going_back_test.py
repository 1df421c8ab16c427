"""After a restore, a forced start or the loss of a majority's writes, no client goes on as if nothing had happened."""

import contextlib
import os
import shutil
import subprocess

import pytest

from framework.backup.archives import put, restored, wait_until_archived
from framework.backup.restores import BUMP, restore, save
from framework.clients.programs import programs
from framework.clients.rpc import message
from framework.commands.doctor import findings
from framework.commands.tools import PROGRAMS, run
from framework.faults.damage import flush, segments
from framework.faults.lost_state import FORCE, LAZY
from framework.faults.pauses import paused
from framework.members.clusters import Cluster
from framework.members.operations import done, start_together
from framework.members.servers import ETCDCTL, ETCDUTL, OURS, QUICK, REAL, eventually

__all__ = ["programs"]

RAISED = "writes may be lost; raised the revision"
ETCDUTL_OF_OURS = f"{PROGRAMS}/etcdutl"


def write(member, key=b"k", **fields):
    """Returns the header of the response."""
    with contextlib.closing(member.client()) as client:
        return client.kv("Put", message("PutRequest")(key=key, **fields)).header


def keys(member):
    return done(lambda: member.etcdctl("get", "", "--from-key", "--keys-only")).split()


def grant(member, seconds=600):
    return member.client().lease("LeaseGrant", message("LeaseGrantRequest")(TTL=seconds)).ID


def is_renewed(member, lease):
    requests = iter([message("LeaseKeepAliveRequest")(ID=lease)])
    responses = member.client().stream(
        "etcdserverpb.Lease", "LeaseKeepAlive", requests, "LeaseKeepAliveRequest", "LeaseKeepAliveResponse", 20)
    return next(responses).TTL > 0


def watch(member, revision):
    """The responses to a watch of all keys that is created already."""
    request = message("WatchRequest")(create_request={"key": b"\0", "range_end": b"\0", "start_revision": revision})
    responses = member.client().stream(
        "etcdserverpb.Watch", "Watch", iter([request]), "WatchRequest", "WatchResponse", 60)
    assert next(responses).created
    return responses


def restore_all(cluster, backup, *flags, **options):
    for each in cluster.running:
        each.kill()
    for each in cluster.members:
        restore(each, backup, *flags, **options)
    start_together(cluster.members)


def assert_goes_on_afresh(cluster, last, lease, kept):
    """`last` is the header of the newest response before the loss, after which the revision `kept` is left."""
    for member in cluster.running:
        assert next(watch(member, last.revision + 1)).compact_revision > last.revision
        assert not is_renewed(member, lease)
        eventually(lambda member=member: f'"writes-lost-after-revision":{kept},' in member.log_text().replace("}", ","))
    header = write(cluster.running[0])
    assert last.revision < header.revision < 10**14 and header.raft_term > last.raft_term
    endpoints = ",".join(each.endpoint for each in cluster.running)
    assert any(f"writes after revision {kept} may be missing" in each["text"] for each in findings(endpoints))
    cluster.assert_equal_hashes()
    return header


@pytest.mark.parametrize("etcdutl, flags", [(ETCDUTL_OF_OURS, []), (ETCDUTL_OF_OURS, BUMP), (ETCDUTL, [])],
                         ids=["no flags", "the flags of etcd's guide", "etcdutl of etcd"])
def test_a_second_restore_of_one_backup_goes_on_above_the_first(tmp_path, etcdutl, flags):
    with Cluster(*QUICK, binary=REAL) as cluster:
        member = cluster.members[0]
        lease = grant(member)
        kept = write(member, b"leased", lease=lease).revision
        backup = save(member, tmp_path / "backup.db")
        last = write(member, b"lost")
        for each in cluster.members:
            each.binary = OURS
        for _ in range(2):
            restore_all(cluster, backup, *flags, etcdutl=etcdutl)
            assert keys(member) == ["leased"]
            last = assert_goes_on_afresh(cluster, last, lease, kept)


def test_a_bound_above_the_clock_is_kept_and_repeats_no_revision(tmp_path):
    with Cluster(size=1) as cluster:
        (member,) = cluster.members
        last = write(member)
        backup, bound = save(member, tmp_path / "backup.db"), last.revision + 10**15
        for round_ in range(4):
            restore_all(cluster, backup, *(["--bump-revision=1000000000000000"] if round_ < 2 else []))
            before, last = last, write(member)
            assert last.revision > max(before.revision, bound)
            if round_ == 1:
                save(member, backup)


def test_a_restore_with_a_bump_of_zero_keeps_revisions_history_and_leases(tmp_path):
    with Cluster(*QUICK) as cluster:
        member = cluster.members[0]
        lease = grant(member)
        first, last = write(member).revision, write(member, lease=lease).revision
        restore_all(cluster, save(member, tmp_path / "backup.db"), "--bump-revision=0")
        assert next(watch(member, first)).events[0].kv.mod_revision == first
        assert is_renewed(member, lease) and write(member).revision == last + 1
        assert (member.data / "d/member/format").read_text() == "4 4\n" and RAISED not in member.log_text()


def test_a_member_that_starts_late_raises_nothing_again_not_even_by_its_vote(tmp_path):
    with Cluster(*QUICK) as cluster:
        *early, late = cluster.members
        write(late)
        backup = save(late, tmp_path / "backup.db")
        for each in cluster.members:
            each.kill()
            restore(each, backup)
        start_together(early)
        lease, last = grant(early[0]), write(early[0]).revision
        early[1].kill()
        late.start()
        assert write(late).revision == last + 1 and is_renewed(late, lease)
        assert not (late.data / "d/member/bump").exists()


def test_the_keys_of_a_retired_lease_stay_for_its_ttl_and_through_restarts(tmp_path):
    with Cluster(size=1) as cluster:
        (member,) = cluster.members
        long, short = grant(member), grant(member, 6)
        write(member, b"long", lease=long)
        write(member, b"short", lease=short)
        restore_all(cluster, save(member, tmp_path / "backup.db"))
        last = write(member).revision
        eventually(lambda: not is_renewed(member, short) and keys(member) == ["k", "long"])
        member.stop()
        assert not is_renewed(member.start(), long) and keys(member) == ["k", "long"]
        assert write(member).revision == last + 2
        assert member.client().lease("LeaseTimeToLive", message("LeaseTimeToLiveRequest")(ID=long)).TTL > 500


def test_a_member_that_is_forced_without_the_newest_writes_goes_on_afresh():
    with Cluster(*QUICK) as cluster:
        leader, (laggard, _) = cluster.leader(), cluster.followers()
        lease, kept = grant(leader), write(leader).revision
        cluster.assert_equal_hashes()
        laggard.stop()
        last = [write(leader, b"lost") for _ in range(5)][-1]
        for each in cluster.running:
            each.kill()
        laggard.flags.append(FORCE)
        laggard.start()
        assert_goes_on_afresh(cluster, last, lease, kept)


@pytest.mark.parametrize("size", [1, 2])
def test_a_sound_one_of_at_most_two_voters_is_forced_without_a_bump(size):
    with Cluster(*QUICK, size=size) as cluster:
        member = cluster.members[-1]
        lease, last = grant(member), write(member).revision
        for each in cluster.members:
            each.kill()
        member.flags.append(FORCE)
        assert write(member.start()).revision == last + 1 and is_renewed(member, lease)


def cut_before(member, key):
    os.truncate(segments(member)[-1], segments(member)[-1].read_bytes().index(key))


def test_a_majority_that_has_lost_the_ends_of_its_wals_ends_the_watches_at_the_member_that_ran_on():
    with Cluster(*QUICK, LAZY) as cluster:
        leader, (other, laggard) = cluster.leader(), cluster.followers()
        lease, kept = grant(leader), write(leader).revision
        cluster.assert_equal_hashes()
        for each in cluster.members:
            flush(each)
        responses = watch(laggard, 0)
        with paused(laggard):
            # After this it has no stream in which the next writes could wait for it.
            for each in (leader, other):
                each.kill()
            start_together([leader, other])
            last = [write(leader, b"lost%d" % number) for number in range(5)][-1]
            for each in (leader, other):
                each.kill()
                cut_before(each, b"lost0")
        start_together([leader, other])
        assert keys(laggard) == ["k"] and next(responses).compact_revision > last.revision
        assert_goes_on_afresh(cluster, last, lease, kept)


def test_two_voters_that_have_both_lost_the_end_go_on_afresh():
    with Cluster(*QUICK, LAZY, size=2) as cluster:
        leader = cluster.leader()
        lease, kept = grant(leader), write(leader).revision
        cluster.assert_equal_hashes()
        for each in cluster.members:
            flush(each)
        last = write(leader, b"lost")
        for each in cluster.members:
            each.kill()
            cut_before(each, b"lost")
        start_together(cluster.members)
        assert_goes_on_afresh(cluster, last, lease, kept)


def test_a_member_of_etcd_that_starts_late_gets_the_raised_revision_and_can_lead(tmp_path):
    with Cluster(*QUICK, binary=REAL) as cluster:
        *ours, etcd = cluster.members
        last = write(etcd).revision
        backup = save(etcd, tmp_path / "backup.db")
        for each in cluster.members:
            each.kill()
            restore(each, backup, etcdutl=ETCDUTL)
        for each in ours:
            each.binary = OURS
        start_together(ours)
        assert write(etcd.start()).revision > last + 10**9
        done(lambda: cluster.leader().etcdctl("move-leader", cluster.ids()[etcd.name]))
        write(etcd)
        assert len({hashed for hashed, _ in cluster.hashes()}) == 1


def test_where_a_vote_of_etcd_is_needed_doctor_says_that_revisions_repeat(tmp_path):
    with Cluster(*QUICK, binary=REAL) as cluster:
        ours = cluster.members[0]
        last = write(ours).revision
        backup = save(ours, tmp_path / "backup.db")
        ours.binary = OURS
        restore_all(cluster, backup, etcdutl=ETCDUTL)
        assert write(ours).revision == last + 1
        assert any("member/lost-writes" in each["next"] for each in findings(cluster.endpoints))
        assert "restart all clients" in (ours.data / "d/member/lost-writes").read_text()
        cluster.assert_equal_hashes()


def test_the_archive_of_a_restored_cluster_does_not_claim_the_revisions_that_it_has_skipped(tmp_path):
    archive = tmp_path / "archive"
    with Cluster(f"--archive-dir={archive}", size=1) as cluster:
        (member,) = cluster.members
        kept, lost, last = (put(member.client(), b"k") for _ in range(3))
        wait_until_archived(member, last)
        eventually(lambda: "etcd_archive_has_base 1" in member.get("/metrics")[1])
        restore_all(cluster, archive, f"--to-revision={kept}")
        later = put(member.client(), b"k", b"later")
        wait_until_archived(member, later)
        eventually(lambda: "etcd_archive_has_base 1" in member.get("/metrics")[1])
        for revision in (kept, lost, last, later - 1, later):
            assert restored(archive, tmp_path, f"--to-revision={revision}")[0] == revision
        for revision in (last + 1, later - 2):
            assert run("etcdutl", "snapshot", "restore", archive, f"--to-revision={revision}", "--data-dir",
                       tmp_path / "skipped")[0] == 1
            shutil.rmtree(tmp_path / "skipped", ignore_errors=True)
        member.client().compact(put(member.client(), b"other"))
        status, output, errors = run("etcdctl", "--endpoints", member.endpoint, "history", "k", "--archive", archive)
        assert status == 0 and "later" in output, errors


def test_the_election_and_the_watch_of_gos_client_end(tmp_path):
    with Cluster(size=1) as cluster:
        (member,) = cluster.members
        etcdctl = [ETCDCTL, f"--endpoints={member.endpoint}"]
        options = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "text": True}
        with (subprocess.Popen([*etcdctl, "elect", "election", "a"], **options) as leader,
              subprocess.Popen([*etcdctl, "watch", "k", "--rev=1"], **options) as watcher):
            try:
                assert leader.stdout.readline().startswith("election/")
                backup = save(member, tmp_path / "backup.db")
                write(member)
                assert watcher.stdout.readline() == "PUT\n"
                restore_all(cluster, backup)
                assert "session expired" in leader.communicate(timeout=90)[0]
                assert "required revision has been compacted" in watcher.communicate(timeout=90)[0]
            finally:
                leader.kill()
                watcher.kill()


def test_the_views_locks_and_registrations_of_the_swift_client_are_right_again(tmp_path, programs):
    def last(*words):
        return next((line for line in reversed(programs.lines()) if line.startswith(" ".join(words))), "")

    def holders():
        return [name for name in "ab" for line in [*filter(
            lambda each: each.endswith(f" {name} lock"), programs.lines())][-1:] if line.startswith("begin")]

    with Cluster(size=1) as cluster:
        (member,) = cluster.members
        write(member, b"config/old")
        programs.hold.touch()
        programs.start("swift-client", member.endpoint, "contend", "a")
        eventually(lambda: holders() == ["a"])
        backup = save(member, tmp_path / "backup.db")
        programs.start("swift-client", member.endpoint, "contend", "b")
        write(member, b"config/lost")
        eventually(lambda: all(
            "lost" in last("view", name) and last("addresses", name).endswith("a b") for name in "ab"))
        before = set(keys(member))
        restore_all(cluster, backup)
        eventually(lambda: not {key for key in before if key.startswith("lock/")} & set(keys(member)))
        eventually(lambda: len(holders()) == 1 and programs.lines().count("end a lock") >= 1)
        eventually(lambda: all(
            "lost" not in last("view", name) and last("addresses", name).endswith("a b") for name in "ab"))
        eventually(lambda: sum(key.startswith("service/") for key in keys(member)) == 2)
