"""What a story has come to on one cluster."""

import dataclasses
import itertools

from framework.clients.steady import Record


@dataclasses.dataclass
class LastRead:
    """What a member has responded to a linearizable read of all keys, after the story."""

    revision: int = 0
    digest: str = ""
    error: str = ""


@dataclasses.dataclass
class Outcome:
    # When the calls began and stopped, as `time.time` tells it.
    began: float
    ended: float
    # What each client has seen, in the order of the story.
    records: list[list[Record]]
    # The numbers of the members that have ended by themselves or broken an invariant, with what is known of it.
    deaths: dict[int, str] = dataclasses.field(default_factory=dict)
    # The bytes that each member has got from the network, by its number.
    received: dict[int, int] = dataclasses.field(default_factory=dict)
    # Of each member that runs, by its number. Only our cluster is asked.
    last_reads: dict[int, LastRead] = dataclasses.field(default_factory=dict)
    # When a member has compacted, as `time.time` tells it, and at which revision.
    compactions: list[tuple[float, int]] = dataclasses.field(default_factory=list)
    # Why the story has not come to its end. The other fields are empty then.
    failure: str = ""

    def seen(self, client: int, kind: str) -> list[Record]:
        """Leaves out what the client has seen on its streams while it waited for its last calls."""
        return [each for each in self.records[client] if each.kind == kind and each.began <= self.ended]

    def silence(self, records: list[Record]) -> float:
        """The longest time of the story in which none of these records came."""
        times = [self.began, *(each.ended for each in records if each.ended > self.began), self.ended]
        return max(later - earlier for earlier, later in itertools.pairwise(times))
