"""Whoever has lost a lock, or the place of a member, stops."""

import json
import os
import pathlib
import shutil
import signal
import subprocess
import time

import pytest

from framework.clients.rpc import Client, message, outcome
from framework.commands.doctor import findings
from framework.commands.tools import PROGRAMS
from framework.members.clusters import Cluster, NamespaceCluster, in_own_network
from framework.members.operations import join, start_together
from framework.members.servers import OURS, QUICK, Server, eventually
from framework.migration.mixed import run

SERVES_NOBODY = "bootstrapped a new cluster at the address of another"
# The shell notes SIGTERM and goes on. Its child ignores that signal.
STUBBORN = "trap 'echo >term' TERM; (trap '' TERM; exec sleep 600) & echo $$ $! >pids; while :; do sleep 0.05; done"


def is_running(pid):
    stat = pathlib.Path(f"/proc/{pid}/stat")
    return stat.exists() and stat.read_text().rpartition(")")[2].split()[0] != "Z"


@pytest.mark.timed
@pytest.mark.parametrize("loss", ["revoked", "cut off"])
def test_the_command_of_a_lock_has_ended_before_its_lease_can(loss, tmp_path):
    with Server(OURS) as server:
        server.start()
        command = [PROGRAMS / "etcdctl", f"--endpoints={server.endpoint}", "lock", "--ttl=6", "job", "--"]
        began = time.monotonic()
        with subprocess.Popen([*command, "sh", "-c", STUBBORN], cwd=tmp_path, stderr=subprocess.PIPE) as holder:
            pids = eventually(lambda: (tmp_path / "pids").exists() and (tmp_path / "pids").read_text().split())
            try:
                if loss == "revoked":
                    run(server, "lease", "revoke", run(server, "lease", "list").split()[-1])
                else:
                    server.process.send_signal(signal.SIGSTOP)
                eventually(lambda: not any(map(is_running, pids)), seconds=10)
                assert time.monotonic() - began < (2 if loss == "revoked" else 6) and (tmp_path / "term").exists()
                assert holder.wait(10) == 1 and b"session expired" in holder.stderr.read()
            finally:
                server.process.send_signal(signal.SIGCONT)
                subprocess.run(["kill", "-KILL", *filter(is_running, pids)], capture_output=True, check=False)
                holder.kill()


def run_under_lock(server, script, folder):
    command = [PROGRAMS / "etcdctl", f"--endpoints={server.endpoint}", "lock", "--ttl=8", "job", "--"]
    return subprocess.Popen([*command, "sh", "-c", script], cwd=folder)


@pytest.mark.parametrize("loss", ["revoked", "etcdctl is killed", "its keeper is killed", "the command ends"])
def test_no_worker_of_a_lock_runs_beside_the_next_holder(loss, tmp_path):
    # The parent of the worker ends at once.
    script = """( (trap '' TERM; exec sleep 600) & echo $! >pid ); echo $PPID $$ $(cat pid) >pids
        until [ -e end ]; do sleep 0.05; done"""
    with Server(OURS) as server, run_under_lock(server.start(), script, tmp_path) as holder:
        pids = eventually(lambda: (tmp_path / "pids").exists() and (tmp_path / "pids").read_text().split())
        try:
            if loss == "revoked":
                run(server, "lease", "revoke", run(server, "lease", "list").split()[-1])
            elif loss == "the command ends":
                (tmp_path / "end").touch()
            else:
                os.kill(holder.pid if loss == "etcdctl is killed" else int(pids[0]), signal.SIGKILL)
            # A revoked lock is free before its holder can know.
            if loss == "revoked":
                holder.wait(30)
            run(server, "lock", "job", "true")
            assert not any(map(is_running, pids))
        finally:
            subprocess.run(["kill", "-KILL", *filter(is_running, pids)], capture_output=True, check=False)
            holder.kill()


