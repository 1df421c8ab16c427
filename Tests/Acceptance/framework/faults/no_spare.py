"""Members whose snapshots and WAL could not rebuild their database, and one flipped bit in that."""

import os
import shutil

from framework.clients.rpc import Client, message
from framework.faults.damage import PUT, flush, put_many, segments, snapshots
from framework.faults.healing import EVERYTHING, database, flip_all
from framework.members.servers import QUICK, eventually

FLAGS = ["--snapshot-count=40", "--max-wals=1", *QUICK]
OLD, PRESENT = b"a value that is overwritten", b"a value that stays"
# The keys that `outgrow` leaves.
COUNT = 202


def keep_snapshot(member):
    """Puts a copy of its first snapshot aside, which `drop_spare` brings back."""
    put_many(member, 50)
    shutil.copy(eventually(lambda: snapshots(member))[-1], member.data)


def outgrow(member):
    """Writes until the first segment of its WAL is purged. All keys are written behind that."""
    client = Client(member.endpoint)
    for _ in range(66):
        client.kv("Txn", message("TxnRequest")(failure=[{"request_put": {"key": b"k", "value": os.urandom(10**6)}}]))
    for key, value in (b"victim", OLD), (b"victim", b"new"), (b"present", PRESENT):
        client.kv("Put", PUT(key=key, value=value))
    put_many(member, COUNT - 2, size=101)
    eventually(lambda: not segments(member)[0].name.startswith("0" * 16))
    flush(member)


def drop_spare(member):
    for path in snapshots(member):
        path.unlink()
    for path in member.data.glob("*.snap"):
        shutil.copy(path, database(member).parent)


def strike(member, text=OLD):
    """Kills it, leaves it no spare, and flips a bit in these bytes of its database."""
    member.kill()
    drop_spare(member)
    flip_all(database(member), text)


def contents(member):
    """Its revision, and its keys with their values."""
    response = Client(member.endpoint).kv("Range", EVERYTHING)
    return response.header.revision, {each.key: each.value for each in response.kvs}


def files(member):
    paths = [path for path in (member.data / "d").rglob("*") if path.is_file() and "lock" not in path.name]
    return {path: path.read_bytes() for path in paths}
