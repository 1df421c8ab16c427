"""An operator frees space while a large answer is under way."""

import contextlib

import pytest

from flow_control_test import ask, fill, open_windows
from frames import DATA, END_STREAM, HEADERS, RST_STREAM
from rpc import Client, message
from servers import OURS, Server

ALL = {"key": b"k", "range_end": b"l"}
RANGE = message("RangeRequest")(**ALL)
DELETE = message("DeleteRangeRequest")(**ALL, prev_kv=True)
# Any other compaction waits 30 s for a stalled reader.
PATIENCE = "--command-timeout=20s"


@pytest.fixture
def server():
    with Server(OURS, "--unsafe-no-fsync") as one:
        fill(one.start(), 25, 1_000_000)
        yield one


def begin_answer(connection):
    """Returns the first bytes of the answer, and the frames that follow."""
    frames = connection.frames()
    return next(payload for kind, _, _, payload in frames if kind == DATA), frames


def end_answer(connection, first, frames):
    """Returns the message, or None if the stream is reset."""
    open_windows(connection)
    pieces = [first]
    for kind, flags, _, payload in frames:
        if kind == RST_STREAM:
            return None
        if kind == DATA:
            pieces.append(payload)
        if kind == HEADERS and flags & END_STREAM:
            return b"".join(pieces)[5:]
    raise AssertionError("the server hung up")


def free_space(server, **deleted):
    with contextlib.closing(Client(server.endpoint)) as client:
        client.kv("DeleteRange", message("DeleteRangeRequest")(**deleted))
        revision = client.kv("Put", message("PutRequest")(key=b"z")).header.revision
    for command in (["compaction", "--physical", str(revision)], ["defrag"]):
        code, _, errors = server.etcdctl(PATIENCE, *command)
        assert code == 0, errors


def test_unread_answers_hold_up_neither_a_physical_compaction_nor_a_defragmentation(server):
    calls = [
        (b"Range", RANGE), (b"RangeStream", RANGE),
        (b"Txn", message("TxnRequest")(success=[{"request_range": ALL}])), (b"DeleteRange", DELETE)]
    with contextlib.ExitStack() as stack:
        unread = []
        for method, request in calls:
            connection = stack.enter_context(ask(server, method, request, 1))
            unread.append((connection, *begin_answer(connection)))
        free_space(server, **ALL)
        assert (server.data / "d/member/snap/db").stat().st_size < 5_000_000
        assert [end_answer(*each) for each in unread] == [None] * len(calls)


def test_a_stalled_reader_whose_pairs_were_not_compacted_gets_them_later(server):
    with ask(server, b"Range", RANGE, 1) as connection:
        begun = begin_answer(connection)
        free_space(server, key=b"other")
        answer = message("RangeResponse").FromString(end_answer(connection, *begun))
    assert [len(pair.value) for pair in answer.kvs] == [1_000_000] * 25
