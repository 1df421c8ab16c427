"""The kinds of damage that once gave a wrong answer. disk_damage_test.py searches for more."""

import os
import re
import shutil

import pytest

from framework.backup.archives import put, restored, wait_until_archived
from framework.backup.restores import restore, save
from framework.clients.rpc import Client, message, outcome
from framework.commands.tools import run
from framework.faults.advice import refusal
from framework.faults.damage import flip, flush, last_record_end, put_many, segments, snapshots, wait_for_spare
from framework.faults.healing import EVERYTHING, VALUE, answer_of, database, flip_all
from framework.faults.no_spare import contents
from framework.faults.sectors import PAGE
from framework.members.clusters import Cluster
from framework.members.metrics import Metrics
from framework.members.servers import OURS, QUICK, Server, eventually
from framework.migration.mixed import enable_auth, token

TXN = message("TxnRequest")
COMPARES_VALUE = TXN(
    compare=[{"key": b"victim", "target": "VALUE", "value": VALUE}], success=[{"request_put": {"key": b"written"}}])


@pytest.fixture(scope="module")
def backup(tmp_path_factory):
    """The WAL of a member that is restored from it does not have these keys."""
    with Server(OURS) as server:
        client = Client(server.start().endpoint)
        for key, value in (b"victim", VALUE), (b"deleted", b"v"):
            put(client, key, value)
        client.kv("DeleteRange", message("DeleteRangeRequest")(key=b"deleted"))
        put_many(server, 200)
        return save(server, tmp_path_factory.mktemp("backup") / "backup.db")


def cluster_of(backup, size, *flags):
    cluster = Cluster("--bcrypt-cost=4", *QUICK, *flags, size=size)
    for member in cluster.members:
        restore(member, backup, "--bump-revision=0")
    return cluster


@pytest.fixture
def sole(backup):
    with cluster_of(backup, 1, "--backend-batch-interval=1h") as cluster:
        yield cluster.members[0]


def drop_snapshots(member):
    for path in snapshots(member):
        path.unlink()


def flip_bit_of(member, text):
    flip_all(database(member), text)


