"""Finds where a client of ours was worse off than the same client of etcd. It only reads outcomes.

Two plays of a story are never equal, because an election takes one or two seconds by chance. So each comparison says
what it puts down to chance.
"""

import collections
import dataclasses
import itertools
import math
import re
from collections.abc import Iterator

from framework.clients.steady import Record
from twins.outcome import Outcome
from twins.responses import strange_responses
from twins.story import Client, Story

CALLS = ("write", "heavy-write", "read", "renew-once", "lock", "backup")
# A call that takes so long has waited. Half of it is enough for etcd's, so that two calls near the limit are equal.
WAIT_SECONDS = 0.5
# An outage may last so much longer by chance, and by such a share of its length.
CHANCE_SECONDS, CHANCE_SHARE = 2.5, 0.2
# So many calls may be hit by chance where etcd's client has noticed nothing, or those of so many seconds.
STRAY_CALLS, STRAY_SECONDS = 2, 0.5
# The errors of an outage that lasts. All others come from a refusal, or from a broken connection.
OUTAGE = re.compile("deadline exceeded|context canceled|no leader|leader changed|request timed out|proposal dropped")
BROKEN = re.compile("connection reset|broken pipe|EOF|Bad Gateway|REFUSED_STREAM")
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
    """Two are equal if the same has happened to the same subject."""

    subject: str
    what: str
    detail: str = dataclasses.field(compare=False)
    # Whether a longer outage or another leader could have caused it.
    may_be_chance: bool = False

    def __str__(self) -> str:
        return f"{self.subject}: {self.what}: {self.detail}"


# What has happened to a client, and the numbers for it.
Finding = tuple[str, str]


def lasting_differences(story: Story, plays: list[tuple[Outcome, Outcome]]) -> list[Difference]:
    """Those that each of our outcomes has from each of etcd's. The details are those of the first play."""
    ours, etcds = zip(*plays, strict=True)
    first, *others = (differences(story, *pair) for pair in itertools.product(ours, etcds))
    return [each for each in first if all(each in found for found in others)]


def differences(story: Story, ours: Outcome, etcds: Outcome) -> list[Difference]:
    if ours.failure:
        return [Difference("the story", "does not come to its end", ours.failure, may_be_chance=True)]
    found = list(differences_of_members(ours, etcds))
    for client in range(len(story.clients)):
        subject = f"client {client + 1}"
        findings = [
            *(each for kind in CALLS for each in worse_calls(story, kind, client, ours, etcds)),
            *worse_watches(story, client, ours, etcds),
            *worse_session(client, story.clients[client].ttl, ours, etcds)]
        found += [Difference(subject, *each, may_be_chance=True) for each in findings]
        own, usual = (strange_responses(client, each, story.ends_processes) for each in (ours, etcds))
        found += [Difference(subject, what, detail) for what, detail in own.items() if what not in usual]
    return found


def differences_of_members(ours: Outcome, etcds: Outcome) -> Iterator[Difference]:
    for name in ours.deaths.keys() - etcds.deaths.keys():
        yield Difference(name, "ends", ours.deaths[name])
    most = max(etcds.received.values(), default=0)
    for name, size in ours.received.items():
        if size > 2 * most + SPARE_BYTES:
            yield Difference(name, "is flooded", f"it gets {size // 10**6} MB, and etcd's at most {most // 10**6}")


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


def worse_calls(story: Story, kind: str, client: int, ours: Outcome, etcds: Outcome) -> Iterator[Finding]:
    own, theirs = ours.seen(client, kind), etcds.seen(client, kind)
    rate = len(own) / (ours.ended - ours.began)
    failed, their_failed = ([each for each in calls if each.error] for calls in (own, theirs))
    failed = [each for each in failed if not is_known_exception(story, story.clients[client], each, ours.began)]
    # A failure is no better than a wait, so it counts among etcd's waits.
    their_waits = sum(bool(each.error) or each.seconds >= WAIT_SECONDS / 2 for each in theirs)
    stray = max(STRAY_CALLS, STRAY_SECONDS * rate)
    by_chance = max(CHANCE_SECONDS * rate, CHANCE_SHARE * their_waits) if their_waits else 0

    # A longer outage explains more errors of an outage, and one other error for each failed call of etcd's client.
    explicable = sum(bool(OUTAGE.search(each.error)) for each in failed) + len(their_failed)
    if len(failed) - len(their_failed) > stray + min(by_chance, explicable):
        yield f"more calls of {kind} fail", f"{errors(failed)} of {len(own)}, and with etcd {errors(their_failed)}"
    broken, their_broken = ([each for each in calls if BROKEN.search(each.error)] for calls in (own, theirs))
    if len(broken) > stray and not their_broken:
        yield f"calls of {kind} lose their connection", f"{errors(broken)}, and with etcd none"

    waits = sum(each.seconds >= WAIT_SECONDS for each in own)
    # A backup takes as long as the database is large, and ours may have taken more writes.
    if kind != "backup" and waits - their_waits > stray + by_chance:
        longest, their_longest = (max((each.seconds for each in calls), default=0) for calls in (own, theirs))
        yield f"more calls of {kind} wait", (
            f"{waits} of {len(own)}, up to {longest:.1f} s, and with etcd {their_waits}, up to {their_longest:.1f} s")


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
