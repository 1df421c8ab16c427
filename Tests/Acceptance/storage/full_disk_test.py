"""A start on a disk that is nearly full: it needs no more space than it must have, and says how much is missing."""

import os
import re
import shutil

import pytest

from framework.clients.rpc import Client, outcome
from framework.faults.damage import PUT, count_keys, flip, last_record_end, put_many, segments
from framework.faults.small_disks import MB, leave_free, on_small_disk, space_asked_for
from framework.host.rights import needs_namespaces
from framework.members.servers import OURS, REAL, eventually

pytestmark = needs_namespaces


def assert_serves(server, count):
    """It starts with so many keys at least, and keeps one more over another start."""
    server.start()
    found = count_keys(server)
    assert found >= count
    assert server.etcdctl("put", "later", "1")[0] == 0
    server.kill()
    server.start()
    assert count_keys(server) == found + 1


def test_a_member_whose_disk_ran_full_starts_when_60_mb_are_freed(tmp_path):
    with on_small_disk(tmp_path, 160) as server:
        # It ends if its log meets the full disk before its database does.
        server.start().process.expect(1)
        client, acknowledged, value = Client(server.endpoint), 0, os.urandom(200_000)
        while outcome(client.kv, "Put", PUT(key=b"%d" % acknowledged, value=value), timeout=10)[0] == "ok":
            acknowledged += 1
        client.close()
        server.logged("o space left")
        server.kill()
        leave_free(server, 60)
        assert acknowledged > 0
        assert_serves(server, acknowledged)


def test_a_torn_log_is_repaired_without_space_for_its_copy(tmp_path):
    with on_small_disk(tmp_path, 300) as server:
        put_many(server.start(), 20, size=200_000)
        server.stop()
        # The first half of a record of 4 KiB, as a write leaves it that meets a full disk.
        segment = segments(server)[-1]
        end = last_record_end(segment)
        os.truncate(segment, end)
        with open(segment, "ab") as file:
            file.write((4096).to_bytes(8, "little")[:4])
        leave_free(server, 2)
        assert_serves(server, 20)
        assert server.logged("repaired WAL") and not list(segment.parent.glob("*.broken"))


def test_a_new_member_starts_on_a_disk_that_is_smaller_than_a_segment(tmp_path):
    with on_small_disk(tmp_path, 1) as server:
        (server.data / "other").write_bytes(bytes(shutil.disk_usage(server.data).free))
        leave_free(server, space_asked_for(server))
        assert_serves(server, 0)


def test_a_member_without_a_byte_for_its_log_says_what_it_needs(tmp_path):
    with on_small_disk(tmp_path, 20) as server:
        put_many(server.start(), 5)
        leave_free(server, 0)
        client = Client(server.endpoint)
        assert outcome(client.kv, "Put", PUT(key=b"large", value=os.urandom(100_000)))[0] != "ok"
        client.close()
        server.process.wait(timeout=30)
        leave_free(server, int(re.search(r"a start needs (\d+) MB", server.log_text())[1]))
        assert_serves(server, 5)


@pytest.mark.parametrize("count, size", [(20, 200_000), (900, 1400), (600, 2100)])
@pytest.mark.slow(keep=1)
def test_the_space_that_a_takeover_asks_for_is_enough(tmp_path, count, size):
    with on_small_disk(tmp_path, 300, "--unsafe-no-fsync", binary=REAL) as server:
        put_many(server.start(), count, size)
        server.stop()
        server.binary = OURS
        leave_free(server, 1.1)
        needed = space_asked_for(server)
        assert needed <= 3 * count * size / MB + 2
        # What an interrupted takeover leaves behind does not count.
        leave_free(server, needed)
        (server.data / "d/member/snap/db.tmp.1").write_bytes(bytes(needed * MB - 8192))
        assert_serves(server, count)


@pytest.mark.parametrize("harm", ["damaged", "missing"])
def test_a_database_is_rebuilt_in_the_space_of_the_old_one(tmp_path, harm):
    with on_small_disk(tmp_path, 300, "--snapshot-count=20") as server:
        put_many(server.start(), 30, size=200_000)
        server.logged("saved snapshot")
        server.stop()
        database = server.data / "d/member/snap/db"
        if harm == "damaged":
            for page in (0, 4096):
                flip(database, page + 16 + 24 + 48 + 40, 6)
            leave_free(server, 1.5)
        else:
            database.unlink()
            leave_free(server, 1.5)
            leave_free(server, space_asked_for(server))
        assert_serves(server, 30)
        assert eventually(lambda: "the database is being rebuilt" in server.log_text())
