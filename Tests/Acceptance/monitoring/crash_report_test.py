"""A fatal signal leaves one line that a maintainer can read, and still ends the process."""

import json
import resource
import signal
import subprocess

import pytest

from framework.clients.rpc import Client, message, outcome
from framework.host.libraries import preloading
from framework.members.servers import OURS, Server


def last_words(server, number):
    server.process.expect(-number)
    assert server.process.wait(30) == -number
    (line,) = server.logged("crashed")
    report = json.loads(line)
    assert report["signal"] == number.name
    assert report["commit"] in subprocess.check_output([OURS, "--version"], text=True)
    return report


def started(server):
    resource.prlimit(server.start().process.pid, resource.RLIMIT_CORE, (0, 0))
    return server


@pytest.mark.parametrize("number", [signal.SIGILL, signal.SIGSEGV, signal.SIGBUS, signal.SIGABRT], ids=str)
def test_the_addresses_name_the_functions_of_the_thread(number):
    with started(Server(OURS)) as server:
        server.process.send_signal(number)
        report = last_words(server, number)
    names = subprocess.check_output(
        ["addr2line", "--functions", "--exe", OURS, *report["addresses"].split()], text=True)
    assert report["thread"] == "main" and "Daemon" in names, names


def test_a_stack_that_overflows_is_reported_from_another(tmp_path):
    environment = preloading({"CRASH_WHEN": str(tmp_path / "now")}, "crashing_sync", "-fno-omit-frame-pointer")
    with started(Server(OURS, environment=environment)) as server:
        (tmp_path / "now").touch()
        outcome(Client(server.endpoint).kv, "Put", message("PutRequest")(key=b"key", value=b"value"))
        report = last_words(server, signal.SIGSEGV)
    assert report["thread"] not in ("main", "unknown") and len(report["addresses"].split()) == 32
