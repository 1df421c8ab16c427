"""A member whose volume can be lost or rolled back, and the copy of its archive by a real rclone."""

import contextlib
import json
import os
import re
import shutil
import signal
import subprocess
import time

import pytest

from framework.backup.archives import hash_of, put, wait_until_archived
from framework.clients.rpc import Client
from framework.commands.tools import PROGRAMS, run
from framework.deployment.shipped import running
from framework.members.servers import OURS, Server, eventually

# Debian's release writes a file in place, and so leaves a stump. Later ones write `.partial` files.
RCLONES = {"debian": "/usr/bin/rclone", "newest": shutil.which("rclone")}

SETTINGS = """
[plain]
type = alias
remote = {store}

[encrypted]
type = crypt
remote = {store}
password = {password}
"""

# Stands before rclone in PATH. Files in the site's folder make it refuse deletes as a bucket with an object lock does,
# hold the transfers that have a certain path, and fail to read the last of the files that are asked for.
WRAPPER = """#!/bin/sh
if [ -e {site}/refusal ]; then case $1 in delete*|sync|purge|move*) echo AccessDenied >&2; exit 1;; esac; fi
while [ $1 = copy ] && echo "$*" | grep -qFf {site}/holding 2>/dev/null; do echo $$ >{site}/held; sleep 0.1; done
if [ $1 = cat ] && [ -e {site}/bad-reads ]; then sort | sed '$d' | {rclone} "$@"; exit 1; fi
exec {rclone} "$@"
"""


def write(server, count, size=10):
    """Puts keys, each into another file of the archive. Returns the last revision and its hash."""
    client = Client(server.endpoint)
    for _ in range(count):
        wait_until_archived(server, revision := put(client, b"key", os.urandom(size)))
    return revision, hash_of(client)


def clear_settings(folder, monkeypatch):
    for name in [each for each in os.environ if each.startswith(("AWS_", "RCLONE_"))]:
        monkeypatch.delenv(name)
    (folder / "rclone.conf").touch()
    monkeypatch.setenv("RCLONE_CONFIG", str(folder / "rclone.conf"))


