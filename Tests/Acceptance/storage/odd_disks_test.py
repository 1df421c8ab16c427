"""A database that is not in memory, on a file system with a cache of its own, and on a disk that hangs."""

import pathlib
import subprocess

import pytest

from framework.clients.rpc import Client, message
from framework.faults.damage import PUT, put_many, value_of
from framework.host.page_cache import evict
from framework.members.metrics import Metrics
from framework.members.servers import OURS, REAL, TEST_PROGRAMS, Server, eventually

KEYS, SIZE = 100, 100_000
RANGE = message("RangeRequest")


@pytest.fixture
def model(tmp_path):
    subprocess.run(["cc", "-shared", "-fPIC", "-o", tmp_path / "model.so", TEST_PROGRAMS / "own_cache.c"], check=True)
    return {"LD_PRELOAD": str(tmp_path / "model.so"), "HANG_WHILE": str(tmp_path / "hangs")}


def fill(server):
    put_many(server, KEYS, SIZE)
    # The hash waits until the database has all.
    Client(server.endpoint).maintenance("Hash", message("HashRequest")())


def read_bytes(server):
    return int(pathlib.Path(f"/proc/{server.process.pid}/io").read_text().split("read_bytes:")[1].split()[0])


@pytest.mark.parametrize("binary", [OURS, REAL], ids=["ours", "etcd"])
def test_values_are_read_once_where_only_a_map_fills_the_page_cache(binary, model):
    with Server(binary, environment=model) as server:
        fill(server.start())
        evict(server)
        client, before = Client(server.endpoint), read_bytes(server)
        for number in range(KEYS):
            assert client.kv("Range", RANGE(key=b"key%06d" % number)).kvs[0].value == value_of(number, SIZE)
        assert 0.5 < (read_bytes(server) - before) / (KEYS * SIZE) < 2


@pytest.fixture
def hanging(model):
    """A member whose disk hangs, and of whose values only that of `key000000` may be in memory."""
    with Server(OURS, environment={**model, "KEEP_PAGES": "1"}) as server:
        fill(server.start())
        eventually(lambda: not Metrics(server)["etcd_disk_backend_cold"])
        pathlib.Path(model["HANG_WHILE"]).touch()
        evict(server)
        get = Client(server.endpoint).channel.unary_unary("/etcdserverpb.KV/Range")
        waiting = get.future(RANGE(key=b"key000000").SerializeToString())
        eventually(lambda: Metrics(server)["etcd_disk_backend_cold"])
        yield server
        waiting.cancel()


def test_health_fails_while_the_disk_of_the_database_hangs(hanging, model):
    status, body, _ = eventually(lambda: (page := hanging.get("/health"))[0] != 200 and page)
    assert status == 503 and "the disk of the database hangs" in body
    assert hanging.get("/livez")[0] == 200
    pathlib.Path(model["HANG_WHILE"]).unlink()
    hanging.wait_until_healthy()


def test_a_previous_pair_on_that_disk_holds_up_only_its_watcher(hanging, model):
    def watch(**options):
        request = message("WatchRequest")(create_request={"key": b"key000050", **options})
        stream = client.stream("etcdserverpb.Watch", "Watch", iter([request]), "WatchRequest", "WatchResponse", 20)
        assert next(stream).created
        return stream

    client, values = Client(hanging.endpoint), [b"1", b"2", b"3"]
    waiting, other = watch(prev_kv=True), watch()
    for value in values:
        client.kv("Put", PUT(key=b"key000050", value=value))
        assert next(other).events[0].kv.value == value
    pathlib.Path(model["HANG_WHILE"]).unlink()
    for previous in (value_of(50, SIZE), *values[:2]):
        assert [event.prev_kv.value for event in next(waiting).events] == [previous]
