"""Ways to harm a member's WAL, and the commands that its refused start suggests."""

import json
import os
import re
import shutil
import subprocess

from framework.commands.tools import PROGRAMS
from framework.faults.damage import flip, last_record_end, refused, segments
from framework.members.servers import eventually

KEYS = 30
NO_HEALING = "--self-healing=false"


def refusal(server):
    """The last line of the log of a start that must be refused."""
    refused(server)
    return json.loads(server.log_text().splitlines()[-1])["msg"]


def commands(text):
    return re.findall(r"`(.*?)`", text, re.DOTALL)


def shell(*lines):
    """Runs the lines with our tools, again while the cluster is not ready for the change. Returns their output."""
    def attempt():
        done = subprocess.run(
            ["bash", "-ec", "\n".join(lines)], capture_output=True, text=True, timeout=60, check=False,
            env={"PATH": f"{PROGRAMS}:{os.environ['PATH']}"})
        assert done.returncode == 0 or "unhealthy cluster" in done.stderr, done.stdout + done.stderr
        return done.returncode == 0 and [done.stdout]

    return eventually(attempt)[0]


def cut_log(server):
    os.truncate(segments(server)[0], last_record_end(segments(server)[0]) // 2)


def delete_log(server):
    shutil.rmtree(server.data / "d/member/wal")


def damage_log(server):
    flip(segments(server)[0], segments(server)[0].read_bytes().index(b"key000010"))


def has_keys(member):
    return member.etcdctl("get", "key", "--prefix", "--keys-only", "--consistency=s")[1].count("key") == KEYS
