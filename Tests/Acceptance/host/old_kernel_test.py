"""The programs with the system calls of Linux 3.10, the kernel of CentOS 7, and in sandboxes that lack others."""

import os
import pathlib
import platform
import subprocess
import sys

import pytest

from framework.backup.backups import MEGABYTES, begin, complete, listed
from framework.clients.rpc import Client, message
from framework.clients.windows import fill
from framework.commands.tools import PROGRAMS
from framework.members.clusters import in_own_network
from framework.members.servers import OURS, REAL, TEST_PROGRAMS, Server, eventually

pytestmark = pytest.mark.skipif(platform.machine() != "x86_64", reason="the filters have the numbers of amd64")

OLD_HOST = [sys.executable, TEST_PROGRAMS / "old_host.py"]
OLD_KERNEL = [*OLD_HOST, "linux-3.10"]
# The calls of our programs and their libraries that only give advice or figures, or that have an older way.
OPTIONAL_CALLS = {
    "ioctl": 16, "sched_yield": 24, "mremap": 25, "mincore": 27, "madvise": 28, "link": 86, "getrusage": 98,
    "sysinfo": 99, "statfs": 137, "fstatfs": 138, "getpriority": 140, "setpriority": 141, "prctl": 157,
    "sched_getaffinity": 204, "fadvise64": 221, "sync_file_range": 277, "prlimit64": 302, "memfd_create": 319,
    "statx": 332, "rseq": 334, "clone3": 435, "faccessat2": 439, "epoll_pwait2": 441}
SANDBOXES = ["old-docker", "bare", *(
    pytest.param(f"{number}:{error}", id=f"{name}-{error}", marks=[pytest.mark.release] if error == "ENOSYS" else [])
    for name, number in OPTIONAL_CALLS.items() for error in ("ENOSYS", "EPERM"))]


def run(*command, host="linux-3.10"):
    return subprocess.run([*OLD_HOST, host, *command], capture_output=True, text=True, timeout=120, check=False)


def test_the_filter_takes_away_later_calls_and_flags(tmp_path):
    for call, error in ((f"open('{tmp_path}', os.O_TMPFILE | os.O_RDWR)", "Errno 21"), ("getrandom(1)", "Errno 38")):
        assert error in run(sys.executable, "-c", f"import os; os.{call}").stderr


@pytest.mark.slow
def test_a_member_takes_over_sends_a_slow_backup_and_returns_after_a_kill(tmp_path):
    with Server(REAL) as server:
        server.start().etcdctl("put", "old", "kept")
        server.stop()
        server.binary = OURS
        client = Client(server.start(prefix=OLD_KERNEL).endpoint)
        for number in range(MEGABYTES):
            client.kv("Put", message("PutRequest")(key=b"%d" % number, value=os.urandom(1_000_000)))
        paused = begin(client)
        eventually(lambda: any("/snap/unnamed." in str(each) for each in listed(server, "fd/*", pathlib.Path.readlink)))
        (tmp_path / "backup.db").write_bytes(complete(*paused))
        assert not list(server.data.glob("d/member/snap/unnamed.*"))
        assert "locked" in run(PROGRAMS / "etcdutl", "defrag", "--data-dir", server.data / "d").stderr
        server.kill()
        server.start(prefix=OLD_KERNEL)
        assert run(PROGRAMS / "etcdctl", "--endpoints", server.endpoint, "get", "old").stdout == "old\nkept\n"
    done = run(PROGRAMS / "etcdutl", "snapshot", "restore", tmp_path / "backup.db", "--data-dir", tmp_path / "restored")
    assert done.returncode == 0, done.stderr


@in_own_network
def test_without_ipv6_its_wildcard_address_stands_for_that_of_ipv4():
    for binary in (REAL, OURS):
        with Server(binary) as server:
            server.flags.append(f"--listen-client-urls=http://[::]:{server.client_port}")
            assert server.start(prefix=[*OLD_HOST, "bare"]).etcdctl("put", "a", "b")[0] == 0


@pytest.mark.parametrize("binary", [OURS, REAL], ids=["ours", "etcd"])
def test_a_server_starts_its_threads_under_an_old_docker(binary):
    # etcd's own releases are static. Debian's build starts its threads by glibc, which fails there.
    if binary == REAL and b"INTERP" in subprocess.check_output(["readelf", "--program-headers", binary]):
        pytest.skip("the judge is not static")
    with Server(binary).start(prefix=[*OLD_HOST, "old-docker"]) as server:
        assert server.etcdctl("put", "a", "b")[0] == 0


@pytest.mark.parametrize("host", SANDBOXES)
@pytest.mark.slow(keep=6)
def test_a_backup_is_saved_and_restored_in_a_sandbox(host, tmp_path):
    with Server(OURS, "--snapshot-count=5").start(prefix=[*OLD_HOST, host]) as server:
        for count in (1, 2):
            fill(server, 6, 600_000)
            eventually(lambda count=count: len(server.logged("saved snapshot")) >= count)
        server.kill()
        assert server.start(prefix=[*OLD_HOST, host]).get("/metrics")[0] == 200
        etcdctl = [PROGRAMS / "etcdctl", f"--endpoints=localhost:{server.client_port}"]
        for command in (
                [*etcdctl, "lock", "a", "true"], [*etcdctl, "defrag"], [*etcdctl, "snapshot", "save", tmp_path / "db"],
                [PROGRAMS / "etcdutl", "snapshot", "restore", tmp_path / "db", "--data-dir", tmp_path / "restored"]):
            assert (done := run(*command, host=host)).returncode == 0, done.stderr


def test_etcdctl_says_so_if_it_gets_no_thread():
    done = run(PROGRAMS / "etcdctl", "version", host="no-threads")
    assert done.returncode == 1 and "cannot start a thread" in done.stderr
