"""An archive that is slow follows the WAL: it holds nothing up, and has a gap only when the disk runs short."""

import datetime
import random
import signal
import subprocess

import pytest

from framework.backup.archives import doctor, hash_of, look, metric, put, restored, spans, wait_until_archived
from framework.clients.rpc import Client, message
from framework.commands.tools import run
from framework.faults.damage import segments
from framework.faults.lagging import ONE_SEGMENT, drop_segment, fill_segment
from framework.faults.small_disks import leave_free, on_small_disk
from framework.host.rights import needs_namespaces
from framework.members.clusters import Cluster
from framework.members.servers import OURS, TEST_PROGRAMS, Server, eventually
from framework.migration.moving import insist

SHORT_WAL = [ONE_SEGMENT, "--snapshot-count=20"]


class Share:
    """The folder of an archive, to which a server writes at a rate that can be changed."""

    def __init__(self, folder):
        self.path, self.rate, library = folder / "archive", folder / "rate", folder / "slow_share.so"
        subprocess.run(["cc", "-shared", "-fPIC", "-o", library, TEST_PROGRAMS / "slow_share.c", "-ldl"], check=True)
        self.environment = {"LD_PRELOAD": str(library), "SHARE_RATE": str(self.rate)}

    def start(self, server):
        server.flags.append(f"--archive-dir={self.path}")
        server.environment = self.environment
        client = Client(server.start().endpoint)
        wait_until_archived(server, insist(lambda: put(client, b"first")))
        return client

    def limit(self, bytes_per_second):
        self.rate.write_text(str(bytes_per_second))

    def catch_up(self, server, revision):
        self.rate.unlink()
        eventually(lambda: metric(server, "revision") >= revision, seconds=120)


@pytest.fixture
def share(tmp_path):
    return Share(tmp_path)


@pytest.mark.timed
def test_a_follower_with_a_slow_archive_serves_and_counts_for_the_quorum(share):
    with Cluster("--election-timeout=3000") as cluster:
        slow, other = cluster.followers()
        slow.stop()
        own, client, value = share.start(slow), cluster.leader().client(), random.randbytes(1 << 20)
        share.limit(2_500_000)
        revision = 0
        # An archive that holds its member up never gets this far behind it.
        while slow.status().header.revision - metric(slow, "revision") < 100:
            assert revision < 400, "the member applies no faster than it archives"
            revision = max(insist(lambda: put(client, b"large", value)) for _ in range(10))
        share.limit(0)
        other.stop()
        revision = insist(lambda: put(own, b"last"))
        assert insist(lambda: own.kv("Range", message("RangeRequest")(key=b"last"))).count == 1
        share.catch_up(slow, revision)
        assert metric(slow, "gaps_total") == 0


@pytest.mark.parametrize("ending", [signal.SIGTERM, signal.SIGKILL], ids=["stop", "crash"])
def test_an_archive_that_is_far_behind_keeps_its_wal_and_its_times_over_a_restart(share, tmp_path, ending):
    with Server(OURS, *SHORT_WAL) as server:
        client = share.start(server)
        share.limit(0)
        put(client, b"early")
        early = look(server)
        put(client, b"later")
        oldest = fill_segment(server, client)
        fill_segment(server, client)
        if ending == signal.SIGKILL:
            eventually((server.data / "d/member/archive-times").exists)
        server.stop(ending)

        snapshots = server.log_text().count("saved snapshot")
        server.start()
        eventually(lambda: insist(lambda: put(client, b"a"))
                   and server.log_text().count("saved snapshot") > snapshots + 1, seconds=120)
        assert oldest.exists()
        eventually(lambda: "seconds behind" in doctor(server))
        revision = put(client, b"last")
        share.catch_up(server, revision)
        assert "has a gap" not in server.log_text() and spans(share.path) == [(1, revision)]
        assert restored(share.path, tmp_path, "--to-time", early.time) == (early.revision, early.hash)
        assert restored(share.path, tmp_path) == (revision, hash_of(client))
        eventually(lambda: not oldest.exists() and not (server.data / "d/member/archive-times").exists())


def test_the_times_of_writes_that_a_start_applies_again_are_not_made_up(share, tmp_path):
    with Server(OURS, "--backend-batch-interval=1h") as server:
        client = share.start(server)
        share.limit(0)
        writes = [(put(client, b"k"), datetime.datetime.now(datetime.UTC).isoformat()) for _ in range(5)]
        server.kill()
        server.start()
        later = insist(lambda: put(client, b"later")) and look(server)
        share.catch_up(server, put(client, b"last"))
        for revision, time in writes:
            status, _, errors = run(
                "etcdutl", "snapshot", "restore", share.path, "--data-dir", tmp_path / "d", "--to-time", time)
            assert status == 1 and "is uncertain" in errors and f"revision {writes[-1][0]}," in errors
            assert restored(share.path, tmp_path, "--to-revision", revision)[0] == revision
        assert restored(share.path, tmp_path, "--to-time", later.time)[0] == later.revision


@needs_namespaces
def test_doctor_warns_before_the_wal_gives_the_archive_up_and_the_gap_says_why(share, tmp_path):
    with on_small_disk(tmp_path, 1000, *SHORT_WAL) as server:
        client = share.start(server)
        share.limit(0)
        oldest = fill_segment(server, client)
        assert "will have a gap" not in doctor(server)
        leave_free(server, 200)
        eventually(lambda: "will have a gap" in doctor(server))
        assert oldest.exists()
        drop_segment(server, client, segments(server)[-1])
        revision = put(client, b"last")
        share.catch_up(server, revision)
        server.logged("only while twice their size is free")
        assert metric(server, "gaps_total") == 1
        assert restored(share.path, tmp_path) == (revision, hash_of(client))


@needs_namespaces
@pytest.mark.slow
def test_a_slow_archive_leaves_room_for_its_next_base(tmp_path, share):
    with on_small_disk(tmp_path, 100) as other, Server(OURS, f"--archive-max-bytes={40 << 20}") as server:
        share.path = other.data / "archive"
        client = share.start(server)
        share.limit(20 * 10**6)
        for number in range(4000):
            client.kv("Put", message("PutRequest")(key=b"%d" % (number % 50), value=random.randbytes(100_000)))
            if number % 50 == 49:
                client.compact(put(client, b"k"))
        revision = put(client, b"last")
        share.catch_up(server, revision)
        assert restored(share.path, tmp_path) == (revision, hash_of(client))
