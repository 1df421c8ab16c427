"""Plays a story on both clusters at the same time, so that a busy machine hits them alike."""

import contextlib
import dataclasses
import os
import pathlib
import pickle
import shutil
import subprocess
import sys
import tempfile

from framework.members.servers import OURS, REAL
from twins.faults import faults
from twins.judging import differences, floods
from twins.outcome import Outcome
from twins.story import Story

# When the first process of these namespaces ends, all others do.
UNSHARE = ["unshare", "--net", "--mount", "--pid", "--mount-proc", "--kill-child"]


class Unplayable(Exception):
    """A member of etcd in our cluster has kept the story from coming to its end, so there is nothing to judge."""


@dataclasses.dataclass
class Report:
    # Any of these fails the story.
    faults: list[str]
    # The differences in timing, or why there are none to tell.
    remarks: list[str]
    # Where the logs are, and what the story was.
    ending: str

    @property
    def verdict(self) -> str:
        return "fails" if self.faults else "passes with remarks" if self.remarks else "passes"

    def __str__(self) -> str:
        lines = [*(f"fault: {each}" for each in self.faults), *(f"remark: {each}" for each in self.remarks)]
        return "\n".join([*lines, self.ending]) if lines else ""


class Side:
    """A running side.py."""

    def __init__(self, story: Story, binary: str, program: pathlib.Path, folder: pathlib.Path) -> None:
        self.folder, self.log = folder, folder / "side.log"
        folder.mkdir(parents=True)
        (folder / "story").write_bytes(pickle.dumps(story))
        environment = {**os.environ, "PYTHONPATH": str(pathlib.Path(__file__).parents[1]), "TMPDIR": str(folder)}
        with self.log.open("w") as log:
            self.process = subprocess.Popen(
                [*UNSHARE, sys.executable, "-m", "twins.side", os.path.abspath(binary), program, folder],
                stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, bufsize=0, cwd=folder, env=environment)

    def wait_until_ready(self) -> None:
        self.process.stdout.readline()

    def begin(self) -> None:
        with contextlib.suppress(BrokenPipeError):
            self.process.stdin.write(b"\n")

    def outcome(self) -> Outcome:
        """Waits for the end."""
        self.process.communicate()
        if (self.folder / "outcome").exists():
            return pickle.loads((self.folder / "outcome").read_bytes())
        return Outcome(0, 0, [], failure=f"status {self.process.returncode}\n{self.log.read_text()[-2000:]}")


def play_once(story: Story, program: pathlib.Path, folder: pathlib.Path) -> tuple[Outcome, Outcome]:
    """Returns our outcome and etcd's."""
    sides = Side(story, OURS, program, folder / "ours"), Side(story, REAL, program, folder / "etcd")
    for each in sides:
        each.wait_until_ready()
    for each in sides:
        each.begin()
    ours, etcds = (each.outcome() for each in sides)
    return ours, etcds


def report_of(story: Story, program: pathlib.Path) -> Report:
    """Plays the story once. `program` is GoOrdinary.

    The logs and the records of the clients are kept if there is anything to report.
    """
    folder = pathlib.Path(tempfile.mkdtemp(prefix="etcd-twins-"))
    ours, etcds = play_once(story, program, folder)
    report = Report(faults(story, ours), [], f"The logs are in {folder}. The story:\n{story}")
    if ours.failure:
        if not report.faults:
            raise Unplayable(f"{ours.failure}The logs are in {folder}.")
    elif etcds.failure:
        report.remarks.append(f"etcd's cluster has not come to the end, so nothing is compared: {etcds.failure}")
    else:
        report.faults += map(str, floods(story, ours, etcds))
        report.remarks += map(str, differences(story, ours, etcds))
    if report.verdict == "passes":
        shutil.rmtree(folder)
    return report
