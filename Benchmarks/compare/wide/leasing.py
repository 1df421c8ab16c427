"""The stories of the services Lease, Lock and Election."""

import itertools
import time

from wide.inputs import fill
from wide.site import Site

TTL = 3600


def grant(site: Site, ids: range) -> None:
    site.direct.flood("LeaseGrant", ({"ID": each, "TTL": TTL} for each in ids))


def leases(site: Site) -> None:
    inputs = site.inputs
    grant(site, range(1_000, 1_000 + inputs.count(1_000)))
    few = [{"ID": 1 + number} for number in inputs.repetitions()]
    site.calls("LeaseGrant", "LeaseGrant", [each | {"TTL": TTL} for each in few])
    renewals = [site.caller.encode("LeaseKeepAlive", each) for each in few]
    with site.step("LeaseKeepAlive", is_watched=False) as cost:
        renewed = [list(itertools.islice(site.caller.stream("LeaseKeepAlive", [each]), 1)) for each in renewals]
    cost.answer = [site.caller.digest("LeaseKeepAlive", each) for each, in renewed]
    site.calls("LeaseTimeToLive", "LeaseTimeToLive", few, answer=lambda response: response.ID)
    site.calls("LeaseLeases", "LeaseLeases", [{}], answer=lambda response: {each.ID for each in response.leases})
    fill(site.direct, inputs.pairs(b"/leased/", inputs.count(2_000)), lease=1_000)
    site.calls("LeaseTimeToLive with many keys", "LeaseTimeToLive", [{"ID": 1_000, "keys": True}],
               answer=lambda response: set(response.keys))
    site.calls("LeaseRevoke with many keys", "LeaseRevoke", [{"ID": 1_000}])
    site.calls("LeaseRevoke", "LeaseRevoke", few)


def new_leader(site: Site) -> None:
    grant(site, range(1, 1 + site.inputs.count(5_000)))
    leader = site.server.cluster.leader().client()
    target = site.direct.ask("Status").header.member_id
    with site.step("MoveLeader with many leases") as cost:
        term = site.direct.ask("Status").raftTerm
        leader.channel.unary_unary("/etcdserverpb.Maintenance/MoveLeader")(
            site.direct.encode("MoveLeader", {"targetID": target}))
        site.direct.ask("LeaseTimeToLive", ID=1)
        site.direct.ask("Put", key=b"key")
        cost.answer = site.direct.ask("Status").raftTerm - term
    leader.close()


def locks(site: Site) -> None:
    names = [b"lock%d" % number for number in site.inputs.repetitions()]
    grant(site, range(1, 2))
    site.calls("Lock", "Lock", [{"name": name, "lease": 1} for name in names])
    site.calls("Unlock", "Unlock", [{"key": name + b"/1"} for name in names])
    site.calls("Campaign", "Campaign", [{"name": name, "lease": 1, "value": name} for name in names])
    site.calls("Leader", "Leader", [{"name": name} for name in names])
    held = [site.direct.ask("Campaign", name=name, lease=1, value=name).leader for name in names]
    site.calls("Proclaim", "Proclaim", [{"leader": each, "value": b"new"} for each in held])
    site.calls("Resign", "Resign", [{"leader": each} for each in held])


def crowds(site: Site) -> None:
    ids, caller = range(1, 1 + site.inputs.count(50)), site.caller
    grant(site, ids)
    with site.step("Lock passes through many candidates"):
        waiting = [caller.begin("Lock", name=b"lock", lease=each) for each in ids]
        while (count := caller.ask("Range", key=b"lock/", range_end=b"lock0", count_only=True).count) < len(ids):
            time.sleep(0.02)
        queue = caller.ask("Range", key=b"lock/", range_end=b"lock0", sort_target="CREATE").kvs
        for holder in queue:
            waiting[holder.lease - 1].result()
            caller.ask("Unlock", key=holder.key)
        assert len(queue) == count
    leader = caller.ask("Campaign", name=b"election", lease=1, value=b"first").leader
    observers = [caller.stream("Observe", [caller.encode("Observe", {"name": b"election"})]) for _ in ids]
    with site.step("Observe by many") as cost:
        cost.answer = [caller.digest("Observe", next(each)) for each in observers]
        for _ in site.inputs.repetitions(5):
            caller.ask("Proclaim", leader=leader, value=site.inputs.text(20))
            cost.answer += [caller.digest("Observe", next(each)) for each in observers]
