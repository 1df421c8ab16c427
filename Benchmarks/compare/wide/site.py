"""The place where a story is played, which measures its steps."""

import contextlib
import dataclasses
import os
import pathlib
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator, Sequence
from typing import Any

from framework.members.servers import Server, cpu_seconds
from run import PeakMemory
from wide.callers import Caller, Fields
from wide.inputs import Inputs

# A bystander would take as much processor time as a series of small calls.
WATCHED_CALLS_MAX = 5


@dataclasses.dataclass
class Cost:
    """Times are in seconds, and the memory is the most bytes that were in use."""

    # The arithmetic or copying on which both kinds spend their time, if there is any.
    floor: str = ""
    # What both kinds have to agree on.
    answer: object = None
    cpu: float = 0
    wall: float = 0
    memory: int = 0
    wait: float = 0


class Bystander:
    def __init__(self) -> None:
        script = pathlib.Path(__file__).with_name("bystander.py")
        self.process = subprocess.Popen(
            [sys.executable, "-P", script], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

    def ask(self, line: str) -> str:
        assert self.process.stdin and self.process.stdout
        print(line, file=self.process.stdin, flush=True)
        return str(self.process.stdout.readline())

    def close(self) -> None:
        self.process.kill()
        self.process.communicate()


def nothing(_: Any) -> None:
    """For a response that is rightly different at the two kinds."""


@dataclasses.dataclass
class Site:
    # The member that gets the calls, and all of its cluster.
    server: Server
    members: list[Server]
    # What is measured goes through `caller`. `direct` speaks gRPC to the member, to prepare it.
    caller: Caller
    direct: Caller
    inputs: Inputs
    bystander: Bystander
    # If there is one, it is measured and the members are not.
    proxy: "subprocess.Popen[bytes] | None" = None
    costs: dict[str, Cost] = dataclasses.field(default_factory=dict)

    def cpu(self) -> float:
        return float(cpu_seconds(self.proxy) if self.proxy else sum(each.cpu_seconds() for each in self.members))

    def memory(self) -> tuple[int]:
        status = pathlib.Path(f"/proc/{(self.proxy or self.server.process).pid}/status").read_text()
        return (int(status.partition("RssAnon:")[2].split()[0]) << 10,)

    def settle(self) -> float:
        """Waits for the work that calls have left behind, and returns the processor time so far."""
        step, used = 0.02, self.cpu()
        for _ in range(250):
            time.sleep(step)
            before, used = used, self.cpu()
            if used - before < step / 10:
                break
        return used

    @contextlib.contextmanager
    def step(self, what: str, floor: str = "", is_watched: bool = True) -> Iterator[Cost]:
        cost = self.costs[what] = Cost(floor)
        is_watched = is_watched and not self.direct.credentials
        if is_watched:
            self.bystander.ask(f"{self.server.endpoint} {self.caller.token}")
        before = self.cpu() if is_watched else self.settle()
        with PeakMemory(self) as peak:
            began = time.monotonic()
            yield cost
            cost.wall = time.monotonic() - began
            cost.wait = float(self.bystander.ask("")) if is_watched else 0
            cost.cpu = self.settle() - before
        cost.memory = peak.peak

    def calls(self, what: str, method: str, requests: Sequence[Fields], floor: str = "",
              answer: Callable[[Any], object] | None = None) -> None:
        """Makes one call after the other. `answer` picks what is compared, if not the whole responses."""
        bodies = [self.caller.encode(method, fields) for fields in requests]
        self.settle()
        with self.step(what, floor, is_watched=len(bodies) <= WATCHED_CALLS_MAX) as cost:
            responses = [self.caller.call(method, body) for body in bodies]
        if answer is not nothing:
            cost.answer = [
                answer(self.caller.decode(method, each)) if answer else self.caller.digest(method, each)
                for each in dict.fromkeys(responses)]

    def program(self, name: str) -> str:
        """The program of that name which lies beside the server."""
        return str(pathlib.Path(self.server.binary).with_name(name))

    def command(self, what: str, *words: object, stdin: bytes = b"", floor: str = "",
                answer: Callable[[bytes], object] = hash) -> None:
        """Measures a program, and not the member that it calls."""
        with tempfile.TemporaryDirectory() as name:
            given, printed, peak = (pathlib.Path(name, each) for each in ("given", "printed", "peak"))
            given.write_bytes(stdin)
            with given.open() as source, printed.open("w") as sink, tempfile.TemporaryFile() as errors:
                began = time.monotonic()
                # A child of this process would begin with its peak of memory.
                process = subprocess.Popen(
                    ["/usr/bin/time", "--format=%M", f"--output={peak}", *map(str, words)],
                    stdin=source, stdout=sink, stderr=errors)
                _, process.returncode, used = os.wait4(process.pid, 0)
                wall = time.monotonic() - began
                errors.seek(0)
                assert process.returncode == 0, (words, errors.read()[-1000:])
            self.costs[what] = Cost(
                floor, answer(printed.read_bytes()), used.ru_utime + used.ru_stime, wall, int(peak.read_text()) << 10)
