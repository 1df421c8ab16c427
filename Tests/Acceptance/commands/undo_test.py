"""`etcdctl history` and `etcdctl undo`, against this server and against etcd."""

import base64
import datetime
import json
import os
import random
import shlex
import signal
import subprocess

import pytest

from framework.backup.undoing import command, empty_store, now, shared_store, started
from framework.faults.advice import shell
from framework.members.servers import OURS, REAL, REAL_3_4, eventually

__all__ = ["empty_store", "shared_store"]


def test_a_plan_changes_nothing_and_is_written_in_one_txn_that_can_be_undone(store):
    for key in (b"/app/changed", b"/app/deleted", b"/app/same", b"/app/\0\xff\n"):
        revision = store.put(key, b"\0\xfe" + key)
    old = store.pairs()
    store.delete(b"/app/deleted")
    store.delete(b"/app/\0\xff\n")
    store.put(b"/app/same", old[b"/app/same"][0])
    for key in (b"/app/changed", b"/app/new", b"/app0"):
        last = store.put(key)
    new = store.pairs()
    assert store.undo("--to-revision", revision).splitlines() == [
        r'create  "/app/\x00\xff\n"', r'    + "\x00\xfe/app/\x00\xff\n"',
        "change  /app/changed", '    - ""', r'    + "\x00\xfe/app/changed"',
        "create  /app/deleted", r'    + "\x00\xfe/app/deleted"', "delete  /app/new", '    - ""',
        f"from revision {last} back to {revision}: 2 to create, 1 to change, 1 to delete",
        "nothing was changed; --yes writes the plan"]
    output = store.undo("--to-revision", revision, "--yes")
    assert store.pairs() == old and store.read().header.revision == last + 1
    assert "nothing to write" in store.undo("--to-revision", revision, "--yes")
    shell(command(output, "to undo this"))
    assert store.pairs() == new
    plan, outcome = map(json.loads, store.undo("--to-revision", revision, "--keep-newer", "-ywjson").splitlines()[:2])
    assert [each["action"] for each in plan["steps"]] == ["create", "keep", "create", "keep"]
    assert outcome["written"] == 2 and store.pairs() == old | new


@pytest.mark.parametrize("key", [b"-it's $(a) key", b"\xff\n\x1b["])
def test_the_printed_command_names_any_key(store, key):
    revision = store.put(key, b"old")
    store.put(key, b"new")
    output = store.run("undo", "--to-revision", revision, "--yes", "--", key)[0]
    shell(output.partition("to undo this: ")[2].replace("undo", "undo --yes", 1))
    assert [base64.b64decode(each["kv"]["value"]) for each in store.history("--", key)] == [b"old", b"new"] * 2


@pytest.mark.parametrize(("count", "transactions"), [(128, 1), (129, 2)])
def test_a_plan_is_split_only_where_it_does_not_fit(store, count, transactions):
    revision, old = store.fill(count), store.pairs()
    deletion = store.delete()
    output = store.undo("--to-revision", revision, "--yes", "--limit=100")
    assert f"and {count - 100} more" in output and f"--to-revision {deletion} " in output
    assert store.pairs() == old and store.read().header.revision == deletion + transactions


def test_large_values_are_split_and_one_that_cannot_be_guarded_is_named(store):
    oversized = b"/app/" + b"k" * 1000
    store.put(oversized, bytes((3 << 19) - 1200))
    for number in range(4):
        revision = store.put(b"/app/%d" % number, random.randbytes(900_000))
    old = store.pairs()
    store.delete()
    assert "kkk is not written: with its guard" in store.undo("--to-revision", revision, "--yes", status=1)
    del old[oversized]
    assert store.pairs() == old


@pytest.mark.parametrize(("limit", "transactions"), [(4, 50), (1000, 1)])
def test_the_limit_of_the_server_decides_what_fits(limit, transactions):
    with started(OURS, f"--max-txn-ops={limit}") as store:
        for number in range(200):
            store.put(b"/app/%d" % number)
        assert f"wrote 200 keys in {transactions} " in store.undo("--to-revision=1", "--yes")
        assert not store.pairs()


