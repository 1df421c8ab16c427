"""The stories of the services KV and Maintenance."""

import operator
from collections.abc import Callable
from typing import Any

from framework.members.servers import minor_of
from wide.callers import Fields, JSONCaller
from wide.inputs import fill, under
from wide.site import Site, nothing

SMALL, PODS = b"/small/", b"/registry/pods/"
SORTS = {"VERSION": "version", "CREATE": "create_revision", "MOD": "mod_revision"}


def store(site: Site) -> tuple[list[bytes], int]:
    """Fills the member. Returns the small keys, and the revision after which a third of them has changed."""
    inputs = site.inputs
    pairs = inputs.pairs(SMALL, inputs.count(6_000))
    fill(site.direct, inputs.pods(PODS, inputs.count(300)))
    revision = fill(site.direct, pairs)
    fill(site.direct, {key: inputs.text(len(pairs[key])) for key in list(pairs)[::3]})
    return list(pairs), revision


def column(name: str) -> Callable[[Any], object]:
    """etcd's sort leaves pairs that tie in any order."""
    return lambda response: list(map(operator.attrgetter(name), response.kvs))


def ranges(site: Site) -> None:
    keys, revision = store(site)
    small, pods = under(SMALL), under(PODS)
    some = [site.inputs.chance.choice(keys) for _ in site.inputs.repetitions()]
    site.calls("Range of one key", "Range", [{"key": key} for key in some])
    site.calls("Range of one key, serializable", "Range", [{"key": key, "serializable": True} for key in some])
    site.calls("Range of a page", "Range", [small | {"key": key, "limit": 100} for key in some[:30]])
    for what, fields in {
        "all keys": small, "keys only": small | {"keys_only": True}, "the count": small | {"count_only": True},
        "an old revision": small | {"revision": revision}, "a filter": small | {"min_mod_revision": revision + 1},
        "keys in descending order": small | {"sort_order": "DESCEND"},
        "keys by value": small | {"sort_order": "ASCEND", "sort_target": "VALUE"},
        "the first keys by value": small | {"sort_order": "ASCEND", "sort_target": "VALUE", "limit": 10},
        "Pods": pods, "Pods, keys only": pods | {"keys_only": True},
        "Pods by value": pods | {"sort_order": "DESCEND", "sort_target": "VALUE"},
        "Pods by value, keys only": pods | {"sort_order": "ASCEND", "sort_target": "VALUE", "keys_only": True},
    }.items():
        site.calls(f"Range of {what}", "Range", [fields] * 2)
    if isinstance(site.caller, JSONCaller):
        return
    for target, name in SORTS.items():
        fields = small | {"sort_order": "DESCEND", "sort_target": target}
        site.calls(f"Range of keys by {name}", "Range", [fields] * 2, answer=column(name))
    if minor_of(site.server.binary) >= 7 and not site.proxy:
        with site.step("RangeStream of Pods") as cost:
            parts = list(site.caller.stream("RangeStream", [site.caller.encode("RangeStream", pods)]))
        cost.answer = [kv.key for each in parts for kv in site.caller.decode("RangeStream", each).range_response.kvs]


def writes(site: Site) -> None:
    (keys, _), inputs = store(site), site.inputs
    puts = [{"key": key, "value": inputs.text(200)} for key, _ in zip(keys, inputs.repetitions())]
    site.calls("Put", "Put", puts)
    site.calls("Put with prev_kv", "Put", [each | {"prev_kv": True} for each in puts])
    large = [{"key": b"large", "value": inputs.text(inputs.count(100_000))} for _ in inputs.repetitions(10)]
    site.calls("Put of a large value", "Put", large)
    site.calls("Range of a large value", "Range", [{"key": b"large"}] * len(large))
    site.calls("Txn that compares and swaps", "Txn", [{
        "compare": [{"key": put["key"], "target": "VALUE", "value": put["value"]}],
        "success": [{"request_put": put}], "failure": [{"request_range": {"key": put["key"]}}]} for put in puts])
    steps = [{"request_put": {"key": key, "value": key}} for key in keys[:inputs.count(12)]]
    site.calls("Txn of many Puts", "Txn", [{"success": steps}] * len(inputs.repetitions(30)))
    whole = under(SMALL) | {"target": "VERSION", "result": "GREATER", "version": 0}
    site.calls("Txn that compares all keys", "Txn", [{"compare": [whole], "success": steps[:1]}] * 2)
    site.calls("Txn that writes and lists", "Txn", [{"success": [steps[0], {"request_range": under(SMALL)}]}] * 2)
    site.calls("DeleteRange of one key", "DeleteRange", [{"key": put["key"]} for put in puts])
    site.calls("DeleteRange of Pods with prev_kv", "DeleteRange", [under(PODS) | {"prev_kv": True}])
    site.calls("DeleteRange of all keys", "DeleteRange", [under(SMALL)])
    revision = site.direct.ask("Put", key=b"last").header.revision
    site.calls("Compact", "Compact", [{"revision": revision, "physical": True}])


def maintenance(site: Site) -> None:
    store(site)
    many: list[Fields] = [{}] * len(site.inputs.repetitions())
    for method in ("Status", "MemberList", "Alarm"):
        site.calls(method, method, many, answer=nothing)
    site.calls("Hash", "Hash", [{}], answer=nothing)
    site.calls("HashKV", "HashKV", [{}], answer=lambda response: (response.hash, response.compact_revision))
    with site.step("Snapshot", floor="SHA-256"):
        assert list(site.caller.stream("Snapshot", [site.caller.encode("Snapshot", {})]))
    site.calls("Defragment", "Defragment", [{}])
    with site.step("new connections", floor="a handshake", is_watched=False):
        for _ in site.inputs.repetitions(50):
            site.caller.reconnect()
            site.caller.ask("Range", key=b"?", serializable=True)


def pages(site: Site) -> None:
    store(site)
    for page in ("/metrics", "/health", "/livez", "/readyz", "/version"):
        with site.step(f"GET {page}", is_watched=False) as cost:
            cost.answer = {site.server.get(page)[0] for _ in site.inputs.repetitions(50)}
    site.calls("Health.Check", "Check", [{}] * len(site.inputs.repetitions()), answer=operator.attrgetter("status"))


def waiting_compactions(site: Site) -> None:
    count = site.inputs.count(100)
    site.direct.flood("Put", ({"key": b"%d" % (number % 50), "value": b"value"} for number in range(count + 1)))
    with site.step("a physical Compact behind many others"):
        for revision in range(2, count + 2):
            site.caller.ask("Compact", revision=revision, physical=revision == count + 1)


def large_deletion(site: Site) -> None:
    fill(site.direct, dict.fromkeys(site.inputs.keys(SMALL, site.inputs.count(40_000)), b"value"))
    site.calls("DeleteRange of very many keys", "DeleteRange", [under(SMALL)])
