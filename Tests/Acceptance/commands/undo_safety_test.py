"""`undo`, `history` and `del` destroy nothing but what they have shown, and refuse a source that cannot tell."""

import base64
import datetime
import json
import os
import random
import shutil
import signal
import subprocess
import time

import pytest

from framework.backup.undoing import command, empty_store, now, shared_store, started
from framework.clients.rpc import message
from framework.commands.terminal import Terminal
from framework.faults.advice import shell
from framework.members.servers import OURS, eventually

__all__ = ["empty_store", "shared_store"]


def archived(store, revision):
    eventually(lambda: f"etcd_archive_revision {revision}\n" in store.server.get("/metrics")[1])
    return revision


def test_an_archive_that_ends_before_the_time_is_refused(tmp_path):
    archive, copy = tmp_path / "archive", tmp_path / "copy"
    with started(OURS, f"--archive-dir={archive}") as store:
        end = archived(store, store.put(b"/app/first"))
        eventually(lambda: "etcd_archive_has_base 1" in store.server.get("/metrics")[1])
        assert "nothing to write" in store.undo(f"--to-time={now().isoformat()}", "--archive", archive)
        shutil.copytree(archive, copy)
        archived(store, store.fill(3))
        time_flag, old = f"--to-time={now().isoformat()}", store.pairs()
        archived(store, store.put(b"/app/late"))
        assert f"the archive ends at revision {end} (" in store.undo(time_flag, "--archive", copy, "--yes", status=1)
        assert len(store.pairs()) == 5
        store.undo(time_flag, "--archive", archive, "--yes")
        assert store.pairs() == old


def test_the_files_of_another_cluster_give_only_missing_keys(tmp_path):
    archive, backup = tmp_path / "archive", tmp_path / "backup.db"
    with started(OURS, f"--archive-dir={archive}") as other, started(OURS) as store:
        other.put(b"/other")
        revision = archived(other, other.put(b"/app/theirs"))
        eventually(lambda: "etcd_archive_has_base 1" in other.server.get("/metrics")[1])
        other.run("snapshot", "save", backup)
        # Before the cluster has that revision, while it has it, and when it is compacted.
        for write in (lambda: store.put(b"/app/own"), lambda: store.put(b"/other"),
                      lambda: store.client.compact(store.put(b"/other"))):
            write()
            assert "not from the past of this cluster" in store.undo("--backup", backup, "--yes", status=1)
        flags = ["--archive", archive, "--to-revision", revision, "--yes"]
        assert "a cluster with another id; with --keep-newer" in store.undo(*flags, status=1)
        assert store.pairs().keys() == {b"/app/own"}
        assert "another id" in store.run("history", "/app/theirs", "--archive", archive)[1]
        store.undo(*flags, "--keep-newer")
        assert store.pairs().keys() == {b"/app/own", b"/app/theirs"}


def test_the_backup_of_another_cluster_is_refused_where_no_key_contradicts_it(tmp_path):
    with started(OURS) as other, started(OURS) as store:
        for each, name in ((other, "other"), (store, "own")):
            each.put(b"/app/" + name.encode())
            each.run("snapshot", "save", tmp_path / name)
        store.run("del", "/app/own")
        store.client.compact(store.put(b"/app/later"))
        assert "a cluster with other members" in store.undo("--backup", tmp_path / "other", "--yes", status=1)
        store.undo("--backup", tmp_path / "own", "--yes")
        assert store.pairs().keys() == {b"/app/own"}


def test_a_released_lock_does_not_come_back_unless_it_is_asked_for(store):
    lease = store.lease()
    revision = store.put(key := b"/app/lock/%x" % lease, b"", lease)
    released = store.delete(key)
    plan = store.undo("--to-revision", revision, "--yes")
    assert f"skip    {key.decode()}  (stays deleted: its lease {lease:016x} is alive)" in plan and "keep" not in plan
    assert store.pairs() == {}
    store.undo("--to-revision", revision, "--yes", "--include-leased")
    shell(command(store.undo("--to-revision", released, "--yes", "--include-leased"), "to undo this"))
    assert store.pairs() == {key: (b"", lease)}


def test_the_beginning_of_a_word_suggests_its_flags(store):
    assert "this?\n\t--only-revisions\n\t--to-revision\n\n" in store.undo("--rev", 2, status=1)


