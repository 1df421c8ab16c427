"""The commands that a refused start suggests, typed as they stand. Afterwards there is one cluster, with the data."""

import shlex
import shutil
import subprocess

import pytest

from framework.commands.tools import run
from framework.faults.advice import (
    KEYS,
    NO_HEALING,
    commands,
    cut_log,
    damage_log,
    delete_log,
    has_keys,
    refusal,
    shell,
)
from framework.faults.damage import count_keys, put_many
from framework.members.clusters import Cluster
from framework.members.judges import needs_3_5
from framework.members.servers import ETCDCTL, OURS, REAL, Server, eventually


def damage_log_and_delete_database(server):
    damage_log(server)
    (server.data / "d/member/snap/db").unlink()


def empty_disk(server):
    shutil.rmtree(server.data / "d")


def replace(cluster, victim, text):
    """Does what the text says, and starts the member with what `member add` prints."""
    assert "snapshot restore" not in text
    others = [each for each in cluster.members if each is not victim]
    if "--force-new-cluster" in commands(text):
        (other,) = others
        assert f'restart "{other.name}"' in text
        other.stop()
        other.flags.append("--force-new-cluster")
        other.start()
    export, *changes = [each for each in commands(text) if each.startswith(("export", "etcdctl"))]
    printed = [shell(export, each) for each in changes][-1]
    variables = dict(shlex.split(line)[0].split("=", 1) for line in printed.splitlines() if line.startswith("ETCD_"))
    victim.initial, victim.state = variables["ETCD_INITIAL_CLUSTER"], variables["ETCD_INITIAL_CLUSTER_STATE"]
    shutil.rmtree(victim.data / "d")
    victim.start()
    eventually(lambda: has_keys(victim))
    assert len({each.status().header.cluster_id for each in cluster.members}) == 1
    assert cluster.ids().keys() == {each.name for each in cluster.members}
    cluster.assert_equal_hashes([each for each in cluster.members if not each.status().isLearner])


@pytest.mark.parametrize("size, harm", [
    (3, cut_log), (3, delete_log), (3, damage_log), (3, damage_log_and_delete_database), (3, empty_disk),
    (2, delete_log), (2, empty_disk),
])
@pytest.mark.slow(keep=1)
def test_a_member_that_cannot_heal_is_told_to_be_replaced(size, harm):
    with Cluster(*[NO_HEALING] * (size == 3 and harm is not empty_disk), size=size) as cluster:
        put_many(cluster.leader(), KEYS)
        cluster.assert_equal_hashes()
        victim = cluster.followers()[0]
        victim.stop()
        harm(victim)
        replace(cluster, victim, refusal(victim))


def test_a_founder_whose_flags_name_no_peers_is_replaced_too():
    with Cluster("--strict-reconfig-check=false", NO_HEALING, size=1) as cluster:
        founder = cluster.members[0]
        for name in ("m2", "m3"):
            cluster.add(name).start()
        put_many(founder, KEYS)
        founder.stop()
        cluster.leader()
        delete_log(founder)
        replace(cluster, founder, refusal(founder))


def test_a_learner_is_added_as_a_learner_again():
    with Cluster("--strict-reconfig-check=false", NO_HEALING, size=1) as cluster:
        put_many(cluster.members[0], KEYS)
        learner = cluster.add("m2", learner=True)
        learner.start()
        eventually(lambda: has_keys(learner))
        learner.stop()
        delete_log(learner)
        replace(cluster, learner, refusal(learner))
        assert learner.status().isLearner


def test_no_restore_is_suggested_while_the_peers_are_down():
    with Cluster(NO_HEALING) as cluster:
        put_many(cluster.leader(), KEYS)
        for each in cluster.members:
            each.stop()
        victim, *others = cluster.members
        delete_log(victim)
        text = refusal(victim)
        for each in others:
            each.start(wait=False)
        cluster.leader()
        replace(cluster, victim, text)


def restore(server, text, backup=None):
    (command,) = [each for each in commands(text) if each.startswith("etcdutl")]
    shell(command.replace("FILE", shlex.quote(str(backup))))
    server.flags += shlex.split(next(each for each in commands(text) if each.startswith("--data-dir")))
    server.start()
    assert count_keys(server) == KEYS
    assert server.etcdctl("member", "list")[1].strip().split(", ")[2:4] == [
        server.name, f"http://127.0.0.1:{server.peer_port}"]


