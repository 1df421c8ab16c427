"""--initial-cluster-state=auto and its companions: a member keeps one command line, whatever happens to it."""

import datetime
import os
import shutil
import signal
import subprocess
import urllib.request

import pytest

from framework.backup.archives import wait_until_archived
from framework.clients.load import Watcher, Writers, assert_nothing_lost
from framework.members.automatic import (
    FOUNDED,
    AutomaticCluster,
    ListedCluster,
    put,
    start,
    unstarted,
    values,
    voters,
)
from framework.members.clusters import Cluster
from framework.members.servers import OURS, QUICK, REAL, Server, eventually, free_ports

HEALED = "the member has healed"


def assert_kept(writers, member, cluster):
    with Watcher(member) as watcher:
        assert_nothing_lost(writers, [watcher], cluster)


def test_two_of_three_found_nothing_and_say_whom_they_wait_for():
    with unstarted(AutomaticCluster(*QUICK)) as cluster:
        (first, second, third), (port,) = cluster.members, free_ports(1)
        first.flags.append(f"--listen-metrics-urls=http://127.0.0.1:{port}")
        for each in (first, second):
            each.start(wait=False)
        for each in (first, second):
            each.logged('"waiting-for":"m3, which does not answer')
        with urllib.request.urlopen(f"http://127.0.0.1:{port}/livez", timeout=20) as answer:
            assert answer.status == 200
        assert second.stop() == -signal.SIGTERM
        assert not list(cluster.folder.glob("*/d/member/wal"))
        start(cluster.members)
        put(first, b"founded")
        assert values(third) == [b"founded"]


def test_each_member_returns_from_the_loss_of_its_volume_under_a_new_id():
    with AutomaticCluster(*QUICK, "--snapshot-count=50", "--snapshot-catchup-entries=10") as cluster:
        ids = voters(cluster.members[0])
        with Writers(cluster.members, count=2, pause=0.01, timeout=3) as writers:
            for each in cluster.members:
                writers.wait_for_more(30)
                each.wipe()
                each.start().logged(HEALED)
        eventually(lambda: voters(cluster.members[0]).keys() == ids.keys())
        assert not set(voters(cluster.members[0]).values()) & set(ids.values())
        assert_kept(writers, cluster.members[0], cluster)


def test_a_member_returns_to_a_cluster_of_etcd():
    with Cluster(*QUICK, binary=REAL) as cluster:
        member = cluster.members[0]
        put(member, b"kept")
        member.kill()
        shutil.rmtree(member.data)
        member.binary, member.state = OURS, "auto"
        assert values(member.start()) == [b"kept"]


@pytest.mark.release
def test_an_empty_majority_waits_until_the_last_copy_is_forced():
    with unstarted(ListedCluster(*QUICK)) as cluster:
        cluster.resize(cluster.members)
        holder, *others = cluster.members
        put(holder, b"last copy")
        for each in others:
            each.wipe()
        for each in others:
            each.start(wait=False).logged("m1, which has data but no leader")
        holder.stop()
        holder.flags.append("--force-new-cluster")
        cluster.resize(cluster.members)
        assert [values(each) for each in others] == [[b"last copy"]] * 2
        assert not any(FOUNDED in each.log_text() for each in others)


@pytest.mark.slow
def test_the_members_follow_their_file_from_three_to_five_to_three_and_up_again():
    with unstarted(ListedCluster(*QUICK, size=5)) as cluster:
        three, (kept, emptied) = cluster.members[:3], cluster.members[3:]
        cluster.resize(three)
        kept.lists(cluster.members)
        kept.start(wait=False).logged("to add it")
        with Writers(three, count=1, pause=0.05, timeout=3) as writers:
            writers.wait_for_more(10)
            assert len(voters(three[0])) == 3
            cluster.resize(cluster.members)
            before = voters(three[0])
            kept.stop()
            emptied.wipe()
            cluster.resize(three)
            kept.start_after_removal()
            cluster.resize(cluster.members)
        assert {name for name, number in voters(kept).items() if number != before[name]} == {"m4", "m5"}
        assert (kept.data / "d/member/wal.broken").exists()
        assert_kept(writers, kept, cluster)


