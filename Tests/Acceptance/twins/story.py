"""What a story consists of. It prints as the Python that makes it, so that kept.py can take it as it is.

Members have numbers from 1 on, and member 1 leads when the story begins. Times are seconds since then.
"""

import dataclasses
import typing

Habit = typing.Literal[
    "write", "heavy-write", "read", "renew-once", "lock", "backup", "watch", "quiet-watch", "session"]
Front = typing.Literal["direct", "nginx", "haproxy", "grpc-proxy"]

# The habits that make calls. The others keep streams open.
CALLS = ("write", "heavy-write", "read", "renew-once", "lock", "backup")

# The incidents that need the model of a cloud volume, and so FUSE and a loop device.
AT_VOLUME = ("slow", "thin", "hang", "shrink", "evict")
# The damage that a member repairs from its own files, and the damage that it has to heal from the others.
OF_DATABASE, OF_WAL = ("flip_value", "lose_database"), ("flip_wal", "cut_wal", "lose_wal")
# A volume of so many MiB may have no room for a spare.
SHORT_VOLUME = 640


class Printable:
    def __repr__(self) -> str:
        """Leaves out the fields that have their defaults."""
        words = []
        for field in dataclasses.fields(self):
            value = getattr(self, field.name)
            if value != field.default:
                words.append(repr(value) if field.default is dataclasses.MISSING else f"{field.name}={value!r}")
        return f"{type(self).__name__}({', '.join(words)})".replace("'", '"')


@dataclasses.dataclass(frozen=True, repr=False)
class Setup(Printable):
    """The cluster."""

    size: int = 3
    # These members run etcd in both clusters.
    of_etcd: tuple[int, ...] = ()
    has_tls: bool = False
    has_users: bool = False
    # With --wal-dir, each member has a second volume.
    has_wal_dir: bool = False
    volume_mebibytes: int = 2048
    # The history that automatic compactions keep. With None there are none.
    retention_seconds: int | None = None
    # Between two members.
    round_trip_milliseconds: int = 0

    @property
    def members(self) -> tuple[int, ...]:
        return tuple(range(1, self.size + 1))

    @property
    def may_keep_damage(self) -> bool:
        """Whether a member may have neither a spare nor peers to repair its database from."""
        return self.size < 3 and self.volume_mebibytes <= SHORT_VOLUME


@dataclasses.dataclass(frozen=True, repr=False)
class Client(Printable):
    """One program with etcd's Go client. framework/programs/GoOrdinary defines its habits."""

    habits: tuple[Habit, ...]
    # The members that it knows, or that its front does. Its streams begin on the first.
    members: tuple[int, ...]
    front: Front = "direct"
    has_password: bool = False
    deadline: float | None = 5
    # Go's MaxUnaryRetries.
    attempts: int = 100
    # Whether its watches do.
    requires_leader: bool = False
    # Of its session.
    ttl: int = 10
    # What the habit heavy-write writes in a second.
    megabytes: int = 10


@dataclasses.dataclass(frozen=True, repr=False)
class Incident(Printable):
    """Something that happens to some members. incidents.py defines the kinds, and what `amount` means for each."""

    kind: str
    members: tuple[int, ...]
    at: float = 1
    seconds: float = 0
    amount: float | None = None
    # With --wal-dir, this is the volume that it happens to.
    volume: typing.Literal["data", "wal"] = "data"

    @property
    def end(self) -> float:
        return self.at + self.seconds


@dataclasses.dataclass(frozen=True)
class Story:
    setup: Setup
    clients: list[Client]
    incidents: list[Incident]
    # The clients go on for so long after the last incident.
    calm_seconds: float = 5
    # Whether it is a fault if a watch ends or a call loses its connection. No incident may give a cause for that.
    keeps_streams: bool = False

    @property
    def seconds(self) -> float:
        return max((each.end for each in self.incidents), default=0) + self.calm_seconds

    @property
    def needs_devices(self) -> bool:
        return any(each.kind in AT_VOLUME for each in self.incidents)

    @property
    def lasting_damage(self) -> list[int]:
        """The numbers of the old keys whose flipped bit may stay."""
        return [int(each.amount) for each in self.incidents if each.kind == "flip_value" and self.setup.may_keep_damage]

    @property
    def ends_processes(self) -> bool:
        return any(each.kind in ("kill", "restart", "replace", *OF_DATABASE, *OF_WAL) for each in self.incidents)

    def __str__(self) -> str:
        clients = "".join(f"        {each},  # client {number}\n" for number, each in enumerate(self.clients, 1))
        incidents = "".join(f"        {each},\n" for each in self.incidents)
        return (f"Story(\n    {self.setup},\n    [\n{clients}    ],\n    [\n{incidents}    ],\n"
                f"    calm_seconds={self.calm_seconds}{', keeps_streams=True' * self.keeps_streams})")
