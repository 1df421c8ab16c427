"""A member in a unit whose `SystemCallFilter=` kills it for any call that is not listed."""

import os
import signal
import subprocess
import sys
import urllib.request

import pytest

from framework.backup.archives import wait_until_archived
from framework.clients.rpc import revision
from framework.commands.tools import PROGRAMS
from framework.faults.damage import count_keys, put_many, snapshots
from framework.host.page_cache import database, evict
from framework.members.automatic import start, unstarted
from framework.members.clusters import Cluster
from framework.members.servers import OURS, QUICK, REAL, TEST_PROGRAMS, eventually

HARDENED = [sys.executable, TEST_PROGRAMS / "hardened.py"]
USUAL, STRICT = "@system-service", "@system-service ~ @privileged @resources"


def test_the_filter_kills():
    command = [*HARDENED, STRICT, sys.executable, "-c", "import os; print('runs', flush=True); os.nice(1)"]
    done = subprocess.run(["prlimit", "--core=0", *command], capture_output=True, check=False)
    assert (done.returncode, done.stdout) == (-signal.SIGSYS, b"runs\n")


# What runs under the strict filter runs under the usual one.
@pytest.mark.slow(keep=1)
@pytest.mark.parametrize(
    "binary, calls", [(OURS, STRICT), (OURS, USUAL), (REAL, USUAL)], ids=["strict", "usual", "etcd"])
def test_a_member_goes_through_its_whole_life(binary, calls, tmp_path):
    def succeed(*arguments):
        status, output, errors = first.etcdctl("--command-timeout=25s", *arguments)
        assert status == 0, errors
        return output

    flags = (*QUICK, "--snapshot-count=20", "--strict-reconfig-check=false", "--enable-pprof")
    with unstarted(Cluster(*flags, size=1, binary=binary)) as cluster:
        (first,) = cluster.members
        first.prefix = [*HARDENED, calls]
        if binary == OURS:
            first.flags += [f"--archive-dir={tmp_path}/archive", f"--audit-log={tmp_path}/audit", "--scrub-interval=1s"]
        put_many(first.start(), 60, size=50_000)
        eventually(lambda: snapshots(first))
        succeed("lock", "a", "true")
        succeed("compact", "--physical", "50")
        succeed("defrag")
        succeed("snapshot", "save", tmp_path / "backup")
        for page in ("/metrics", "/debug/pprof/profile?seconds=1"):
            assert urllib.request.urlopen(first.client_url + page, timeout=60).read()
        for ending in (signal.SIGKILL, signal.SIGTERM):
            assert first.stop(ending) in (0, -ending)
            evict(first)
            assert count_keys(first.start()) == 60 and len(succeed("get", "--prefix", "key")) > 60 * 50_000
        if binary == OURS:
            wait_until_archived(first, revision(first))
            os.truncate(database(first), 4 * 4096)
            first.etcdctl("get", "--prefix", "key")
            first.logged("the database is damaged")
            first.wait_until_healthy()
            assert count_keys(first) == 60
            restore = [PROGRAMS / "etcdutl", "snapshot", "restore", tmp_path / "archive", "--data-dir", tmp_path / "d"]
            subprocess.run([*first.prefix, *restore], check=True)

        second = cluster.add("m2")
        second.prefix = first.prefix
        start([second])
        cluster.assert_equal_hashes()
        leaving = cluster.ids()["m1"]
        eventually(lambda: second.etcdctl("member", "remove", leaving)[0] == 0 or not first.is_running)
        assert first.process.wait(60) >= 0
        second.wait_until_healthy()
        assert count_keys(second) == 60 and second.stop() in (0, -signal.SIGTERM)
