"""One member of three is damaged at random, again and again. It gives no wrong answer, and heals without an operator.

DAMAGE_ROUNDS and DAMAGE_SEED set the length and the seed of the run.
"""

import contextlib
import os
import random

from framework.clients.rpc import Client, message
from framework.faults.damage import flip, last_record_end, segments
from framework.faults.healing import EVERYTHING, RECONNECTING, answer_of, database
from framework.members.clusters import Cluster
from framework.members.servers import QUICK, eventually

PAGE = 4096
FLAGS = ["--snapshot-count=30", "--backend-batch-interval=5ms", "--scrub-interval=50ms", *QUICK]
KINDS = ["bit", "bit", "bit in a header", "zeros", "misplaced", "cut", "deleted"]
PARTS = ["database", "database", "snapshots", "database and snapshots", "log", "log", "log"]


def damage(path, chance):
    """Damages the file in place, and says how."""
    size = last_record_end(path) if path.suffix == ".wal" else path.stat().st_size
    kind, place = chance.choice(KINDS), chance.randrange(size)
    page, other = place // PAGE * PAGE, chance.randrange(size) // PAGE * PAGE
    with open(path, "r+b", buffering=0) as file:
        if kind.startswith("bit"):
            flip(path, place if kind == "bit" else min(page + place % 64, size - 1), chance.randrange(8))
        elif kind == "cut":
            file.truncate(chance.choice([place, page]))
        elif kind == "deleted":
            path.unlink()
        else:
            os.pwrite(file.fileno(), bytes(PAGE) if kind == "zeros" else os.pread(file.fileno(), PAGE, other), page)
    return path.name, kind, place, other


def damage_part(member, part, chance):
    paths = sorted(database(member).parent.glob("0*.snap")) if "snapshots" in part else []
    paths += [database(member)] * ("database" in part) + segments(member) * (part == "log")
    for path in paths:
        # A running member may have purged the snapshot.
        with contextlib.suppress(FileNotFoundError):
            print("  ", *damage(path, chance))


class Store:
    """What the cluster has been told, and a client of each member."""

    def __init__(self, cluster, chance):
        self.clients = {each: Client(each.endpoint, *RECONNECTING) for each in cluster.members}
        self.chance, self.model, self.revision = chance, {}, 0

    def value(self):
        return self.chance.randbytes(self.chance.choice([10, 100, 1700])) * 3

    def write(self, member, transactions):
        for _ in range(transactions):
            changes = {b"k%d" % self.chance.randrange(150): self.value() for _ in range(4)}
            self.model.update(changes)
            puts = [{"request_put": {"key": key, "value": value}} for key, value in changes.items()]
            answer = answer_of(self.clients[member].kv, "Txn", message("TxnRequest")(success=puts))
            self.revision = answer.header.revision

    def check(self, member):
        """Waits until the member has caught up, and compares all that it has."""
        def is_current():
            answer = answer_of(self.clients[member].kv, "Range", EVERYTHING)
            if answer.header.revision < self.revision:
                return False
            assert {each.key: each.value for each in answer.kvs} == self.model
            return True

        eventually(is_current, seconds=60)

    def hashes(self):
        answers = [answer_of(each.maintenance, "HashKV", message("HashKVRequest")()) for each in self.clients.values()]
        return {(each.hash, each.compact_revision, each.header.revision) for each in answers}


def test_no_damage_of_one_member_gives_a_wrong_answer_or_needs_an_operator():
    chance = random.Random(int(os.environ.get("DAMAGE_SEED", "1")))
    cluster = Cluster(*FLAGS)
    cluster.members[0].flags.append("--storage-compression=none")
    with cluster:
        store = Store(cluster, chance)
        store.write(cluster.members[0], 40)
        for number in range(int(os.environ.get("DAMAGE_ROUNDS", "12"))):
            victim, sound = chance.sample(cluster.members, 2)
            part, end = chance.choice(PARTS), chance.choice(["running", "running", "stop", "kill"])
            print(number, victim.name, part, end)
            if end == "running":
                damage_part(victim, part, chance)
                store.check(victim)
                store.write(sound, 5)
                store.check(victim)
            # A start finds what is left, so that the next damage is the only one.
            assert victim.is_running, victim.log_text()[-3000:]
            if end == "running":
                # A member that meets the damage while it stops leaves the rebuild to its next start.
                victim.process.expect(1)
            victim.kill() if end == "kill" else victim.stop()
            if end != "running":
                damage_part(victim, part, chance)
            store.write(sound, chance.choice([0, 5]))
            victim.start()
            store.write(victim, 5)
            store.check(victim)
            if number % 4 == 0:
                sound.etcdctl("compact", "--physical", str(store.revision))
            eventually(lambda: len(store.hashes()) == 1, seconds=60)
        logs = "".join(each.log_text() for each in cluster.members)
        print({text: logs.count(text) for text in ("is being rebuilt", "replaced the log", "starts again")})
