"""Blocks are compressed and inflated on several threads when the work needs them, and only then."""

import contextlib
import os
import random
import subprocess

import pytest

from framework.backup.archives import put, spans, wait_until_archived
from framework.clients.rpc import Client
from framework.faults.delays import delaying
from framework.members.clusters import Cluster
from framework.members.servers import OURS, TEST_PROGRAMS, Server, eventually
from framework.migration.takeovers import hash_of

VALUE = bytes(random.Random(1).choices(b"abcdefgh", k=1 << 20))


@pytest.fixture(scope="module")
def large_machine(tmp_path_factory):
    library = tmp_path_factory.mktemp("processors") / "16.so"
    subprocess.run(
        ["cc", "-shared", "-fPIC", "-DPROCESSORS=16", "-o", library, TEST_PROGRAMS / "four_processors.c"], check=True)
    return {"LD_PRELOAD": f"{library} {os.environ.get('LD_PRELOAD', '')}"}


def turns(server):
    """How often each helper has gone to sleep."""
    return {each.name: int((each / "status").read_text().split("\nvoluntary_ctxt_switches:")[1].split()[0])
            for each in server.threads("helper")}


def working(server, before):
    return [name for name, count in turns(server).items() if count > before.get(name, 0) + 1]


def write(server, mebibytes):
    with contextlib.closing(Client(server.endpoint)) as client:
        return max(put(client, b"large", VALUE) for _ in range(mebibytes))


def test_a_quiet_member_writes_its_snapshot_on_one_thread_and_loads_it_on_several(large_machine):
    with Server(OURS, "--snapshot-count=30", environment=large_machine).start() as server:
        before = turns(server)
        write(server, 30)
        server.logged("saved snapshot", seconds=120)
        assert not working(server, before)
        expected = hash_of(server)
        server.stop()
        (server.data / "d/member/snap/db").unlink()
        assert hash_of(server.start()) == expected
        assert sum(count > 4 for count in turns(server).values()) >= 3


@pytest.mark.slow
def test_a_snapshot_that_a_member_waits_for_gets_several_threads(large_machine):
    cluster = Cluster(size=1)
    (leader,) = cluster.members
    leader.environment = large_machine
    with cluster:
        write(leader, 100)
        before = turns(leader)
        cluster.add("m2", learner=True).start(wait=False)
        leader.logged("snapshot sent", seconds=120)
        assert len(working(leader, before)) >= 3


@pytest.mark.slow
def test_an_archive_that_falls_behind_gets_all_threads(large_machine, tmp_path):
    with Server(OURS, f"--archive-dir={tmp_path}", environment=large_machine) as server:
        before = turns(server.start(prefix=delaying("/^rename", 1000)))
        wait_until_archived(server, 1)
        eventually(lambda: write(server, 10) and len(working(server, before)) == 7, seconds=120)
        wait_until_archived(server, revision := write(server, 1))
    assert spans(tmp_path) == [(1, revision)]


def test_background_threads_stand_back_from_the_priority_that_the_server_was_given():
    with Server(OURS).start(prefix=["nice", "-n", "7"]) as server:
        (thread,) = eventually(lambda: server.threads("snapshot"))
        eventually(lambda: os.getpriority(os.PRIO_PROCESS, int(thread.name)) == min(os.nice(0) + 12, 19))
