"""The programs with the system calls of Linux 3.10, the kernel of CentOS 7."""

import pathlib
import subprocess
import sys

from framework.backups import MEGABYTES, begin, complete, listed
from framework.rpc import Client, message
from framework.servers import OURS, REAL, TEST_PROGRAMS, Server, eventually
from framework.tools import PROGRAMS

OLD_KERNEL = [sys.executable, TEST_PROGRAMS / "linux_3_10.py"]


def run(*command):
    return subprocess.run([*OLD_KERNEL, *command], capture_output=True, text=True, timeout=120, check=False)


def test_the_filter_takes_away_later_calls_and_flags(tmp_path):
    for call, error in ((f"open('{tmp_path}', os.O_TMPFILE | os.O_RDWR)", "Errno 21"), ("getrandom(1)", "Errno 38")):
        assert error in run(sys.executable, "-c", f"import os; os.{call}").stderr


def test_a_member_takes_over_sends_a_slow_backup_and_returns_after_a_kill(tmp_path):
    with Server(REAL) as server:
        server.start().etcdctl("put", "old", "kept")
        server.stop()
        server.binary = OURS
        client = Client(server.start(prefix=OLD_KERNEL).endpoint)
        for number in range(MEGABYTES):
            client.kv("Put", message("PutRequest")(key=b"%d" % number, value=bytes(1_000_000)))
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
