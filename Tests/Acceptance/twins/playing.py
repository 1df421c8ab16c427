"""Plays a story on both clusters at the same time, so that a busy machine hits them alike."""

import contextlib
import os
import pathlib
import pickle
import shutil
import subprocess
import sys
import tempfile

from framework.members.servers import OURS, REAL
from twins.judging import Difference, differences
from twins.outcome import Outcome
from twins.story import Story

# When the first process of these namespaces ends, all others do.
UNSHARE = ["unshare", "--net", "--mount", "--pid", "--mount-proc", "--kill-child"]


class Unplayable(Exception):
    """The story has not come to its end on etcd's cluster, so there is nothing to compare with."""


class Side:
    """A running side.py."""

    def __init__(self, story: Story, binary: str, program: pathlib.Path, folder: pathlib.Path) -> None:
        self.folder = folder
        folder.mkdir(parents=True)
        (folder / "story").write_bytes(pickle.dumps(story))
        environment = {**os.environ, "PYTHONPATH": str(pathlib.Path(__file__).parents[1]), "TMPDIR": str(folder)}
        with (folder / "side.log").open("w") as log:
            self.process = subprocess.Popen(
                [*UNSHARE, sys.executable, "-m", "twins.side", os.path.abspath(binary), program, folder],
                stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, bufsize=0, cwd=folder, env=environment)

    def wait_until_ready(self) -> None:
        self.process.stdout.readline()

    def begin(self) -> None:
        with contextlib.suppress(BrokenPipeError):
            self.process.stdin.write(b"\n")

    def outcome(self) -> Outcome | None:
        """Waits for the end. There is no outcome if the side has failed."""
        self.process.communicate()
        path = self.folder / "outcome"
        return pickle.loads(path.read_bytes()) if path.exists() else None

    def failure(self) -> str:
        return (self.folder / "side.log").read_text()[-2000:]


def play_once(story: Story, program: pathlib.Path, folder: pathlib.Path) -> list[Difference]:
    sides = Side(story, OURS, program, folder / "ours"), Side(story, REAL, program, folder / "etcd")
    for each in sides:
        each.wait_until_ready()
    for each in sides:
        each.begin()
    ours, etcds = (each.outcome() for each in sides)
    if etcds is None:
        raise Unplayable(sides[1].failure())
    if ours is None:
        return [Difference("the story", "does not come to its end", sides[0].failure())]
    return differences(story, ours, etcds)


def report_of(story: Story, program: pathlib.Path, times: int = 2) -> str:
    """Tells the differences that show so many times in a row, and is empty if there are none.

    `program` is GoOrdinary. The logs and the records of the clients are kept if there is something to report.
    """
    folder = pathlib.Path(tempfile.mkdtemp(prefix="etcd-twins-"))
    lasting: list[Difference] | None = None
    plays, failures = 0, 0
    while plays < times and lasting != []:
        try:
            found = play_once(story, program, folder / f"play-{plays + failures + 1}")
        except Unplayable:
            failures += 1
            if failures == times:
                raise
            continue
        lasting, plays = [each for each in found if lasting is None or each in lasting], plays + 1
    if not lasting:
        shutil.rmtree(folder)
        return ""
    return "\n".join([*map(str, lasting), f"The logs are in {folder}. The story:", str(story)])
