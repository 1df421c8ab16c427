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
from twins.faults import faults
from twins.judging import lasting_differences
from twins.outcome import Outcome
from twins.story import Story

# When the first process of these namespaces ends, all others do.
UNSHARE = ["unshare", "--net", "--mount", "--pid", "--mount-proc", "--kill-child"]
# A difference in timing has to show in so many plays if chance can make it, and otherwise in two. Of two plays on etcd
# alone, one is worse than the other in a fifth of the stories: another member has won an election, or TCP has paused.
PLAYS_MAX = 4


class Unplayable(Exception):
    """etcd has kept the story from coming to its end, so there is nothing to compare with."""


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


def report_of(story: Story, program: pathlib.Path, plays_max: int = PLAYS_MAX) -> str:
    """Tells the faults of any play, or the differences in timing that show in every play. `program` is GoOrdinary.

    It is empty if there are none. The logs and the records of the clients are kept if any play has had a difference.
    """
    folder = pathlib.Path(tempfile.mkdtemp(prefix="etcd-twins-"))
    plays, failures, found = [], 0, []
    while len(plays) < plays_max:
        logs = folder / f"play-{len(plays) + failures + 1}"
        ours, etcds = play_once(story, program, logs)
        if certain := faults(story, ours):
            return "\n".join([*certain, f"The logs are in {logs}. The story:", str(story)])
        if failure := etcds.failure or ours.failure:
            if (failures := failures + 1) == 2:
                raise Unplayable(f"{failure}The logs are in {folder}.")
            continue
        plays.append((ours, etcds))
        doubts, found = found, lasting_differences(story, plays)
        if not found:
            if doubts:
                print(*doubts, f"Play {len(plays)} has not confirmed that. The logs are in {folder}.", sep="\n")
            else:
                shutil.rmtree(folder)
            return ""
        if len(plays) >= 2 and not all(each.may_be_chance for each in found):
            break
    ending = f"That was so in {len(plays)} plays, whose logs are in {folder}. The story:"
    return "\n".join([*map(str, found), ending, str(story)])
