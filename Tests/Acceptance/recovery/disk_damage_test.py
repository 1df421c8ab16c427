"""Whatever a disk does to a database, each answer is right or an error, and a salvage names what it has lost.

DAMAGE_SEEDS=FIRST..LAST chooses other seeds.
"""

import contextlib
import os
import random
import re
import shutil
import struct

import pytest

from framework.backup.archives import wait_until_archived
from framework.backup.restores import restore, save
from framework.clients.rpc import message, outcome
from framework.commands.tools import run
from framework.faults.damage import flush, last_record_end, segments, snapshots
from framework.faults.healing import EVERYTHING, answer_of, database
from framework.faults.known_store import KEYS, LEASES, Connection, KnownStore
from framework.faults.sectors import KINDS, PAGE, damaged
from framework.members.clusters import Cluster
from framework.members.servers import OURS, QUICK, Server, eventually

FIRST, LAST = map(int, os.environ.get("DAMAGE_SEEDS", "1..40").split(".."))
FLAGS = ["--bcrypt-cost=4", "--strict-reconfig-check=false", *QUICK]
PLACES = ["key", "key", "value", "value", "deletion", "deletion", "lease", "user", "switch", "member", "head", "any"]


@pytest.fixture(scope="module")
def empty_backup(tmp_path_factory):
    with Server(OURS) as server:
        return save(server.start(), tmp_path_factory.mktemp("empty") / "backup.db")


