"""The copy of an archive after rollbacks, killed uploads and refused deletes, with Debian's rclone and the newest."""

import os
import random
import shutil
import signal
import time

import pytest

from framework.backup.archives import doctor, metric, restored
from framework.backup.copies import Site, folders, write
from framework.commands.tools import PROGRAMS, run
from framework.deployment.shipped import running
from framework.members.servers import OURS, Server, eventually

# Files are merged when they reach an eighth of this size, and the oldest go beyond it.
SMALL = "--archive-max-bytes=800000"
KINDS = [("debian", "plain"), ("newest", "encrypted")]


def verify(site):
    status, output, errors = run("etcdutl", "archive", "verify", site.remote)
    return status, output + errors


def test_a_volume_that_is_rolled_back_takes_nothing_from_the_copy(tmp_path, monkeypatch):
    with Site(tmp_path, monkeypatch, "debian", "plain") as site:
        write(site.server, 1)
        site.snapshot_volume()
        lost = write(site.server, 3)
        site.copy()
        before = {each: each.read_bytes() for each in site.stored()}
        site.replace_volume(by_snapshot=True)
        later = write(site.server, 1)
        status, said = site.round()
        assert status == 1 and f"stays as it is, with the writes up to revision {lost[0]}" in said
        assert "the newest revision is ambiguous" in said
        assert (site.archive / "copied").stat().st_mtime == 1
    assert all(each.read_bytes() == content for each, content in before.items())
    assert [restored(each, tmp_path) for each in sorted(folders(site.fetch()))] == [lost, later]
    status, said = verify(site)
    assert status == 1 and "more than one cluster or history" in said and " in plain:" in said


@pytest.mark.parametrize("rclone, remote", [
    *(pytest.param(*each, marks=pytest.mark.release) for each in KINDS), ("debian", "encrypted")])
@pytest.mark.slow
def test_an_upload_that_is_killed_harms_no_restore_and_is_made_again(tmp_path, monkeypatch, rclone, remote):
    with Site(tmp_path, monkeypatch, rclone, remote) as site:
        safe = write(site.server, 1)
        site.copy()
        before = site.stored()
        site.kill_a_round()
        (stump,) = site.stored().keys() - before.keys()
        assert stump.stat().st_size < 300_000
        assert restored(site.fetch(), tmp_path) == safe
        newest = write(site.server, 1)
        site.copy()
    assert restored(site.fetch(), tmp_path) == newest
    assert f"{remote}: restores revision {newest[0]}, as of" in verify(site)[1]


def test_fetch_fails_only_if_the_newest_writes_cannot_be_read_and_verify_names_the_file(tmp_path, monkeypatch):
    with Site(tmp_path, monkeypatch, "newest", "encrypted") as site:
        write(site.server, 1)
        site.copy()
        before = site.stored()
        newest = write(site.server, 1, size=5000)
        site.copy()
    (tmp_path / "other").write_bytes(bytes(9000))
    assert os.system(f"rclone copyto {tmp_path}/other encrypted:a.partial") == 0
    other, last = sorted(site.stored().keys() - before.keys(), key=site.stored().get, reverse=True)[:2]
    os.truncate(other, 5000)
    assert restored(site.fetch(), tmp_path) == newest
    assert verify(site)[0] == 0
    last.write_bytes(last.read_bytes()[:-9] + bytes(9))
    status, _, errors = run("etcdutl", "archive", "fetch", site.remote, tmp_path / "again")
    assert status == 1 and f"cannot be restored up to revision {newest[0]}" in errors and ".entries" in errors
    assert verify(site)[0] == 1


@pytest.mark.slow
def test_a_store_that_refuses_deletes_has_a_good_copy_and_the_member_tells_its_revision(tmp_path, monkeypatch):
    with Site(tmp_path, monkeypatch, "debian", "plain") as site:
        site.refusal.touch()
        write(site.server, 1)
        site.copy()
        safe = write(site.server, 1)
        assert "files that it no longer needs stay" in site.copy()
        eventually(lambda: metric(site.server, "copied_revision") == safe[0])
        write(site.server, 1)
        assert "copied its archive" not in doctor(site.server)
        os.utime(site.archive / "copied", (time.time() - 1300,) * 2)
        eventually(lambda: f"the copy lacks all writes after revision {safe[0]}" in doctor(site.server))
    assert restored(site.fetch(), tmp_path) == safe


