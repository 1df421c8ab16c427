"""A damaged database that nothing can replace is never given up, and costs only what is damaged."""

import os
import shutil

import grpc
import pytest

from framework.clients.rpc import Client, message, outcome
from framework.commands.doctor import findings
from framework.commands.tools import run
from framework.faults.advice import commands, refusal, shell
from framework.faults.damage import PUT, count_keys, flush, snapshots, wait_for_spare
from framework.faults.healing import answer_of, backup, database, flip_all
from framework.faults.lost_state import FORCE
from framework.faults.no_spare import (
    COUNT,
    FLAGS,
    OLD,
    PRESENT,
    contents,
    drop_spare,
    files,
    keep_snapshot,
    outgrow,
    strike,
)
from framework.faults.small_disks import MB, in_memory, leave_free, on_small_disk
from framework.host.rights import needs_namespaces
from framework.members.clusters import Cluster
from framework.members.metrics import Metrics
from framework.members.servers import OURS, Server, eventually

RANGE, TXN = message("RangeRequest"), message("TxnRequest")
SERVES_ON = "nothing can replace it; the member serves the rest"
# A bit in the name of a bucket leaves a database that no start can use.
BUCKET = b"members_removed"


def finding(server, text):
    return eventually(lambda: [each for each in findings(server.endpoint) if text in each["text"]])[0]


def events(client, key, start, prev_kv=False):
    request = message("WatchRequest")(create_request={"key": key, "start_revision": start, "prev_kv": prev_kv})
    responses = client.stream("etcdserverpb.Watch", "Watch", iter([request]), "WatchRequest", "WatchResponse", 20)
    assert next(responses).created
    return responses


@pytest.fixture(scope="module")
def outgrown(tmp_path_factory):
    """The folder of a sole member that was killed, and its contents."""
    with Server(OURS, *FLAGS) as server:
        keep_snapshot(server.start())
        outgrow(server)
        expected = contents(server)
        server.kill()
        return shutil.copytree(server.data, tmp_path_factory.mktemp("outgrown") / "m"), expected


@pytest.fixture
def sole(outgrown):
    """A copy of that member without a spare, which is not started."""
    with Server(OURS, *FLAGS) as server:
        shutil.copytree(outgrown[0], server.data, dirs_exist_ok=True)
        drop_spare(server)
        server.expected = outgrown[1]
        yield server


@needs_namespaces
@pytest.mark.parametrize(("is_forced", "place"), [(False, OLD), (True, OLD), (False, BUCKET), (True, BUCKET)])
@pytest.mark.slow(keep=4)
def test_the_last_of_three_members_keeps_its_database_on_a_short_volume(is_forced, place):
    cluster = Cluster(*FLAGS, "--strict-reconfig-check=false")
    last, *others = cluster.members
    with in_memory(400 * MB) as volume:
        last.data = volume
        with cluster:
            keep_snapshot(last)
            for each in [] if is_forced else others:
                assert last.etcdctl("member", "remove", cluster.ids()[each.name])[0] == 0
                each.kill()
                cluster.leader(among=[last, *others[1:]])
            outgrow(last)
            expected = contents(last)
            for each in cluster.running:
                each.kill()
            strike(last, place)
            leave_free(last, 1.5)
            last.flags += [FORCE] * is_forced
            if place == OLD:
                revision, found = contents(last.start())
                assert found == expected[1] and (revision > expected[0] if is_forced else revision == expected[0])
            else:
                before = files(last)
                assert "snapshot export --salvage" in refusal(last)
                assert files(last) == before


@needs_namespaces
def test_a_defragmentation_removes_no_snapshot_for_a_database_that_is_damaged(tmp_path):
    with on_small_disk(tmp_path, 400, *FLAGS) as server:
        client = Client(server.start().endpoint)
        for value in OLD, b"new":
            client.kv("Put", PUT(key=b"victim", value=value))
        for number in range(60):
            client.kv("Put", PUT(key=b"%d" % number, value=os.urandom(100_000)))
        outgrow(server)
        wait_for_spare(server)
        expected = contents(server)
        leave_free(server, 9)
        flip_all(database(server), OLD)
        outcome(client.maintenance, "Defragment", message("DefragmentRequest")())
        assert server.logged("the database is being rebuilt")
        server.wait_until_healthy()
        assert contents(server) == expected


