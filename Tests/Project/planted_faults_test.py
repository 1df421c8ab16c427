"""The framework of the acceptance tests fails a test in which something has gone wrong that it did not look for."""

import os
import pathlib
import re
import subprocess
import sys

import pytest

ACCEPTANCE = pathlib.Path(__file__).resolve().parents[1] / "Acceptance"
PLANTED = '''
import os, signal, pytest
from framework.members.clusters import Cluster
from framework.members.metrics import Metrics
from framework.members.servers import OURS, QUICK, Server, eventually

def strike(member, number):
    os.kill(member.process.pid, number)
    eventually(lambda: member.process.poll() is not None)

def stand_in(script):
    server = Server(OURS)
    server.command = lambda: ["sh", "-c", script]
    return server.start(wait=False)

@pytest.fixture(scope="module")
def shared():
    with Server(OURS) as server:
        yield server.start()

def test_follower_crashes():
    with Cluster(*QUICK) as cluster:
        leader = cluster.leader()
        strike(cluster.followers()[0], signal.SIGSEGV)
        eventually(lambda: leader.etcdctl("put", "k", "v")[0] == 0)

def test_crash_before_a_restart():
    with Server(OURS) as server:
        strike(server.start(), signal.SIGSEGV)
        server.stop()
        server.start()

def test_awaited_end_is_a_crash():
    with Server(OURS) as server:
        strike(server.start(), signal.SIGABRT)
        server.process.wait()

def test_somebody_else_kills():
    with Server(OURS) as server:
        strike(server.start(), signal.SIGKILL)

def test_member_exits():
    with stand_in("exit 1") as server:
        eventually(lambda: server.process.poll() is not None)

def test_stop_fails():
    with stand_in("trap 'exit 1' TERM; echo ready; while :; do sleep 0.01; done") as server:
        server.logged("ready")
        server.stop()

def test_invariant_breaks():
    with stand_in("echo 'Raft/Node.swift:1: Fatal error: planted'; exec sleep 60") as server:
        server.logged("planted")

def test_metric_is_misspelt(shared):
    assert Metrics(shared)["etcd_server_proposals_faild_total"] == 0

def test_family_is_misspelt(shared):
    assert Metrics(shared).total("etcd_server_proposals_faild_total") == 0

def test_labelled_family_is_misspelt(shared):
    assert Metrics(shared).so_far('grpc_server_handld_total{grpc_code="OK"}') == 0

def test_shared_member_crashes(shared):
    strike(shared, signal.SIGBUS)

def test_ends_that_are_asked_for():
    with Server(OURS) as server:
        server.start().stop()
        server.start().kill()
        server.start().process.expect(-signal.SIGSEGV)
        strike(server, signal.SIGSEGV)
        server.start()
    with stand_in("exit 1") as server:
        assert server.process.wait() == 1
'''


@pytest.fixture(scope="module")
def failures(tmp_path_factory):
    """What pytest says of each planted test that fails, by its name."""
    folder = tmp_path_factory.mktemp("planted")
    (folder / "planted_test.py").write_text(PLANTED)
    output = subprocess.run(
        [sys.executable, "-m", "pytest", "-p", "conftest", "-p", "no:cacheprovider", "--tb=short", "planted_test.py"],
        cwd=folder, env={**os.environ, "PYTHONPATH": str(ACCEPTANCE)}, capture_output=True, text=True, check=False,
    ).stdout
    assert " 1 passed" in output.splitlines()[-1], output
    parts = re.split(r"^_+ test_(\w+) _+$", output, flags=re.MULTILINE)
    return dict(zip(parts[1::2], parts[2::2], strict=True))


@pytest.mark.parametrize("name, text", [
    ("follower_crashes", "has ended with -11, unasked"),
    ("crash_before_a_restart", "has ended with -11, unasked"),
    ("awaited_end_is_a_crash", "has ended with -6, unasked"),
    ("shared_member_crashes", "has ended with -7, unasked"),
    ("somebody_else_kills", "has ended with -9, unasked"),
    ("member_exits", "has ended with 1, unasked"),
    ("stop_fails", "has ended with 1, unasked"),
    ("invariant_breaks", "has broken an invariant: Raft/Node.swift:1: Fatal error: planted"),
    ("metric_is_misspelt", "/metrics has no etcd_server_proposals_faild_total"),
    ("family_is_misspelt", "/metrics has no etcd_server_proposals_faild_total"),
    ("labelled_family_is_misspelt", "/metrics has no grpc_server_handld_total"),
])
def test_a_planted_fault_fails_its_test(failures, name, text):
    assert text in failures[name]


def test_an_end_that_the_test_asks_for_is_no_fault(failures):
    assert "ends_that_are_asked_for" not in failures
