"""Files of another history are found out, although their ids, terms and indexes fit."""

import shutil
import subprocess

import pytest

from framework.commands.tools import PROGRAMS, run
from framework.faults.advice import KEYS, commands, damage_log, refusal, shell
from framework.faults.damage import count_keys, flush, put_many, snapshots
from framework.faults.foreign_files import check, put_foreign
from framework.faults.healing import database
from framework.faults.lost_state import assert_whole, crash, fill
from framework.members.clusters import Cluster
from framework.members.servers import ETCDUTL, OURS, QUICK, Server, eventually


@pytest.mark.parametrize("count", [10, 100], ids=["behind", "ahead"])
@pytest.mark.slow(keep=1)
def test_a_member_does_not_heal_on_the_database_of_an_earlier_cluster(count):
    with Cluster(*QUICK) as cluster:
        victim = cluster.followers()[0]
        others = [each for each in cluster.members if each is not victim]
        put_foreign(victim, count)
        victim.stop()
        (victim.data / "d").rename(victim.data / "earlier")
        for each in others:
            each.kill()
            shutil.rmtree(each.data / "d")
        cluster.__enter__()
        ids = cluster.ids()
        if count > KEYS:
            # The idle leader of a later term believes that the member has everything.
            heir = next(each for each in cluster.followers() if each is not victim)
            assert cluster.leader().etcdctl("move-leader", ids[heir.name])[0] == 0
        fill(cluster)
        victim.stop()
        shutil.rmtree(victim.data / "d")
        shutil.rmtree(victim.data / "earlier/member/wal")
        (victim.data / "earlier").rename(victim.data / "d")
        assert count_keys(victim.start()) == KEYS
        assert victim.logged("the data is not that of the cluster")
        assert b"foreign1" in database(victim).with_suffix(".broken").read_bytes()
        assert_whole(cluster, ids)


@pytest.mark.parametrize("count", [10, 100], ids=["behind", "ahead"])
@pytest.mark.slow(keep=1)
def test_a_whole_directory_of_an_earlier_cluster_is_kept_out(count):
    with Cluster(*QUICK) as cluster:
        victim = cluster.followers()[0]
        put_foreign(victim, count)
        flush(victim)
        for each in cluster.members:
            each.kill()
            (each.data / "d").rename(each.data / "earlier")
        ids = cluster.__enter__().ids()
        victim.stop()
        fill(cluster)
        shutil.rmtree(victim.data / "d")
        (victim.data / "earlier").rename(victim.data / "d")
        victim.start(wait=False).logged("cluster history mismatch")
        assert victim.etcdctl("get", "foreign1", "--command-timeout=2s")[0] != 0
        assert "move its --data-dir away, and start it with --initial-cluster-state=auto" in victim.log_text()
        victim.kill()
        shutil.rmtree(victim.data / "d")
        victim.state = "auto"
        victim.start()
        assert_whole(cluster, {**ids, victim.name: f"{victim.status().header.member_id:x}"})


def test_the_snapshot_of_an_earlier_restore_is_not_sent_under_the_name_of_the_newest(tmp_path):
    with Server(OURS) as source:
        for name, put in (("own", put_many), ("foreign", put_foreign)):
            put(source.start(), KEYS)
            assert source.etcdctl("snapshot", "save", str(tmp_path / name))[0] == 0
            source.stop()
    cluster = Cluster(*QUICK)
    for each in cluster.members:
        for name in ("foreign", "own"):
            assert run(
                "etcdutl", "snapshot", "restore", tmp_path / name, "--data-dir", each.data / "d",
                "--name", each.name, "--initial-cluster", cluster.initial, "--bump-revision=0",
                "--initial-advertise-peer-urls", each.peer_url)[0] == 0
            # The member writes the snapshot of a restore.
            each.start(wait=False)
            eventually(lambda each=each: snapshots(each))
            each.kill()
            if name == "foreign":
                (each.data / "d").rename(each.data / "earlier")
        (newest,) = snapshots(each)
        (each.data / "earlier/member/snap" / newest.name).replace(newest)
    with cluster:
        ids, victim = cluster.ids(), cluster.followers()[0]
        victim.stop()
        shutil.rmtree(victim.data / "d")
        victim.state = "auto"
        assert count_keys(victim.start()) == KEYS
        assert any("does not show that it is of this cluster" in each.log_text() for each in cluster.members)
        assert_whole(cluster, {**ids, victim.name: f"{victim.status().header.member_id:x}"})


