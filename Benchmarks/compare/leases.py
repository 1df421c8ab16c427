"""Leases: granted and kept alive."""

import time

from loads import Call, benchmark, benchmark_text, h2load, h2load_text, measure
from rows import at_least, at_most
from framework.clients.rpc import Client, message
from run import single_members

LEASES = 5000


def rates(options, sheet):
    with single_members(options) as servers:
        for server in servers.values():
            client = Client(server.endpoint)
            client.lease("LeaseGrant", message("LeaseGrantRequest")(ID=7, TTL=3600))
            assert list(renew(client, [7])) == [7]
            client.close()
        alive = Call("etcdserverpb.Lease/LeaseKeepAlive", message("LeaseKeepAliveRequest")(ID=7), "LeaseKeepAlive")
        amount = (100, 10, options.seconds(2))
        samples = options.samples(servers, lambda server: h2load(server, alive, *amount))
        measure(sheet, samples, "lease keep-alive, a stream for each, 100 x 10", h2load_text(alive, *amount),
                at_least(4), at_most(0.25))
        kept_alive(options, sheet, servers)
        grant = Call("etcdserverpb.Lease/LeaseGrant", message("LeaseGrantRequest")(TTL=3600), "LeaseGrant of an hour")
        requests = {"requests": options.count(LEASES)}
        samples = options.samples(servers, lambda server: h2load(server, grant, 100, 1, **requests))
        measure(sheet, samples, "lease grant, 5,000 by 100 x 1", h2load_text(grant, 100, 1, **requests))


def kept_alive(options, sheet, servers):
    flags = ["lease-keepalive", "--conns", 100, "--clients", options.count(LEASES), "--total",
             options.count(40_000, least=5000)]
    samples = options.samples(servers, lambda server: benchmark(server, *flags))
    title, command = "keep-alive of 5,000 leases by 5,000 clients on 100 connections", benchmark_text(*flags)
    sheet.add(title, "requests/s", samples, lambda r: r.json["requestsPerSecond"], command, at_least(4))
    sheet.add(f"{title}: server CPU", "us/request", samples,
              lambda r: r.json["server"]["cpuMicrosecondsPerRequest"], command, at_most(0.25))
    sheet.add(f"{title}: p99", "us", samples, lambda r: r.microseconds("99"), command)


def renew(client, leases):
    """Keeps leases alive on one stream; when each was answered."""
    requests = (message("LeaseKeepAliveRequest")(ID=lease) for lease in leases)
    answers = client.stream(
        "etcdserverpb.Lease", "LeaseKeepAlive", requests, "LeaseKeepAliveRequest", "LeaseKeepAliveResponse", timeout=60)
    return {answer.ID: time.monotonic() for answer in answers if answer.TTL > 0}
