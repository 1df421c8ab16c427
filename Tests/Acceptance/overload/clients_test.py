"""One client that asks for too much: it is held back, others are served, and the member says who it was."""

import contextlib
import ctypes
import itertools
import json
import os
import re

import pytest

from framework.clients.flood import OWN_CONNECTION, begin
from framework.clients.frames import Connection, call
from framework.clients.rpc import Client, message
from framework.commands.terminal import TOOL, Terminal
from framework.commands.tools import run
from framework.host.rights import needs_namespaces
from framework.members.servers import OURS, REAL, Server, eventually

PUT, RANGE = message("PutRequest"), message("RangeRequest")
# A name that would clear a terminal.
NAME = "app\x1b[2J"
ROOT = "--user=root:secret"


def top(server, *flags):
    status, output, errors = run("etcdctl", "top", "-w", "json", "--endpoints", server.endpoint, *flags)
    assert status == 0, errors
    return json.loads(output)


def login(client, name, password):
    request = message("AuthenticateRequest")(name=name, password=password)
    return [("token", client.unary("etcdserverpb.Auth", "Authenticate", request).token)]


@pytest.fixture(scope="module")
def guarded():
    """A member with authentication, on which every call is slow enough to be logged."""
    with Server(OURS, "--warning-apply-duration=1ns", "--warning-unary-request-duration=1ns").start() as server:
        for words in (
            ["user", "add", "root:secret"], ["user", "grant-role", "root", "root"], ["user", "add", f"{NAME}:pw"],
            ["role", "add", "app"], ["role", "grant-permission", "app", "readwrite", "/", "--prefix"],
            ["user", "grant-role", NAME, "app"], ["auth", "enable"],
        ):
            assert server.etcdctl(*words)[0] == 0
        with contextlib.closing(Client(server.endpoint, OWN_CONNECTION)) as client:
            token = login(client, NAME, "pw")
            for number in range(20):
                client.kv("Put", PUT(key=b"/big/\x1b[2J\xff/%d" % number, value=b"v" * 10_000), metadata=token)
            client.kv("Put", PUT(key=b"/small/1"), metadata=token)
            yield server, client, token


def test_top_names_the_user_and_the_prefix(guarded):
    server, _, _ = guarded

    def row():
        clients = top(server, ROOT)["members"][0]["clients"]
        return [each for each in clients if each["name"] == NAME and each["total"]["calls"] >= 21]

    found = eventually(row)[0]
    assert found["kind"] == "user" and found["remote"].startswith("127.0.0.1:")
    assert found["total"]["receivedBytes"] > 200_000 and found["total"]["microseconds"] > 0
    prefixes = top(server, ROOT, "--depth=1")["prefixes"]
    assert [(each["prefix"], each["keys"]) for each in prefixes] == [("", 21), ("/big/", 20), ("/small/", 1)]
    assert [each["keys"] for each in top(server, ROOT, "/small/")["prefixes"]] == [1]


def test_top_needs_a_login(guarded):
    server, _, _ = guarded
    status, output, errors = run("etcdctl", "top", "--endpoints", server.endpoint)
    assert (status, output) == (1, "") and "user name is empty" in errors


def test_top_is_live_on_a_terminal_and_names_stay_text(guarded):
    server, _, _ = guarded
    terminal = Terminal(TOOL, "top", "--endpoints", server.endpoint, ROOT, "--interval=100ms")
    try:
        shown = terminal.read(until=rb'user "app\x1b[2J"') + terminal.read(until=b"\x1b[H")
        shown += terminal.read(until=rb'"/big/\x1b[2J\xff/"')
    finally:
        terminal.process.terminate()
        shown += terminal.finish()[1]
    assert shown.count(b"\x1b[H\x1b[2J") >= 2 and b"\x1b" not in shown.replace(b"\x1b[H\x1b[2J", b"")


def test_slow_lines_name_the_client(guarded):
    server, client, token = guarded

    def named():
        client.kv("Put", PUT(key=b"/small/1"), metadata=token)
        client.kv("Range", RANGE(key=b"/small/1"), metadata=token)
        lines = [json.loads(line) for line in server.log_text().split("\n")[:-1]]
        kinds = {(line["msg"], line.get("prefix")) for line in lines
                 if line.get("client") == f"user {NAME}" and line["remote"].startswith("127.0.0.1:")}
        return kinds >= {("request stats", None), ("apply request took too long", ""),
                         ("apply request took too long", "read-only range ")}

    eventually(named)