def test_a_held_lock_and_a_registration_stay_unless_they_are_asked_for(store):
    revision, lease = store.put(b"/app/service", b"static"), store.lease()
    store.put(b"/app/service", b"live", lease)
    store.put(b"/app/lock/%x" % lease, b"", lease)
    held = store.pairs()
    store.put(b"/app/mistake")
    output = store.undo("--to-revision", revision, "--yes")
    assert f"keep    /app/lock/{lease:x}  (its lease {lease:016x} is alive)" in output and "2 to keep" in output
    assert "--include-leased would also" in output and store.pairs() == held
    output = store.undo("--to-revision", revision, "--yes", "--include-leased")
    assert store.pairs() == {b"/app/service": (b"static", 0)}
    again = shell(command(output, "to undo this"))
    assert store.pairs() == held
    shell(command(again, "to undo this"))
    assert store.pairs() == {b"/app/service": (b"static", 0)}


def test_the_way_back_takes_only_its_own_writes(store):
    revision = store.fill(200)
    store.delete()
    for key in (b"/app/new", b"/app/again"):
        store.put(key, b"mine")
    output = store.undo("--to-revision", revision, "--yes")
    for key in (b"/app/0000007", b"/app/theirs", b"/app/again"):
        store.put(key, b"theirs")
    store.delete(b"/app/again")
    shell(command(output, "to undo this"))
    assert store.pairs() == {b"/app/new": (b"mine", 0), b"/app/0000007": (b"theirs", 0), b"/app/theirs": (b"theirs", 0)}


def test_the_rest_of_a_plan_that_stopped_leaves_what_was_written_since():
    with started(OURS) as store:
        revision, old = store.fill(3), store.pairs()
        store.delete()
        member = store.read().header.member_id
        store.client.maintenance("Alarm", message("AlarmRequest")(action=1, memberID=member, alarm=1))
        output = store.undo("--to-revision", revision, "--yes", status=1)
        assert "space exceeded" in output
        store.run("alarm", "disarm")
        for key in (b"/app/theirs", b"/app/0000001"):
            store.put(key, b"theirs")
        store.delete(b"/app/0000001")
        shell(command(output, "to write the rest"))
        del old[b"/app/0000001"]
        assert store.pairs() == old | {b"/app/theirs": (b"theirs", 0)}


def test_a_plan_that_deletes_says_so_and_takes_no_answer_that_was_typed_ahead(store):
    revision = store.put(b"/other")
    store.fill(24)
    os.kill(store.server.process.pid, signal.SIGSTOP)
    try:
        terminal = Terminal(*store.tool, "undo", "/app/", "--prefix", f"--to-revision={revision}")
        terminal.type("y")
        terminal.read(b"y")
    finally:
        os.kill(store.server.process.pid, signal.SIGCONT)
    assert b"Delete 24 keys? [y/N]" in terminal.read(b"[y/N]", 60)
    terminal.type("")
    assert b"nothing was changed" in terminal.finish()[1] and len(store.pairs()) == 24
    assert "(24 deleted)" in store.undo("--to-revision", revision, "--yes")


def test_a_hangup_ends_undo_as_ctrl_c_does_but_not_under_nohup(store):
    revision = store.put(b"/app/key")
    store.delete()
    terminal = store.asking(revision)
    terminal.process.send_signal(signal.SIGHUP)
    status, shown = terminal.finish()
    assert status == 5 and b"interrupted; nothing was changed" in shown
    terminal = Terminal("env", "--ignore-signal=HUP", *store.tool, "undo", "/app/key", f"--to-revision={revision}")
    terminal.read(b"[y/N]", 60)
    terminal.process.send_signal(signal.SIGHUP)
    terminal.type("y")
    assert terminal.finish()[0] == 0 and store.pairs()
    watch = Terminal(*store.tool, "watch", "/app/key", f"--rev={revision}")
    watch.read(b"PUT", 60)
    watch.process.send_signal(signal.SIGHUP)
    assert watch.finish()[0] == -signal.SIGHUP