def test_the_database_and_the_snapshots_of_an_earlier_cluster_do_not_pass_for_those_of_a_log():
    with Server(OURS, *QUICK, "--snapshot-count=10") as server:
        put_foreign(server.start(), 20)
        eventually(lambda: snapshots(server))
        server.stop()
        (server.data / "d").rename(server.data / "earlier")
        put_many(server.start(), KEYS)
        server.stop()
        shutil.rmtree(server.data / "d/member/snap")
        (server.data / "earlier/member/snap").rename(server.data / "d/member/snap")
        text = refusal(server)
        assert "does not belong to the WAL" in text and text in check(server)[1]
        restoring = run("etcdutl", "snapshot", "restore", server.data / "d", "--data-dir", server.data / "mixed")
        assert restoring[0] == 1 and "does not continue the database" in restoring[2]
        shell(commands(text)[0])
        assert "A start rebuilds the database from the log" in check(server)[1]
        assert server.start().etcdctl("get", "foreign", "--prefix")[1] == "" and count_keys(server) == KEYS
        assert server.logged("it is of another history than the WAL")


@pytest.mark.parametrize("etcdutl", [f"{PROGRAMS}/etcdutl", ETCDUTL], ids=["ours", "etcd"])
def test_the_log_from_before_a_restore_is_not_replayed_over_it(tmp_path, etcdutl):
    with Server(OURS, *QUICK, f"--wal-dir={tmp_path}/it's a log") as server:
        put_many(server.start(), KEYS)
        assert server.downgrade().etcdctl("snapshot", "save", str(tmp_path / "backup.db"))[0] == 0
        peer = f"http://127.0.0.1:{server.peer_port}"
        # The second time, the old log is of a restore of the same backup.
        for _ in range(2):
            assert server.etcdctl("del", "key", "--prefix")[1] == f"{KEYS}\n"
            server.stop()
            shutil.rmtree(server.data / "d")
            subprocess.run(
                [etcdutl, "snapshot", "restore", tmp_path / "backup.db", "--data-dir", server.data / "d", "--name=m1",
                 f"--initial-cluster=m1={peer}", f"--initial-advertise-peer-urls={peer}"], check=True)
            shell(*commands(refusal(server)))
            assert count_keys(server.start()) == KEYS


def test_the_check_prints_the_plan_of_a_healing_and_changes_nothing():
    with Cluster(*QUICK) as cluster:
        fill(cluster)
        victim = cluster.members[0]
        victim.stop()
        assert "A start goes on with it as it is" in check(victim)[1]
        damage_log(victim)
        before = sorted(victim.data.rglob("*"))
        status, text = check(victim)
        assert status == 1 and "A start begins a new log" in text and "then heals from the other members" in text
        assert sorted(victim.data.rglob("*")) == before


def test_a_member_does_not_start_as_the_one_whose_directory_it_was_given():
    with Cluster(*QUICK) as cluster:
        fill(cluster)
        ids, (victim, donor, _) = cluster.ids(), cluster.members
        victim.kill()
        crash(donor)
        shutil.rmtree(victim.data / "d")
        subprocess.run(["cp", "-a", "--sparse=always", donor.data / "d", victim.data], check=True)
        donor.start()
        text = refusal(victim)
        assert f"is of member {ids[donor.name]}" in text
        shell(*commands(text))
        victim.start()
        assert_whole(cluster, ids)
