"""A member on hosts with huge pages, under filters of system calls, and as process 1."""

import os
import pathlib
import re
import signal
import sys

import pytest

from framework.clients.rpc import Client, message
from framework.members.servers import OURS, TEST_PROGRAMS, Server, eventually

MEBIBYTE = 1 << 20


def test_a_member_refuses_huge_pages():
    # The variable asks for them on hosts that give them only on request.
    with Server(OURS, environment={"MALLOC_CONF": "thp:always"}) as server:
        process = pathlib.Path(f"/proc/{server.start().process.pid}")
        assert "THP_enabled:\t0" in (process / "status").read_text()
        # Linked statically, glibc allocates before any code of ours runs. That takes two, and all would take 17.
        assert int(re.search(r"AnonHugePages: +(\d+)", (process / "smaps_rollup").read_text())[1]) <= 2 * 2048


@pytest.mark.parametrize("refused", ["writable code", "clone3"])
def test_memory_is_returned_after_a_burst_in_a_sandbox(refused):
    with Server(OURS) as server:
        server.start(prefix=[sys.executable, TEST_PROGRAMS / "refusing.py", refused])
        assert "jemalloc" not in server.log_text()
        call = Client(server.endpoint).channel.unary_unary("/etcdserverpb.KV/Put")
        request = message("PutRequest")(key=b"k", value=os.urandom(MEBIBYTE)).SerializeToString()
        for each in [call.future(request) for _ in range(150)]:
            each.result()
        eventually(lambda: server.memory()[0] < 45 * MEBIBYTE, seconds=15)


@pytest.mark.parametrize("number", [signal.SIGABRT, signal.SIGSEGV, signal.SIGQUIT], ids=str)
def test_a_fatal_signal_ends_process_1(number):
    with Server(OURS) as server:
        server.start(prefix=["unshare", "--user", "--map-root-user", "--pid", "--kill-child"])
        server.process.expect(128 + number)
        parent = server.process.pid
        os.kill(int(pathlib.Path(f"/proc/{parent}/task/{parent}/children").read_text()), number)
        assert server.process.wait(10) == 128 + number
        assert ("crashed" in server.log_text()) == (number != signal.SIGQUIT)
