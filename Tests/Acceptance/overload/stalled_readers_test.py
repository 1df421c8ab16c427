"""An operator frees space while a large answer is under way."""

import base64
import concurrent.futures
import contextlib
import pathlib
import random
import threading
import time

import pytest

from framework.clients.frames import DATA, END_STREAM, HEADERS, RST_STREAM, WINDOW_UPDATE, Connection, call, frame
from framework.clients.large_responses import ALL, delete, json_messages
from framework.clients.rpc import Client, message
from framework.clients.windows import ask, open_windows
from framework.members.servers import OURS, REAL, Server, eventually

RANGE = message("RangeRequest")(**ALL)
DELETE = message("DeleteRangeRequest")(**ALL, prev_kv=True)
# Any other compaction waits 30 s for a stalled reader.
PATIENCE = "--command-timeout=20s"
VALUES = [random.Random(number).randbytes(1_000_000) for number in range(25)]


@contextlib.contextmanager
def filled(binary, *flags):
    with Server(binary, "--unsafe-no-fsync", *flags) as one:
        with contextlib.closing(Client(one.start().endpoint)) as client:
            for number, value in enumerate(VALUES):
                client.kv("Put", message("PutRequest")(key=b"k%02d" % number, value=value))
        yield one


@pytest.fixture
def server():
    with filled(OURS) as one:
        yield one


def begin_answer(connection):
    """Returns the first bytes of the answer, and the frames that follow."""
    frames = connection.frames()
    return next(payload for kind, _, _, payload in frames if kind == DATA), frames


def end_answer(connection, first, frames):
    """Returns the messages with their prefixes, or None if the stream is reset."""
    open_windows(connection)
    pieces = [first]
    for kind, flags, _, payload in frames:
        if kind == RST_STREAM:
            return None
        if kind == DATA:
            pieces.append(payload)
        if kind == HEADERS and flags & END_STREAM:
            return b"".join(pieces)
    raise AssertionError("the server hung up")


def free_space(server, physical=True, **deleted):
    for command in (["compaction", f"--physical={physical}", str(delete(server, **deleted))], ["defrag"]):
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
        for each in unread:
            # The disk decides whether it was spooled in time.
            answer = end_answer(*each)
            assert answer is None or all(value in answer for value in VALUES)


def test_a_stalled_reader_whose_pairs_were_not_compacted_gets_them_later(server):
    with ask(server, b"Range", RANGE, 1) as connection:
        begun = begin_answer(connection)
        free_space(server, key=b"other")
        answer = message("RangeResponse").FromString(end_answer(connection, *begun)[5:])
    assert [pair.value for pair in answer.kvs] == VALUES


def grpc_messages(server, path, request, is_hurried):
    """Yields None at the first bytes of a long answer, and each message. It takes 300 kB/s until it is hurried."""
    with contextlib.closing(Connection(server)) as connection:
        connection.send(call(1, b"/etcdserverpb." + path, request.SerializeToString()))
        held = bytearray()
        for kind, flags, _, payload in connection.frames():
            assert kind != RST_STREAM
            if kind == HEADERS and flags & END_STREAM:
                return
            if kind != DATA or not payload:
                continue
            held += payload
            while len(held) >= (end := 5 + int.from_bytes(held[1:5], "big")):
                yield bytes(held[5:end])
                del held[:end]
            if len(held) > 10_000:
                yield None
            is_hurried.wait(len(payload) / 300e3)
            connection.send(b"".join(frame(WINDOW_UPDATE, 0, each, len(payload).to_bytes(4, "big")) for each in (0, 1)))


def watch(**more):
    request = message("WatchRequest")(create_request={**ALL, "prev_kv": True, "start_revision": 27, **more})
    parse = message("WatchResponse").FromString
    return grpc_messages, b"Watch/Watch", request, lambda data: [each.prev_kv.value for each in parse(data).events]


