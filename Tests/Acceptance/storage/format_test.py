"""Data of format 1 is converted at the first start, whatever happens meanwhile; tools read it as it is."""

import contextlib
import itertools
import json
import os
import shutil
import signal
import subprocess

from framework.commands.tools import run
from framework.faults.damage import refused
from framework.faults.small_disks import leave_free, on_small_disk, space_asked_for
from framework.host.rights import needs_namespaces
from framework.members.servers import OURS, QUICK, Server, eventually
from framework.migration.takeovers import FORMATS, database, hash_of, seen


def unpack(folder):
    """Puts the directory of format 1 into the folder, and returns what its clients saw."""
    subprocess.run(["tar", "-xzf", FORMATS / "format-1.tar.gz", "-C", folder], check=True)
    return json.loads((folder / "seen.json").read_text())


def formats(server):
    """What member/format says, and what the database has."""
    mark = server.data / "d/member/format"
    stats = run("etcd-dump-db", "stats", server.data / "d")[1]
    return int(mark.read_text().split()[0]) if mark.exists() else 1, int(stats.split("record layout: ")[1].split()[0])


def assert_opens_whole(server, expected):
    assert json.loads(json.dumps(seen(server.start()))) == expected
    server.kill()
    assert "rebuilt" not in server.log_text()
    assert formats(server) == (4, 2)
    assert not list((server.data / "d/member").rglob("db.new*"))


def survives(server, calls, fault, step):
    """Starts it with a fault at that call of its first thread, which converts; whether it comes up all the same."""
    def is_ready():
        with contextlib.suppress(OSError):
            return server.get("/health", timeout=2)[0] == 200

    server.start(wait=False, prefix=["strace", "-D", "-o", os.devnull, "-e", f"inject={calls}:{fault}:when={step}"])
    server.process.expect(-signal.SIGKILL if fault == "signal=KILL" else 1)
    eventually(lambda: server.process.poll() is not None or is_ready(), seconds=60)
    return server.process.poll() is None


def test_a_crash_or_a_full_disk_at_any_step_of_the_conversion_loses_nothing(tmp_path):
    expected, states = unpack(tmp_path), set()
    faults = [(calls, "signal=KILL") for calls in ("/^rename", "fdatasync", "fsync")]
    with Server(OURS, *QUICK) as server:
        for calls, fault in [*faults, ("pwrite64", "error=ENOSPC"), ("writev", "error=ENOSPC")]:
            for step in itertools.count(1):
                shutil.rmtree(server.data / "d", ignore_errors=True)
                subprocess.run(["cp", "-a", "--sparse=always", tmp_path / "d", server.data], check=True)
                if survives(server, calls, fault, step):
                    server.kill()
                    break
                states.add(formats(server))
                assert list(hash_of(server.start())) == expected[0], (calls, step)
                server.kill()
                assert formats(server) == (4, 2) and not list((server.data / "d/member").rglob("db.new*"))
        assert "rebuilt" not in server.log_text()
    assert states == {(1, 1), (4, 1), (4, 2)}


@needs_namespaces
def test_without_space_for_the_conversion_the_directory_stays_as_it_is(tmp_path):
    with on_small_disk(tmp_path, 200) as server:
        expected = unpack(server.data)
        before = database(server).read_bytes()
        leave_free(server, 0.5)
        needed = space_asked_for(server)
        assert "cannot convert the database to format 4" in server.log_text()
        assert formats(server) == (1, 1) and database(server).read_bytes() == before
        leave_free(server, needed)
        assert_opens_whole(server, expected)


def test_a_start_that_is_refused_converts_nothing():
    with Server(OURS) as server:
        unpack(server.data)
        shutil.rmtree(server.data / "d/member/wal")
        refused(server, "there is no WAL")
        assert formats(server) == (1, 1)


def test_the_tools_show_the_same_of_both_formats_and_convert_nothing(tmp_path):
    def shown(directory):
        commands = [
            ["etcd-dump-db", "iterate-bucket", directory, "key", "--decode"],
            ["etcd-dump-db", "iterate-bucket", directory, "lease"],
            ["etcdutl", "hashkv", directory / "member/snap/db"],
        ]
        answers = [run(*each) for each in commands]
        assert all(code == 0 and out for code, out, _ in answers), answers
        scanned = {line.split(", ", 2)[2] for line in run("etcd-dump-db", "scan-keys", directory)[1].splitlines()}
        assert scanned >= set(answers[0][1].splitlines())
        return answers

    with Server(OURS) as server:
        expected, directory = unpack(server.data), server.data / "d"
        before = shown(directory)
        assert run("etcdutl", "defrag", "--data-dir", directory)[0] == 0
        assert run("etcdutl", "migrate", "--data-dir", directory, "--target-version", "3.6")[0] == 0
        assert run("etcdutl", "snapshot", "restore", directory, "--data-dir", tmp_path / "restored")[0] == 0
        assert (tmp_path / "restored/member/format").read_text() == "5 5\n"
        assert formats(server) == (1, 1) and shown(directory) == before
        assert_opens_whole(server, expected)
        # The log had some more keys.
        after = shown(directory)
        assert after[0][1].endswith(before[0][1]) and after[1] == before[1]
