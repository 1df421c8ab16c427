"""A client that reads and writes a little, in a process of its own, so that the survey's work does not delay it.

A line `ENDPOINT [TOKEN]` starts it. An empty line stops it, and it prints its longest call in seconds.
"""

import functools
import itertools
import select
import sys
import time

import grpc

PAUSE_SECONDS = 0.01
# The key "?" does not exist. Deleting it goes through the log, and leaves the revision as it is.
METHODS, REQUEST = ("/etcdserverpb.KV/Range", "/etcdserverpb.KV/DeleteRange"), b"\n\x01?"


@functools.lru_cache(maxsize=1)
def connection(endpoint: str) -> grpc.Channel:
    channel = grpc.insecure_channel(endpoint)
    grpc.channel_ready_future(channel).result()
    return channel


def longest_call(endpoint: str, *tokens: str) -> float:
    calls = itertools.cycle([connection(endpoint).unary_unary(method) for method in METHODS])
    print("ready", flush=True)
    longest = 0.0
    while not select.select([sys.stdin], [], [], PAUSE_SECONDS)[0]:
        began = time.monotonic()
        # A call that fails has waited too.
        next(calls).future(REQUEST, metadata=[("token", each) for each in tokens]).exception()
        longest = max(longest, time.monotonic() - began)
    sys.stdin.readline()
    return longest


if __name__ == "__main__":
    while line := sys.stdin.readline():
        print(longest_call(*line.split()), flush=True)