def listing(method, request, pairs):
    parse = message(f"{method}Response").FromString
    return grpc_messages, b"KV/" + method.encode(), request, lambda data: [each.value for each in pairs(parse(data))]


ALL_AS_JSON = {name: base64.b64encode(value).decode() for name, value in ALL.items()}
# How each client reads, its path and request, and the values in a message.
READERS = {
    "Range": listing("Range", RANGE, lambda answer: answer.kvs),
    "RangeStream": listing("RangeStream", RANGE, lambda answer: answer.range_response.kvs),
    "Txn": listing(
        "Txn", message("TxnRequest")(success=[{"request_range": ALL}]),
        lambda answer: answer.responses[0].response_range.kvs),
    "DeleteRange": listing("DeleteRange", DELETE, lambda answer: answer.prev_kvs),
    "Range as JSON": (
        json_messages, "/v3/kv/range", ALL_AS_JSON,
        lambda answer: [base64.b64decode(each["value"]) for each in answer["kvs"]]),
    "Watch": watch(),
    "Watch in fragments": watch(fragment=True),
    "Watch as JSON": (
        json_messages, "/v3/watch", {"create_request": {**ALL_AS_JSON, "prev_kv": True, "start_revision": 27}},
        lambda answer: [base64.b64decode(each["prev_kv"]["value"]) for each in answer["result"].get("events", [])]),
}


@contextlib.contextmanager
def slow_reader(server, name):
    """The client is in the middle of its answer throughout the block, and must get all of it afterwards."""
    messages, path, request, values_of = READERS[name]
    has_begun, is_hurried = threading.Event(), threading.Event()

    def read():
        values = []
        for each in messages(server, path, request, is_hurried):
            if each is None:
                has_begun.set()
            elif len(values := values + values_of(each)) == len(VALUES):
                break
        return values == VALUES

    if name.startswith("Watch"):
        delete(server, **ALL)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        is_whole = pool.submit(read)
        try:
            assert has_begun.wait(30)
            yield
            assert not is_whole.done(), is_whole.result()
        finally:
            is_hurried.set()
        assert is_whole.result()


def spool_files(server):
    """The kernel shows a file without a name by its inode."""
    count = 0
    for each in pathlib.Path(f"/proc/{server.process.pid}/fd").iterdir():
        with contextlib.suppress(FileNotFoundError):
            count += each.readlink().name.startswith("#")
    return count


def bytes_in_use(server):
    with contextlib.closing(Client(server.endpoint)) as client:
        return client.maintenance("Status", message("StatusRequest")()).dbSizeInUse


@pytest.mark.parametrize(
    ("binary", "name"), [*((OURS, name) for name in READERS), (REAL, "Range"), (REAL, "Watch")],
    ids=lambda value: {OURS: "ours", REAL: "etcd"}.get(value))
@pytest.mark.slow(keep=2)
def test_a_slow_reader_and_the_operator_are_both_served(binary, name):
    with filled(binary) as server:
        with slow_reader(server, name):
            free_space(server, **ALL)
            assert (server.data / "d/member/snap/db").stat().st_size < 5_000_000
        eventually(lambda: spool_files(server) == 0)


def test_a_defragmentation_frees_what_a_slow_reader_has_kept_from_a_compaction(server):
    with slow_reader(server, "Range"):
        free_space(server, physical=False, **ALL)
        assert (server.data / "d/member/snap/db").stat().st_size < 5_000_000


@pytest.mark.parametrize(("quota", "is_short"), [(32_000_000, True), (36_000_000, False)])
def test_an_answer_is_spooled_from_three_quarters_of_the_quota(quota, is_short):
    with filled(OURS, f"--quota-backend-bytes={quota}") as server, slow_reader(server, "Range"):
        assert server.etcdctl("compaction", str(delete(server, **ALL)))[0] == 0
        if is_short:
            eventually(lambda: bytes_in_use(server) < 5_000_000)
        else:
            time.sleep(3)
            assert bytes_in_use(server) > 25_000_000
        assert spool_files(server) == is_short
