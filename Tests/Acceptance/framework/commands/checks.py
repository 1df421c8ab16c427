"""Runs `etcd --check`, and sees that a refusal changes no file."""

import os
import re
import subprocess

from framework.members.servers import OURS, eventually


def check(server, *flags, prefix=(), environment=None):
    """The lines under each point that is wrong, and the whole output."""
    done = subprocess.run([*prefix, OURS, "--check", *(server.command()[1:] if server else []), *map(str, flags)],
                          env={"PATH": os.environ["PATH"], **(environment or {})}, capture_output=True, text=True,
                          timeout=60, check=False)
    wrong = dict(re.findall(r"^(\w[\w ]*): wrong\n((?:  .*\n)+)", done.stdout, re.MULTILINE))
    assert (done.returncode, done.stderr) == (1 if wrong else 0, ""), done.stdout
    return wrong, done.stdout


def wait_for_stored_version(member):
    """A new cluster of etcd serves before its version is in the database."""
    eventually(lambda: "of etcd, in a cluster of version" in check(member)[1])


def files(folder):
    """Every name below a folder, with its size and the time of its last change."""
    return {each: (each.stat().st_size, each.stat().st_ctime_ns) for each in [folder, *folder.rglob("*")]}


def as_ours(member, *flags):
    member.binary, member.flags = OURS, [*member.flags, *flags]
    return member


def assert_refused_untouched(member, flags, reason):
    before, original = files(member.data / "d"), (member.binary, member.flags)
    assert as_ours(member, *flags).start(wait=False).process.wait(timeout=30) == 1
    assert reason in member.log_text().splitlines()[-1]
    assert files(member.data / "d") == before
    member.binary, member.flags = original
