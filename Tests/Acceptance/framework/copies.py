"""A member whose volume can be lost or rolled back, and the copy of its archive by a real rclone."""

import json
import os
import shutil
import signal
import subprocess

import pytest

from framework.archives import hash_of, put, wait_until_archived
from framework.rpc import Client
from framework.servers import OURS, Server, eventually
from framework.tools import PROGRAMS, run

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

# Stands before rclone in PATH, and refuses deletes as a bucket with an object lock does.
WRAPPER = """#!/bin/sh
if [ -e {refusal} ]; then case $1 in delete*|sync|purge|move*) echo AccessDenied >&2; exit 1;; esac; fi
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
        self.archive = self.volume / "archive"
        clear_settings(folder, monkeypatch)
        password = subprocess.check_output([RCLONES[rclone], "obscure", "secret"], text=True).strip()
        (folder / "rclone.conf").write_text(SETTINGS.format(store=self.store, password=password))
        for each in (self.volume, folder / "bin"):
            each.mkdir()
        (folder / "bin/rclone").write_text(WRAPPER.format(refusal=self.refusal, rclone=RCLONES[rclone]))
        (folder / "bin/rclone").chmod(0o755)
        monkeypatch.setenv("PATH", f"{folder}/bin:{os.environ['PATH']}")
        self.server = Server(OURS, f"--archive-dir={self.archive}", *flags, data=self.volume)

    def __enter__(self):
        self.server.start()
        return self

    def __exit__(self, *_):
        self.server.remove()

    def copy(self, *flags):
        """Makes a round that succeeds, and returns its warnings."""
        status, _, errors = run("etcdutl", "archive", "copy", *flags, self.archive, self.remote)
        assert status == 0, errors
        return errors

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
