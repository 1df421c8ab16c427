"""Clients in Go that call, watch and renew at a steady rate while one member is sick, and what they have seen."""

import collections
import contextlib
import dataclasses
import json
import os
import pathlib
import subprocess
import tempfile
import threading
import typing
from collections.abc import Iterable, Iterator

from framework.members.clusters import Cluster, Member
from framework.members.servers import eventually

STEADY_HABITS = ("session", "history", "write-new", "read-new")


@dataclasses.dataclass
class Record:
    """`kind` is write, read, event, renewal, lost lease or lost watch; or attempt, for a call that has begun.

    Further habits of `GoOrdinary` have further kinds. The times are those of `time.time`. A watch that was lost to a
    compaction has the revision of that compaction.
    """

    kind: str
    ended: float
    began: float = 0
    key: str = ""
    revision: int = 0
    error: str = ""

    @property
    def seconds(self) -> float:
        return self.ended - self.began


def records_in(lines: Iterable[bytes]) -> Iterator[Record]:
    return (Record(**json.loads(line)) for line in lines)


class SteadyClient:
    """What one running `GoOrdinary` has printed so far, by kind."""

    def __init__(self) -> None:
        self.records: dict[str, list[Record]] = collections.defaultdict(list)

    def read(self, lines: typing.IO[bytes]) -> None:
        for record in records_in(lines):
            self.records[record.kind].append(record)

    def calls(self, since: float, until: float) -> list[Record]:
        """The calls that began in that time. It waits until they have ended."""
        def begun(*kinds: str) -> list[Record]:
            return [each for kind in kinds for each in self.records[kind] if since <= each.began < until]

        eventually(lambda: self.records["attempt"][-1].began >= until)
        eventually(lambda: len(begun("write", "read")) == len(begun("attempt")), 60)
        return begun("write", "read")

    def wait_for_more(self, kind: str, count: int) -> None:
        wanted = len(self.records[kind]) + count
        eventually(lambda: len(self.records[kind]) >= wanted)


@contextlib.contextmanager
def steady_client(program: pathlib.Path, members: list[Member], *flags: str) -> Iterator[SteadyClient]:
    """Its watch and its renewals begin on the first of the members."""
    command = [
        program, "-endpoints", ",".join(each.client_url for each in members), *members[0].credentials,
        "-default-backoff", "-keepalive", "-rate=10", *flags, *STEADY_HABITS]
    client = SteadyClient()
    with (tempfile.NamedTemporaryFile() as log,
          subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log) as process):
        reader = threading.Thread(target=client.read, args=[process.stdout])
        reader.start()
        try:
            os.write(process.stdin.fileno(), b"\n")
            eventually(lambda: client.records["write"] or process.poll() is not None)
            assert process.poll() is None, pathlib.Path(log.name).read_text()
            yield client
        finally:
            process.kill()
            reader.join()


class SteadyClients(typing.NamedTuple):
    """Named by the members that they know. The streams of the first two begin on the sick one."""

    of_all: SteadyClient
    of_sick: SteadyClient
    of_sound: SteadyClient


@contextlib.contextmanager
def steady_clients(program: pathlib.Path, cluster: Cluster, sick: Member, *flags: str) -> Iterator[SteadyClients]:
    sound = [each for each in cluster.members if each is not sick]
    with contextlib.ExitStack() as stack:
        yield SteadyClients(*(
            stack.enter_context(steady_client(program, members, f"-name={name}", *flags))
            for name, members in (("all", [sick, *sound]), ("sick", [sick]), ("sound", sound))))