@pytest.mark.release
def test_nobody_is_removed_until_all_have_the_same_sound_list_and_then_also_a_leader():
    with unstarted(ListedCluster(*QUICK)) as cluster:
        cluster.resize(cluster.members)
        leader = cluster.leader()
        rest = [each for each in cluster.members if each is not leader]
        rest[0].lists([])
        rest[0].logged("it names no member")
        rest[0].lists([leader, rest[0]])
        for each in (leader, rest[1]):
            each.lists(rest)
        eventually(lambda: any("to have the same list" in each.log_text() for each in cluster.members))
        assert len(voters(leader)) == 3
        cluster.resize(rest)
        assert leader.process.wait(timeout=30) == 0
        leader.start_after_removal()


@pytest.mark.release
def test_a_leader_that_stops_hands_over_to_a_member_whose_new_address_it_does_not_know():
    def term_of_leader():
        cluster.etcdctl("move-leader", f"{voters(leader)[leader.name]:x}")
        status = leader.status(timeout=30)
        return status.leader == status.header.member_id and status.raftTerm

    with Cluster(size=2) as cluster:
        leader, moved = cluster.members
        moved.stop()
        moved.flags.append(f"--listen-peer-urls=http://127.0.0.1:{free_ports(1)[0]}")
        moved.start()
        term = eventually(term_of_leader)
        leader.stop()
        moved.logged(f"became candidate at term {term + 1}")


@pytest.mark.slow
def test_an_archive_is_restored_once_when_all_are_empty_and_agree(tmp_path):
    with Server(OURS, f"--archive-dir={tmp_path}/archive") as source:
        source.start()
        eventually(lambda: "etcd_archive_has_base 1" in source.get("/metrics")[1])
        for revision, value in ((2, "chosen"), (3, "newest")):
            between = datetime.datetime.now(datetime.UTC).isoformat()
            assert source.etcdctl("put", "k", value)[0] == 0
            wait_until_archived(source, revision)
    with AutomaticCluster(*QUICK, f"--restore-from={tmp_path}/archive") as cluster:
        first, second, third = cluster.members
        assert [values(each) for each in cluster.members] == [[b"newest"]] * 3
        assert put(first, b"later") > 1_000_000_000
        first.wipe()
        second.stop()
        third.stop()
        start(cluster.members)
        assert values(first) == [b"later"]

        for each in cluster.members:
            each.wipe()
        for each in (first, second):
            each.flags.append("--restore-to=2")
            each.start(wait=False)
        third.start(wait=False)
        eventually(lambda: any("from revision 3" in line for line in first.logged("m3, which would found cluster")))
        third.stop()
        third.flags.append("--restore-to=2")
        start(cluster.members)
        assert [values(each) for each in cluster.members] == [[b"chosen"]] * 3

        for each in cluster.members:
            each.wipe()
            each.flags[-1] = f"--restore-to={between}"
        start(cluster.members)
        assert [values(each) for each in cluster.members] == [[b"chosen"]] * 3


def test_members_restore_a_snapshot_of_etcd_if_all_have_the_same_whole_file(tmp_path):
    with Server(REAL) as source:
        source.start()
        for name in ("other", "chosen"):
            source.etcdctl("put", "k", name)
            assert source.etcdctl("snapshot", "save", tmp_path / name)[0] == 0
    (given := tmp_path / "given").write_bytes((tmp_path / "chosen").read_bytes()[:-1])
    with unstarted(AutomaticCluster(*QUICK)) as cluster:
        first, _, third = cluster.members
        for each, name in zip(cluster.members, ("given", "chosen", "other"), strict=True):
            each.flags.append(f"--restore-from={tmp_path / name}")
            each.start(wait=False)
        first.logged("is no file of `snapshot save`")
        shutil.copy(tmp_path / "chosen", given)
        first.logged("m3, which would found")
        third.stop()
        third.flags[-1] = f"--restore-from={given}"
        start(cluster.members)
        assert [values(each) for each in cluster.members] == [[b"chosen"]] * 3
        assert put(first, b"later") > 1_000_000_000


