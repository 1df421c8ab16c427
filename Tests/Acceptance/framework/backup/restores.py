"""Backups and restores of single members of a cluster."""

import shutil
import subprocess

from framework.commands.tools import PROGRAMS

MISMATCH = "cluster history mismatch"
BUMP = ["--bump-revision=1000000000", "--mark-compacted"]


def restore(member, backup, *flags, etcdutl=f"{PROGRAMS}/etcdutl", folder="d"):
    shutil.rmtree(member.data / folder, ignore_errors=True)
    subprocess.run(
        [etcdutl, "snapshot", "restore", backup, "--data-dir", member.data / folder, "--name", member.name,
         "--initial-cluster", member.cluster.initial, "--initial-cluster-token", member.cluster.token,
         "--initial-advertise-peer-urls", member.peer_url, *flags], check=True, capture_output=True)


def save(member, path):
    assert member.etcdctl("snapshot", "save", str(path))[0] == 0
    return path
