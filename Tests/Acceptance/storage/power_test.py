"""The power fails under real processes: see power-disk.c. POWER_ROUNDS (50) and POWER_SEED choose each run."""

import contextlib
import functools
import os
import pathlib
import random

import pytest

from framework.clients.load import Watcher, Writers, assert_nothing_lost
from framework.clients.rpc import message, outcome
from framework.commands.checks import check
from framework.commands.tools import run
from framework.deployment.shipped import running, shell, succeeds
from framework.faults.damage import count_keys, put_many, segments
from framework.members.clusters import Cluster, in_own_network
from framework.members.operations import start_together
from framework.members.servers import OURS, TEST_PROGRAMS, Server, eventually

pytestmark = pytest.mark.release

ROUNDS = int(os.environ.get("POWER_ROUNDS", "50"))
SEED = int(os.environ.get("POWER_SEED", "1"))

# How a file system is made and mounted. Its journal is to be committed by the programs' syncs, not by its clock.
FILE_SYSTEMS = {
    "ext4": ("mkfs.ext4 -q -F -E lazy_journal_init,lazy_itable_init", "commit=600,noinit_itable"),
    "xfs": ("mkfs.xfs -q -f", "defaults"),
}
SEGMENT_SIZE = 64_000_000

# A mount namespace that another process makes meanwhile would keep the disks mounted.
with_own_mounts = functools.partial(in_own_network, more=["--mount"])


class Disks:
    """Three disks with one supply of power. `folders` are the places at which they are mounted."""

    def __init__(self, parent, kind="ext4"):
        self.maker, self.options = FILE_SYSTEMS[kind]
        self.control = parent / "disks/control"
        self.images = [parent / f"disks/{number}" for number in range(3)]
        self.folders = [parent / f"mounted-{number}" for number in range(3)]

    def mount(self):
        for image, folder in zip(self.images, self.folders, strict=True):
            device = pathlib.Path(shell(f"losetup --find --show {image}").strip())
            try:
                # A loop device keeps the setting of its last user, and with "write through" it passes no flush on.
                # Mounting already writes the superblock, which a cut would tear.
                pathlib.Path("/sys/block", device.name, "queue/write_cache").write_text("write back")
                shell(f"mount --mkdir -o {self.options} {device} {folder}")
            finally:
                # A device that is mounted stays until it is unmounted.
                shell(f"losetup --detach {device}")

    def unmount(self):
        for folder in self.folders:
            succeeds(f"umount {folder}")
        eventually(lambda: str(self.control.parent) not in shell("losetup --list"))

    def state(self):
        """Whether the power is off, and the bytes that all cuts have lost."""
        return [int(each) for each in self.control.read_text().split()]

    def cut(self, flushes=1):
        self.control.write_text(f"cut {flushes}")

    def reboot(self, seed=0):
        self.unmount()
        self.control.write_text(f"on {seed}")
        self.mount()


@contextlib.contextmanager
def powered(tmp_path, kind="ext4"):
    source, disks = TEST_PROGRAMS / "power-disk.c", Disks(tmp_path, kind)
    shell(f"gcc -O2 -Wall -Werror -I/usr/include/fuse3 {source} -lfuse3 -o power-disk && mkdir disks", cwd=tmp_path)
    with running([tmp_path / "power-disk", tmp_path / "disks"], tmp_path / "power-disk.log"):
        eventually(disks.control.exists)
        try:
            for image in disks.images:
                shell(f"{disks.maker} {image}")
            disks.mount()
            yield disks
        finally:
            disks.unmount()


def fill_segment(member, room):
    """Leaves about so many bytes of its last segment, by Txns whose large branch is not taken."""
    last, client = segments(member)[-1], member.client()
    while segments(member)[-1] == last:
        synced = int.from_bytes(last.with_name("synced").read_bytes()[16:24], "little")
        if (size := min(SEGMENT_SIZE - room - synced, 250_000)) <= 0:
            break
        put = {"request_put": {"key": b"never", "value": os.urandom(size)}}
        outcome(client.kv, "Txn", message("TxnRequest")(failure=[put]))
    client.close()


