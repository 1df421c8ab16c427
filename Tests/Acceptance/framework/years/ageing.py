"""A cluster whose clocks can move on by years, and that can be brought back to the same state to be measured."""

import contextlib
import time

from framework.clients.rpc import Client, message, outcome
from framework.faults.damage import snapshots
from framework.host.clocks import Clock
from framework.members.clusters import Cluster
from framework.members.servers import cpu_seconds, eventually
from framework.security.certificates import SecureCluster
from framework.years import holdings
from framework.years.calls import BATCH, FOREVER, call, grant, in_batches, put
from framework.years.form import FORM

# The entries in the memory of a member grow by so many, and then leave together.
STRIDE_ENTRIES = 1000
# A member keeps what so many compactions have deleted, for their hashes.
REMEMBERED_COMPACTIONS = 10
# The thread that prepares the next segment of the WAL has this buffer. It comes and goes with each segment.
PREPARATION_BYTES = 512 << 10
# The clocks may jump between a ping and its response.
PATIENT = "--grpc-keepalive-timeout=1000000h"
# What a member keeps of its past by design is made small, so that it is full after the first round.
FLAGS = (
    "--snapshot-count=300", "--snapshot-catchup-entries=10", "--max-wals=2", "--max-snapshots=2",
    "--backend-batch-interval=20ms", "--compaction-sleep-interval=1ms", "--unsafe-no-fsync", PATIENT)
LIVE_KEYS = [b"live/%d" % number for number in range(200)]


def snapshot_index(member):
    """The index of the newest snapshot, which is the second part of its name."""
    return max((int(each.stem.split("-")[1], 16) for each in snapshots(member)), default=0)


def change_nothing(client, **options):
    """Begins a call that adds an entry to the log, and no revision."""
    return call(client, "KV", "Txn", failure=[{"request_put": {"key": b"never"}}], **options)


class LastingSecureCluster(SecureCluster):
    days = 100 * 365


class AgeingCluster(contextlib.ExitStack):
    """Members with some live keys and leases. `with` starts them, and ends them with all that was entered since."""

    def __init__(self, folder, *flags, size=FORM.members, tls=False):
        super().__init__()
        self.folder, self.clock = folder, Clock(folder)
        flags = (*FLAGS, *flags)
        self.cluster = LastingSecureCluster(folder, *flags, size=size) if tls else Cluster(*flags, size=size)
        self.members = list(self.cluster.members)
        # The heaps and the running programs that are measured, by name.
        self.heaps, self.programs = {}, {each.name: each for each in self.members}
        # The name of the program that clients talk to.
        self.front = self.members[0].name
        self.front_clients = []
        for each in self.members:
            each.environment = self.environment_of(each.name)

    def environment_of(self, name):
        self.heaps[name] = holdings.Heap(self.folder / f"{name}-heap", self.clock.environment)
        return self.heaps[name].environment

    def __enter__(self):
        with contextlib.ExitStack() as starting:
            starting.enter_context(self.cluster)
            self.clients = [starting.enter_context(contextlib.closing(each.client())) for each in self.members]
            # The first member leads. The last one, unless it is the only one, has to forward.
            self.client, self.far_client = self.clients[0], self.clients[-1]
            self.ids = [each.status().header.member_id for each in self.members]
            self.regroup()
            leases = [grant(self.client, FOREVER) for _ in range(10)]
            in_batches(put(self.client, key, lease=leases[place % 10]) for place, key in enumerate(LIVE_KEYS))
            self.push(starting.pop_all())
        return self

    def start_in_front(self, name, program, *arguments):
        """Starts a `Proxy` or a `Gateway`, which ages and is measured like the members."""
        self.programs[name] = self.enter_context(program(*arguments, environment=self.environment_of(name)))
        self.front = name
        return self.programs[name]

    def connect_to_front(self):
        self.front_clients.append(self.enter_context(contextlib.closing(Client(self.programs[self.front].address))))
        return self.front_clients[-1]

    def lead(self, place):
        """Makes that member the leader."""
        def leads():
            statuses = [each.maintenance("Status", message("StatusRequest")()) for each in self.clients]
            for client, status in zip(self.clients, statuses, strict=True):
                if status.leader == status.header.member_id != self.ids[place]:
                    outcome(client.maintenance, "MoveLeader", message("MoveLeaderRequest")(targetID=self.ids[place]))
            return all(each.leader == self.ids[place] for each in statuses)

        eventually(leads, seconds=60)

    def regroup(self):
        """Waits until the first member leads and all serve. A jump of the clocks may break their connections."""
        # The first call on a connection may time out at once, if its event loop has not seen the new time yet.
        for each in (*self.clients, *self.front_clients):
            eventually(lambda client=each: not change_nothing(client, timeout=2).exception(), seconds=60)
        self.lead(0)

    def let_pass(self, seconds):
        self.clock.advance(seconds)
        self.regroup()

    def compact(self):
        """Drops the history, and waits until every member has deleted it."""
        revision = put(self.client, b"compacted").result().header.revision
        self.client.compact(revision, physical=True)
        for each in self.clients:
            each.kv("Range", message("RangeRequest")(key=b"compacted"))

    def cpu_seconds(self):
        return sum(cpu_seconds(each.process) for each in self.programs.values())

    def fill(self, entries, at_once=BATCH):
        in_batches((change_nothing(self.client) for _ in range(entries)), at_once)

    def take_snapshots(self):
        """Adds entries until each member has a snapshot of all that was done before."""
        applied = call(self.client, "Maintenance", "Status").result().raftAppliedIndex

        def are_taken():
            self.fill(BATCH // 2)
            return all(snapshot_index(each) >= applied for each in self.members)

        eventually(are_taken, seconds=60)

    def holdings(self):
        """What the programs hold, by their name and the quantity.

        The heap of a member rises and falls with what it keeps of its recent past. So that past is made the same for
        each reading: small compactions, a snapshot, and a whole stride of entries, in which the lowest size counts.
        """
        rested = time.monotonic() + FORM.rest_seconds
        for _ in range(REMEMBERED_COMPACTIONS + 1):
            self.compact()
        self.take_snapshots()
        time.sleep(max(0, rested - time.monotonic()))
        for each in self.heaps.values():
            each.forget_lowest()
        self.fill(STRIDE_ENTRIES + BATCH, FORM.calls_at_once)
        found = {name: {"heap": self.heaps[name].lowest, **holdings.of_process(each.process)}
                 for name, each in self.programs.items()}
        for each in self.members:
            found[each.name] |= holdings.of_folder(each.data)
            found[each.name]["heap"] -= PREPARATION_BYTES * len(each.threads("next-segment"))
        return {(name, quantity): amount for name, amounts in found.items() for quantity, amount in amounts.items()}
