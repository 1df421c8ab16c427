"""What a member writes and when, and that no answer depends on it. The tests for a release need root."""

import contextlib
import os
import time
from functools import partial

import pytest

from framework.clients.load import Writers
from framework.clients.rpc import message, outcome
from framework.commands.tools import run
from framework.faults.damage import PUT, count_keys, flush, put_many, segments
from framework.faults.healing import database, scrubbed
from framework.host.devices import device_counts, on_own_device, throttled
from framework.members.clusters import Cluster
from framework.members.metrics import Metrics
from framework.members.servers import OURS, REAL, eventually
from framework.migration.moving import minor_version, revert

NEVER = "--backend-batch-interval=1h"
COMMITS = "etcd_disk_backend_commit_duration_seconds_count"
WRITES, SYNCS = (f"etcd_disk_wal_{each}_duration_seconds_count" for each in ("write", "fsync"))


def settled(member):
    """Returns it when its database has the entries that a new cluster makes by itself."""
    eventually(lambda: member.versions()["etcdcluster"] not in ("not_decided", "3.0.0"))
    flush(member)
    return member


def trickle(member, count, size=600):
    """Makes up to 30 Puts a second, and returns the seconds from each to the next."""
    client, gaps = member.client(), []
    for number in range(count):
        began = time.monotonic()
        client.kv("Put", PUT(key=b"key%06d" % number, value=b"v" * size))
        time.sleep(0.03)
        gaps.append(time.monotonic() - began)
    client.close()
    return gaps


def test_a_put_to_a_quiet_one_of_three_is_one_write_and_one_sync_and_reaches_the_database_later():
    with Cluster() as cluster:
        member = settled(cluster.leader())
        began, before = time.monotonic(), Metrics(member)
        gaps = trickle(member, 60)
        after = Metrics(member)
        assert after[COMMITS] - before[COMMITS] <= 1 + (time.monotonic() - began) / 5
        assert 60 <= after[SYNCS] - before[SYNCS] <= 62
        # The commit index gets a write of its own when no Put comes for a heartbeat interval.
        assert after[WRITES] - before[WRITES] <= 66 + 2 * sum(each > 0.06 for each in gaps)
        eventually(lambda: b"key000059" in database(member).read_bytes())


def test_size_and_quota_count_what_waits_for_the_database():
    with Cluster(NEVER, "--quota-backend-bytes=1000000", size=1) as cluster:
        member = settled(cluster.members[0])
        put_many(member, 8, size=100_000)
        status = member.status()
        assert database(member).stat().st_size < 790_000 < status.dbSizeInUse <= status.dbSize
        assert outcome(member.client().kv, "Put", PUT(key=b"k", value=bytes(300_000)))[1] == "RESOURCE_EXHAUSTED"
        flush(member)
        assert status.dbSizeInUse <= member.status().dbSizeInUse < 1.1 * status.dbSizeInUse


def test_the_hash_has_what_waits_for_the_database():
    with Cluster(NEVER, size=1) as cluster:
        member = settled(cluster.members[0])
        ask = partial(member.client().maintenance, "Hash", message("HashRequest")())
        empty = ask().hash
        put_many(member, 1)
        filled = ask().hash
        flush(member)
        assert empty != filled == ask().hash


def test_the_archive_does_not_wait_for_the_database_with_a_base(tmp_path):
    with Cluster(NEVER, f"--archive-dir={tmp_path}", "--archive-retention=4s", size=1) as cluster:
        member = cluster.members[0]
        put_many(member, 10)

        def has_later_base():
            put_many(member, 1)
            return any(int(each.stem, 16) > 10 for each in tmp_path.glob("*/*/*.base"))

        eventually(has_later_base, 60)


def fill_until_reuse(member):
    """Writes until the last segment is the file of an earlier one, and is nearly all stale."""
    names = {}
    with contextlib.ExitStack() as stack:
        client = stack.enter_context(contextlib.closing(member.client()))
        for number in range(600):
            revision = client.kv("Put", PUT(key=b"large", value=os.urandom(1_000_000))).header.revision
            if number % 5 == 0:
                client.compact(revision)
            # The number of an open file is given to no other.
            file = stack.enter_context(segments(member)[-1].open("rb"))
            if names.setdefault(os.fstat(file.fileno()).st_ino, file.name) != file.name:
                return
    raise AssertionError("no segment was used again")


