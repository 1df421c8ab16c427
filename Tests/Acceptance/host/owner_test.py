"""Root may run our programs on the directory of a service, and `etcd --check` finds what the service cannot open."""

import os
import re
import shutil

import pytest

from framework.commands.checks import check
from framework.commands.tools import run
from framework.deployment.shipped import shell
from framework.faults.damage import count_keys, put_many, segments, snapshots
from framework.members.servers import OURS, REAL, Server, eventually

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="files of another user need root")

NOBODY = 65534
AS_NOBODY = ["setpriv", f"--reuid={NOBODY}", f"--regid={NOBODY}", "--clear-groups"]


def foreign(server):
    return [each for each in server.data.rglob("*") if (each.stat().st_uid, each.stat().st_gid) != (NOBODY, NOBODY)]


def test_all_that_root_makes_in_the_folder_of_a_user_is_that_users_except_a_backup():
    with Server(OURS, "--snapshot-count=20") as server:
        os.chown(server.data, NOBODY, NOBODY)
        directory, backup = server.data / "d", server.data / "backup.db"
        server.flags += [f"--archive-dir={server.data}/archive", f"--audit-log={directory}/audit", "--peer-auto-tls"]
        put_many(server.start(), 30)
        eventually(lambda: snapshots(server))
        assert server.etcdctl("defrag")[0] == 0
        server.stop()
        assert foreign(server) == []
        assert run("etcdutl", "defrag", "--data-dir", directory)[0] == 0
        assert run("etcdutl", "snapshot", "save-from-data-dir", "--data-dir", directory, backup)[0] == 0
        assert foreign(server) == [backup]
        shutil.rmtree(directory)
        assert run("etcdutl", "snapshot", "restore", backup, "--data-dir", directory)[0] == 0
        assert foreign(server) == [backup]
        assert count_keys(server.start(prefix=AS_NOBODY)) == 30


def test_the_root_of_a_container_keeps_its_files_in_a_volume_that_is_open_to_all():
    with Server(OURS) as server:
        shell(f"chown {NOBODY} {server.data} && chmod 777 {server.data}")
        put_many(server.start(prefix=["setpriv", "--bounding-set=-all,+chown"]), 1)
        assert segments(server)[0].stat().st_uid == 0


def test_the_check_finds_what_an_etcd_wrote_as_root_and_its_advice_works():
    with Server(REAL) as server:
        put_many(server.start(), 3)
        server.stop()
        os.chown(server.data, NOBODY, NOBODY)
        wrong, text = check(server, prefix=AS_NOBODY)
        assert "which belongs to root" in wrong["data directory"] and "it is not known how much" in text
        shell(f"chown -R {NOBODY} {server.data} && chown 0 {segments(server)[0]} && chmod 644 {segments(server)[0]}")
        assert f"warning: the user nobody cannot use {segments(server)[0]}" in check(server)[1]
        shell(re.search("`(chown.*)`", check(server, prefix=AS_NOBODY)[0]["data directory"])[1])
        assert check(server, prefix=AS_NOBODY)[0] == {}
        server.binary = OURS
        assert count_keys(server.start(prefix=AS_NOBODY)) == 3
