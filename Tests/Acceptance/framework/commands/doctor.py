"""What `etcdctl doctor` finds and advises."""

import json
import subprocess

from framework.commands.tools import PROGRAMS
from framework.members.servers import eventually


def findings(endpoints, *flags, by_variable=False):
    given = [] if by_variable else [f"--endpoints={endpoints}"]
    done = subprocess.run(
        [PROGRAMS / "etcdctl", "doctor", "-w", "json", *given, *flags], capture_output=True, text=True, timeout=120,
        env={"ETCDCTL_ENDPOINTS": endpoints} if by_variable else {}, check=False)
    return json.loads(done.stdout).get("findings", [])


def advice(cluster, text, *flags, **options):
    """The command of the first finding with that text. It names the cluster unless a variable does."""
    command = eventually(
        lambda: [each["next"] for each in findings(cluster.endpoints, *flags, **options) if text in each["text"]])[0]
    assert "etcdctl" not in command or "--endpoints=" in command or options
    return command
