"""docs/tour.md, typed line by line into one shell. Only the ports are others."""

import contextlib
import os
import re
import signal
import subprocess
import urllib.request

from framework.commands.tools import PROGRAMS
from framework.members.companions import assert_no_crash
from framework.members.servers import REPOSITORY, eventually, free_ports

# A reader gets to these only after a while, and may type them again.
REPEATABLE = ("cat ", "tail ", "etcdctl doctor", "etcdctl endpoint health", "etcdctl get")


def steps(page):
    """Each command with the output that the page shows."""
    for block in re.findall(r"^```console\n(.*?)^```", page, re.MULTILINE | re.DOTALL):
        for step in re.split(r"^\$ ", block, flags=re.MULTILINE)[1:]:
            yield re.fullmatch(r"(.*\n(?:  .*\n)*)((?:.*\n)*)", step).groups()


def test_the_tour_prints_what_the_page_shows(tmp_path):
    client, peer = free_ports(2)
    page = (REPOSITORY / "docs/tour.md").read_text().replace(":2379", f":{client}").replace(":2380", f":{peer}")
    shell = subprocess.Popen(
        ["bash"], stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True, bufsize=1,
        env={"PATH": f"{PROGRAMS}:{os.environ['PATH']}", "TMPDIR": str(tmp_path)}, start_new_session=True)

    def typed(command):
        shell.stdin.write(f"{{ {command}\n}} </dev/null 2>&1; echo END\n")
        return "".join(iter(shell.stdout.readline, "END\n"))

    def shows(command, expected):
        print(f"$ {command}{(printed := typed(command))}")
        return re.fullmatch(re.escape(expected).replace("…", ".+"), re.sub(r"^bash: .* Killed.*\n", "", printed))

    try:
        for command, expected in steps(page):
            if command.startswith("kill $(jobs"):
                logs = list(tmp_path.glob("*/etcd?.log"))
                assert len(logs) == 3
                assert_no_crash(logs)
                with urllib.request.urlopen(typed("cat ui.txt").strip()) as console:
                    assert b"<html" in console.read()
            if command.startswith(REPEATABLE):
                eventually(lambda step=(command, expected): shows(*step), 60)
            else:
                assert shows(command, expected)
            if command.startswith("kill -9"):
                eventually(lambda: typed("etcdctl endpoint health --command-timeout=1s").count(" is healthy") == 2, 60)
        typed("wait")
    finally:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(shell.pid, signal.SIGKILL)
        shell.wait()