class Story:
    """A cluster whose shape a seed draws. Without `has_spare`, snapshots and WAL cannot rebuild a database."""

    def __init__(self, seed, folder):
        self.chance = chance = random.Random(seed)
        self.folder, self.store = folder, KnownStore(chance)
        self.voters, self.has_spare = chance.choice([1, 1, 1, 2, 3]), chance.random() < 0.3
        self.has_auth, self.has_learner = chance.choice([(False, False), (False, False), (True, False), (False, True)])
        compression = chance.choice([[], ["--storage-compression=none"]])
        self.cluster = Cluster(*FLAGS, *compression, *["--snapshot-count=70"] * self.has_spare, size=self.voters)
        self.archive = folder / "archive" if self.voters == 1 and not self.has_auth else None
        if self.archive:
            self.cluster.members[0].flags.append(f"--archive-dir={self.archive}")
        print(f"{self.voters=} {self.has_spare=} {self.has_auth=} {self.has_learner=} {compression=}")

    def connect(self, server):
        return Connection(server, self.has_auth)

    def prepare(self):
        first = self.cluster.members[0]
        if self.has_learner:
            self.cluster.add("learner", learner=True).start(wait=False).logged("ready to serve")
        for lease in LEASES:
            answer_of(first.client().lease, "LeaseGrant", message("LeaseGrantRequest")(ID=lease, TTL=10_000))
        steps = ["user add root:secret", "user add nobody:other", "user grant-role root root", "auth enable"]
        for step in steps * self.has_auth:
            assert first.etcdctl(*step.split())[0] == 0

    def catch_up(self, member):
        """Returns a connection to it. A learner has no /health to wait for."""
        connection = self.connect(member)
        eventually(lambda: connection.revision() >= self.store.revision, seconds=60)
        return connection

    def places(self, data):
        """The offsets of something that the seed draws, also on free pages."""
        place, key = self.chance.choice(PLACES), self.chance.choice(KEYS)
        gone = [each for each in KEYS if self.store.values[each] == {None}] or [key]
        pattern = {
            "key": re.escape(key[4:]), "deletion": re.escape(self.chance.choice(gone)[4:]) + rb"(?!\x10)",
            "value": re.escape((next(iter(self.store.values[key])) or key)[4:20]), "switch": b"authEnabled",
            "lease": re.escape(struct.pack(">q", self.chance.choice(LEASES))), "member": b"peerURLs",
            "user": self.chance.choice([b"root", b"nobody"]),
        }.get(place)
        found = [each.start() for each in re.finditer(pattern, data)][:8] if pattern else []
        anywhere = self.chance.randrange(len(data))
        return place, found or [anywhere // PAGE * PAGE + anywhere % 48 if place == "head" else anywhere]

    def strike(self, victim, earlier):
        """Returns whether its WAL is whole."""
        data, kind = database(victim).read_bytes(), self.chance.choice(KINDS)
        place, offsets = self.places(data)
        database(victim).write_bytes(damaged(data, earlier, offsets, kind, self.chance))
        for path in [] if self.has_spare else snapshots(victim):
            path.unlink()
        cuts_wal = self.voters == 3 and self.chance.random() < 0.4
        if cuts_wal:
            os.truncate(segments(victim)[-1], last_record_end(segments(victim)[-1]) // 2)
        print(f"{victim.name}: {kind} in {place} at {offsets}, {cuts_wal=}")
        return not cuts_wal

    @contextlib.contextmanager
    def restored(self, source):
        with Server(OURS, *FLAGS) as server:
            status, _, error = run("etcdutl", "snapshot", "restore", source, "--data-dir", server.data / "d")
            assert status == 0, error
            yield server.start()

    def check_salvage(self, victim, has_spare):
        status, losses, error = run("etcdutl", "snapshot", "export", "--salvage", victim.data / "d", self.folder / "db")
        print(losses, error)
        if status != 0:
            assert not has_spare and "no readable list of the buckets" in error
            return
        assert not has_spare or "Nothing is lost" in losses
        with self.restored(self.folder / "db") as server:
            if self.has_auth and "any writes behind" not in losses:
                assert outcome(Connection(server, False).call, "KV", "Range", EVERYTHING)[0] == "error"
            if "root is among them" not in losses:
                self.store.check_copy(self.connect(server).values(), losses)
        (self.folder / "db").unlink()

    def restart(self, victim):
        """Returns whether it serves. It may refuse to only where the others cannot give it everything."""
        may_refuse = self.voters < 3 and victim.name != "learner" and not self.has_spare
        victim.start(wait=False).process.expect(*[1] * may_refuse)
        probe = Connection(victim, False)

        def answers():
            return outcome(probe.call, "KV", "Range", EVERYTHING)[1] not in ("UNAVAILABLE", "DEADLINE_EXCEEDED")

        try:
            eventually(lambda: not victim.is_running or answers(), seconds=60)
        finally:
            print(victim.process.own_log() if not victim.is_running else victim.log_text()[-3000:])
        if not victim.is_running:
            # An empty file has nothing to salvage.
            assert may_refuse and ("--salvage" in victim.process.own_log() or not database(victim).stat().st_size)
        return victim.is_running

    def round(self):
        """Returns whether all members serve afterwards."""
        first, victim = self.cluster.members[0], self.chance.choice(self.cluster.members)
        earlier, writer = database(victim).read_bytes(), self.catch_up(first)
        if not self.store.write(writer, 60):
            return False
        if not self.has_auth and victim.name != "learner":
            self.catch_up(victim)
            outcome(flush, victim)
        if not self.store.write(writer, self.chance.choice([0, 40])):
            return False
        self.catch_up(victim)
        # Beside others, a member that is killed may have applied more than it has written.
        victim.kill() if len(self.cluster.members) == 1 and self.chance.random() < 0.6 else victim.stop()
        is_wal_whole = self.strike(victim, earlier)
        self.check_salvage(victim, self.has_spare and is_wal_whole)
        if not self.restart(victim):
            return False
        self.store.check(self.catch_up(victim))
        writer = self.catch_up(first)
        if not self.store.write(writer, 20):
            return False
        compaction = message("CompactionRequest")(revision=self.store.revision, physical=True)
        outcome(writer.call, "KV", "Compact", compaction, "CompactionResponse")
        return self.store.write(writer, 1) and self.check_all()

    def check_all(self):
        connections = [self.catch_up(each) for each in self.cluster.running]
        for each in connections:
            self.store.check(each)
        eventually(lambda: len({each.hash() for each in connections} - {None}) <= 1)
        return len(connections) == len(self.cluster.members)

    def check_archive(self):
        wait_until_archived(self.cluster.members[0], self.store.revision)
        with self.restored(self.archive) as server:
            self.store.check_copy(self.connect(server).values())


@pytest.mark.parametrize("seed", range(FIRST, LAST + 1))
@pytest.mark.slow(keep=5)
def test_damage_gives_an_error_and_never_a_wrong_answer(seed, empty_backup, tmp_path):
    story = Story(seed, tmp_path)
    # The WAL of a restored member does not begin with an empty store.
    for member in [] if story.has_spare else story.cluster.members:
        restore(member, empty_backup, "--bump-revision=0")
    with story.cluster:
        story.prepare()
        if all(story.round() for _ in range(3)) and story.archive:
            story.check_archive()
    shutil.rmtree(tmp_path)
