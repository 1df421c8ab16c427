"""What clients and tools ask for at the limits of the storage: served or refused, and no member ends."""

import os
import subprocess
import sys

import pytest

from framework.members.clusters import Cluster
from framework.faults.damage import PUT
from framework.clients.frames import Connection, call
from framework.host.rights import needs_namespaces
from framework.clients.rpc import Client, message
from framework.members.servers import OURS, REAL, Server, eventually
from framework.commands.tools import PROGRAMS, etcdctl, run

MEBIBYTE = 1 << 20
RANGE = message("RangeRequest")


@pytest.fixture
def server():
    with Server(OURS) as one:
        yield one.start()


def put_large(client, count, size=100_000):
    for number in range(count):
        client.kv("Put", PUT(key=b"large%03d" % number, value=bytes([number % 251]) * size))


def test_names_beyond_511_bytes_end_no_member():
    """LMDB's keys end there, and the log would be applied anew at every start."""
    names = sorted(["n" * 511, "n" * 512, "n" * 512 + "m", "n" * 20_000])
    with Cluster() as cluster:
        for name in reversed(names):
            for kind in (["user", "add", "--no-password"], ["role", "add"]):
                code, _, errors = cluster.etcdctl(*kind, name)
                assert code == 0, errors
        assert len(cluster.running) == 3
        for each in cluster.members:
            each.kill()
        for each in cluster.members:
            each.start(wait=False)
        for each in cluster.members:
            each.wait_until_healthy()
        for kind in ("user", "role"):
            assert cluster.etcdctl(kind, "list")[1].split() == names
        assert cluster.etcdctl("user", "delete", names[1])[0] == 0
        assert cluster.etcdctl("user", "list")[1].split() == [names[0], *names[2:]]


def test_a_real_etcd_takes_over_such_names(server, tmp_path):
    names = ["u" * 511, "u" * 600]
    for name in names:
        assert server.etcdctl("user", "add", "--no-password", name)[0] == 0
    assert server.etcdctl("snapshot", "save", str(tmp_path / "saved.db"))[0] == 0
    with Server(REAL, data=tmp_path) as real:
        peer = f"http://127.0.0.1:{real.peer_port}"
        code, _, errors = etcdctl(
            "snapshot", "restore", tmp_path / "saved.db", "--data-dir", real.data / "d", "--name", real.name,
            "--initial-cluster", f"{real.name}={peer}", "--initial-advertise-peer-urls", peer)
        assert code == 0, errors
        real.start()
        assert real.etcdctl("user", "list")[1].split() == names


def test_1500_unfinished_reads_of_a_large_value_hinder_nobody(server):
    client = Client(server.endpoint)
    client.kv("Put", PUT(key=b"large", value=bytes(500_000)))
    before = server.memory()[0]
    request = RANGE(key=b"large").SerializeToString()
    # Windows stay as they are: each answer is begun and none is taken to its end.
    readers = [Connection(server) for _ in range(15)]
    for reader in readers:
        for stream in range(1, 200, 2):
            assert reader.send(call(stream, b"/etcdserverpb.KV/Range", request))
    txn = message("TxnRequest")()
    txn.compare.add(key=b"large", target="VALUE", value=b"")
    txn.success.add().request_put.CopyFrom(PUT(key=b"other", value=b"1"))
    for number in range(50):
        answer = client.kv("Put", PUT(key=b"large", value=bytes([number]) * 500_000, prev_kv=True))
        assert len(answer.prev_kv.value) == 500_000
        client.kv("Txn", txn)
        assert client.kv("Range", RANGE(key=b"large")).count == 1
    assert server.process.poll() is None
    assert server.memory()[0] < before + 200 * MEBIBYTE
    for reader in readers:
        reader.close()
    client.close()


def oldest_reader(server):
    status, output, errors = run("etcd-dump-db", "stats", server.data / "d")
    assert status == 0, errors
    return output.split("oldest reader: ")[1].splitlines()[0]


# A process that takes a view of the database and dies with it.
DYING_READER = """
import ctypes, os, sys
lmdb = ctypes.CDLL("liblmdb.so.0")
environment, transaction = ctypes.c_void_p(), ctypes.c_void_p()
assert lmdb.mdb_env_create(ctypes.byref(environment)) == 0
lmdb.mdb_env_set_mapsize(environment, ctypes.c_size_t(1 << 32))
flags = 0x4000 | 0x20000 | 0x200000  # MDB_NOSUBDIR, MDB_RDONLY, MDB_NOTLS
assert lmdb.mdb_env_open(environment, sys.argv[1].encode(), flags, 0o600) == 0
assert lmdb.mdb_txn_begin(environment, None, 0x20000, ctypes.byref(transaction)) == 0
print(os.getpid(), flush=True)
os.kill(os.getpid(), 9)
"""


def test_the_reader_slot_of_a_process_that_died_is_freed(server):
    """It would pin its pages, and the file would grow with every write."""
    database = str(server.data / "d/member/snap/db")
    died = subprocess.run([sys.executable, "-c", DYING_READER, database], capture_output=True, text=True)
    assert died.returncode == -9, died.stderr
    client = Client(server.endpoint)

    def is_freed_after_write():
        client.kv("Put", PUT(key=b"k", value=b"v"))
        return f"process {died.stdout.strip()} " not in oldest_reader(server) + " "

    eventually(is_freed_after_write)
    client.close()


def test_a_listing_that_nobody_reads_holds_no_pages(server):
    client = Client(server.endpoint)
    put_large(client, 30)
    with subprocess.Popen([PROGRAMS / "etcd-dump-db", "iterate-bucket", server.data / "d", "key"],
                          stdout=subprocess.PIPE) as listing:
        listing.stdout.read(100)
        assert f"process {listing.pid} " not in oldest_reader(server)
        listing.kill()
    client.close()


def test_a_member_may_start_while_its_database_is_listed(server):
    client = Client(server.endpoint)
    put_large(client, 60)
    server.stop()
    with subprocess.Popen([PROGRAMS / "etcd-dump-db", "iterate-bucket", server.data / "d", "key"],
                          stdout=subprocess.PIPE, stderr=subprocess.PIPE) as listing:
        first = listing.stdout.read(100)
        server.start()
        for _ in range(3):
            put_large(client, 60)
            client.compact(client.kv("Range", RANGE(key=b"k")).header.revision, physical=True)
        rest, errors = listing.communicate(timeout=60)
        assert listing.returncode == 0 and errors == b"" and first.startswith(b"key=") and rest.endswith(b"\n")
    client.close()


@needs_namespaces
def test_a_tool_reads_with_the_process_number_that_the_member_has_in_another_container():
    alone = ["unshare", "--pid", "--fork", "--kill-child"]
    with Server(OURS) as server:
        server.start(prefix=alone)
        done = subprocess.run(
            [*alone, PROGRAMS / "etcd-dump-db", "list-bucket", server.data / "d"], capture_output=True, text=True)
        assert done.returncode == 0 and "members\n" in done.stdout, done.stderr


@pytest.mark.parametrize("mebibytes", [2100, 16_500])
def test_a_limit_of_the_address_space_leaves_room_for_threads_and_a_defragmentation(mebibytes):
    with Server(OURS) as server:
        server.start(prefix=["prlimit", f"--as={mebibytes << 20}"])
        for words in (["put", "k", "v"], ["defrag"], ["defrag"], ["snapshot", "save", str(server.data / "backup")]):
            assert server.etcdctl(*words)[0] == 0, server.log_text()
        assert server.etcdctl("get", "k")[1] == "k\nv\n"
