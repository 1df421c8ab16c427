"""The kinds of work that clients do both at a member and through a proxy. Each is done so many times."""

import contextlib
import itertools

from framework.clients import frames
from framework.clients.rpc import message
from framework.years.ageing import LIVE_KEYS
from framework.years.calls import BATCH, call, in_batches, put, watch_stream

# Gives names that no earlier operation had, in rising order.
NAMES = (b"%012d" % number for number in itertools.count())


def names(count):
    return list(itertools.islice(NAMES, count))


def portions(times):
    """New names in batches, so that as much is live in a long round as in a short one."""
    return (names(min(BATCH, times - done)) for done in range(0, times, BATCH))


def connect(server, times):
    """Opens a connection, makes a call and closes it."""
    request = message("RangeRequest")(key=LIVE_KEYS[0], serializable=True).SerializeToString()
    for _ in range(times):
        with contextlib.closing(frames.Connection(server)) as connection:
            connection.send(frames.call(1, b"/etcdserverpb.KV/Range", request))
            assert message("RangeResponse").FromString(connection.answer(1)[0]).count == 1


def use_keys(client, times):
    """Creates a key, reads it in both ways and deletes it."""
    for keys in portions(times):
        in_batches(put(client, key) for key in keys)
        for serializable in (False, True):
            in_batches(call(client, "KV", "Range", key=key, serializable=serializable) for key in keys)
        in_batches(call(client, "KV", "DeleteRange", key=key) for key in keys)


def watch_in_streams(client, times):
    """Opens a stream that watches a new prefix, gets an event and cancels the stream."""
    for prefixes in portions(times):
        streams = [watch_stream(client, each, range_end=each + b"~") for each in prefixes]
        assert all(next(each).created for each in streams)
        in_batches(put(client, each) for each in prefixes)
        for each in streams:
            assert next(each).events
            each.cancel()
        delete(client, prefixes)


def delete(client, keys):
    call(client, "KV", "DeleteRange", key=keys[0], range_end=keys[-1] + b"~").result()