def test_the_copy_expires_by_its_own_bases_and_not_by_what_the_member_lacks(tmp_path, monkeypatch):
    with Site(tmp_path, monkeypatch, "debian", "plain", SMALL) as site:
        first = write(site.server, 1)
        while list(site.archive.rglob("0000000000000000.base")) or not site.stored():
            newest = write(site.server, 1, size=150_000)
            site.copy()
    site.copy()
    assert restored(site.fetch(), tmp_path, "--to-revision", first[0]) == first
    eventually(lambda: site.copy("--retention=1ms") == "" and not list(site.store.rglob("0000000000000000.base")))
    assert len(list(site.store.glob("*/*"))) == 1
    assert restored(site.fetch(), tmp_path) == newest
    assert verify(site)[0] == 0


def test_a_cluster_that_is_restored_on_other_addresses_continues_the_copy(tmp_path, monkeypatch):
    with Site(tmp_path, monkeypatch, "debian", "plain") as site:
        write(site.server, 1)
        site.copy()
        site.restore_elsewhere()
        newest = write(site.server, 1)
    assert site.copy() == ""
    assert len(list(site.store.iterdir())) == 2
    assert restored(site.fetch(), tmp_path) == newest


@pytest.mark.slow
def test_a_rehearsal_waits_for_a_slow_round_and_both_are_told_if_it_gets_in_later(tmp_path, monkeypatch):
    with Site(tmp_path, monkeypatch, "debian", "plain") as site:
        write(site.server, 1)
        site.copy()
        with site.slow_round():
            rehearsal = site.rehearse()
            assert "If this is a rehearsal" in site.round(archive=rehearsal)[1]
    site.let_receipts_lapse()
    assert site.round(archive=rehearsal) == (0, "")
    status, complaint = site.round()
    assert status == 1 and "ambiguous" in verify(site)[1] and "ambiguous" in site.round(archive=rehearsal)[1]
    site.move_out(complaint)
    assert site.copy() == ""


def test_neither_a_failed_read_nor_a_lost_last_file_passes_for_success(tmp_path, monkeypatch):
    with Site(tmp_path, monkeypatch, "debian", "plain") as site:
        earlier, newest = write(site.server, 1), write(site.server, 1)
    site.copy("--retention=30d")
    with site.fault("bad-reads"):
        assert "cannot be read" in site.round()[1] and len(list(site.store.glob("*/*"))) == 1
    max(site.store.rglob("*.entries")).unlink()
    fetched = tmp_path / "fetched"
    for words in (["archive", "fetch", site.remote], ["snapshot", "restore", f"--data-dir={tmp_path}/d"]):
        status, _, errors = run("etcdutl", *words, fetched)
        assert status == 1 and f"cannot be restored up to revision {newest[0]}" in errors
    assert restored(fetched, tmp_path, "--to-revision", earlier[0]) == earlier


@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGHUP])
def test_an_interrupted_verify_leaves_no_files_and_no_rclone(tmp_path, monkeypatch, number):
    site = Site(tmp_path, monkeypatch, "debian", "plain")
    (scratch := tmp_path / "scratch").mkdir()
    command = ["env", "--default-signal", f"TMPDIR={scratch}", PROGRAMS / "etcdutl", "archive", "verify", site.remote]
    with site.fault("holding", str(scratch)), running(command, tmp_path / "log") as verifier:
        rclone = eventually(lambda: (tmp_path / "held").exists() and (tmp_path / "held").read_text().strip(), 120)
        verifier.send_signal(number)
        assert verifier.wait(60) == -number
        assert not list(scratch.iterdir()) and not os.path.exists(f"/proc/{rclone}")


