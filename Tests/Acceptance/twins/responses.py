"""Finds the responses that a client should never get, whatever fails."""

import bisect
import itertools
import re
from collections.abc import Iterator

from framework.clients.steady import Record
from twins.outcome import Outcome

# What a client of etcd may be told: one of etcd's errors, that its time is over, or that its connection has broken.
USUAL_ERRORS = re.compile(
    "etcdserver: |auth: |proposal dropped|deadline exceeded|context canceled|code = Unavailable|RST_STREAM|EOF|^$")


def strange_responses(client: int, outcome: Outcome, may_resume: bool) -> dict[str, str]:
    """Says of each kind where it was seen last. With `may_resume` a process has ended, and its streams with it."""
    writes = sorted(
        (each for records in outcome.records for each in records if each.kind == "write" and not each.error),
        key=lambda each: each.ended)
    records = outcome.records[client]
    found = [*strange_errors(records), *stale_reads(records, writes)]
    for watch in {each.key for each in records if each.kind == "created"}:
        # A quiet watch follows none of these writes.
        followed = sorted(each.revision for each in writes) if watch.startswith("watch/") else []
        found += strange_events([each for each in records if each.key == watch], followed, may_resume)
    return {what: f"at {each.ended - outcome.began:.1f} s: {each.key or each.kind} {each.error or each.revision}"
            for what, each in found}


def strange_errors(records: list[Record]) -> Iterator[tuple[str, Record]]:
    return (("an error that etcd never sends", each) for each in records if not USUAL_ERRORS.search(each.error))


def stale_reads(records: list[Record], writes: list[Record]) -> Iterator[tuple[str, Record]]:
    """`writes` are in the order of their responses."""
    newest = [0, *itertools.accumulate((each.revision for each in writes), max)]
    for read in records:
        known = newest[bisect.bisect_left(writes, read.began, key=lambda each: each.ended)]
        if read.kind == "read" and not read.error and read.revision < known:
            yield "a read misses a write", read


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