def test_times_and_revisions_are_taken_as_they_are_typed(store, monkeypatch):
    monkeypatch.setenv("TZ", "XYZ-5:30")
    assert "is 2020-12-29 14:00:00 +05:30 (2020-12-29T08:30:00" in store.undo("--to-time=2020-12-29 14:00", status=1)
    for age in ("1d", "yesterday"):
        echo = store.undo("--to-time", age, status=1).partition("(")[2].partition(")")[0]
        assert (now() - datetime.datetime.fromisoformat(echo)).days == 1
    assert "no revision 3669000:" in store.undo("--to-revision=3,669,000", status=1)
    assert "no revision 3669000:" in store.run("history", "/app/", "--rev=3,669,000", status=1)[1]


def test_history_and_undo_hint_at_a_forgotten_prefix(store):
    revision = store.put(b"/app/key")
    store.delete()
    for words in (["history"], ["undo", "--to-revision", revision]):
        assert "--prefix takes all keys" in store.run(*words, "/app/")[1]
        assert "--prefix takes" not in store.run(*words, "/app/", "--prefix")[1]


def test_history_reads_what_is_compacted_from_the_archive(tmp_path, monkeypatch):
    archive = tmp_path / "archive"
    monkeypatch.setenv("TMPDIR", str(tmp_path))
    with started(OURS, f"--archive-dir={archive}") as store:
        eventually(lambda: "etcd_archive_has_base 1" in store.server.get("/metrics")[1])
        for value in (b"1", b"2"):
            store.fill(2, value)
            store.put(b"/app/leased", value, lease := store.lease())
            store.revoke(lease)
            deletion = store.delete(b"/app/0000001")
        whole = store.history("/app/", "--prefix")
        store.client.compact(deletion - 4)
        store.client.compact(deletion)
        last = archived(store, store.put(b"/app/later"))
        for compaction in (None, last):
            if compaction:
                store.client.compact(compaction)
            found = store.history("/app/", "--prefix", "--archive", archive)
            assert all(each.pop("time") for each in found)
            assert found[:-1] == whole and found[-1]["revision"] == last
        assert "--archive DIR shows" in store.run("history", "/app/0000001")[1]
        output, notes = store.run("history", "/app/0000001", "--archive", archive, "--rev", deletion)
        assert output.split()[::2] == [str(deletion), "deleted"] and "compacted" not in notes
        assert not list(tmp_path.glob("etcd-undo-*"))


def test_history_names_the_revisions_that_an_archive_lacks(tmp_path):
    with started(OURS) as store:
        for value in (b"1", b"2", b"3"):
            base = store.put(b"/app/key", value)
        store.client.compact(base, physical=True)
        store.server.stop()
        store.server.flags.append(f"--archive-dir={tmp_path}/archive")
        store.server.start()
        eventually(lambda: "etcd_archive_has_base 1" in store.server.get("/metrics")[1])
        store.run("del", "/app/key")
        archived(store, base + 1)
        shutil.copytree(tmp_path / "archive", tmp_path / "copy")
        for words in (["put", "/other", "1"], ["put", "/other", "2"], ["compact", base + 3]):
            store.run(*words)
        output, notes = store.run("history", "/app/key", "--archive", tmp_path / "copy")
        assert [line.split()[-2] for line in output.splitlines()] == ["changed", "+", "deleted", "-"]
        assert f"lacks changes of the compacted revisions 2-{base - 1}+{base + 2}-{base + 3}" in notes


def test_del_of_a_range_warns_and_waits_as_etcd_does_unless_it_is_meant(store):
    store.fill(3)
    warning = (
        'Warning: Keys between "/app/" and "space" will be deleted. Please interrupt the command within next 2 seconds '
        "to cancel. You can provide `--range` flag to avoid the delay.\n")
    assert store.run("del", "/app/0000000", "/app/0000001", "--range") == ("1\n", "")
    began = time.monotonic()
    assert store.run("del", "/app/", "space") == ("3\n", warning) and time.monotonic() - began >= 2


def test_snapshot_save_names_the_argument_that_it_lacks(store):
    assert store.run("snapshot", "save", status=128)[1] == "Error: snapshot save expects one argument <filename>\n"


