"""Makes the incidents of a story happen. Each kind is a method of `Incidents` with its name.

Only our members get damage, because etcd does not repair itself: it serves a damaged value, and does not start from a
damaged WAL. A member of etcd gets the cheapest repair by an operator instead. It is killed, and then started with sound
files if the database is hit, or replaced if the WAL is. Where our member may have nothing to repair a flipped bit
from, and so either starts again or refuses that value, etcd starts again with the same bit.
"""

import concurrent.futures
import contextlib
import math
import os
import pathlib
import shutil
import signal
import subprocess
import time
from collections.abc import Callable, Iterator

from framework.faults.damage import flip, last_record_end
from framework.faults.healing import flip_all
from framework.host.cloud_volumes import delayed
from framework.host.page_cache import database, unmap_database
from framework.members.clusters import Member, NamespaceCluster
from framework.members.servers import REAL, eventually
from twins.clusters import LOGIN, OLD_KEY_COUNT, OLD_VALUE_SIZE, beginning_of_value
from twins.story import Incident, Story

# etcd stays in the quorum for some 8 s while it stops. Its absence would then not meet the same incidents as ours.
GRACE_SECONDS = 1
# Before its members have been connected for so long, etcd refuses a new voter, and ours takes it as a learner.
SETTLING_SECONDS = 5.5
# The next incident has to meet a member that serves, on both sides. Without a majority it waits only so long.
READY, START_SECONDS = "ready to serve client requests", 3
DONE_BEFORE = ("etcdserver: member not found", "etcdserver: Peer URLs already exists")


def sleep_until(moment: float) -> None:
    time.sleep(max(0, moment - time.time()))