def test_a_daemon_that_the_command_of_a_lock_has_started_runs_on_after_it(tmp_path):
    script = "setsid sh -c 'echo $$ >pid; exec sleep 600' & until [ -s pid ]; do sleep 0.05; done; exit 3"
    with Server(OURS) as server, run_under_lock(server.start(), script, tmp_path) as holder:
        assert holder.wait(30) == 3
        daemon = (tmp_path / "pid").read_text().strip()
        assert is_running(daemon)
        os.kill(int(daemon), signal.SIGKILL)


def installed_anew(member):
    """A server at that member's addresses, with an empty directory and no other member."""
    server = Server(OURS, name=member.name)
    server.client_port, server.peer_port = member.client_port, member.peer_port
    return server


def put(server):
    return outcome(Client(server.endpoint).kv, "Put", message("PutRequest")(key=b"k"), timeout=1)[0]


def read(server):
    return outcome(Client(server.endpoint).kv, "Range", message("RangeRequest")(key=b"k"), timeout=1)[0]


def test_a_member_that_bootstraps_at_the_address_of_another_cluster_serves_nobody():
    with Cluster() as cluster:
        lost = cluster.followers()[0]
        lost_id = f"{lost.status().header.member_id:x}"
        lost.stop()
        with installed_anew(lost) as server:
            for start in (1, 2):
                server.start(wait=False)
                eventually(lambda start=start: server.log_text().count("ready to serve client") == start)
                eventually(lambda: SERVES_NOBODY in server.get("/health")[1])
                eventually(lambda: read(server) == "error")
                assert put(server) == "error"
                assert server.etcdctl("member", "list", "--command-timeout=1s", "--dial-timeout=1s")[0] != 0
                assert cluster.etcdctl("put", "k", "v")[0] == 0
                if start == 1:
                    assert "--initial-cluster-state=auto" in json.loads(server.logged("serves nobody")[0])["advice"]
                    eventually(lambda: any("another cluster" in each["text"] for each in findings(cluster.endpoints)))
                else:
                    run(cluster.leader(), "member", "remove", lost_id)
                server.stop()
            assert put(server.start()) == "ok"


def test_the_first_member_of_a_grown_cluster_that_is_installed_anew_serves_nobody_once_its_peers_call():
    with Cluster(*QUICK, "--strict-reconfig-check=false", size=1) as cluster:
        (first,) = cluster.members
        for name in ("m2", "m3"):
            join(cluster, cluster.new_member(name))
        for each in cluster.members:
            each.kill()
        shutil.rmtree(first.data)
        assert put(first.start()) == "ok"
        start_together(cluster.members[1:])
        first.logged("serves nobody")
        eventually(lambda: read(first) == "error")
        assert SERVES_NOBODY in first.get("/health")[1] and put(cluster.members[1]) == "ok"


def test_a_machine_that_is_started_before_its_member_add_does_not_stop_the_first_member():
    with Cluster(*QUICK, size=1) as cluster:
        (first,) = cluster.members
        cluster.members.append(early := cluster.new_member("m2"))
        early.initial = cluster.initial_of(cluster.members)
        early.start(wait=False)
        first.logged("takes this member for its peer")
        first.stop()
        # A start waits for its probe of those that call.
        assert put(first.start()) == "ok" and "serves nobody" not in first.log_text()


@in_own_network
def test_on_a_network_such_a_member_serves_not_even_its_first_client():
    with NamespaceCluster() as cluster:
        lost = cluster.followers()[0]
        lost.stop()
        shutil.rmtree(lost.data)
        lost.initial = cluster.initial_of([lost])
        lost.start(wait=False)
        assert {put(lost) for _ in range(3)} == {"error"} and lost.logged("serves nobody")


def test_a_sole_member_with_keys_goes_on_serving_when_another_cluster_calls_it():
    with Cluster() as cluster:
        lost = cluster.members[0]
        for each in cluster.members:
            each.stop()
        with installed_anew(lost) as server:
            assert put(server.start()) == "ok"
            server.stop()
            for each in cluster.members[1:]:
                each.start(wait=False)
            server.start().logged("takes this member for its peer")
            assert put(server) == "ok"
