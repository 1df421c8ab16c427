"""benchmark's values that are like those of Kubernetes: they differ, compress like Pods, and follow from the seed."""

import subprocess
import zlib

from framework.clients.rpc import Client, message
from framework.commands.tools import PROGRAMS, run
from framework.members.servers import OURS, Server

LIKE_PODS = ["--val-content", "kubernetes", "--val-size", "3840", "--total", "400"]


def values(*more):
    return subprocess.run([PROGRAMS / "benchmark", "values", *LIKE_PODS, *more], capture_output=True, check=True).stdout


def pieces(text, size):
    return [text[start:start + size] for start in range(0, len(text), size)]


def ratio(text, size):
    return len(text) / sum(len(zlib.compress(piece, 1)) for piece in pieces(text, size))


def test_they_differ_and_compress_like_pods():
    text, other = values(), values("--seed", "2")
    assert len(set(pieces(text + other, 3840))) == 800
    for each in (text, other):
        assert 2 < ratio(each, 3840) < 2.6
        assert 5 < ratio(each, 32768) < 7


def test_put_writes_the_values_of_its_seed():
    with Server(OURS) as server:
        status, _, errors = run(
            "benchmark", "put", "--endpoints", server.start().endpoint, *LIKE_PODS, "--seed", 7, "--clients", 8,
            "--sequential-keys", "--key-space-size", 400)
        assert status == 0, errors
        client = Client(server.endpoint)
        stored = client.kv("Range", message("RangeRequest")(key=b"\0", range_end=b"\0")).kvs
        client.close()
    assert {each.value for each in stored} == set(pieces(values("--seed", "7"), 3840))


def test_the_mix_has_the_sizes_of_a_control_plane():
    with Server(OURS) as server:
        status, _, errors = run(
            "benchmark", "put", "--endpoints", server.start().endpoint, "--val-content=kubernetes",
            "--val-size=kubernetes", "--total=1000", "--clients=8", "--sequential-keys", "--key-space-size=1000")
        assert status == 0, errors
        stored = Client(server.endpoint).kv("Range", message("RangeRequest")(key=b"\0", range_end=b"\0")).kvs
    large = [len(each.value) for each in stored if len(each.value) >= 1024]
    assert 550 < len(large) < 650 and 4800 < sum(large) / len(large) < 5400
