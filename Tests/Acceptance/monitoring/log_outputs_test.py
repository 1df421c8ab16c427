"""An output of the server's log that takes no more lines."""

import fcntl
import os

import pytest

from framework.clients.rpc import Client, message
from framework.members.servers import OURS, Server, eventually


@pytest.mark.parametrize("hanging", ["stderr", "file"])
def test_an_output_that_hangs_holds_up_neither_requests_nor_the_other_output(hanging, tmp_path):
    pipe, file = tmp_path / "pipe", tmp_path / "file"
    os.mkfifo(pipe)
    outputs = f"{'stderr' if hanging == 'stderr' else pipe},{file}"
    flags = (f"--log-outputs={outputs}", f"--audit-log={pipe}", "--warning-unary-request-duration=1ns")
    with pipe.open("r+b", buffering=0) as unread, Server(OURS, *flags) as server:
        unread.write(bytes(fcntl.fcntl(unread, fcntl.F_GETPIPE_SZ)))
        client = Client(server.start(prefix=["sh", "-c", f'exec "$@" 2>{pipe}', "sh"]).endpoint)
        for _ in range(100):
            client.kv("Put", message("PutRequest")(key=b"k"))
        assert server.etcdctl("role", "add", "the-last")[0] == 0
        eventually(lambda: "request stats" in (text := file.read_text()) and "the-last" in text)
