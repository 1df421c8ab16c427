"""Finds where a client of ours was worse off than the same client of etcd. It only reads outcomes.

Two plays of a story are never equal, because an election takes one or two seconds by chance. So each comparison says
what it puts down to chance.
"""

import collections
import dataclasses
import math
import re
from collections.abc import Iterator

from framework.clients.steady import Record
from twins.faults import BROKEN
from twins.outcome import Outcome
from twins.story import CALLS, Client, Story

# A call that takes so long has waited. Half of it is enough for etcd's, so that two calls near the limit are equal.
WAIT_SECONDS = 0.5
# By chance an outage may last twice as long, but only so many seconds longer, or such a share of its length.
CHANCE_SECONDS, CHANCE_SHARE = 2.5, 0.2
# So many calls may be hit by chance where etcd's client has noticed nothing, or those of so many seconds.
STRAY_CALLS, STRAY_SECONDS = 2, 0.5
# A busy machine may hold a member up for so long.
HICCUP_SECONDS = 1
# The errors of an outage that lasts. All others come from a refusal, or from a broken connection.
OUTAGE = re.compile("deadline exceeded|context canceled|no leader|leader changed|request timed out|proposal dropped")
# A report leaves out these parts of an error.
ERROR_NOISE = re.compile(r"rpc error: code = \w+ desc = |read tcp \S+ |; transport: .*")
# etcd ends the watches that require a leader when it has had none for three election timeouts.
LEADERLESS_SECONDS = 3
# A member may get twice the bytes of etcd's busiest, because of a snapshot, and so many more.
SPARE_BYTES = 30_000_000
REQUEST_TIMEOUT = 7
# Our members close the streams of a peer that is silent for so long.
SILENCE_SECONDS = 9
SENT_ON = "there is no connection available"


@dataclasses.dataclass(frozen=True)
class Difference:
    subject: str
    what: str
    detail: str

    def __str__(self) -> str:
        return f"{self.subject}: {self.what}: {self.detail}"


# What has happened to a client, and the numbers for it.
Finding = tuple[str, str]


def differences(story: Story, ours: Outcome, etcds: Outcome) -> list[Difference]:
    """Those in timing. Another leader or a busy machine can cause each of them, so they fail nothing."""
    found = []
    for client in range(len(story.clients)):
        subject = f"client {client + 1}"
        findings = [
            *(each for kind in CALLS for each in worse_calls(story, kind, client, ours, etcds)),
            *worse_watches(story, client, ours, etcds),
            *worse_session(client, story.clients[client].ttl, ours, etcds)]
        found += [Difference(subject, *each) for each in findings]
    return found


def floods(story: Story, ours: Outcome, etcds: Outcome) -> Iterator[Difference]:
    """These are faults. What the heavy writers send counts for etcd even if a busy machine has kept it from that."""
    sent = sum(each.megabytes * 10**6 * story.seconds for each in story.clients if "heavy-write" in each.habits)
    most = max([int(sent), *etcds.received.values()])
    for number, size in ours.received.items():
        if size > 2 * most + SPARE_BYTES:
            detail = f"it gets {size // 10**6} MB, and etcd's at most {most // 10**6}"
            yield Difference(f"member {number}", "is flooded", detail)


def is_known_exception(story: Story, client: Client, call: Record, began: float) -> bool:
    """Whether a call has failed in a way that docs/guarantees.md lists."""
    if any(each.kind == "freeze" and each.seconds >= SILENCE_SECONDS and each.at <= call.began - began <= each.end + 0.5
           and set(each.members) & set(story.setup.of_etcd) & set(client.members) for each in story.incidents):
        return True
    is_in_long_outage = any(
        each.at + REQUEST_TIMEOUT <= call.ended - began <= each.end + CHANCE_SECONDS for each in story.incidents)
    is_near_deadline = call.seconds >= 0.8 * (client.deadline or math.inf)
    return SENT_ON in call.error and (
        (client.attempts < 70 and is_in_long_outage) or (client.attempts <= 3 and is_near_deadline))


class Calls:
    """The calls of one kind that a client has made in one cluster."""

    def __init__(self, outcome: Outcome, client: int, kind: str) -> None:
        self.all = outcome.seen(client, kind)
        self.rate = len(self.all) / (outcome.ended - outcome.began)
        self.failed = [each for each in self.all if each.error]
        # The times of the successful ones, in rising order.
        self.times = sorted(each.seconds for each in self.all if not each.error)
        self.longest = max(self.times, default=0)
        # A failure is no better than a wait, so it counts among the calls that were hit.
        self.hit = len(self.failed) + sum(each >= WAIT_SECONDS / 2 for each in self.times)
        self.stray = max(STRAY_CALLS, STRAY_SECONDS * self.rate)

    @property
    def chance_seconds(self) -> float:
        """How much longer their outage could have lasted."""
        if not self.hit:
            return 0
        outage = len(self.failed) / self.rate + max(each.seconds for each in self.all)
        return max(min(CHANCE_SECONDS, outage), CHANCE_SHARE * outage)