def test_a_key_keeps_its_lease_and_is_left_out_if_that_is_gone(store):
    living, gone = store.lease(), store.lease()
    store.put(b"/app/living", b"v", living)
    revision = store.put(b"/app/gone", b"v", gone)
    store.revoke(gone)
    store.put(b"/app/living", b"v")
    assert f"skip    /app/gone  (its lease {gone:016x} is gone)" in store.undo("--to-revision", revision, "--yes")
    assert store.pairs() == {b"/app/living": (b"v", living)}


def test_what_changes_while_the_terminal_asks_is_reported_and_not_overwritten(store):
    lease = store.lease()
    for key in (b"/app/create", b"/app/change", b"/app/quiet"):
        store.put(key, b"old")
    revision = store.put(b"/app/leased", b"old", lease)
    store.delete()
    store.put(b"/app/change")
    last = store.put(b"/app/delete")
    declined, interrupted, terminal = (store.asking(revision, "--include-leased") for _ in range(3))
    declined.type("")
    interrupted.process.send_signal(signal.SIGINT)
    assert (declined.finish()[0], interrupted.finish()[0], store.read().header.revision) == (0, 5, last)
    contested = (b"/app/create", b"/app/change", b"/app/delete")
    for key in contested:
        store.client.compact(store.put(key, b"theirs"))
    store.revoke(lease)
    terminal.type("y")
    status, shown = terminal.finish()
    assert status == 1 and all(key + b" is not written: it was changed" in shown for key in contested)
    assert b"/app/leased is not written: its lease has ended" in shown
    assert store.pairs() == dict.fromkeys(contested, (b"theirs", 0)) | {b"/app/quiet": (b"old", 0)}


@pytest.mark.parametrize("binary", [OURS, REAL], ids=["ours", "etcd"])
def test_keys_that_the_user_may_not_write_are_named_before_anything_is_written(binary):
    with started(binary, "--bcrypt-cost=4") as store:
        revision, old = store.fill(200), store.pairs()
        store.delete()
        for words in (
            "user add root:secret", "user grant-role root root", "user add ann:secret", "role add app",
            "role grant-permission app read /app/ --prefix", "role grant-permission app write /app/ /app/0000150",
            "role grant-permission app write /app/0000151 /app0",
            "user grant-role ann app", "auth enable",
        ):
            store.run(*words.split())
        ann = "--user=ann:secret"
        for words in (["history"], ["undo", "--to-revision=1"]):
            assert store.run(*words, "/", "--prefix", ann, status=1) == ("", "Error: etcdserver: permission denied\n")
        assert len(store.history("/app/", "--prefix", ann)) == 400
        output = store.undo("--to-revision", revision, "--yes", ann, status=1)
        assert 'may not write "/app/0000150". Nothing' in output and "to write the rest" not in output
        assert store.run("get", "/app/", "--prefix", ann)[0] == ""
        store.run("role", "grant-permission", "app", "write", "/app/0000150", "--user=root:secret")
        assert "wrote 200 keys in 2 " in store.undo("--to-revision", revision, "--yes", ann)
        store.run("auth", "disable", "--user=root:secret")
        assert store.pairs() == old


@pytest.mark.slow(keep=1)
def test_a_backup_gives_what_is_compacted(store, tmp_path):
    # Enough for several sorted runs, of which the later ones change and delete keys of the first.
    early, oldest = store.fill(1000, bytes(10_000)), store.pairs()
    store.fill(1000, b"second", step=7)
    store.put(b"/app0")
    revision, old = store.delete(b"/app/0000001"), store.pairs()
    backup = tmp_path / "backup.db"
    # etcd's backup holds what its database has, and a defragmentation brings that up to date.
    store.run("defrag")
    store.run("snapshot", "save", backup)
    store.client.compact(store.delete())
    assert "is compacted: read it with" in store.undo("--to-revision", revision, status=1)
    assert f"back to {revision}: 999 to create" in store.undo("--backup", backup, "--yes") and store.pairs() == old
    store.undo("--backup", backup, "--to-revision", early, "--yes")
    assert store.pairs() == oldest
    for missing in (1, revision + 1):
        assert "the backup holds revisions" in store.undo("--backup", backup, "--to-revision", missing, status=1)
    backup.write_bytes(backup.read_bytes().replace(b"second", b"damage"))
    assert "sha256" in store.undo("--backup", backup, "--yes", status=1) and store.pairs() == oldest


