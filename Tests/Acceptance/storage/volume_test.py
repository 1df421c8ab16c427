"""A member lives within its volume, its WAL follows its flags, and its snapshots are spares."""

import os
import pathlib
import re
import shutil
import signal
import subprocess
import tempfile
import time

import pytest

from framework.backup.archives import doctor, hash_of, metric, put, restored, wait_until_archived
from framework.clients.rpc import Client, message
from framework.commands.checks import check
from framework.faults.damage import (
    PUT,
    flush,
    index_of,
    segments,
    snapshot_bytes_written,
    snapshots,
    wait_for_spare,
)
from framework.faults.lagging import fill_segment
from framework.faults.relays import run
from framework.faults.small_disks import MB, leave_free, on_small_disk
from framework.host.rights import needs_namespaces
from framework.members.memory import peak_memory
from framework.members.metrics import Metrics
from framework.members.servers import ETCDCTL, OURS, Server, eventually
from framework.migration.takeovers import database
from framework.years.ageing import snapshot_index

PLAIN = "--storage-compression=none"
PURGED = "purged early, because the volume is short of space"


def overwrite(server, keys, size, rounds):
    """Writes random values, and compacts after each tenth of the keys."""
    client = Client(server.endpoint)
    call = client.channel.unary_unary(
        "/etcdserverpb.KV/Put", PUT.SerializeToString, message("PutResponse").FromString)
    for first in range(0, keys * rounds, keys // 10):
        calls = [call.future(PUT(key=b"%d" % (number % keys), value=os.urandom(size)), timeout=120)
                 for number in range(first, first + keys // 10)]
        revision = max(each.result().header.revision for each in calls)
        client.compact(revision)
    return revision


def write_only_wal(server, megabytes, value=None):
    client, value = Client(server.endpoint), value or os.urandom(MB)
    for _ in range(megabytes):
        client.kv("Txn", message("TxnRequest")(failure=[{"request_put": {"key": b"k", "value": value}}]))
    put(client, b"last")
    return hash_of(client)


def assert_is_rebuilt(server):
    expected = hash_of(Client(server.endpoint))
    wait_for_spare(server)
    server.stop()
    database(server).unlink()
    assert hash_of(Client(server.start().endpoint)) == expected


@needs_namespaces
@pytest.mark.parametrize("megabytes, keys, size, rounds, flags", [
    pytest.param(330, 200, 100_000, 17, [], id="no snapshot is due"),
    pytest.param(400, 300, 100_000, 16, ["--snapshot-count=150"], id="snapshots pile up", marks=pytest.mark.slow),
    pytest.param(1074, 20_000, 5000, 9, [], id="Vitess", marks=pytest.mark.release)])
def test_a_lasting_load_does_not_fill_the_volume(tmp_path, megabytes, keys, size, rounds, flags):
    with on_small_disk(tmp_path, megabytes, *flags) as server:
        overwrite(server.start(), keys, size, rounds)
        put(Client(server.endpoint), b"last")
        assert "o space left" not in server.log_text()
        assert megabytes > 1000 or server.logged(PURGED)
        assert_is_rebuilt(server)


@needs_namespaces
@pytest.mark.slow
def test_a_wal_on_a_small_volume_of_its_own_does_not_fill_it(tmp_path):
    with on_small_disk(tmp_path, 280) as small, Server(OURS, f"--wal-dir={small.data}/wal") as server:
        overwrite(server.start(), 200, 100_000, 20)
        put(Client(server.endpoint), b"last")
        assert "o space left" not in server.log_text() and server.logged(PURGED)
        assert_is_rebuilt(server)


def with_older_files(server):
    client = Client(server.start().endpoint)
    fill_segment(server, client)
    before = len(snapshots(server))
    eventually(lambda: put(client, b"k") and len(snapshots(server)) > before + 1)
    return server


@needs_namespaces
def test_a_start_on_a_full_volume_removes_older_files_unless_all_are_to_be_kept(tmp_path):
    with on_small_disk(tmp_path, 1000, "--snapshot-count=20", "--max-wals=0", "--max-snapshots=0") as server:
        leave_free(with_older_files(server), 5)
        server.logged("the volume is too small")
        server.stop()
        assert len(segments(server.start())) == 2 and PURGED not in server.log_text()
        server.stop()
        database(server).unlink()
        leave_free(server, 0)
        server.flags = []
        assert not check(server)[0]
        assert server.start().etcdctl("get", "k")[1] == "k\nv\n"
        assert server.logged(PURGED) and len(segments(server)) == 1


@needs_namespaces
def test_check_and_doctor_warn_of_a_small_volume_and_say_how_much_is_enough(tmp_path):
    with on_small_disk(tmp_path, 1000, "--snapshot-count=300") as server:
        overwrite(server.start(), 200, 100_000, 1)
        flush(server)
        assert "too small" not in check(server)[1] + doctor(server)
        leave_free(server, 13)
        missing = int(re.search(r"warning: the volume is (\d+) MB too small", check(server)[1])[1])
        eventually(lambda: "MB too small" in doctor(server))
        leave_free(server, 13 + missing + 5)
        assert "too small" not in check(server)[1]
        eventually(lambda: Metrics(server)["etcd_disk_volume_missing_bytes"] == 0)


@needs_namespaces
def test_an_archive_that_was_away_does_not_fill_its_volume(tmp_path):
    with on_small_disk(tmp_path, 100) as other, Server(OURS, f"--archive-max-bytes={40 << 20}") as server:
        archive, away = other.data / "archive", other.data / "away"
        server.flags.append(f"--archive-dir={archive}")
        wait_until_archived(server, overwrite(server.start(), 50, 100_000, 1))
        archive.rename(away)
        archive.touch()
        overwrite(server, 50, 100_000, 26)
        server.process.send_signal(signal.SIGSTOP)
        archive.unlink()
        away.rename(archive)
        server.process.send_signal(signal.SIGCONT)
        client = Client(server.endpoint)
        revision = put(client, b"last")
        wait_until_archived(server, revision)
        server.logged("would fill its volume")
        eventually(lambda: metric(server, "size_bytes") < 40 << 20)
        assert restored(archive, tmp_path) == (revision, hash_of(client))


@needs_namespaces
def test_a_wal_is_expanded_only_if_all_of_it_fits_and_leaves_room(tmp_path):
    with on_small_disk(tmp_path, 1000) as server:
        write_only_wal(server.start(), 250, os.urandom(MB // 3) + bytes(MB * 2 // 3))
        server.stop()
        leave_free(server, 200)
        server.flags = [PLAIN]
        server.start().logged("its WAL cannot be expanded")
        assert shutil.disk_usage(server.data).free > 130 * MB


def test_a_segment_of_values_that_shrink_a_hundredfold_ends_by_its_plain_size():
    with Server(OURS) as server:
        write_only_wal(server.start(), 150, bytes(MB))
        server.kill()
        expected = write_only_wal(server.start(), 150, bytes(MB))
        server.kill()
        assert len(segments(server)) == 2 and segments(server)[0].stat().st_size < 3 * MB
        assert hash_of(Client(server.start().endpoint)) == expected


@pytest.mark.slow(keep=1)
def test_a_long_wal_is_not_held_in_memory_by_a_start_or_a_rebuild():
    with Server(OURS) as server:
        write_only_wal(server.start(), 450, bytes(MB))
        server.stop()
        assert peak_memory(server.start()) < 300 * MB
        assert_is_rebuilt(server)
        assert peak_memory(server) < 300 * MB


@pytest.mark.timed
def test_under_a_heavy_load_the_wal_follows_its_flags_and_the_snapshot_is_made_up():
    with Server(OURS, "--snapshot-count=30", "--max-wals=2") as server:
        overwrite(server.start(), 50, MB, 8)
        assert len(segments(server)) <= 4
        assert Metrics(server)["etcd_disk_snapshot_missing"] == 1 and "could not rebuild" in doctor(server)
        assert_is_rebuilt(server)
        assert "could not rebuild" not in doctor(server)


def test_a_member_that_is_killed_without_a_snapshot_file_starts_with_all_data():
    with Server(OURS, "--snapshot-count=30", "--max-wals=2") as server:
        overwrite(server.start(), 50, MB, 5)
        expected = hash_of(Client(server.endpoint))
        server.kill()
        for each in snapshots(server):
            each.unlink()
        assert hash_of(Client(server.start().endpoint)) == expected
        assert_is_rebuilt(server)


@needs_namespaces
def test_a_neighbour_that_takes_nearly_all_space_does_not_end_the_member(tmp_path):
    with on_small_disk(tmp_path, 4000, "--snapshot-count=60") as server:
        overwrite(server.start(), 120, MB, 3)
        leave_free(server, 30)
        overwrite(server, 120, MB, 3)
        expected = hash_of(Client(server.endpoint))
        server.kill()
        assert hash_of(Client(server.start().endpoint)) == expected


@needs_namespaces
def test_the_newest_snapshot_makes_way_for_a_defragmentation_and_comes_back(tmp_path):
    with on_small_disk(tmp_path, 1000, "--snapshot-count=50") as server:
        overwrite(server.start(), 100, MB, 1)
        client = Client(server.endpoint)
        filled = client.maintenance("Status", message("StatusRequest")()).raftIndex
        for _ in range(51):
            put(client, b"k")
        # The size of the file proves nothing, because a stop cuts off a snapshot that is being appended.
        eventually(lambda: any(index_of(each) > filled for each in snapshots(server)),
                   progress=lambda: snapshot_bytes_written(server))
        put(client, b"k")
        server.flags.append("--max-wals=0")
        server.stop()
        # The next segment of the WAL would take most of the space that is left.
        wal = server.start().data / "d/member/wal"
        eventually(lambda: any(each.stat().st_blocks * 512 >= 64 * MB for each in wal.glob("*.tmp")))
        leave_free(server, 70)
        run(server, "defrag")
        leave_free(server, 500)
        assert_is_rebuilt(server)


@needs_namespaces
def test_a_slow_backup_without_room_waits_for_its_client(tmp_path):
    with on_small_disk(tmp_path, 1000, "--max-wals=0") as server:
        overwrite(server.start(), 100, MB, 1)
        flush(server)
        leave_free(server, 40)
        saved = tmp_path / "backup"
        with subprocess.Popen([ETCDCTL, "--endpoints", server.endpoint, "snapshot", "save", saved]) as backup:
            eventually(lambda: any(each.stat().st_size for each in tmp_path.glob("backup*")))
            backup.send_signal(signal.SIGSTOP)
            time.sleep(4)
            free = shutil.disk_usage(server.data).free
            backup.send_signal(signal.SIGCONT)
        assert backup.returncode == 0 and saved.stat().st_size > 100 * MB and free > 30 * MB


@pytest.mark.slow
def test_snapshots_take_no_more_than_their_cap():
    with Server(OURS, "--snapshot-count=10") as server:
        client, peak = Client(server.start().endpoint), 0
        for _ in range(6):
            revision = overwrite(server, 60, MB, 1)
            eventually(lambda least=revision: put(client, b"k") and snapshot_index(server) > least)
            sizes = {each.st_ino: each.st_size for each in map(os.stat, snapshots(server))}
            peak = max(peak, sum(sizes.values()))
        assert 60 * MB < peak <= 256 * MB


@needs_namespaces
def test_a_start_without_inodes_removes_spares_first(tmp_path):
    with on_small_disk(tmp_path, 1000, "--snapshot-count=20") as server:
        with_older_files(server).stop()
        usage = os.statvfs(server.data)
        subprocess.run(["mount", "-o", f"remount,nr_inodes={usage.f_files - usage.f_ffree}", server.data], check=True)
        assert server.start().etcdctl("get", "k")[1] == "k\nv\n"
        assert server.logged(PURGED)


def test_a_start_without_lz4_removes_the_segments_that_it_would_expand_a_hundredfold():
    with Server(OURS, "--max-wals=2") as server:
        expected = write_only_wal(server.start(), 540, bytes(MB))
        server.stop()
        server.flags.append(PLAIN)
        server.start().logged("has format 3 again")
        assert sum(each.stat().st_size for each in segments(server)) < 330 * MB
        assert hash_of(Client(server.endpoint)) == expected
        assert_is_rebuilt(server)


@needs_namespaces
def test_check_warns_if_the_database_would_outgrow_its_volume_without_lz4(tmp_path):
    with on_small_disk(tmp_path, 1000) as server:
        client = Client(server.start().endpoint)
        for number in range(1000):
            put(client, b"%d" % number, os.urandom(1000) * 100)
        server.stop()
        leave_free(server, 260)
        assert "too small" not in check(server)[1]
        server.flags = [PLAIN]
        assert "too small" in check(server)[1]


@needs_namespaces
@pytest.mark.release
def test_the_root_of_a_user_namespace_does_not_count_on_reserved_blocks(tmp_path):
    image, mount = tmp_path / "image", pathlib.Path(tempfile.mkdtemp())
    for command in (["truncate", "--size=1G", image], ["mkfs.ext4", "-q", "-m", "45", image],
                    ["mount", "-o", "loop", image, mount]):
        subprocess.run(command, check=True)
    try:
        subprocess.run(["fallocate", "--length=350M", mount / "neighbour"], check=True)
        shutil.copy(OURS, mount)
        mount.chmod(0o777)
        as_nobody = ["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups", "unshare", "--map-root-user"]
        for prefix, is_short in (([], False), (as_nobody, True)):
            done = subprocess.run(
                [*prefix, "./etcd", "--check", "--data-dir=d"], cwd=mount, capture_output=True, check=False)
            assert (b"too small" in done.stdout) == is_short, done.stdout + done.stderr
    finally:
        subprocess.run(["umount", mount], check=True)
        mount.rmdir()