@pytest.mark.release
def test_a_rehearsal_stays_out_of_the_copy_and_a_restore_gets_in_when_the_original_is_gone(tmp_path, monkeypatch):
    with Site(tmp_path, monkeypatch, "debian", "plain") as site:
        original = write(site.server, 1)
        command = [PROGRAMS / "etcdutl", "archive", "copy", "--every=2s", site.archive, site.remote]
        with running(command, tmp_path / "log"), Server(OURS, f"--archive-dir={tmp_path}/second") as second:
            eventually(lambda: metric(site.server, "copied_revision") == original[0], 120)
            site.server.stop()
            second.peer_port = site.server.peer_port
            peer = f"http://127.0.0.1:{second.peer_port}"
            assert run(
                "etcdutl", "snapshot", "restore", site.fetch(), "--name=m1", f"--data-dir={second.data}/d",
                f"--initial-cluster=m1={peer}", f"--initial-advertise-peer-urls={peer}",
                "--bump-revision=1000", "--mark-compacted")[0] == 0
            successor = write(second.start(), 1)
            receipts = set(site.store.rglob("safe-*"))
            eventually(lambda: set(site.store.rglob("safe-*")) - receipts, 120)
            status, _, errors = run("etcdutl", "archive", "copy", tmp_path / "second", site.remote)
            assert status == 1 and "If this is a rehearsal" in errors
            assert len(list(site.store.glob("*/*"))) == 1
    eventually(lambda: run("etcdutl", "archive", "copy", tmp_path / "second", site.remote)[0] == 0, 120)
    assert restored(site.fetch(), tmp_path) == successor


def test_a_copy_of_release_1_1_restores_and_its_stump_is_mended(tmp_path, monkeypatch):
    with Site(tmp_path, monkeypatch, "debian", "plain") as site:
        newest = write(site.server, 3, size=1000)
    # That release copied the files of each folder as they are, and nothing else.
    shutil.copytree(site.archive, site.store)
    assert restored(site.fetch(), tmp_path) == newest
    os.truncate(sorted(site.store.rglob("*.entries"))[-2], 500)
    assert verify(site)[0] == 1
    assert site.copy() == ""
    assert verify(site)[0] == 0 and len(folders(site.fetch())) == 1


def suffer(site, event):
    if event in ("roll back", "lose"):
        site.replace_volume(by_snapshot=event == "roll back")
    elif event == "kill":
        site.kill_a_round()
    elif event == "refuse deletes":
        site.refusal.unlink() if site.refusal.exists() else site.refusal.touch()
    elif event == "restore elsewhere":
        site.restore_elsewhere()
    elif event == "slow round":
        with site.slow_round():
            assert "If this is a rehearsal" in site.round(archive=site.rehearse())[1]
    elif event == "bad reads":
        with site.fault("bad-reads"):
            assert "does not continue" not in site.round()[1]


@pytest.mark.release
@pytest.mark.parametrize("rclone, remote", KINDS)
def test_a_round_that_succeeds_restores_and_loses_no_earlier_one(tmp_path, monkeypatch, rclone, remote):
    seed = os.environ.get("COPY_SEED", rclone)
    chance = random.Random(seed)
    endings = ["roll back", "lose", "restore elsewhere"]
    events = ["large write", "kill", "refuse deletes", "slow round", "bad reads", *endings]
    events *= int(os.environ.get("COPY_ROUNDS", "1"))
    chance.shuffle(events)
    with Site(tmp_path, monkeypatch, rclone, remote, SMALL) as site:
        # The last success of each history that has ended.
        ended, safe = [], None
        for event in ["write", *events]:
            print(f"seed {seed}: {event}")
            if event == "roll back":
                site.snapshot_volume()
                safe = write(site.server, chance.randint(1, 2))
                site.copy()
            if event in endings:
                ended.append(safe)
            suffer(site, event)
            safe = write(site.server, chance.randint(1, 3), size=120_000 if event == "large write" else 10)
            status, said = site.round(chance.choice(["--retention=1ms", "--retention=0"]))
            fetched = site.fetch()
            assert {restored(each, tmp_path) for each in folders(fetched)} >= {*ended, safe}
            if status != 0:
                assert event in ("roll back", "lose") and "ambiguous" in verify(site)[1], said
                site.move_out(said)
                site.copy()
                ended, fetched = [], site.fetch()
            assert restored(fetched, tmp_path) == safe
