"""Runs programs that use a client library, and reads what they print."""

import pathlib
import subprocess
from collections.abc import Iterator

import pytest

from framework.commands.tools import PROGRAMS
from framework.members.servers import eventually


class Programs:
    """Processes that append their lines to one file. Their work lasts for as long as the file `hold` exists."""

    def __init__(self, folder: pathlib.Path) -> None:
        self.folder, self.hold, self.output = folder, folder / "hold", folder / "output"
        self.processes: list[subprocess.Popen] = []
        self.output.touch()

    def start(self, program: str, *arguments: str) -> subprocess.Popen:
        # Each line is written at once and in one piece, so the file has the order in which things happened.
        command = ["stdbuf", "--output=L", str(PROGRAMS / program), *arguments]
        with self.output.open("a") as output:
            self.processes.append(subprocess.Popen(command, stdout=output, cwd=self.folder))
        return self.processes[-1]

    def lines(self) -> list[str]:
        return self.output.read_text().split("\n")[:-1]

    def expect(self, *lines: str) -> None:
        """Waits until these are the last lines."""
        eventually(lambda: tuple(self.lines()[-len(lines):]) == lines)


@pytest.fixture
def programs(tmp_path: pathlib.Path) -> Iterator[Programs]:
    started = Programs(tmp_path)
    yield started
    for process in started.processes:
        process.kill()
        process.wait()
    print(*started.lines()[-60:], sep="\n")
