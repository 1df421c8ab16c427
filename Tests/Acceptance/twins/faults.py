"""Finds what must never happen, whatever fails and whatever etcd does: a death, a hang or a wrong response.

Chance and a busy machine excuse none of these, so each is judged from one outcome alone.
"""

import bisect
import collections
import itertools
import math
import re
from collections.abc import Iterator

from framework.clients.steady import Record
from twins.outcome import Outcome
from twins.story import CALLS, Client, Story

# What a client of etcd may be told: one of etcd's errors, that its time is over, or that its connection has broken.
USUAL_ERRORS = re.compile(
    "etcdserver: |auth: |proposal dropped|not a primary lessor|deadline exceeded|context canceled|code = Unavailable"
    "|RST_STREAM|EOF|^$")
# etcd 3.5 panics in this function if an automatic compaction is due before its start has finished.
ETCDS_OWN_PANIC = "v3compactor.(*Periodic).Run"
DAMAGED = "mvcc: the value of a key in the request is damaged"
WRITES = ("write", "heavy-write")
COMPACTED = "required revision has been compacted"
BROKEN = re.compile("connection reset|broken pipe|EOF|Bad Gateway|REFUSED_STREAM")
# On a busy machine a compaction may be logged so long after it has ended a watch.
LOG_SECONDS = 2


def faults(story: Story, outcome: Outcome) -> list[str]:
    """Each is a line of the form "subject: what has happened: detail"."""
    if outcome.failure:
        return [] if ETCDS_OWN_PANIC in outcome.failure else [f"the story: does not come to its end: {outcome.failure}"]
    answered = sorted(
        (each for records in outcome.records for each in records
         if each.kind in (*WRITES, "read") and not each.error),
        key=lambda each: each.ended)
    found = [*deaths(story, outcome), *wrong_ends(outcome, answered)]
    for number, (client, records) in enumerate(zip(story.clients, outcome.records, strict=True), 1):
        found += [f"client {number}: never begins: {habit}" for habit in idle_habits(client, records)]
        # etcd responds with the wrong value there, and its client counts that as a failure.
        usual = [each for each in records if not (story.lasting_damage and DAMAGED in each.error)]
        wrong = [*wrong_responses(usual, answered, story.ends_processes), *wrong_compactions(records, outcome)]
        if story.keeps_streams:
            wrong += broken_streams(records)
        # Each kind is told once, where it was seen last.
        found += [
            f"client {number}: {what}: at {each.ended - outcome.began:.1f} s: "
            f"{each.key or each.kind} {each.revision} {each.error}".rstrip()
            for what, each in dict(wrong).items()]
    return found


def deaths(story: Story, outcome: Outcome) -> Iterator[str]:
    """A member of etcd in our cluster counts too, unless a known bug of its own or a full volume has ended it."""
    shrunk = {number for each in story.incidents if each.kind == "shrink" for number in each.members}
    for number, detail in outcome.deaths.items():
        if number not in shrunk & set(story.setup.of_etcd) and ETCDS_OWN_PANIC not in detail:
            yield f"member {number}: ends: {detail}"


def wrong_ends(outcome: Outcome, answered: list[Record]) -> Iterator[str]:
    """When all incidents are over, each member that runs has to serve, and to have the same keys as the others."""
    newest = max((each.revision for each in answered), default=0)
    digests: dict[int, str] = {}
    for number, read in outcome.last_reads.items():
        if read.error:
            yield f"member {number}: does not serve in the end: {read.error}"
        elif read.revision < newest:
            yield f"member {number}: has lost writes: it ends at revision {read.revision}, and not {newest}"
        elif digests.setdefault(read.revision, read.digest) != read.digest:
            yield f"member {number}: has other keys than another member: at revision {read.revision}"


def idle_habits(client: Client, records: list[Record]) -> list[str]:
    begun = {each.key.partition("/")[0] if each.kind == "created" else each.kind for each in records}
    return [each for each in client.habits if each in (*CALLS, "watch", "quiet-watch") and each not in begun]


def wrong_responses(records: list[Record], answered: list[Record], may_resume: bool) -> Iterator[tuple[str, Record]]:
    """Takes the records of one client, and the reads and writes of all in the order of their responses.

    With `may_resume` a process has ended, and its streams with it.
    """
    yield from (("an error that etcd never sends", each) for each in records if not USUAL_ERRORS.search(each.error))
    yield from wrong_revisions(records, answered)
    writes = sorted(each.revision for each in answered if each.kind == "write")
    for watch in {each.key for each in records if each.kind == "created"}:
        # A quiet watch follows none of these writes.
        followed = writes if watch.startswith("watch/") else []
        yield from strange_events([each for each in records if each.key == watch], followed, may_resume)


def broken_streams(records: list[Record]) -> Iterator[tuple[str, Record]]:
    for each in records:
        if each.kind == "lost watch":
            yield "a watch ends without a cause", each
        elif BROKEN.search(each.error):
            yield "a call loses its connection", each


def wrong_compactions(records: list[Record], outcome: Outcome) -> Iterator[tuple[str, Record]]:
    """A watch may end as compacted only by a compaction of this cluster above the revision that it needs next.

    That is the revision from which the Go client would resume it: behind its last event or progress notification, or
    else that of its creation. So a quiet watch may end at any later compaction, since the client hides whether it has
    resumed. A proxy may know a later revision than its client, but never needs an earlier one for it.
    """
    needed: dict[str, int] = {}
    for each in records:
        if each.kind == "created":
            needed[each.key] = each.revision
        elif each.kind in ("event", "progress"):
            needed[each.key] = each.revision + 1
        elif each.kind == "lost watch":
            # A watch that was not created yet needs no history.
            revision = needed.pop(each.key, math.inf)
            if COMPACTED not in each.error:
                continue
            compacted = {done for moment, done in outcome.compactions if moment <= each.ended + LOG_SECONDS}
            if each.revision not in compacted:
                yield "a watch ends by a compaction that has not happened", each
            elif each.revision <= revision:
                yield "a watch ends by a compaction that has left its revision", each


def wrong_revisions(records: list[Record], answered: list[Record]) -> Iterator[tuple[str, Record]]:
    newest = [0, *itertools.accumulate((each.revision for each in answered), max)]
    uses = collections.Counter(each.revision for each in answered if each.kind in WRITES)
    for call in (each for each in records if not each.error):
        known = newest[bisect.bisect_left(answered, call.began, key=lambda each: each.ended)]
        if call.kind == "read" and call.revision < known:
            yield "a stale read", call
        elif call.kind in WRITES and (call.revision <= known or uses[call.revision] > 1):
            yield "a write gets a revision that was given out before", call


def strange_events(records: list[Record], followed: list[int], may_resume: bool) -> Iterator[tuple[str, Record]]:
    """Takes the records of one watch, and the sorted revisions that it must not leave out."""
    created = last = 0
    for each in records:
        if each.kind == "created":
            created = last = each.revision
        elif each.kind == "progress":
            yield "a progress notification that it did not ask for", each
        elif each.kind == "event":
            # Go resumes a watch that has had no event at the revision of its creation, and not behind it.
            if may_resume and each.revision == created == last:
                continue
            if each.revision <= created:
                yield "an event from before its watch began", each
            elif each.revision <= last:
                yield "an event twice, or out of order", each
            elif last and bisect.bisect_right(followed, last) < bisect.bisect_left(followed, each.revision):
                yield "a watch misses an event", each
            last = max(last, each.revision)
