"""What the tests of damage share: filling a server, finding its files, flipping bits, and being refused."""

import base64
import pathlib
import random
import re
import time

import google_crc32c

from framework.clients.rpc import Client, message
from framework.members.metrics import Metrics
from framework.members.servers import eventually

PUT = message("PutRequest")


def value_of(number, size):
    """A value that could be compressed is noise, so that it takes its room in the files."""
    if size < 1000:
        return bytes([number % 251]) * size
    return base64.b64encode(random.Random(number).randbytes(size))[:size]


def put_many(server, count, size=100):
    client = Client(server.endpoint)
    for number in range(count):
        client.kv("Put", PUT(key=b"key%06d" % number, value=value_of(number, size)))
    client.close()


def count_keys(server):
    client = Client(server.endpoint)
    answer = client.kv("Range", message("RangeRequest")(key=b"\x00", range_end=b"\x00", count_only=True))
    client.close()
    return answer.count


def flush(server):
    """Returns when its database has all that it has applied, which a backup waits for."""
    client = Client(server.endpoint)
    assert list(client.channel.unary_stream("/etcdserverpb.Maintenance/Snapshot")(b"", timeout=60))
    client.close()


def segments(server):
    named = [flag.removeprefix("--wal-dir=") for flag in server.flags if flag.startswith("--wal-dir=")]
    return sorted((pathlib.Path(named[-1]) if named else server.data / "d/member/wal").glob("*.wal"))


def snapshots(server):
    """A member writes them in the background, and drops an unfinished one when it stops: wait for them."""
    return sorted((server.data / "d/member/snap").glob("0*.snap"))


def index_of(path):
    """The first entry of a WAL segment, or the last one of a snapshot."""
    return int(path.stem.split("-")[1], 16)


def wait_for_spare(server):
    """Waits until the files could rebuild the database.

    A member looks at them twice a second, and a busy one less often. So their names have to agree with its metric.
    """
    def has_spare():
        time.sleep(0.6)
        newest = max(map(index_of, snapshots(server)), default=0)
        return index_of(segments(server)[0]) <= newest + 1 and Metrics(server)["etcd_disk_snapshot_missing"] == 0

    eventually(has_spare, progress=lambda: snapshot_bytes_written(server))


def snapshot_bytes_written(server):
    """The thread of the snapshots takes a tenth of a core, and less on a busy machine."""
    counts = ((task / "io").read_text() for task in server.threads("snapshot\n"))
    return sum(int(re.search(r"wchar: (\d+)", text)[1]) for text in counts)


def last_record_end(path):
    """Offset after the last record of a WAL segment: where the length word is zero."""
    data, offset = path.read_bytes(), 0
    while offset + 8 <= len(data):
        word = int.from_bytes(data[offset:offset + 8], "little")
        if word == 0:
            break
        length = word & (1 << 56) - 1
        offset += 8 + length + ((word >> 56) & 7 if word >> 63 else 0)
    return offset


def forge_log(server, old, new):
    """Replaces bytes in the entries of a log of one segment, and makes the checksums fit."""
    (path,) = segments(server)
    data, offset, checksum, forged = path.read_bytes(), 0, 0, b""
    assert len(old) == len(new) and old in data
    while size := int.from_bytes(data[offset:offset + 7], "little"):
        # A record has its kind in two bytes, the tag and varint of its checksum, and then its data if there is any.
        record = data[offset + 8:offset + 8 + size].replace(old, new)
        field = behind_varint(record[3:])
        checksum = google_crc32c.extend(checksum, behind_varint(field[1:]) if field else b"")
        record = record[:3] + varint(checksum) + field
        padding = -len(record) % 8
        forged += len(record).to_bytes(7, "little") + bytes([padding and 128 | padding]) + record + bytes(padding)
        offset += 8 + size + -size % 8
    path.write_bytes(forged.ljust(len(data), b"\0"))


def varint(number):
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)


def behind_varint(data):
    return data[next(place for place, byte in enumerate(data) if byte < 128) + 1:]


def refused(server, *parts, status=1):
    """Starts it; it must end with that status and say all the parts."""
    server.start(wait=False)
    assert server.process.wait(timeout=60) == status, server.log_text()[-2000:]
    for part in parts:
        assert part in server.log_text(), server.log_text()[-2000:]


def flip(path, offset, bit=0):
    with open(path, "r+b") as file:
        file.seek(offset)
        byte = file.read(1)[0]
        file.seek(offset)
        file.write(bytes([byte ^ 1 << bit]))


def is_logged(server, snapshot):
    """Whether the log names the snapshot; a member killed before that does not know the file."""
    term, index = (int(part, 16) for part in snapshot.stem.split("-"))
    record = b"\x08" + varint(index) + b"\x10" + varint(term)
    return any(record in segment.read_bytes() for segment in segments(server))


def wait_until_logged(server):
    """Until the newest snapshot has been known to the log, and no other was begun, for half a second."""
    deadline = time.monotonic() + 30
    newest, since = None, time.monotonic()
    while time.monotonic() - since < 0.5:
        assert time.monotonic() < deadline, "the log names no snapshot"
        now = snapshots(server)[-1]
        if now != newest or any(now.parent.glob("tmp-*.snap")) or not is_logged(server, now):
            newest, since = now, time.monotonic()
        time.sleep(0.02)