def test_a_running_member_serves_on_when_the_scrubber_finds_an_old_value_damaged(sole):
    sole.flags.append("--scrub-interval=20ms")
    sole.start()
    wait_for_spare(sole)
    drop_spare(sole)
    flip_all(database(sole), OLD)
    assert sole.logged(SERVES_ON)
    assert contents(sole) == sole.expected and not sole.log_text().count("starts again")
    found = finding(sole, '"victim" at revision')
    assert "present" not in found["text"]
    shell(found["next"])
    eventually(lambda: Metrics(sole)["etcd_disk_damaged_records"] == 0)
    backup(Client(sole.endpoint))
    wait_for_spare(sole)


@pytest.mark.parametrize("text", [PRESENT, b"present"], ids=["in the value", "in the key"])
def test_only_calls_that_need_a_damaged_value_fail(sole, text):
    flip_all(database(sole), text)
    client = Client(sole.start().endpoint)
    revision, expected = sole.expected
    bystander, concerned = events(client, b"present", 0), events(client, b"present", 0, prev_kv=True)
    assert "is damaged at offset" in str(outcome(client.kv, "Range", RANGE(key=b"present")))
    assert count_keys(sole) == COUNT
    assert {each.key: each.value for each in client.kv("Range", RANGE(key=b"k", range_end=b"l")).kvs} == {
        key: value for key, value in expected.items() if key.startswith(b"k")}
    compare = TXN(compare=[{"key": b"present", "target": "VALUE", "value": PRESENT}],
                  success=[{"request_put": {"key": b"written"}}])
    with pytest.raises(grpc.RpcError, match="is damaged"):
        client.kv("Txn", compare)
    assert [each.kv.value for each in next(events(client, b"victim", 2)).events] == [OLD, b"new"]
    assert next(events(client, b"present", 2)).compact_revision > revision
    assert '"present" at revision' in finding(sole, "(its present value)")["text"]

    client.kv("Put", PUT(key=b"present", value=b"again"))
    assert [each.kv.value for each in next(bystander).events] == [b"again"]
    assert next(concerned).compact_revision
    sole.kill()
    assert contents(sole.start()) == (revision + 1, expected | {b"present": b"again"})
    shell(finding(sole, "cannot repair")["next"])
    eventually(lambda: Metrics(sole)["etcd_disk_damaged_records"] == 0)


def test_a_compaction_gets_past_a_damaged_value_that_is_compressed(sole):
    client = Client(sole.start().endpoint)
    lease = client.lease("LeaseGrant", message("LeaseGrantRequest")(TTL=1000)).ID
    common = os.urandom(40)
    values = {b"z%d" % number: os.urandom(40) * 100 + common * 100 for number in range(6)}
    client.kv("Txn", TXN(success=[{"request_put": {"key": key, "value": value, "lease": lease}}
                                  for key, value in values.items()]))
    sole.stop()
    drop_spare(sole)
    assert len(flip_all(database(sole), common[4:36])) < 20
    client = Client(sole.start().endpoint)
    assert '"z0" at revision' in finding(sole, "cannot repair")["text"]
    # The damaged value is the dictionary of the others.
    assert client.kv("Range", RANGE(key=b"z1")).kvs[0].value == values[b"z1"]
    client.compact(client.kv("Put", PUT(key=b"z3", value=b"other")).header.revision, physical=True)
    assert client.kv("Range", RANGE(key=b"z5")).kvs[0].value == values[b"z5"]
    client.lease("LeaseRevoke", message("LeaseRevokeRequest")(ID=lease))
    assert count_keys(sole) == COUNT + 1


@pytest.mark.parametrize(("text", "lost"), [
    (OLD, '"victim". It is saved'), (PRESENT, '"present". It is saved'), (BUCKET, None)])