@pytest.mark.parametrize("size", [1, 3])
def test_the_data_of_etcd_is_left_alone_if_the_list_has_its_members_elsewhere(size, tmp_path):
    with Cluster(*QUICK, size=size, binary=REAL) as cluster:
        member = cluster.members[0]
        put(member, b"kept")
        for each in cluster.members:
            each.kill()
        listed = tmp_path / "members"
        listed.write_text("".join(f"m{n}=http://127.0.0.1:{port}\n" for n, port in enumerate(free_ports(3), 1)))
        command = [OURS, *member.command()[1:], "--initial-cluster-state=auto", f"--members-file={listed}"]
        for more in ([], ["--check"]):
            done = subprocess.run(command + more, check=False, capture_output=True, text=True, timeout=60)
            assert done.returncode == 1 and "--members-file has none of them" in done.stdout + done.stderr
        start(cluster.members)
        assert values(member) == [b"kept"]
        for each in cluster.members:
            each.kill()
            # A restart does not read this flag, so it may be out of date.
            each.binary, each.initial = OURS, listed.read_text().strip().replace("\n", ",")
        start(cluster.members)
        assert values(member) == [b"kept"]


def test_without_its_archive_a_member_founds_nothing_and_data_that_appears_is_left_alone(tmp_path):
    with AutomaticCluster(size=1) as cluster:
        (member,) = cluster.members
        put(member, b"unmounted")
        member.stop()
        aside = (member.data / "d").rename(member.data / "aside")
        member.flags.append(f"--restore-from={tmp_path}")
        member.start(wait=False).logged("holds no archive")
        os.rename(member.data / "d", member.data / "hidden")
        aside.rename(member.data / "d")
        assert member.process.wait(timeout=30) == 1 and member.logged("has changed while the member waited")
        assert values(member.start()) == [b"unmounted"]


def test_no_client_is_served_before_the_root_password_counts(tmp_path):
    def is_accepted(member, password):
        return member.etcdctl("--user", f"root:{password}", "user", "list")[0] == 0

    (secret := tmp_path / "password").write_text("first word\n")
    with AutomaticCluster("--bcrypt-cost=4", f"--root-password-file={secret}") as cluster:
        for each in cluster.members:
            assert each.etcdctl("get", "k", "--consistency=s")[0] != 0
            eventually(lambda each=each: is_accepted(each, "first word"))
        member = cluster.members[0]
        secret.write_text("second")
        member.stop()
        member.start()
        eventually(lambda: is_accepted(member, "first word"))
        eventually(lambda: member.etcdctl("--user", "root:first word", "auth", "disable")[0] == 0)
        member.stop()
        member.start()
        eventually(lambda: is_accepted(member, "second"))
        assert not is_accepted(member, "first word")
        assert not any(b"first word" in path.read_bytes() for path in member.data.glob("d/member/wal/*.wal"))


@pytest.mark.parametrize("flags, text", [
    (["--members-file=missing"], "No such file"),
    (["--restore-to=5"], "needs --restore-from"),
    (["--restore-from=archive", "--restore-to=yesterday"], "neither a revision nor a time"),
    (["--restore-from=archive", "--initial-cluster-state=new"], "need --initial-cluster-state=auto"),
    (["--root-password-file=/dev/null"], "1 to 72 bytes"),
])
def test_flags_that_cannot_work_are_refused_by_a_start_and_by_the_check(flags, text, tmp_path):
    with Server(OURS, "--initial-cluster-state=auto", *flags) as server:
        for more in ([], ["--check"]):
            done = subprocess.run(
                server.command() + more, check=False, cwd=tmp_path, capture_output=True, text=True, timeout=60)
            assert done.returncode == 1 and text in done.stdout + done.stderr
