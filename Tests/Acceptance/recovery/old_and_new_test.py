"""What is left of a cluster from before a restore, a forced start or a new installation never mixes with the new."""

import shutil

import pytest

from framework.backup.archives import wait_until_archived
from framework.backup.restores import restore, save
from framework.clients.rpc import revision
from framework.commands.tools import run
from framework.faults.advice import delete_log
from framework.faults.damage import count_keys, put_many
from framework.faults.lost_state import FORCE
from framework.members.automatic import AutomaticCluster, put, values
from framework.members.clusters import Cluster
from framework.members.operations import done, join
from framework.members.servers import QUICK, eventually


def test_a_force_flag_that_is_left_in_the_settings_acts_once_until_a_start_without_it():
    with Cluster(*QUICK, "--strict-reconfig-check=false") as cluster:
        forced, added, _ = cluster.members
        for each in cluster.members:
            each.kill()
        forced.flags.append(FORCE)
        cluster.members = [forced.start()]
        shutil.rmtree(added.data)
        join(cluster, added)
        forced.stop()
        forced.start().logged("--force-new-cluster is ignored")
        assert cluster.ids().keys() == {forced.name, added.name}

        for each in cluster.members:
            each.kill()
        forced.flags.pop()
        forced.start(wait=False)
        eventually(lambda: not (forced.data / "d/member/forced").exists())
        forced.kill()
        forced.flags.append(FORCE)
        assert done(lambda: forced.start().etcdctl("member", "list")).count("\n") == 1


def test_a_refusal_says_how_to_force_a_member_whose_flag_is_spent():
    with Cluster(FORCE, size=1) as cluster:
        (member,) = cluster.members
        put_many(member, 3)
        member.stop()
        delete_log(member)
        assert member.start(wait=False).process.wait(30) == 1
        assert f"To force the member again: `rm {member.data}/d/member/forced`" in member.log_text().splitlines()[-1]
        (member.data / "d/member/forced").unlink()
        assert count_keys(member.start()) == 3


def files(folder):
    return {path: path.read_bytes() for path in folder.rglob("*") if path.is_file()}


def test_a_member_writes_nothing_into_a_directory_that_is_restored_in_the_place_of_its_own(tmp_path):
    with Cluster("--snapshot-count=3", size=1) as cluster:
        (member,) = cluster.members
        put_many(member, 2)
        backup = save(member, tmp_path / "backup.db")
        put_many(member, 10)
        (member.data / "d").rename(member.data / "old")
        restore(member, backup)
        before, old = files(member.data / "d"), set((member.data / "old/member/snap").glob("*.snap"))
        member.logged("was deleted or replaced")
        # The calls of an operator are still answered, and each is an entry.
        update = "member", "update", cluster.ids()[member.name], f"--peer-urls={member.peer_url}"
        for _ in range(10):
            done(lambda: member.etcdctl(*update))
        assert member.etcdctl("defrag")[0] == 0
        eventually(lambda: set((member.data / "old/member/snap").glob("*.snap")) - old)
        member.stop()
        assert files(member.data / "d") == before
        assert count_keys(member.start()) == 2


@pytest.mark.parametrize("has_run", [False, True], ids=["before the first start", "later"])
def test_a_start_passes_over_a_snapshot_of_the_cluster_from_before_a_restore(tmp_path, has_run):
    with Cluster("--snapshot-count=10", size=1) as cluster:
        (member,) = cluster.members
        put_many(member, 2)
        backup = save(member, tmp_path / "backup.db")
        put_many(member, 40)
        eventually(lambda: any(int(each.stem[-16:], 16) > 20 for each in member.data.glob("d/member/snap/0*.snap")))
        member.stop()
        (member.data / "d").rename(member.data / "old")
        restore(member, backup)
        if has_run:
            member.start().stop()
        shutil.copy(max(member.data.glob("old/member/snap/*.snap")), member.data / "d/member/snap")
        assert count_keys(member.start()) == 2 and member.logged("it is of another history")


def test_our_etcdctl_tells_that_a_backup_without_a_majority_may_lack_writes(tmp_path):
    with Cluster(*QUICK) as cluster:
        member, *others = cluster.members

        def warns():
            status, output, errors = run("etcdctl", "--endpoints", member.endpoint, "snapshot", "save", tmp_path / "b")
            assert status == 0 and "Snapshot saved" in output
            return "may lack answered writes" in errors

        assert not warns()
        for each in others:
            each.kill()
        assert warns()
        save(member, tmp_path / "by the etcdctl of etcd")


def test_a_restore_to_that_was_left_in_the_settings_is_refused_at_the_next_loss(tmp_path):
    archive = tmp_path / "archive"
    with AutomaticCluster(*QUICK, f"--archive-dir={archive}", size=1) as cluster:
        (member,) = cluster.members

        def archived(value):
            put(member, value)
            wait_until_archived(member, revision(member))
            eventually(lambda: "etcd_archive_has_base 1" in member.get("/metrics")[1])
            return revision(member)

        earlier, chosen, _ = map(archived, (b"earlier", b"chosen", b"mistake"))
        member.wipe()
        member.flags += [f"--restore-from={archive}", f"--restore-to={chosen}"]
        assert values(member.start()) == [b"chosen"]
        archived(b"since")
        member.wipe()
        (line, *_) = member.start(wait=False).logged("--restore-to has been carried out before")
        member.stop()
        member.flags.pop()
        assert values(member.start()) == [b"since"]

        member.wipe()
        member.flags.append(f"--restore-to={earlier}")
        assert values(member.start()) == [b"earlier"]
        member.wipe()
        member.flags[-2:] = [line.split("To give them up, set ")[1].split('"')[0], f"--restore-to={chosen}"]
        assert values(member.start()) == [b"chosen"]