def test_an_archive_gives_times_and_what_is_compacted(tmp_path, monkeypatch):
    archive, scratch = tmp_path / "archive", tmp_path / "scratch"
    scratch.mkdir()
    monkeypatch.setenv("TMPDIR", str(scratch))
    with started(OURS, f"--archive-dir={archive}") as store:
        def archived(revision):
            eventually(lambda: f"etcd_archive_revision {revision}\n" in store.server.get("/metrics")[1])
            return revision

        archived(store.put(b"/other"))
        revision, old = archived(store.fill(3)), store.pairs()
        between = now()
        deletion = archived(store.delete())
        times = [each["time"] for each in store.history("/app/0000001", "--archive", archive)]
        assert [datetime.datetime.fromisoformat(each) > between for each in times] == [False, True]
        store.client.compact(deletion)
        for moment in (f"--to-revision={revision}", f"--to-time={between.isoformat()}"):
            store.delete()
            assert f"back to {revision} (" in store.undo(moment, "--archive", archive, "--yes")
            assert store.pairs() == old
        assert "These moments can be restored" in store.undo("--to-time=10h", "--archive", archive, status=1)
        assert not list(scratch.glob("etcd-undo-*"))


def test_audit_logs_give_times_unless_a_write_is_missing(tmp_path):
    log = tmp_path / "audit.log"
    with started(OURS, f"--audit-log={log}") as store:
        for value in b"2345":
            store.put(b"/app/key", bytes([value]))
        eventually(lambda: log.read_text().count("\n") == 4)
        lines = [json.loads(line) for line in log.read_text().splitlines()]
        assert [each["time"][:23] for each in store.history("/app/key", "--audit-log", log)] == [
            each["time"][:23] for each in lines]

        def write(name, *writes):
            (tmp_path / name).write_text("".join(
                json.dumps(lines[0] | {"revision": revision, "time": str(now() - datetime.timedelta(hours=age))}) + "\n"
                for revision, age in writes))
            return f"--audit-log={tmp_path / name}"

        # Revision 900 is from before a restore.
        write("one-2026-01-01T00-00-00.000.log", (900, 10), (2, 8))
        one, two = write("one.log", (3, 6), (5, 2)), write("two.log", (4, 4))
        assert "back to 2:" in store.undo("--to-time=7h", one)
        assert "one from 3 to 4" in store.undo("--to-time=3h", one, status=1)
        assert "no write up to" in store.undo("--to-time=9h", one, status=1)
        assert "no time for 1 change" in store.run("history", "/app/key", one)[1]
        store.undo("--to-time=3h", one, two, "--yes")
        assert store.pairs() == {b"/app/key": (b"4", 0)}


def test_history_shows_differences_deletions_and_what_a_compaction_has_left(store):
    first = store.put(b"/app/key", b"a\nb\nc\nd")
    store.client.compact(store.put(b"/other"))
    store.put(b"/app/key", b"a\nb\nc\n\x1b[")
    store.delete()
    store.put(b"/app/key", b"\xff\0")
    store.put(b"/other")
    output, notes = store.run("history", "/app/key")
    assert output.splitlines() == [
        f"{first}  created  /app/key", "    + a", "    + b", "    + c", "    + d",
        f"{first + 2}  changed  /app/key", "      ...", "      b", "      c", "    - d", r"    + \x1b[",
        f"{first + 3}  deleted  /app/key", "    - a", "    - b", "    - c", r"    - \x1b[",
        f"{first + 4}  created  /app/key", "    + ff00"]
    assert "no times are known" in notes and notes.endswith(f"before revision {first + 1} are compacted\n")
    assert store.run("history", "/app/", "--prefix", "--rev", first + 3)[0].splitlines() == [
        f"{first + 3}  deleted  /app/key", f"{first + 4}  created  /app/key"]
    assert store.run("history", "/app/never")[1].startswith("no changes")