class Site:
    """`volume` has the member's data and archive, and `store` the copy."""

    def __init__(self, folder, monkeypatch, rclone, remote, *flags):
        if not RCLONES[rclone]:
            pytest.skip("there is no rclone")
        self.folder, self.remote = folder, remote + ":"
        self.volume, self.store, self.refusal = folder / "volume", folder / "store", folder / "refusal"
        self.rclone, self.flags = RCLONES[rclone], flags
        self.archive = self.volume / "archive"
        clear_settings(folder, monkeypatch)
        password = subprocess.check_output([RCLONES[rclone], "obscure", "secret"], text=True).strip()
        (folder / "rclone.conf").write_text(SETTINGS.format(store=self.store, password=password))
        for each in (self.volume, folder / "bin"):
            each.mkdir()
        (folder / "bin/rclone").write_text(WRAPPER.format(site=folder, rclone=RCLONES[rclone]))
        (folder / "bin/rclone").chmod(0o755)
        monkeypatch.setenv("PATH", f"{folder}/bin:{os.environ['PATH']}")
        self.server = Server(OURS, f"--archive-dir={self.archive}", *flags, data=self.volume)

    def __enter__(self):
        self.server.start()
        return self

    def __exit__(self, *_):
        self.server.remove()

    def round(self, *flags, archive=None):
        """The exit status of one round, and what it has said."""
        return run("etcdutl", "archive", "copy", *flags, archive or self.archive, self.remote)[::2]

    def copy(self, *flags):
        """Makes a round that succeeds, and returns its warnings."""
        status, errors = self.round(*flags)
        assert status == 0, errors
        return errors

    def operate(self, *words):
        """Runs rclone as an operator, whom the store refuses nothing."""
        return subprocess.check_output([self.rclone, *words], text=True)

    def receipts(self):
        """Their paths, with the times up to which they hold."""
        paths = self.operate("lsf", "--recursive", "--files-only", self.remote).split()
        return {each: int(until) for each in paths if "/safe-" in each and (until := each.split("-")[-1]).isdigit()}

    def let_receipts_lapse(self):
        """Leaves the store as 1000 seconds without a round would."""
        for path, until in self.receipts().items():
            if until > time.time():
                self.operate("moveto", self.remote + path, f"{self.remote}{path.rpartition('-')[0]}-{until - 1000}")

    @contextlib.contextmanager
    def fault(self, name, text=""):
        """Turns on one of the faults of WRAPPER."""
        (self.folder / "held").unlink(missing_ok=True)
        (self.folder / name).write_text(text)
        try:
            yield
        finally:
            (self.folder / name).unlink()

    @contextlib.contextmanager
    def slow_round(self):
        """Has an upload under way that has outlasted all receipts from before it."""
        self.let_receipts_lapse()
        write(self.server, 1)
        command = [PROGRAMS / "etcdutl", "archive", "copy", "--every=4s", self.archive, self.remote]
        with self.fault("holding", str(self.archive)), running(command, self.folder / "log"):
            eventually((self.folder / "held").exists, 120)
            eventually(lambda: max(self.receipts().values()) > time.time() + 8, 60)
            yield

    def restored_server(self, volume):
        """A member with another address, and so of a cluster with another id. It is not started."""
        shutil.rmtree(volume, ignore_errors=True)
        volume.mkdir()
        server = Server(OURS, f"--archive-dir={volume}/archive", *self.flags, data=volume)
        peer = f"http://127.0.0.1:{server.peer_port}"
        status, _, errors = run(
            "etcdutl", "snapshot", "restore", self.fetch(), "--name=m1", f"--data-dir={volume}/d",
            f"--initial-cluster=m1={peer}", f"--initial-advertise-peer-urls={peer}")
        assert status == 0, errors
        return server

    def restore_elsewhere(self):
        self.server.kill()
        self.server = self.restored_server(self.volume).start()
        self.let_receipts_lapse()

    def rehearse(self):
        """Restores the copy beside the member, and returns the archive of that cluster."""
        with self.restored_server(self.folder / "rehearsal") as server:
            write(server.start(), 1)
            server.stop()
            shutil.rmtree(self.folder / "rehearsed", ignore_errors=True)
            return shutil.copytree(server.data / "archive", self.folder / "rehearsed")

    def move_out(self, complaint):
        """Follows the advice of a round that has found other histories."""
        assert "the newest revision is ambiguous" in complaint
        for folder in set(re.findall(r"^  (\S+), up to revision", complaint, re.MULTILINE)):
            self.operate("purge", folder)
            if f"copied into {folder}" not in complaint:
                shutil.rmtree(self.archive / folder.removeprefix(self.remote), ignore_errors=True)

    def stored(self):
        return {each: each.stat().st_size for each in self.store.rglob("*") if each.is_file()}

    def kill_a_round(self):
        """Writes a large value, and kills the round in the middle of an upload, as a reboot does."""
        write(self.server, 1, size=300_000)
        before = self.stored()
        slow = os.environ | {"RCLONE_BWLIMIT": "100k", "RCLONE_BUFFER_SIZE": "0", "RCLONE_LOCAL_NO_CLONE": "true",
                             "RCLONE_DISABLE": "copy", "RCLONE_LOCAL_NO_PREALLOCATE": "true"}
        command = [PROGRAMS / "etcdutl", "archive", "copy", self.archive, self.remote]
        with subprocess.Popen(command, env=slow, start_new_session=True) as copier:
            eventually(lambda: copier.poll() is not None or self.grows_beyond(before), 120)
            if copier.poll() is None:
                os.killpg(copier.pid, signal.SIGKILL)

    def grows_beyond(self, before):
        try:
            return any(size > 30_000 and size != before.get(each) for each, size in self.stored().items())
        except FileNotFoundError:
            return False

    def snapshot_volume(self):
        self.server.stop()
        shutil.rmtree(self.folder / "snapshot", ignore_errors=True)
        shutil.copytree(self.volume, self.folder / "snapshot")
        self.server.start()

    def replace_volume(self, by_snapshot):
        self.server.kill()
        shutil.rmtree(self.volume)
        if by_snapshot:
            shutil.copytree(self.folder / "snapshot", self.volume)
        else:
            self.volume.mkdir()
        self.server.start()

    def fetch(self):
        fetched = self.folder / "fetched"
        shutil.rmtree(fetched, ignore_errors=True)
        status, _, errors = run("etcdutl", "archive", "fetch", self.remote, fetched)
        assert status == 0, errors
        return fetched


def folders(archive):
    """The folders from which something can be restored."""
    status = json.loads(run("etcdutl", "snapshot", "status", archive, "-w", "json")[1])
    return [each["folder"] for each in status["spans"]]
