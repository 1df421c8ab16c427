"""Three members of each, all of a kind on one core; processor time is that of all members together."""

from keyspace import GET, PUT, first_put
from loads import h2load, h2load_text, measure
from rows import at_least, at_most
from run import Clustered, three_members, wait_until_idle

CPU = "CPU of all members"


def leader(cluster):
    return Clustered(cluster, cluster.leader())


def follower(cluster):
    return Clustered(cluster, cluster.followers()[0])


def throughput(options, sheet):
    targets = dict(rate=at_least(3), cpu=at_most(0.25), p99=at_most(0.15))
    loads = [
        ("Put through the leader", leader, PUT, 100, 10, targets),
        ("Put through a follower", follower, PUT, 100, 10, {}),
        ("linearizable Range on the leader", leader, GET, 100, 10, {}),
        ("linearizable Range on a follower", follower, GET, 100, 10, {}),
        ("Put through the leader", leader, PUT, 1, 1, {}),
    ]
    with three_members(options) as clusters:
        for cluster in clusters.values():
            first_put(cluster.leader())
        for title, choose, call, connections, streams, bounds in loads:
            wait_until_idle([leader(cluster) for cluster in clusters.values()])
            amount = (connections, streams, options.seconds(2))
            samples = options.samples(clusters, lambda cluster: h2load(choose(cluster), call, *amount))
            command = h2load_text(call, *amount)
            measure(sheet, samples, f"{title}, {connections} x {streams}", command, **bounds, whose=CPU)