def test_history_has_all_of_a_revision_that_comes_in_fragments(store):
    for number in range(30):
        store.put(b"/app/%d" % number + b"k" * 100_000)
    deletion = store.delete()
    assert store.run("history", "/app/", "--prefix", "--rev", deletion)[0].count("deleted") == 30


def test_history_does_not_believe_the_progress_of_an_old_etcd():
    with started(REAL_3_4) as store:
        store.fill(3)
        store.put(b"/other")
        output, notes = store.run("history", "/app/", "--prefix", "--command-timeout=4s")
        assert output.count("created") == 3 and "did not confirm" in notes


def test_what_names_no_moment_is_refused(store):
    last = store.put(b"/app/key")
    for flags, status, text in [
        ("", 128, "give either"), ("--to-revision=1 --to-time=1m", 128, "give either"),
        ("--to-revision=0", 128, "at least 1"), (f"--to-revision={last + 1}", 1, "there is no revision"),
        ("--to-time=noon", 128, "with its zone"), ("--to-time=-1h", 128, "in the future"),
        ("--to-time=10m", 1, "no times are known"), ("--backup=missing", 1, "missing"),
        ("--to-revision=1 --archive=missing", 1, "holds no archive"), ("--to-revision=1 -wtable", 4, "not supported"),
    ]:
        assert text in store.undo(*flags.split(), "--yes", status=status)
    assert store.read().header.revision == last


def test_the_commands_are_completed_and_take_no_abbreviation_from_those_of_etcd():
    assert shell("etcdctl __complete undo --to", "etcdctl __complete hi").split() == [
        "--to-revision", "--to-time", "history"]
    assert shell("etcdctl h u", "etcdctl h un") == shell("etcdctl help user", "etcdctl help undo")


@pytest.mark.release
def test_the_history_of_a_large_deletion_takes_little_memory_while_its_reader_is_slow():
    count = 600_000
    with started(OURS) as store:
        store.fill(count, b"")
        history = shlex.join([*map(str, store.tool), "history", "/app/", "--prefix", f"--rev={store.delete()}"])
        lines = subprocess.check_output(f"prlimit --data=200000000 {history} | (sleep 2; wc --lines)", shell=True)
        assert int(lines) == count


@pytest.mark.release
def test_a_million_keys_take_little_memory_and_an_interrupted_undo_goes_on(tmp_path):
    count = int(os.environ.get("UNDO_KEYS", "1000000"))
    with started(OURS, f"--archive-dir={tmp_path}/archive") as store:
        revision = store.fill(count, bytes(400_000_000 // count))
        store.run("snapshot", "save", tmp_path / "backup.db")
        store.delete()
        # The limit counts the stacks of threads too, and the values alone have 400 MB.
        store.tool[:0] = ["prlimit", "--data=200000000"]
        eventually(lambda: f"etcd_archive_revision {revision + 1}\n" in store.server.get("/metrics")[1], 300)
        assert f"{count} to create" in store.undo(f"--to-revision={revision}", "--archive", tmp_path / "archive")
        process = subprocess.Popen(
            [*store.tool, "undo", "/app/", "--prefix", f"--to-revision={revision}", "--limit=1", "--yes"],
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        eventually(lambda: store.read(count_only=True).count or process.poll(), 300)
        process.send_signal(signal.SIGINT)
        output, written = process.communicate()[0], store.read(count_only=True).count
        assert process.returncode == 5 and f"wrote {written} keys" in output, output
        assert "writing: " in store.undo("--backup", tmp_path / "backup.db", "--yes")
        assert store.read(count_only=True).count == count
        assert store.run("history", "/app/", "--prefix")[0].count("\n") == 3 * count