class Writer:
    """Puts and deletes keys, grants and revokes leases, and remembers the revisions that it has made."""

    def __init__(self, store, chance):
        self.store, self.chance, self.leases, self.revisions = store, chance, [], set()

    def write(self):
        key, choice, client = b"/app/%02d" % self.chance.randrange(60), self.chance.random(), self.store.client
        if choice < 0.05 or not self.leases:
            # With this key the end of the lease makes a revision in any case.
            self.leases.append(lease := self.store.lease())
            self.revisions.add(self.store.put(b"/lease/%d" % lease, b"", lease))
        elif choice < 0.08:
            lease = self.leases.pop(self.chance.randrange(len(self.leases)))
            self.revisions.add(client.lease("LeaseRevoke", message("LeaseRevokeRequest")(ID=lease)).header.revision)
        elif choice < 0.35:
            response = client.kv("DeleteRange", message("DeleteRangeRequest")(key=key))
            if response.deleted:
                self.revisions.add(response.header.revision)
        else:
            lease = self.chance.choice(self.leases) if choice < 0.55 else 0
            self.revisions.add(self.store.put(key, b"%d" % self.chance.randrange(1000), lease))

    def burst(self, count):
        for _ in range(count):
            self.write()


def state(store, revision):
    return {each.key: (each.value, each.lease) for each in store.read(revision=revision).kvs}


def checked(store, writer, words):
    """Runs an undo beside the writer, and checks its writes against its plan. Returns its outcome and its writes."""
    with subprocess.Popen(
            ["bash", "-c", f"{words} -wjson"], stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as undo:
        # The first burst races with the plan, and the second with its Txns.
        writer.burst(5)
        plan = json.loads(undo.stdout.readline())
        writer.burst(20)
        outcome, errors = json.loads(undo.stdout.read() or "{}"), undo.stderr.read()
    assert undo.returncode == 0 or "could not be written" in errors, errors
    listed = {base64.b64decode(each["key"]): each["action"] for each in plan["steps"]}
    past, seen, writes = state(store, plan["toRevision"]), state(store, plan["seenRevision"]), {}
    for revision in sorted(set(range(plan["seenRevision"] + 1, store.read().header.revision + 1)) - writer.revisions):
        before, after = state(store, revision - 1), state(store, revision)
        for key in (key for key in before.keys() | after.keys() if before.get(key) != after.get(key)):
            assert listed[key] == ("delete" if key not in after else "change" if key in before else "create")
            assert (before.get(key), after.get(key)) == (seen.get(key), past.get(key))
            assert "--include-leased" in words or not before.get(key, (b"", 0))[1]
            writes[key] = (revision, before.get(key), after.get(key))
    assert len(writes) == outcome.get("written", 0)
    assert len(writes) + outcome.get("skipped", 0) == plan["create"] + plan["change"] + plan["delete"]
    return outcome, writes


@pytest.mark.parametrize("seed", [int(os.environ.get("UNDO_SEED", "1"))])
def test_beside_a_writer_with_leases_only_the_plan_is_written_and_its_reverse_gives_back_just_that(seed):
    chance, taken_back = random.Random(seed), 0
    with started(OURS, "--max-txn-ops=4") as store:
        writer = Writer(store, random.Random(seed))
        for _ in range(int(os.environ.get("UNDO_ROUNDS", "6"))):
            writer.burst(40)
            target = chance.randrange(1, store.read().header.revision - 20)
            flags = chance.choice(["", "", "--include-leased", "--keep-newer"])
            outcome, writes = checked(
                store, writer, f"{' '.join(store.tool)} undo /app/ --prefix --to-revision={target} --yes {flags}")
            if not writes:
                continue
            _, reverse = checked(store, writer, outcome["undo"].replace("etcdctl", store.tool[0], 1) + " --yes")
            assert all(reverse[key][1:] == writes[key][:0:-1] for key in reverse)
            changes = store.history("/app/", "--prefix")
            for key, (revision, before, _) in writes.items():
                later = [each["revision"] for each in changes
                         if base64.b64decode(each["kv"]["key"]) == key and each["revision"] > revision]
                if key in reverse:
                    # A key that is missing may be created and deleted again between the plan and its Txn.
                    assert later[0] == reverse[key][0] or reverse[key][1] is None
                else:
                    assert later or (before[1] and before[1] not in writer.leases), key
            taken_back += len(reverse)
        assert taken_back > 10
