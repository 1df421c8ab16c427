"""What the tests before a release share: the files of tools/package, the manual's commands, and other programs."""

import contextlib
import os
import pathlib
import re
import subprocess
import textwrap

from framework.members.servers import REPOSITORY

PACKAGE = REPOSITORY / ".build/package"
# kubeadm, kubectl, the control plane and Compose, where tools/test puts them.
KUBERNETES = pathlib.Path(os.environ.get("KUBERNETES", REPOSITORY / ".build-kubernetes/bin"))


def shipped(pattern):
    (found,) = PACKAGE.glob(pattern)
    return found


def examples(page, heading):
    """The indented blocks under a heading of a page in docs/operating."""
    text = (REPOSITORY / f"docs/operating/{page}.md").read_text()
    section = re.search(rf"^##+ {re.escape(heading)}\n(.*?)(?=^##|\Z)", text, re.MULTILINE | re.DOTALL)[1]
    return [textwrap.dedent(each) for each in re.findall(r"(?<=\n\n)(?: {4}.*\n)+", "\n" + section)]


def shell(commands, *prefix, **options):
    """What bash prints for commands, all of which must succeed."""
    done = subprocess.run(
        [*prefix, "bash", "-euo", "pipefail", "-c", commands], stdin=subprocess.DEVNULL, capture_output=True, text=True,
        timeout=900, check=False, **options)
    assert done.returncode == 0, f"{commands}\n{done.stdout[-2000:]}{done.stderr[-2000:]}"
    return done.stdout


def succeeds(commands, *prefix):
    return subprocess.run([*prefix, "bash", "-ec", commands], capture_output=True, check=False).returncode == 0


@contextlib.contextmanager
def running(command, log, **options):
    """A process that runs beside the block, and writes into the file `log`."""
    with log.open("a") as file:
        process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=file, stderr=file, **options)
    try:
        yield process
    finally:
        process.terminate()
        with contextlib.suppress(subprocess.TimeoutExpired):
            process.wait(30)
        process.kill()
        process.wait()