@pytest.mark.slow
def test_a_segment_is_used_again_and_is_read_after_a_crash_and_by_etcd():
    with Cluster("--max-wals=3", "--snapshot-count=10", size=1) as cluster:
        member = settled(cluster.members[0]).downgrade()
        fill_until_reuse(member)
        put_many(member, 20)
        member.kill()
        assert run("etcd-dump-logs", member.data / "d")[0] == 0
        assert count_keys(member.start()) == 21 and not list(member.data.rglob("*.broken"))
        put_many(member, 30)
        member.stop()
        assert revert(member, minor_version(REAL))[0] == 0
        member.binary = REAL
        assert count_keys(member.start()) == 31
        put_many(member, 40)
        member.stop()
        member.binary = OURS
        assert count_keys(member.start()) == 41


@pytest.mark.release
@pytest.mark.parametrize("sector", [512, 4096])
def test_the_device_of_a_quiet_cluster_sees_little_more_than_the_log(sector):
    cluster = Cluster("--election-timeout=5000")
    with on_own_device(cluster, sector) as folder:
        for each in cluster.members:
            settled(each)
        before = device_counts(folder)
        trickle(cluster.leader(), 300)
        for each in cluster.members:
            assert count_keys(each) == 300
            flush(each)
        counts = device_counts(folder).since(before, 3 * 300)
        print(counts)
        assert counts.kibibytes <= 2.8 + sector / 1024 and counts.requests <= 2.5 and counts.flushes <= 1.15


@pytest.mark.release
@pytest.mark.parametrize("scrubs", [False, True])
def test_a_cluster_without_writes_writes_nothing(scrubs):
    cluster = Cluster("--election-timeout=5000", "--snapshot-count=50", *["--scrub-interval=1s"] * scrubs)
    for each in cluster.members:
        each.prefix = ["sh", "-c", 'exec "$0" "$@" --archive-dir="$4-archive"']
    with on_own_device(cluster) as folder:
        put_many(cluster.leader(), 80)
        time.sleep(12)
        before, began = device_counts(folder), time.time()
        time.sleep(12)
        counts = device_counts(folder).since(before)
        changed = {each.name for each in folder.rglob("*") if each.stat().st_ctime > began}
        print(counts, changed)
        assert list(folder.glob("*/d-archive/*/*/*.entries"))
        if scrubs:
            assert scrubbed(cluster.members[0], "last_completed_timestamp_seconds", "log") > began
            # Whoever reads the database has a slot in LMDB's table of readers, which is a mapped file.
            assert changed <= {"db-lock"} and counts.kibibytes <= 3 * 32
        else:
            assert counts.kibibytes == 0


@pytest.mark.release
def test_a_compaction_snapshots_and_a_backup_on_slow_disks_cost_no_leader():
    cluster = Cluster("--snapshot-count=1000")
    with on_own_device(cluster):
        client = cluster.leader().client()
        # Every fourth record is superseded, so the compaction has to write most blocks again.
        for step in (1, 4):
            for first in range(0, 12_000, 100 * step):
                keys = range(first, first + 100 * step, step)
                puts = [{"request_put": {"key": b"%d" % each, "value": os.urandom(4100)}} for each in keys]
                client.kv("Txn", message("TxnRequest")(success=puts))
        leader = cluster.leader()
        before = leader.status()
        with throttled(cluster, 500), Writers([leader], timeout=10) as writers:
            writers.wait_for_more(200)
            request = message("CompactionRequest")(revision=before.header.revision, physical=True)
            client.kv("Compact", request, response="CompactionResponse", timeout=300)
            blobs = leader.client().channel.unary_stream("/etcdserverpb.Maintenance/Snapshot")(b"", timeout=300)
            for each in cluster.members:
                each.logged("saved snapshot", 300)
            # The backup goes to a file while its client takes nothing.
            writers.wait_for_more(1000, seconds=120)
            assert sum(map(len, blobs)) > 12_000 * 4100
        print(f"{writers.count} Puts, and none for {writers.longest_gap:.2f} s")
        assert not writers.failures and cluster.leader().status().raftTerm == before.raftTerm
