"""Builds the programs that use etcd's client in Go, and runs habits of GoOrdinary."""

import collections
import contextlib
import os
import pathlib
import subprocess
import tempfile

import pytest

from framework.clients.steady import records_in
from framework.members.servers import REPOSITORY, TEST_PROGRAMS, eventually

# What tools/get-go unpacks. It finds etcd's client 3.5, where Debian 12's finds 3.4.
GO_WITH_3_5 = REPOSITORY / ".build-go/go"


def build(name, folder, go="/usr/bin/go"):
    """Builds the program of that name with Debian's Go and its packages of etcd's client."""
    program = folder / "client"
    environment = {**os.environ, "GO111MODULE": "off", "GOPATH": "/usr/share/gocode", "CGO_ENABLED": "0"}
    sources = sorted((TEST_PROGRAMS / name).glob("*.go"))
    subprocess.run([go, "build", "-o", program, *sources], env=environment, check=True)
    return program


def build_ordinary(folder):
    return build("GoOrdinary", folder, GO_WITH_3_5)


@pytest.fixture(scope="module")
def go_client(tmp_path_factory):
    return build_ordinary(tmp_path_factory.mktemp("go"))


@contextlib.contextmanager
def writing(program, endpoints, *flags):
    """Writes each key once while the block runs. The report is in the dictionary when the block has ended."""
    report = {}
    command = [
        program, "-endpoints", endpoints, "-default-backoff", "-deadline=250ms", *flags,
        "leases", "resets", "write-once"]
    with (tempfile.NamedTemporaryFile() as output,
          subprocess.Popen(command, stdin=subprocess.PIPE, stdout=output, bufsize=0) as process):
        path = pathlib.Path(output.name)
        try:
            # Thousands of resets come before it is ready.
            eventually(lambda: b'"ready"' in path.read_bytes() or process.poll() is not None, 300)
            assert process.poll() is None
            process.stdin.write(b"\n")
            yield report
            process.stdin.close()
            assert process.wait(60) == 0
        finally:
            process.kill()
        writes = [each for each in records_in(path.read_bytes().splitlines()) if each.kind == "write-once"]
    report["Acknowledged"] = [each.key for each in writes if not each.error]
    report["Errors"] = collections.Counter(each.error for each in writes if each.error)
    report["Longest"] = max(each.seconds for each in writes)


def transfer_errors(program, endpoints):
    """Makes 100 transfers with the STM. Returns the error of each, which is empty for a success."""
    output = subprocess.check_output([program, "-endpoints", endpoints, "transfers"], input=b"\n", timeout=120)
    return [each.error for each in records_in(output.splitlines()) if each.kind == "transfer"]