def reach_reused_segment(cluster, writers):
    """Fills segments until the last one of each member ends with a table of stale sectors."""
    def is_reused(member):
        with segments(member)[-1].open("rb") as file:
            file.seek(-12, os.SEEK_END)
            return file.read(4) == b"STAL"

    for _ in range(6):
        fill_segment(cluster.leader(), room=0)
        # A snapshot releases the full one.
        writers.wait_for_more(400, seconds=120)
        if all(map(is_reused, cluster.members)):
            return
    raise AssertionError("no segment was used again")


@pytest.mark.parametrize("kind, compression", [("ext4", "lz4"), ("xfs", "lz4"), ("ext4", "none")])
@pytest.mark.parametrize("size", [1, 3])
@with_own_mounts
def test_no_acknowledged_write_is_lost_and_nothing_looks_damaged(tmp_path, size, kind, compression):
    chance = random.Random(SEED)
    cluster = Cluster(f"--storage-compression={compression}", "--max-wals=2", "--snapshot-count=100", size=size)
    padding = os.urandom(1000) * 7 if compression == "lz4" else b""
    for member, folder in zip(cluster.members, Disks(tmp_path).folders, strict=False):
        member.data = folder
    with powered(tmp_path, kind) as disks, cluster:
        with Writers(cluster.members, seed=SEED, timeout=5, padding=padding) as writers:
            reach_reused_segment(cluster, writers)
            for number in range(ROUNDS):
                writers.wait_for_more(20, seconds=120)
                if is_at_end := number % 12 == 11:
                    fill_segment(cluster.leader(), room=chance.randrange(2000))
                # A member ends when its disk fails, unless it is killed first.
                for member in cluster.members:
                    member.process.expect(1)
                disks.cut(chance.randrange(1, 15 * size if is_at_end else 150))
                if chance.randrange(3) == 0:
                    chance.choice(cluster.members).etcdctl("defrag")
                eventually(lambda: disks.state()[0], 120)
                for member in cluster.members:
                    member.kill()
                    # Without snapshots the database is seconds behind the log.
                    member.flags[-1] = f"--snapshot-count={chance.choice([100, 100_000])}"
                disks.reboot(chance.randrange(1 << 30))
                start_together(cluster.members)
                # These copies of torn segments would fill the disks.
                for copy in tmp_path.glob("mounted-*/d/member/wal/*.broken"):
                    copy.unlink()
        assert len(writers.latencies) == writers.count, "a revision was acknowledged twice"
        with contextlib.ExitStack() as stack:
            assert_nothing_lost(writers, [stack.enter_context(Watcher(each)) for each in cluster.members], cluster)
        assert disks.state()[1] > 0
        assert not [each.name for each in cluster.members if "has lost data" in each.log_text()]


@with_own_mounts
def test_a_backup_and_a_restore_are_on_the_disk_when_their_commands_end(tmp_path):
    with powered(tmp_path) as disks, Server(OURS) as server, Server(OURS, data=disks.folders[0]) as restored:
        backup = restored.data / "backup.db"
        put_many(server.start(), 30)
        assert run("etcdctl", "--endpoints", server.endpoint, "snapshot", "save", backup)[0] == 0
        disks.cut()
        disks.reboot()
        assert backup.exists()
        assert run("etcdutl", "snapshot", "restore", backup, "--data-dir", restored.data / "d")[0] == 0
        disks.cut()
        disks.reboot()
        assert count_keys(restored.start()) == 30


def test_the_check_warns_of_a_remote_file_system():
    """It is here because it needs FUSE too. The mount has the type of a remote one, and no server."""
    mount = 'mount -i -t fuse.sshfs -o fd=3,rootmode=40000,user_id=0,group_id=0 none "$0" 3<>/dev/fuse && exec "$@"'
    with Server(OURS) as server:
        assert "remote file system" not in check(server)[1]
        text = check(server, prefix=["unshare", "--mount", "bash", "-c", mount, server.data])[1]
        assert f"warning: {server.data} is a remote file system (fuse.sshfs)" in text
