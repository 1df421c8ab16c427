"""With compression the quota counts plain sizes, and volume and memory count those of the file."""

import random

import pytest

from framework.backup.archives import hash_of
from framework.clients.rpc import Client, message
from framework.commands.tools import run
from framework.faults.small_disks import on_small_disk
from framework.host.control_groups import memory_cap
from framework.host.page_cache import cached_bytes, database, evict
from framework.host.rights import needs_namespaces
from framework.members.metrics import Metrics
from framework.members.servers import OURS, Server, eventually

PLAIN = "--storage-compression=none"
IN_USE = "etcd_mvcc_db_total_size_in_use_in_bytes"


def fill(server, numbers, size):
    """Puts values of which an eighth is noise, and compacts, which also brings them into the database."""
    client, chance, count = Client(server.endpoint), random.Random(1), min(100, 10**6 // size)
    for first in range(0, len(numbers), count):
        puts = [{"request_put": {"key": b"k%06d" % each, "value": chance.randbytes(size // 8).ljust(size)}}
                for each in numbers[first:first + count]]
        revision = client.kv("Txn", message("TxnRequest")(success=puts)).header.revision
    compact(server, revision)


def compact(server, revision):
    assert server.etcdctl("compact", str(revision), "--physical", "--command-timeout=60s", timeout=70)[0] == 0


def file_size(server):
    return database(server).stat().st_size


def back_up(server, folder):
    """Restarts the server for it, because the backup of a running one gives way to all else on a busy machine."""
    server.stop()
    assert run("etcdutl", "snapshot", "export", database(server), folder / "backup.db")[0] == 0
    server.start()
    return folder / "backup.db"


def restore(backup, server):
    peer = f"http://127.0.0.1:{server.peer_port}"
    code, _, err = run(
        "etcdutl", "snapshot", "restore", backup, "--data-dir", server.data / "d", f"--name={server.name}",
        f"--initial-cluster={server.name}={peer}", f"--initial-advertise-peer-urls={peer}", "--bump-revision=0")
    assert code == 0, err


def test_a_restore_takes_no_more_of_the_quota_than_the_member_has_counted(tmp_path):
    with Server(OURS) as packed, Server(OURS, PLAIN) as plain:
        fill(packed.start(), range(15_000), 2100)
        counted = [Metrics(packed)[IN_USE]]
        plain.flags += ["--initial-cluster-state=auto", f"--restore-from={back_up(packed, tmp_path)}"]
        counted.append(Metrics(packed)[IN_USE])
        needed = Metrics(plain.start())[IN_USE]
        assert all(needed <= each < 1.06 * needed for each in counted), (needed, counted)


def test_an_evicted_file_is_loaded_again_although_its_plain_values_would_not_fit():
    with memory_cap(128) as prefix, Server(OURS) as server:
        fill(server.start(prefix=prefix), range(2400), 50_000)
        evict(server)
        for number in range(0, 2400, 200):
            assert Client(server.endpoint).kv("Range", message("RangeRequest")(key=b"k%06d" % number)).count == 1
        eventually(lambda: cached_bytes(database(server)) > 0.8 * file_size(server))


def test_space_is_reclaimed_when_most_of_the_file_is_free():
    with Server(OURS, "--reclaim-space", "--quota-backend-bytes=24000000") as server:
        client, chance = Client(server.start().endpoint), random.Random(1)
        fill(server, range(1000), 10_000)
        for _ in range(50):
            put = client.kv("Put", message("PutRequest")(key=b"noise", value=chance.randbytes(100_000)))
        compact(server, put.header.revision)
        server.logged("finished defragmenting")
        assert file_size(server) < 2.5e6


@needs_namespaces
def test_a_compaction_without_compression_expands_nothing(tmp_path):
    with on_small_disk(tmp_path, 300) as server:
        fill(server.start(), range(3000), 10_000)
        server.stop()
        before, server.flags = file_size(server), [PLAIN]
        fill(server.start(), range(0, 3000, 8), 100)
        assert file_size(server) < 2 * before


@needs_namespaces
@pytest.mark.slow(keep=1)
@pytest.mark.parametrize(("by_tool", "megabytes"), [(True, 200), (True, 240), (False, 200), (False, 1000)])
def test_a_volume_that_is_sized_for_compressed_values_takes_their_backup(tmp_path, by_tool, megabytes):
    with Server(OURS) as source, on_small_disk(tmp_path, megabytes) as target:
        fill(source.start(), range(2100), 100_000)
        backup = back_up(source, tmp_path)
        if by_tool:
            restore(backup, target)
            assert (target.data / "d/member/format").read_text() == "4 4\n"
            assert hash_of(Client(target.start().endpoint)) == hash_of(Client(source.endpoint))
        else:
            target.flags += ["--initial-cluster-state=auto", f"--restore-from={backup}"]
            assert target.start().etcdctl("get", "k002099", "--keys-only")[1].strip() == "k002099"
        backup.unlink()
        assert file_size(target) < 40e6 and target.etcdctl("put", "a", "b")[0] == 0