def test_a_salvage_saves_all_that_is_sound_and_lists_the_rest(sole, tmp_path, text, lost):
    flip_all(database(sole), text)
    before, (revision, expected) = files(sole), sole.expected
    status, _, error = run("etcdutl", "snapshot", "export", sole.data / "d", tmp_path / "plain.db")
    assert status != 0 and "--salvage" in error
    status, output, error = run("etcdutl", "snapshot", "export", "--salvage", sole.data / "d", tmp_path / "saved.db")
    assert status == 0 and (lost or "Nothing is lost") in output, error
    assert output.count("lost: ") == bool(lost) and files(sole) == before
    assert run("etcdutl", "snapshot", "restore", tmp_path / "saved.db", "--data-dir", tmp_path / "new")[0] == 0
    sole.flags.append(f"--data-dir={tmp_path}/new")
    restored, found = contents(sole.start())
    assert found == expected
    assert restored > revision + 1_000_000


def test_a_member_that_cannot_go_on_is_rescued_by_the_commands_in_its_refusal(sole):
    flip_all(database(sole), BUCKET)
    *steps, flag = commands(refusal(sole))[:3]
    shell(*steps)
    sole.flags.append(flag)
    assert contents(sole.start())[1] == sole.expected[1]


@pytest.mark.parametrize("place", [OLD, BUCKET])
@pytest.mark.slow(keep=2)
def test_the_first_member_of_a_cluster_that_has_grown_heals_from_the_others(place):
    with Cluster(*FLAGS, "--strict-reconfig-check=false", size=1) as cluster:
        first = cluster.members[0]
        keep_snapshot(first)
        for name in "m2", "m3":
            cluster.add(name).start()
        outgrow(first)
        expected = contents(first)
        strike(first, place)
        assert first.start().logged("the member has healed")
        assert contents(first) == expected
        cluster.assert_equal_hashes()


@pytest.mark.slow
def test_members_that_are_all_damaged_serve_on_and_one_heals_only_beside_two_sound_ones():
    with Cluster(*FLAGS) as cluster:
        outgrow(cluster.members[0])
        eventually(lambda: len({contents(each)[0] for each in cluster.members}) == 1)
        expected = contents(cluster.members[0])
        for each in cluster.members:
            flush(each)
        for each in cluster.members:
            each.kill()
        for each in cluster.members:
            drop_spare(each)
            flip_all(database(each), OLD)
            each.start(wait=False)
        for each in cluster.members:
            assert each.logged(SERVES_ON)
            each.wait_until_healthy()
            assert contents(each) == expected
        assert not any("starts again" in each.log_text() for each in cluster.members)
        victim, *others = cluster.members
        for each in others:
            each.stop()
            flip_all(database(each), OLD[:3] + bytes([OLD[3] ^ 1]) + OLD[4:])
            each.start()
        assert victim.logged("the member has healed", seconds=60)
        answer_of(Client(victim.endpoint).kv, "Range", RANGE(key=b"victim"))
        cluster.assert_equal_hashes()


@needs_namespaces
def test_a_restored_member_without_its_snapshot_says_that_it_has_no_spare(tmp_path):
    with Server(OURS) as server:
        client = Client(server.start().endpoint)
        for number in range(30):
            client.kv("Put", PUT(key=b"%d" % number, value=os.urandom(100_000)))
        assert server.etcdctl("snapshot", "save", str(tmp_path / "backup.db"))[0] == 0
    with on_small_disk(tmp_path, 400, "--max-wals=0") as server:
        assert run("etcdutl", "snapshot", "restore", tmp_path / "backup.db", "--data-dir", server.data / "d")[0] == 0
        server.start()
        leave_free(server, 1)
        eventually(lambda: not snapshots(server))
        eventually(lambda: Metrics(server)["etcd_disk_snapshot_missing"] == 1)
        leave_free(server, 100)
        wait_for_spare(server)
        server.kill()
        database(server).unlink()
        assert count_keys(server.start()) == 30
