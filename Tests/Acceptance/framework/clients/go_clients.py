"""Builds and runs a writer that uses etcd's client in Go."""

import contextlib
import json
import os
import subprocess

import pytest

from framework.members.servers import REPOSITORY, TEST_PROGRAMS

# What tools/get-go unpacks. It finds etcd's client 3.5, where Debian 12's finds 3.4.
GO_WITH_3_5 = REPOSITORY / ".build-go/go"


def build(name, folder, go="/usr/bin/go"):
    """Builds the program of that name with Debian's Go and its packages of etcd's client."""
    program = folder / "client"
    environment = {**os.environ, "GO111MODULE": "off", "GOPATH": "/usr/share/gocode", "CGO_ENABLED": "0"}
    sources = sorted((TEST_PROGRAMS / name).glob("*.go"))
    subprocess.run([go, "build", "-o", program, *sources], env=environment, check=True)
    return program


@pytest.fixture(scope="module")
def go_client(tmp_path_factory):
    return build("GoClient", tmp_path_factory.mktemp("go"))


@contextlib.contextmanager
def writing(program, endpoints, *flags):
    """Runs the Go client. Its report is in the dictionary when the block has ended."""
    report = {}
    with subprocess.Popen(
        [program, "-endpoints", endpoints, *flags], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
        stderr=subprocess.DEVNULL, text=True,
    ) as process:
        try:
            assert process.stdout.readline() == "ready\n"
            yield report
            report.update(json.loads(process.communicate(timeout=60)[0]))
        finally:
            process.kill()
