"""Builds and runs a writer that uses etcd's client in Go."""

import contextlib
import json
import os
import subprocess

import pytest

from framework.members.servers import TEST_PROGRAMS


def build(name, folder):
    """Builds the program of that name with Debian's Go and its packages of etcd's client."""
    program = folder / "client"
    environment = {**os.environ, "GO111MODULE": "off", "GOPATH": "/usr/share/gocode", "CGO_ENABLED": "0"}
    source = TEST_PROGRAMS / name / "main.go"
    subprocess.run(["/usr/bin/go", "build", "-o", program, source], env=environment, check=True)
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