def test_a_login_does_not_wait_behind_200_others(guarded):
    server, _, _ = guarded
    with contextlib.closing(Client(server.endpoint, OWN_CONNECTION)) as flood:
        guesses = [message("AuthenticateRequest")(name=NAME, password=str(number)) for number in range(200)]
        calls = [begin(flood, "Auth/Authenticate", guess, 1)[0] for guess in guesses]
        calls[0].exception()
        assert login(flood, "root", "secret")
        # On a busy machine the others may have timed out by now, without being checked.
        assert sum(each.done() and "authentication failed" in each.details() for each in calls) < 100


def test_top_says_that_etcd_does_not_count():
    with Server(REAL).start() as server:
        status, _, errors = run("etcdctl", "top", "--endpoints", server.endpoint)
        assert status == 1 and "does not count it" in errors


@pytest.mark.slow
def test_many_large_puts_at_once_are_all_answered_in_little_memory():
    with Server(OURS, "--max-inflight-bytes=8388608").start() as server:
        before = server.memory()[0]
        clients = [Client(server.endpoint, OWN_CONNECTION) for _ in range(2)]
        calls = begin(clients[0], "KV/Put", PUT(key=b"large", value=b"v" * (1 << 20)), 300)
        calls[0].result()
        clients[1].kv("Put", PUT(key=b"modest", value=b"v" * 100_000))
        assert not all(each.done() for each in calls)
        member = top(server)["members"][0]
        expansion_buffers = len(server.threads("loop")) * (288 << 10)
        assert member["inflightBytes"] <= member["inflightBytesMax"] == (8 << 20) - expansion_buffers
        peak = 0
        for each in calls:
            each.result()
            peak = max(peak, server.memory()[0])
        assert peak - before < 256 << 20
        for client in clients:
            client.close()


def test_doctor_names_a_client_that_is_refused():
    with Server(OURS, "--max-inflight-bytes=1048576").start() as server:
        assert server.etcdctl("put", "k", "v" * 50_000)[0] == 0
        connection, streams = Connection(server), itertools.count(1, 2)
        # It reads no answer, so its requests wait until they take 64 MiB.
        request = RANGE(key=b"k", range_end=b"l" * 15_000).SerializeToString()

        def findings():
            for stream in itertools.islice(streams, 1000):
                connection.send(call(stream, b"/etcdserverpb.KV/Range", request))
            report = json.loads(run("etcdctl", "doctor", "-w", "json", "--endpoints", server.endpoint)[1])
            return [each for each in report["findings"] if "refuses those of 127.0.0.1:" in each["text"]]

        assert eventually(findings, 60)[0]["next"] == f"etcdctl top --endpoints=http://{server.endpoint}"
        connection.close()


def loops(server):
    """The thread ids of its event loops."""
    return sorted(int(task.name) for task in server.threads("loop-"))


def test_probes_fail_while_one_loop_hangs():
    seize, interrupt, detach, all_children = 0x4206, 0x4207, 17, 0x40000000
    ptrace = ctypes.CDLL(None).ptrace
    with Server(OURS).start() as server:
        if len(loops(server)) < 2:
            # No other loop could answer a probe.
            return
        thread = loops(server)[-1]
        assert ptrace(seize, thread, None, None) == ptrace(interrupt, thread, None, None) == 0
        os.waitpid(thread, all_children)
        try:
            eventually(lambda: server.get("/livez")[0] == 503)
            # Each loop counts its own ticks, so the one that answers next may notice it a moment later.
            for page in "/livez", "/readyz", "/health", "/health?serializable=true":
                eventually(lambda page=page: re.search(r"event loop \d hangs", server.get(page)[1]))
        finally:
            ptrace(detach, thread, None, None)
        eventually(lambda: server.get("/livez")[0] == 200)


@needs_namespaces
def test_loops_and_memory_follow_the_control_group(tmp_path):
    """The member sees files of the test in place of those that describe its groups."""
    files = {
        "cgroup": "0::/\n", "mountinfo": f"1 1 0:1 / {tmp_path} rw - cgroup2 cgroup2 rw\n",
        "cpu.max": "50000 100000\n", "memory.max": f"{512 << 20}\n"}
    for name, text in files.items():
        (tmp_path / name).write_text(text)
    script = 'for f in cgroup mountinfo; do mount --bind "$0/$f" /proc/$$/$f || exit; done; exec "$@"'
    server = Server(OURS)
    try:
        server.start(prefix=["unshare", "--mount", "sh", "-c", script, tmp_path])
        # The loop keeps 288 KiB of its share for expanding values.
        assert len(loops(server)) == 1 and top(server)["members"][0]["inflightBytesMax"] == (32 << 20) - (288 << 10)
    finally:
        server.remove()
