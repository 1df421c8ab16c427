"""Compression: smaller files, which nobody else notices, and the ways back."""

import contextlib
import random
import re
import shutil

import grpc

from framework.backup.archives import hash_of, put, restored, wait_until_archived
from framework.clients.rpc import Client, message
from framework.commands.tools import run
from framework.faults.damage import flip, flush, last_record_end, refused, segments
from framework.faults.small_disks import leave_free, on_small_disk
from framework.host.rights import needs_namespaces
from framework.members.clusters import Cluster
from framework.members.memory import peak_memory
from framework.members.metrics import Metrics
from framework.members.servers import OURS, REAL, Server, eventually
from framework.migration.moving import minor_version, revert
from framework.migration.takeovers import database

PLAIN = "--storage-compression=none"
FIELDS = random.Random(0).randbytes(400)
EVERYTHING = {"key": b"\0", "range_end": b"\0"}
IN_USE, TOTAL, FILE = (f"etcd_mvcc_db_{each}_in_bytes" for each in ("total_size_in_use", "total_size", "file_size"))
SAVED = "etcd_disk_backend_compressible_ratio"


def fill(server, count=300, sizes=(10_000,)):
    """Puts values of which a fifth is noise, and returns the last revision once the database has it."""
    client, chance = Client(server.endpoint), random.Random(count)
    for _ in range(count):
        value = b"".join(chance.randbytes(100) + FIELDS for _ in range(chance.choice(sizes) // 500))
        revision = put(client, b"k%d" % chance.randrange(count), value)
    flush(server)
    return revision


def answers(server, oldest=2):
    client = Client(server.endpoint)
    requests = [{}, {"revision": oldest + 20}, {"sort_target": "VALUE"}, {"sort_target": "VALUE", "limit": 7}]
    ranges = [client.kv("Range", message("RangeRequest")(**EVERYTHING, **each)) for each in requests]
    request = message("WatchRequest")(create_request={**EVERYTHING, "start_revision": oldest + 1, "prev_kv": True})
    stream, events = client.stream("etcdserverpb.Watch", "Watch", iter([request]), "WatchRequest", "WatchResponse"), []
    while len(events) < ranges[0].header.revision - oldest:
        events += next(stream).events
    stream.cancel()
    return [list(each.kvs) for each in ranges], events, hash_of(client)


def format_of(server):
    return int((server.data / "d/member/format").read_text().split()[0])


def restart(server, *flags):
    server.stop()
    server.flags = list(flags)
    return server.start()


def test_clients_get_what_etcd_gives_them():
    with Server(OURS) as ours, Server(REAL) as real:
        for server in (ours, real):
            fill(server.start(), sizes=[500, 1500, 4000, 10_000, 40_000] * 10 + [200_000, 300_000])
        assert answers(ours) == answers(real)
        for server in (ours, real):
            assert server.etcdctl("compact", "200", "--physical")[0] == 0
        ours.kill()
        assert answers(ours.start(), 200) == answers(real, 200)
        assert Metrics(ours)[FILE] < Metrics(ours)[TOTAL]


def test_the_files_shrink_but_sizes_and_quota_count_plain_values():
    quota = "--quota-backend-bytes=5000000"
    with Server(OURS, quota) as small, Server(OURS, quota, PLAIN) as plain:
        for server in (small, plain):
            fill(server.start())
            eventually(lambda: Metrics(server)[IN_USE] > 3e6)  # noqa: B023
        assert (format_of(small), format_of(plain)) == (4, 3)
        assert Metrics(small)[IN_USE] < 1.1 * Metrics(plain)[IN_USE]
        assert Metrics(small)[FILE] == database(small).stat().st_size < 0.4 * Metrics(plain)[FILE]
        assert last_record_end(segments(small)[0]) < 0.3 * last_record_end(segments(plain)[0])
        assert 0.7 < Metrics(small)[SAVED] < 0.8 and Metrics(plain)[SAVED] == 0
        with contextlib.suppress(grpc.RpcError):
            fill(small)
        assert "NOSPACE" in small.etcdctl("alarm", "list")[1]


def test_a_sort_by_value_expands_only_a_part_of_the_values_at_a_time():
    with Server(OURS) as server:
        puts = ["--total=10000", "--key-space-size=10000", "--sequential-keys", "--val-size=10000", "--clients=50",
                "--val-content=kubernetes"]
        assert run("benchmark", "--endpoints", server.start().endpoint, "put", *puts)[0] == 0
        client = Client(restart(server).endpoint)
        before = peak_memory(server)
        found = client.kv("Range", message("RangeRequest")(**EVERYTHING, sort_target="VALUE", keys_only=True))
        assert len(found.kvs) == 10_000 and Metrics(server)[FILE] < 30e6
        # The values have 100 MB, and the peak includes the mapped file.
        assert peak_memory(server) - before < Metrics(server)[FILE] + 20e6


def test_the_way_there_and_back_needs_only_restarts_and_defragmentations():
    with Server(OURS, PLAIN) as server:
        fill(server.start())
        fill(restart(server), 50)
        expected = answers(server)
        assert server.etcdctl("defrag")[0] == 0 and database(server).stat().st_size < 1.4e6
        assert format_of(restart(server, PLAIN)) == 4 and answers(server) == expected
        server.logged("keeps format 4 until a defragmentation")
        assert server.etcdctl("defrag")[0] == 0
        assert format_of(restart(server, PLAIN)) == 3 and answers(server) == expected
        assert sum(each.read_bytes().count(FIELDS) for each in segments(server)) == 350 * 20


@needs_namespaces
def test_without_space_for_the_plain_wal_the_member_serves_in_format_4(tmp_path):
    with on_small_disk(tmp_path, 500) as server:
        client = Client(server.start().endpoint)
        for _ in range(100):
            client.kv("Txn", message("TxnRequest")(failure=[{"request_put": {"key": b"k", "value": bytes(10**6)}}]))
        leave_free(server, 10)
        assert format_of(restart(server, PLAIN)) == 4 and server.etcdctl("put", "a", "b")[0] == 0
        server.logged("its WAL cannot be expanded")
        leave_free(server, 300)
        assert format_of(restart(server, PLAIN)) == 3


def test_a_takeover_compresses_and_etcd_gets_the_directory_back():
    with Server(REAL) as server:
        fill(server.start())
        eventually(lambda: minor_version(REAL) + ".0" in server.get("/version")[1])
        server.binary = OURS
        fill(restart(server), 50)
        assert database(server).stat().st_size < 1.5e6
        expected = answers(server)
        server.kill()
        assert revert(server, minor_version(REAL))[0] == 0
        server.binary = REAL
        assert answers(restart(server)) == expected


@needs_namespaces
def test_revert_says_how_much_room_it_needs_and_changes_nothing_without_it(tmp_path):
    with on_small_disk(tmp_path, 1000) as server:
        client = Client(server.start().endpoint)
        for number in range(600):
            put(client, b"%d" % number, FIELDS * 250)
        server.stop()
        leave_free(server, 100)
        sizes = [each.stat().st_size for each in segments(server)]
        status, _, error = revert(server, "3.7")
        needed = re.search(r"need (\d+)\S* MB more", error)
        assert status == 1 and 120 <= int(needed[1]) < 135, error
        assert format_of(server) == 4 and [each.stat().st_size for each in segments(server)] == sizes
        leave_free(server, 400)
        status, _, error = revert(server, "3.7")
        assert status == 0 and f"This needs {needed[1]}" in error, error


def test_the_tools_and_the_archive_take_it(tmp_path):
    with Server(OURS, f"--archive-dir={tmp_path}/archive") as server:
        revision, directory = fill(server.start(), 60), server.data / "d"
        expected = revision, hash_of(Client(server.endpoint))
        wait_until_archived(server, revision)
        server.stop()
        assert run("etcdutl", "defrag", "--data-dir", directory)[0] == 0
        assert "saved by compression" in run("etcd-dump-db", "stats", directory)[1]
        assert run("etcd-dump-db", "iterate-bucket", directory, "key", "--decode")[1].count("rev={") == 60
        assert "count is : 60" in run("etcd-dump-logs", "--entry-type=IRRPut", directory)[1]
        assert restored(tmp_path / "archive", tmp_path) == restored(directory, tmp_path) == expected


def test_a_damaged_database_is_rebuilt_compressed_and_a_damaged_wal_is_named():
    with Server(OURS) as server:
        fill(server.start())
        expected = answers(server)
        assert server.etcdctl("defrag")[0] == 0
        server.stop()
        flip(database(server), database(server).read_bytes().index(FIELDS[:50]))
        assert answers(server.start()) == expected and server.logged("the database is being rebuilt")
        server.stop()
        assert database(server).stat().st_size < 1.5e6
        flip(segments(server)[0], 100_000)
        assert f"{segments(server)[0].name}:100000: " in "".join(run("etcd-dump-logs", server.data / "d")[1:])


def test_members_with_and_without_it_share_a_cluster_with_etcd():
    cluster = Cluster("--snapshot-count=50")
    small, plain, real = cluster.members
    real.binary = REAL
    small.flags += ["--snapshot-catchup-entries=5"]
    plain.flags += [PLAIN, "--snapshot-catchup-entries=5"]

    def lead(member):
        eventually(lambda: cluster.leader().etcdctl("move-leader", cluster.ids()[member.name])[0] == 0)

    with cluster:
        lead(small)
        real.stop()
        fill(small)
        real.start()
        cluster.assert_equal_hashes()
        lead(plain)
        small.stop()
        eventually(lambda: plain.etcdctl("member", "remove", cluster.ids()[small.name])[0] == 0)
        eventually(lambda: plain.etcdctl("member", "add", small.name, f"--peer-urls={small.peer_url}")[0] == 0)
        shutil.rmtree(small.data / "d")
        small.state = "existing"
        small.start()
        cluster.assert_equal_hashes()
        flush(small)
        assert Metrics(small)[FILE] < 0.5 * Metrics(plain)[FILE]


def test_another_codec_is_refused_with_the_choices():
    with Server(OURS, "--storage-compression=zstd") as server:
        refused(server, "storage-compression", "use none or lz4")
