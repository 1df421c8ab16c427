"""The stories of the service Watch."""

import itertools

from wide.callers import Watching, events
from wide.inputs import fill, under
from wide.keys import PODS, SMALL, store
from wide.site import Site


def history(site: Site) -> None:
    keys, _ = store(site)
    counts = {SMALL: len(keys) + len(keys[::3]), PODS: site.inputs.count(300)}
    for what, prefix in {"keys": SMALL, "keys with prev_kv": SMALL, "Pods": PODS}.items():
        creation = under(prefix) | {"start_revision": 1, "prev_kv": "prev_kv" in what}
        body = site.caller.encode("Watch", {"create_request": creation})
        with site.step(f"Watch of the history of {what}") as cost:
            cost.answer = events(site.caller, site.caller.stream("Watch", [body]), counts[prefix])


def many_watchers(site: Site) -> None:
    count, watching = site.inputs.count(200), Watching(site.caller)
    with site.step("Watch: many are created", is_watched=False):
        created = watching.ask([{"create_request": {"key": b"key"}}] * count)
    with site.step("Watch: events for many on one stream") as cost:
        cost.answer = checksums = list[int]()
        for _ in site.inputs.repetitions(10):
            site.direct.ask("Put", key=b"key", value=site.inputs.text(100))
            checksums.append(events(site.caller, watching.responses, count))
    if not site.proxy:
        with site.step("Watch: progress requests among many", is_watched=False) as cost:
            cost.answer = [
                watching.ask([{"progress_request": {}}])[0].header.revision for _ in site.inputs.repetitions(50)]
    with site.step("Watch: many are cancelled", is_watched=False):
        watching.ask([{"cancel_request": {"watch_id": each.watch_id}} for each in created])
    watching.close()


def mass_reconnect(site: Site) -> None:
    """Each watcher has one key, and resumes at a place of its own."""
    inputs, watching = site.inputs, Watching(site.caller)
    revisions, keys = inputs.count(4_000), list(inputs.keys(b"/watched/", inputs.count(30)))
    others = itertools.cycle(inputs.pairs(SMALL, 1000).items())
    site.direct.flood("Put", (dict(zip(("key", "value"), next(others))) for _ in range(revisions)))
    fill(site.direct, dict.fromkeys(keys, b"changed"))
    creations = [{"key": key, "start_revision": inputs.chance.randrange(2, revisions)} for key in keys]
    with site.step("Watch: many resume at scattered places") as cost:
        for each in creations:
            watching.requests.put(site.caller.encode("Watch", {"create_request": each}))
        cost.answer = events(site.caller, watching.responses, len(keys))
    watching.close()


def watched_deletion(site: Site) -> None:
    """Each watcher has ten keys, which lie far apart in no order of the watchers."""
    inputs, watching = site.inputs, Watching(site.caller)
    prefixes = list(inputs.keys(SMALL, inputs.count(1_000)))
    fill(site.direct, {b"%b/%d" % (prefix, number): b"value" for prefix in prefixes for number in range(10)})
    watching.ask([{"create_request": under(prefix + b"/")} for prefix in prefixes])
    with site.step("Watch: one deletion for many watchers") as cost:
        site.direct.ask("DeleteRange", **under(SMALL))
        cost.answer = events(site.caller, watching.responses, 10 * len(prefixes))
    watching.close()