@pytest.mark.parametrize("binary, harm", [(OURS, cut_log), (OURS, delete_log), (REAL, delete_log)],
                         ids=["cut", "deleted", "deleted beside etcd's database"])
@pytest.mark.slow(keep=1)
def test_a_member_that_is_alone_is_restored_from_what_is_left(tmp_path, binary, harm):
    with Server(binary, data=tmp_path / "it's $(a) folder") as server:
        put_many(server.start(), KEYS)
        server.stop()
        server.binary, server.flags = OURS, [NO_HEALING] * (harm is cut_log)
        harm(server)
        text = refusal(server)
        assert "member remove" not in text
        restore(server, text)


def test_a_member_that_is_alone_and_has_nothing_left_is_restored_from_a_backup(tmp_path):
    with Server(OURS) as server:
        put_many(server.start(), KEYS)
        assert server.etcdctl("snapshot", "save", str(tmp_path / "backup.db"))[0] == 0
        server.stop()
        damage_log_and_delete_database(server)
        restore(server, refusal(server), tmp_path / "backup.db")


def test_a_foreign_file_at_the_place_of_the_database_is_moved_away(tmp_path):
    with Server(OURS, data=tmp_path / "it's $(a) folder") as server:
        put_many(server.start(), KEYS)
        server.stop()
        (server.data / "d/member/snap/db").write_bytes(b"foreign" * 2000)
        shell(*commands(refusal(server)))
        assert count_keys(server.start()) == KEYS


def test_a_log_that_was_moved_is_found_by_the_flag_that_the_refusal_names():
    with Server(OURS) as server:
        put_many(server.start(), KEYS)
        server.stop()
        (server.data / "d/member/wal").rename(server.data / "log")
        assert "name it with --wal-dir" in refusal(server)
        server.flags.append(f"--wal-dir={server.data}/log")
        assert count_keys(server.start()) == KEYS


@needs_3_5
def test_the_keys_of_the_v2_api_are_removed_as_the_refusal_says():
    with Server(REAL, "--enable-v2", "--snapshot-count=5") as server:
        def v2(*words):
            subprocess.run([ETCDCTL, f"--endpoints=http://{server.endpoint}", *words], env={"ETCDCTL_API": "2"},
                           check=True, capture_output=True)

        server.start()
        v2("set", "/old/key", "value")
        put_many(server, KEYS)
        server.stop()
        server.binary, server.flags = OURS, []
        text = refusal(server)
        server.binary, server.flags = REAL, commands(text)[0].split()
        server.start()
        v2(*commands(text)[-1].replace("KEY", "/old").split()[2:])
        server.stop()
        server.start()
        server.stop()
        server.binary, server.flags = OURS, []
        assert count_keys(server.start()) == KEYS


@pytest.mark.parametrize("of_etcd, ours", [
    ("etcd/default", "etcd/default.etcd"), ("etcd/default", "etcd/etcd1.etcd"), ("etcd/default", "etcd/"),
    ("etcd", "etcd/default.etcd"), ("etcd/default.etcd", "etcd/default"),
])
@pytest.mark.parametrize("wish, count", [("--data-dir", KEYS), ("mv", 0)])
@pytest.mark.slow(keep=2)
def test_no_cluster_is_founded_beside_the_data_of_an_etcd(tmp_path, of_etcd, ours, wish, count):
    with Server(REAL, f"--data-dir={tmp_path / of_etcd}") as server:
        put_many(server.start(), KEYS)
        server.stop()
        server.binary, server.flags = OURS, [f"--data-dir={tmp_path}/{ours}"]
        (command,) = [each for each in commands(refusal(server)) if each.startswith(wish)]
        assert not (tmp_path / ours / "member").exists()
        if wish == "mv":
            shell(command)
        else:
            server.flags = [command]
        assert count_keys(server.start()) == count


def test_the_data_of_a_later_format_is_carried_over_by_an_export(tmp_path):
    with Server(OURS) as server:
        put_many(server.start(), KEYS)
        server.stop()
        (server.data / "d/member/format").write_text("99\n")
        assert "etcdutl snapshot export" in refusal(server)
        assert run("etcdutl", "snapshot", "export", server.data / "d", tmp_path / "export.db")[0] == 0
        assert run("etcdutl", "snapshot", "restore", tmp_path / "export.db", "--data-dir", tmp_path / "new")[0] == 0
        server.flags.append(f"--data-dir={tmp_path}/new")
        assert count_keys(server.start()) == KEYS
