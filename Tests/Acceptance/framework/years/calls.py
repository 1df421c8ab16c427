"""Calls that a client makes by the thousand. They return futures, so that many can be under way at once."""

import itertools

from framework.clients.rpc import message

# A time to live that outlasts every test, in seconds.
FOREVER = 9_000_000_000
BATCH = 50


def call(client, service, method, timeout=60, **fields):
    """Begins a call whose messages are named after its method."""
    package = {"Lock": "v3lockpb", "Election": "v3electionpb"}.get(service, "etcdserverpb")
    stub = client.channel.unary_unary(
        f"/{package}.{service}/{method}", response_deserializer=message(f"{method}Response").FromString)
    return stub.future(message(f"{method}Request")(**fields).SerializeToString(), timeout=timeout)


def in_batches(futures, size=BATCH):
    """The responses to the calls that this generator begins."""
    responses = []
    while batch := list(itertools.islice(futures, size)):
        responses += [each.result() for each in batch]
    return responses


def put(client, key, **fields):
    return call(client, "KV", "Put", key=key, value=b"v" * 20, **fields)


def grant(client, seconds):
    return call(client, "Lease", "LeaseGrant", TTL=seconds).result().ID


def watch_stream(client, key, **fields):
    """A stream with one watcher, which lasts until it is cancelled."""
    request = message("WatchRequest")(create_request={"key": key, **fields})
    return client.stream("etcdserverpb.Watch", "Watch", iter([request]), "WatchRequest", "WatchResponse", timeout=600)