def zero_page_of(member, text):
    data = bytearray(database(member).read_bytes())
    for start in [found.start() // PAGE * PAGE for found in re.finditer(text, data)]:
        data[start:start + PAGE] = bytes(PAGE)
    database(member).write_bytes(data)


def salvage(member):
    """Restores the member from its own salvage, starts it, and returns what that has printed."""
    status, output, error = run("etcdutl", "snapshot", "export", "--salvage", member.data / "d", member.data / "s.db")
    assert status == 0, error
    restore(member, member.data / "s.db")
    member.start()
    return output


def test_a_key_with_two_flipped_bits_is_not_believed(sole):
    sole.stop()
    drop_snapshots(sole)
    for found in re.finditer(rb"deleted(?!\x10)", database(sole).read_bytes()):
        for offset in 0, 1:
            flip(database(sole), found.start() + offset)
    assert "--salvage" in refusal(sole)
    assert "1 changes of unknown keys, at revisions 4 to 4" in salvage(sole)


def test_a_refused_txn_leaves_an_archive_that_can_be_restored(sole, tmp_path):
    sole.stop()
    sole.flags.append(f"--archive-dir={tmp_path}/archive")
    wait_until_archived(sole.start(), put(sole.client(), b"first"))
    sole.stop()
    drop_snapshots(sole)
    flip_all(database(sole), VALUE)
    client = sole.start().client()
    assert answer_of(client.kv, "Range", message("RangeRequest")(key=b"first")).count == 1
    assert outcome(client.kv, "Txn", COMPARES_VALUE)[:2] == ("error", "DATA_LOSS")
    revision = put(client, b"victim", b"mended")
    wait_until_archived(sole, revision)
    assert restored(tmp_path / "archive", tmp_path, "--bump-revision=0")[0] == revision


def test_a_user_without_permission_does_not_learn_of_a_damaged_key(sole):
    assert sole.etcdctl("user", "add", "alice:pw")[0] == 0
    enable_auth(sole)
    sole.stop()
    drop_snapshots(sole)
    flip_all(database(sole), VALUE)
    client = sole.start().client()
    for user, password, code in [("root", "secret", "DATA_LOSS"), ("alice", "pw", "PERMISSION_DENIED")]:
        assert outcome(client.kv, "Txn", COMPARES_VALUE, metadata=token(sole, user, password))[1] == code


def test_a_salvage_replays_comparisons_of_a_damaged_key_as_the_member_did(sole):
    client, (_, expected) = sole.client(), contents(sole)
    changed = {each.key: each.mod_revision for each in client.kv("Range", EVERYTHING).kvs}
    for number, key in enumerate([b"victim", b"key000001", b"key000002"] * 20):
        expected[key] = b"update %d" % number
        changed[key] = client.kv("Txn", TXN(
            compare=[{"key": key, "target": "MOD", "mod_revision": changed[key]}],
            success=[{"request_put": {"key": key, "value": expected[key]}}])).header.revision
    sole.kill()
    drop_snapshots(sole)
    flip_all(database(sole), VALUE)
    assert salvage(sole).count("lost: ") == 1
    assert contents(sole)[1] == expected


@pytest.mark.parametrize("is_emptied", [False, True])
def test_a_salvage_takes_from_a_snapshot_what_the_database_has_lost(sole, is_emptied):
    put(sole.client(), b"later")
    _, expected = contents(sole)
    wait_for_spare(sole)
    sole.stop()
    if is_emptied:
        database(sole).write_bytes(b"")
    else:
        zero_page_of(sole, b"key000100")
        shutil.rmtree(segments(sole)[0].parent)
    assert "key" not in salvage(sole).replace(str(sole.data), "")
    assert contents(sole)[1] == expected


@pytest.mark.parametrize("harm", [flip_bit_of, zero_page_of])
def test_no_loss_turns_authentication_off(sole, harm):
    for step in "user add root:secret", "user grant-role root root", "auth enable":
        assert sole.etcdctl(*step.split())[0] == 0
    sole.stop()
    drop_snapshots(sole)
    harm(sole, b"authEnabled")
    assert ("authentication" in salvage(sole)) == (harm is zero_page_of)
    assert sole.etcdctl("get", "victim")[0] != 0 and sole.etcdctl("--user=root:secret", "get", "victim")[0] == 0


@pytest.mark.parametrize("flushed", [0, 1, 2])
def test_an_earlier_database_without_its_position_does_not_turn_authentication_off(sole, flushed):
    steps = ["user add root:secret", "user grant-role root root", "auth enable"]
    for number, step in enumerate(steps):
        if number == flushed:
            sole.stop()
            earlier = database(sole).read_bytes()
            sole.start()
        assert sole.etcdctl(*step.split())[0] == 0
    sole.stop()
    drop_snapshots(sole)
    database(sole).write_bytes(earlier)
    flip_bit_of(sole, b"consistent_index")
    losses = salvage(sole)
    assert sole.etcdctl("get", "victim")[0] != 0 and "Authentication is on" in losses
    assert (sole.etcdctl("--user=root:secret", "get", "victim")[0] != 0) == ("root is among them" in losses)


def test_a_member_whose_wal_and_database_are_damaged_takes_both_from_the_others(backup):
    with cluster_of(backup, 3) as cluster:
        victim = cluster.followers()[0]
        put_many(victim, 20)
        _, expected = contents(victim)
        flush(victim)
        victim.stop()
        drop_snapshots(victim)
        flip_all(database(victim), VALUE)
        os.truncate(segments(victim)[-1], last_record_end(segments(victim)[-1]) - 200)
        assert victim.start().logged("the member has healed")
        assert "could not be compared" not in victim.log_text() and Metrics(victim)["etcd_disk_damaged_records"] == 0
        assert contents(victim)[1] == expected


def test_the_majority_outlasts_a_member_that_cannot_apply_an_entry(backup):
    with cluster_of(backup, 3) as cluster:
        sound, (victim, absent) = cluster.leader(), cluster.followers()
        for member in absent, victim:
            member.stop()
        drop_snapshots(victim)
        flip_all(database(victim), VALUE)
        assert victim.start().logged("nothing can replace it")
        assert answer_of(sound.client().kv, "Txn", COMPARES_VALUE).succeeded
        assert victim.logged("the member has healed", seconds=60)
        answer_of(victim.client().kv, "Put", message("PutRequest")(key=b"later"))
        assert contents(victim)[1][b"victim"] == VALUE
        cluster.assert_equal_hashes()


@pytest.mark.slow
def test_a_rebuild_takes_less_memory_than_half_of_a_long_wal_even_if_that_is_cut():
    """Raft begins with up to three segments of 64 MB in memory, however many there are."""
    with Server(OURS, "--max-wals=0") as server:
        client = Client(server.start().endpoint)
        for _ in range(800):
            client.kv("Txn", TXN(failure=[{"request_put": {"key": b"k", "value": os.urandom(10**6)}}]))
        peaks = []
        for cut in 0, 1000:
            server.kill()
            drop_snapshots(server)
            database(server).unlink()
            os.truncate(segments(server)[-1], max(last_record_end(segments(server)[-1]) - cut, 0))
            server.flags += ["--force-new-cluster"] * bool(cut)
            server.start(wait=False)
            samples = []
            eventually(lambda samples=samples: samples.append(server.memory()[0]) or "ready to serve" in
                       server.log_path.read_text()[server.process.log_start:], seconds=120)
            peaks.append(max(samples) >> 20)
        print(peaks)
        assert max(peaks) < 400