def worse_calls(story: Story, kind: str, client: int, ours: Outcome, etcds: Outcome) -> Iterator[Finding]:
    own, theirs, settings = Calls(ours, client, kind), Calls(etcds, client, kind), story.clients[client]
    failed = [each for each in own.failed if not is_known_exception(story, settings, each, ours.began)]
    missing = len(theirs.times) - len(own.times) - (len(own.failed) - len(failed))
    if missing > theirs.stray + failures_by_chance(failed, theirs, settings):
        yield f"fewer calls of {kind} succeed", (
            f"{len(own.times)} beside {errors(failed)} that fail, "
            f"and with etcd {len(theirs.times)} beside {errors(theirs.failed)}")
    broken, their_broken = ([each for each in calls if BROKEN.search(each.error)] for calls in (failed, theirs.failed))
    if len(broken) > theirs.stray and not their_broken:
        yield f"calls of {kind} lose their connection", f"{errors(broken)}, and with etcd none"
    # A backup takes as long as the database is large, and ours may have taken more writes.
    if kind != "backup":
        yield from worse_waits(kind, own, theirs)


def failures_by_chance(failed: list[Record], theirs: Calls, client: Client) -> float:
    """A longer outage explains more errors of an outage, and one other error for each failed call of etcd's client."""
    seconds = theirs.chance_seconds
    if not theirs.failed:
        # The calls would first have used up the time that was left to them.
        left = max(0, min(client.deadline or math.inf, REQUEST_TIMEOUT) - theirs.longest)
        seconds = max(0, seconds - max(left, STRAY_SECONDS))
    return min(seconds * theirs.rate, sum(bool(OUTAGE.search(each.error)) for each in failed) + len(theirs.failed))


def worse_waits(kind: str, own: Calls, theirs: Calls) -> Iterator[Finding]:
    """Compares the successful calls. Where more of etcd's have failed, as many of our slowest are left out."""
    left_out = len(theirs.failed) - len(own.failed)
    times = own.times[:-left_out] if left_out > 0 else own.times
    waits = sum(each >= WAIT_SECONDS for each in times)
    longer = max(theirs.chance_seconds, HICCUP_SECONDS)
    total, their_total = (sum(max(0, each - WAIT_SECONDS / 2) for each in side) for side in (times, theirs.times))
    # In a longer outage each call that was hit waits longer, and further calls are hit.
    by_chance = theirs.chance_seconds * min(theirs.hit, len(times)) + max(theirs.rate, 2) * longer**2 / 2
    detail = (f"{waits} of {len(own.all)}, up to {own.longest:.1f} s and {total:.1f} s in all, and with etcd "
              f"{theirs.hit - len(theirs.failed)}, up to {theirs.longest:.1f} s and {their_total:.1f} s in all")
    if total - their_total > by_chance or waits - theirs.hit > theirs.stray + theirs.chance_seconds * theirs.rate:
        yield f"calls of {kind} wait longer", detail


def worse_watches(story: Story, client: int, ours: Outcome, etcds: Outcome) -> Iterator[Finding]:
    lost, their_lost = (first_losses(each, client) for each in (ours, etcds))
    # Where etcd was nearly as long without a leader, chance has decided.
    if longest_outage(etcds, client) >= LEADERLESS_SECONDS:
        lost = [each for each in lost if "no leader" not in each.error]
    if len(lost) > len(their_lost) and not is_proxy_silent(story, client, etcds):
        yield "more watches end", f"{errors(lost)}, and with etcd {errors(their_lost)}"
    silence, their_silence = (watch_silence(each, client) for each in (ours, etcds))
    if silence > their_silence * (1 + CHANCE_SHARE) + CHANCE_SECONDS:
        yield "a watch is silent for longer", f"{silence:.1f} s, and with etcd {their_silence:.1f} s"


def is_proxy_silent(story: Story, client: int, etcds: Outcome) -> bool:
    """Whether etcd's proxy has left the watches of this client silent for good, which is no better than their end.

    It does so if a restart has voided their token, and it may after any long absence of its member.
    """
    if story.clients[client].front != "grpc-proxy" or not story.ends_processes:
        return False
    last = max((each.ended for each in etcds.seen(client, "event")), default=etcds.ended)
    return story.clients[client].has_password or etcds.ended - last > story.calm_seconds


def first_losses(outcome: Outcome, client: int) -> list[Record]:
    """A watch counts once, because the number of attempts to make it anew only tells the length of the outage."""
    return list({each.key: each for each in reversed(outcome.seen(client, "lost watch"))}.values())


def longest_outage(outcome: Outcome, client: int) -> float:
    """The longest time in which that client had no event, or any client no write."""
    writes = (outcome.seen(each, "write") for each in range(len(outcome.records)))
    silences = [outcome.silence([each for each in calls if not each.error]) for calls in writes if calls]
    return max([watch_silence(outcome, client), *silences])


def watch_silence(outcome: Outcome, client: int) -> float:
    """The longest time without an event, among the watches of the client that follow the writers."""
    watches = {each.key for each in outcome.seen(client, "created") if each.key.startswith("watch/")}
    events = outcome.seen(client, "event")
    return max((outcome.silence([each for each in events if each.key == watch]) for watch in watches), default=0)


def worse_session(client: int, ttl: int, ours: Outcome, etcds: Outcome) -> Iterator[Finding]:
    if ours.seen(client, "lost lease") and not etcds.seen(client, "lost lease"):
        silence = etcds.silence(etcds.seen(client, "renewal"))
        # Chance has decided if etcd's session was nearly lost too.
        if silence < ttl - CHANCE_SECONDS:
            yield "its session is lost", f"with etcd at most {silence:.1f} s of {ttl} pass between two renewals"


def errors(records: list[Record]) -> str:
    """The number of these records, and their most frequent errors."""
    counts = collections.Counter(ERROR_NOISE.sub("", each.error) or "no reason" for each in records)
    texts = ", ".join(f'{count} "{error}"' for error, count in counts.most_common(3))
    return f"{len(records)} ({texts})" if records else "0"
