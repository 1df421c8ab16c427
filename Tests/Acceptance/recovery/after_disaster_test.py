"""Where an operator's force or restore meets what members do by themselves, no write and no quorum is lost."""

import re
import shutil
import socket
import urllib.request

import pytest

from framework.backup.restores import BUMP, MISMATCH, restore, save
from framework.commands.doctor import findings
from framework.faults.damage import put_many
from framework.faults.lost_state import FORCE
from framework.members.automatic import AutomaticCluster, ListedCluster, put, start, unstarted, values, voters
from framework.members.clusters import Cluster
from framework.members.operations import done, join
from framework.members.servers import ETCDUTL, OURS, QUICK, REAL, eventually
from framework.migration.moving import minor_version, revert

DELETE = "data-dir used by this member must be removed"


def force(member):
    member.flags.append(FORCE)
    member.start()
    member.flags.pop()
    return member


def kill(members):
    for each in members:
        each.kill()


def waits_after_start(member):
    """If the others respond too late, a member that was forced serves alone. It is killed then."""
    member.log_path.unlink()
    member.start(wait=False)
    if eventually(lambda: re.search("and waits|ready to serve", member.log_text()))[0] == "and waits":
        return True
    member.kill()
    return False


def come_over_again(member):
    """Reverts the member, and takes it over before etcd has run. Returns what `revert` has told the operator."""
    member.stop()
    code, _, told = revert(member, minor_version(OURS))
    assert code == 0, told
    member.start()
    return told


def test_a_revert_names_the_learner_that_it_leaves_and_so_does_the_leader_that_waits_for_it():
    with unstarted(ListedCluster(*QUICK)) as cluster:
        cluster.resize(cluster.members)
        forced, second, third = cluster.members
        put(forced, b"kept")
        for each in (second, third):
            each.wipe()
        forced.kill()
        force(forced)
        # A sole voter promotes nobody until two learners keep up.
        second.start(wait=False)
        eventually(lambda: f"started, {second.name}," in forced.etcdctl("member", "list")[1])
        advice = re.search("`etcdctl (member promote [0-9a-f]+)`", come_over_again(forced))[1]
        third.start(wait=False)
        forced.logged(f"the promotion or removal of {second.name}")
        done(lambda: forced.etcdctl(*advice.split()))
        cluster.resize(cluster.members)
        assert values(third) == [b"kept"]


def test_a_member_that_was_forced_keeps_its_writes_when_another_is_forced():
    with unstarted(ListedCluster(*QUICK)) as cluster:
        cluster.resize(cluster.members)
        laggard, (holder, third) = cluster.leader(), cluster.followers()
        laggard.stop()
        # The WAL of the others ends at a higher term and index than that of the laggard ever will.
        put(holder, b"of the others")
        put_many(holder, 30)
        kill([holder, third])
        put(force(laggard), b"last copy")
        laggard.kill()
        force(holder)
        eventually(lambda: waits_after_start(laggard))
        laggard.logged("an operator: it holds up to term")
        eventually(lambda: "last copy of acknowledged writes" in str(findings(holder.endpoint)))
        kill([holder, laggard])
        assert values(force(laggard)) == [b"last copy"]


def test_a_machine_from_before_a_restore_cannot_tell_a_restored_member_that_it_was_removed(tmp_path):
    with AutomaticCluster(*QUICK) as cluster:
        old, *restored = cluster.members
        restored[0].wipe()
        put(restored[0].start(), b"backup")
        assert values(old) == [b"backup"]
        backup = save(old, tmp_path / "backup.db")
        kill(restored)
        for each in restored:
            restore(each, backup, *BUMP)
        start(restored)
        restored[0].stop()
        assert values(restored[0].start()) == [b"backup"]


def test_the_hash_of_a_machine_from_before_a_restore_raises_no_alarm_and_refuses_no_start(tmp_path):
    with Cluster(*QUICK, "--corrupt-check-time=300ms", "--experimental-initial-corrupt-check") as cluster:
        old, *restored = cluster.members
        put(old, b"backup")
        backup = save(old, tmp_path / "backup.db")
        put_many(old, 5)
        kill(restored)
        for each in restored:
            restore(each, backup)
        start(restored)
        put(restored[0], b"later")

        def check_count():
            return sum(each.log_text().count("comparing the hashes of all members") for each in restored)

        before = check_count()
        eventually(lambda: check_count() > before + 2)
        assert done(lambda: restored[0].etcdctl("alarm", "list")) == ""
        restored[0].stop()
        assert values(restored[0].start()) == [b"later"]


@pytest.mark.parametrize("is_reverted", [False, True])
@pytest.mark.slow(keep=1)
def test_only_a_member_whose_writes_the_forced_one_has_is_told_to_delete_its_directory(is_reverted):
    with Cluster(*QUICK, size=5) as cluster:
        covered, forced, holder, _ = cluster.followers()
        covered.kill()
        put(forced, b"kept")
        forced.stop()
        put(holder, b"last copy")
        kill(cluster.running)
        force(forced)
        if is_reverted:
            come_over_again(forced)
        for each in (covered, holder):
            assert each.start(wait=False).process.wait(30) == 1
        assert DELETE in covered.log_text()
        assert DELETE not in holder.log_text() and "last copy of acknowledged writes" in holder.log_text()


@pytest.mark.parametrize("knows", [True, False], ids=["it has applied its removal", "it was down"])
@pytest.mark.slow(keep=1)
def test_a_member_that_was_removed_can_be_forced_and_joined(knows):
    with Cluster(*QUICK, "--strict-reconfig-check=false") as cluster:
        removed, others = cluster.leader(), cluster.followers()
        put(removed, b"kept")
        identity = cluster.ids()[removed.name]
        if not knows:
            removed.stop()
        done(lambda: others[0].etcdctl("member", "remove", identity))
        removed.process.wait(30)
        eventually(lambda: all(removed.name not in voters(each) for each in others))
        assert values(force(removed)) == [b"kept"]
        assert [values(each) for each in others] == [[b"kept"]] * 2
        kill(others)
        shutil.rmtree(others[0].data)
        cluster.members = [removed]
        join(cluster, others[0])
        removed.kill()
        put(removed.start(), b"later")
        assert values(others[0]) == [b"later"]


def is_confirmed(member):
    """Whether it has applied all that its leader has committed."""
    member.logged("restarting local member")
    request = urllib.request.Request(member.peer_url + "/members", headers={"X-Report": "confirm"})
    with urllib.request.urlopen(request, timeout=20) as response:
        return "confirmed" in response.headers["X-Report"]


def test_a_member_that_etcdutl_of_etcd_has_restored_may_restart_before_the_first_request(tmp_path):
    with Cluster(*QUICK, binary=REAL) as cluster:
        put(cluster.members[0], b"backup")
        backup = save(cluster.members[0], tmp_path / "backup.db")
        kill(cluster.members)
        for each in cluster.members:
            each.binary = OURS
            each.log_path.unlink()
            restore(each, backup, etcdutl=ETCDUTL)
        first, second, third = cluster.members
        # Two elect a leader, and publish nothing while their check waits for the hash of the third.
        with socket.create_server((third.host, third.peer_port)):
            for each in (first, second):
                each.flags.append("--experimental-initial-corrupt-check")
                each.start(wait=False)
            eventually(lambda: is_confirmed(first))
            first.stop()
        start(cluster.members)
        assert values(first) == [b"backup"] and MISMATCH not in first.log_text()