class Incidents:
    def __init__(self, story: Story, cluster: NamespaceCluster) -> None:
        self.story, self.cluster = story, cluster
        self.settled = time.time() + SETTLING_SECONDS
        self.ids = {member: f"{member.status().header.member_id:x}" for member in cluster.members}
        # The members that were found to have ended by themselves, with the ends of their logs.
        self.deaths: dict[int, str] = {}

    @contextlib.contextmanager
    def happening(self, began: float) -> Iterator[None]:
        """The story goes on beside the block, whose end waits for it."""
        def happen(incident: Incident, member: Member, earlier: list[concurrent.futures.Future]) -> None:
            concurrent.futures.wait(earlier)
            sleep_until(began + incident.at)
            getattr(self, incident.kind)(member, incident)

        planned: dict[concurrent.futures.Future, Incident] = {}
        with concurrent.futures.ThreadPoolExecutor(sum(len(each.members) for each in self.story.incidents) + 1) as pool:
            for incident in self.story.incidents:
                # A restart may take longer than planned. What was meant to follow it does not begin before its end.
                earlier = [future for future, each in planned.items() if each.end < incident.at]
                for number in incident.members:
                    planned[pool.submit(happen, incident, self.cluster.members[number - 1], earlier)] = incident
            yield
        for future in planned:
            future.result()

    def note_death(self, member: Member, expected: tuple[int, ...] = ()) -> None:
        if not member.is_running and member.process.returncode not in expected:
            detail = f"status {member.process.returncode} after {member.log_text()[-600:]!r}"
            self.deaths.setdefault(self.cluster.members.index(member) + 1, detail)

    def operate(self, member: Member, *words: str) -> bool:
        """Returns whether a command of etcdctl at that member has succeeded, now or in an attempt that timed out."""
        with contextlib.suppress(subprocess.TimeoutExpired):
            status, _, error = member.etcdctl(*[LOGIN] * self.story.setup.has_users, *words)
            return status == 0 or any(each in error for each in DONE_BEFORE)
        return False

    def kill(self, member: Member, incident: Incident) -> None:
        with self.down(member, signal.SIGKILL, incident.seconds):
            pass

    def restart(self, member: Member, incident: Incident) -> None:
        with self.down(member, signal.SIGTERM, incident.seconds):
            pass

    def replace(self, member: Member, incident: Incident) -> None:
        """The member dies and loses its volumes. A new one takes its name and its addresses."""
        def insist(*words: str) -> None:
            eventually(lambda: self.operate(asked, *words) or time.sleep(0.5))

        asked = next(each for each in self.cluster.members if each is not member)
        with self.down(member, signal.SIGKILL, incident.seconds):
            for volume in set(member.volumes.values()):
                shutil.rmtree(volume / member.name)
            insist("member", "remove", self.ids[member])
            sleep_until(self.settled)
            insist("member", "add", member.name, f"--peer-urls={member.peer_url}")
            member.state = "existing"

    def flip_value(self, member: Member, incident: Incident) -> None:
        """A bit flips in the value of the old key `amount`, which is then read at the running member."""
        number = int(incident.amount)
        if member.binary != REAL or self.story.setup.may_keep_damage:
            flip_all(database(member), beginning_of_value(number))
        if member.binary == REAL:
            return self.kill(member, incident)
        with self.starting(member):
            self.operate(member, "get", f"old/{number}", "--consistency=s", "--command-timeout=1s")

    def lose_database(self, member: Member, incident: Incident) -> None:
        with self.down(member, signal.SIGKILL, incident.seconds):
            if member.binary != REAL:
                database(member).unlink()

    def flip_wal(self, member: Member, incident: Incident) -> None:
        """A bit flips behind the share `amount` of the records of the last segment."""
        self.damage_wal(member, incident, flip)

    def cut_wal(self, member: Member, incident: Incident) -> None:
        """The last segment keeps the share `amount` of its records."""
        self.damage_wal(member, incident, os.truncate)

    def lose_wal(self, member: Member, incident: Incident) -> None:
        self.damage_wal(member, incident, lambda segment, _: shutil.rmtree(segment.parent))

    def damage_wal(self, member: Member, incident: Incident, harm: Callable[[pathlib.Path, int], None]) -> None:
        if member.binary == REAL:
            return self.replace(member, incident)
        with self.down(member, signal.SIGKILL, incident.seconds):
            segment = max((member.volumes["wal"] / member.name).rglob("*.wal"))
            harm(segment, int(last_record_end(segment) * (incident.amount or 0)))

    @contextlib.contextmanager
    def down(self, member: Member, how: signal.Signals, seconds: float) -> Iterator[None]:
        self.note_death(member)
        try:
            member.stop(how, GRACE_SECONDS)
        except subprocess.TimeoutExpired:
            member.kill()
        self.note_death(member, expected=(0, -signal.SIGTERM, -signal.SIGKILL))
        back = time.time() + seconds
        yield
        sleep_until(back)
        with self.starting(member):
            member.start(wait=False)

    @contextlib.contextmanager
    def starting(self, member: Member) -> Iterator[None]:
        starts, latest = member.log_text().count(READY), time.time() + START_SECONDS
        yield
        eventually(lambda: member.log_text().count(READY) > starts or time.time() > latest)

    def freeze(self, member: Member, incident: Incident) -> None:
        member.process.send_signal(signal.SIGSTOP)
        time.sleep(incident.seconds)
        member.process.send_signal(signal.SIGCONT)

    def cut(self, member: Member, incident: Incident) -> None:
        """The member loses all others, and keeps its clients."""
        self.cluster.cut_from_peers(member)
        time.sleep(incident.seconds)
        self.cluster.heal()

    def isolate(self, member: Member, incident: Incident) -> None:
        """The member loses its clients too."""
        self.cluster.isolate(member)
        time.sleep(incident.seconds)
        self.cluster.heal()

    def slow(self, member: Member, incident: Incident) -> None:
        """Each request to the volume takes `amount` seconds longer."""
        with delayed(member.volumes[incident.volume], incident.amount):
            time.sleep(incident.seconds)

    def thin(self, member: Member, incident: Incident) -> None:
        """The volume has `amount` MiB a second."""
        with delayed(member.volumes[incident.volume], 0, mebibytes=incident.amount):
            time.sleep(incident.seconds)

    def hang(self, member: Member, incident: Incident) -> None:
        with delayed(member.volumes[incident.volume], math.inf):
            time.sleep(incident.seconds)

    def shrink(self, member: Member, incident: Incident) -> None:
        """A neighbour takes all but `amount` MiB of the volume."""
        volume = member.volumes[incident.volume]
        with (volume / "neighbour").open("wb") as file:
            os.posix_fallocate(file.fileno(), 0, max(1, shutil.disk_usage(volume).free - int(incident.amount * 2**20)))
        time.sleep(incident.seconds)
        (volume / "neighbour").unlink()

    def evict(self, member: Member, _: Incident) -> None:
        """The kernel evicts the pages of most old keys. It does not wait for the volume."""
        # Compression saves a third of their bytes.
        size = OLD_KEY_COUNT * OLD_VALUE_SIZE // 3 * (3 if member.binary == REAL else 2)
        # A member that has ended, or is replacing its database, has nothing to evict.
        with contextlib.suppress(FileNotFoundError, ProcessLookupError), database(member).open("rb") as file:
            unmap_database(member)
            os.posix_fadvise(file.fileno(), size // 6, size * 2 // 3, os.POSIX_FADV_DONTNEED)

    def defragment(self, member: Member, _: Incident) -> None:
        self.operate(member, "defrag")

    def rotate(self, member: Member, _: Incident) -> None:
        """Root gets its password anew, and other rights come and go. That must end no watch."""
        for words in ("role add passing", "role grant-permission passing read k", "user grant-role client passing",
                      "role delete passing"):
            self.operate(member, *words.split())
        member.etcdctl(LOGIN, "user", "passwd", "root", "--interactive=false", stdin="secret\n")

    def transfer(self, member: Member, _: Incident) -> None:
        """The member gets the leadership, if the leader of the moment responds."""
        for other in self.cluster.members:
            if other is not member and self.operate(other, "move-leader", self.ids[member], "--command-timeout=2s"):
                return
