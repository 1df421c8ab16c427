"""Ranges of 100,000 keys by 10 clients."""

from keyspace import fill, key, transactions
from loads import Call, h2load, h2load_text
from rows import ours_at_most
from framework.clients.rpc import message
from run import PeakMemory, single_members

WHOLE = 100_000


def whole(options, sheet):
    count = options.count(WHOLE, least=1000)
    call = Call("etcdserverpb.KV/Range", message("RangeRequest")(key=key(0), range_end=key(count)),
                f"Range of {count:,} keys of 256 bytes")
    with single_members(options) as servers:
        for server in servers.values():
            fill(server, transactions(range(count)))
        # h2load takes everything at once by default; with windows of 64 KiB the server has to wait for it.
        for title, windows in (("windows of 1 GiB", ()), ("windows of 64 KiB", ("-w16", "-W16"))):
            amount = dict(connections=10, streams=1, requests=20, more=windows)
            samples = options.samples(servers, lambda server: read(server, call, amount))
            command = h2load_text(call, **amount)
            title = f"Range of {count:,} keys, 10 x 1, {title}"
            sheet.add(title, "s/range", samples, lambda s: s[0].p50 / 1e6, command)
            sheet.add(f"{title}: server CPU", "ms/range", samples, lambda s: s[0].cpu / 1e3, command)
            sheet.add(f"{title}: anonymous memory more than before", "MiB", samples, lambda s: s[1] / 2**20, command,
                      ours_at_most(24))


def read(server, call, amount):
    with PeakMemory(server) as memory:
        sample = h2load(server, call, **amount)
    return sample, memory.growth
