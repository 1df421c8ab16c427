"""The commands of the manual under the restrictions of the chart's pods: only the member's volume is writable."""

import json
import os
import re
import shutil
import subprocess

import pytest

from framework.backup.archives import put, wait_until_archived
from framework.clients.rpc import Client
from framework.commands.tools import PROGRAMS
from framework.host.rights import needs_namespaces
from framework.members.servers import ETCDUTL, OURS, Server

pytestmark = needs_namespaces

# The arguments are the volume, the working directory and the command.
POD = """
mount --bind "$1" "$1"
for each in / /tmp /var/tmp; do mount -o remount,bind,ro "$(findmnt -no TARGET -T $each | tail -1)"; done
cd "$2"
shift 2
exec setpriv --no-new-privs --bounding-set=-all --inh-caps=-all "$@"
"""


class Pod(Server):
    def inside(self, directory=None):
        return ["unshare", "--mount", "sh", "-ec", POD, "sh", self.data, directory or self.data]

    def run(self, command, directory=None, **variables):
        """As `kubectl exec`. The command must succeed, and leave no temporary file."""
        path = f"{PROGRAMS}:{os.environ['PATH']}"
        done = subprocess.run(
            [*self.inside(directory), *command.split()], capture_output=True, text=True, timeout=120, check=False,
            env={"PATH": path, "ETCDCTL_ENDPOINTS": self.endpoint, **variables}, stdin=subprocess.DEVNULL)
        assert done.returncode == 0, done.stdout[-1000:] + done.stderr
        assert not [*self.data.glob("etcd-undo-*"), *self.data.glob(".transfer-*")]
        return done.stdout


@pytest.fixture(scope="module")
def pod():
    """At revision 121 it has 120 keys of 10 kB, more than a plan keeps in memory."""
    with Pod(OURS, "--archive-dir=archive", "--audit-log=audit.log") as member:
        member.start(prefix=member.inside())
        member.run("test ! -w /tmp")
        client = Client(member.endpoint)
        for number in range(120):
            put(client, b"/app/%d" % number, b"v" * 10_000)
        client.close()
        wait_until_archived(member, 121)
        member.run("etcdctl snapshot save backup.db")
        yield member


@pytest.mark.parametrize("source", ["", "--archive archive", "--backup backup.db", "--keep-newer"])
def test_a_large_deletion_is_undone(pod, source):
    pod.run("etcdctl del /app/ --prefix")
    assert "wrote 120 keys" in pod.run(f"etcdctl undo /app/ --prefix --to-revision 121 --yes {source}")


@pytest.mark.parametrize("directory", [None, "/"])
def test_a_backup_has_the_hash_that_the_member_has(pod, directory):
    expected = json.loads(pod.run("etcdctl endpoint hashkv --rev 121 -w json"))[0]["HashKV"]["hash"]
    assert json.loads(pod.run(f"etcdutl hashkv {pod.data}/backup.db -w json", directory))["hash"] == expected


def test_the_hash_of_a_backup_on_a_read_only_claim_is_made_in_tmpdir(pod, tmp_path):
    backup = shutil.copy(pod.data / "backup.db", tmp_path)
    assert json.loads(pod.run(f"etcdutl hashkv {backup} -w json", "/", TMPDIR=pod.data))["hashRevision"] == 121


def test_the_member_is_examined_and_its_backups_are_restored(pod):
    pod.run("etcdctl endpoint health --cluster")
    assert "1 member" in pod.run("etcdctl doctor")
    assert " 121 " in pod.run("etcdutl snapshot status backup.db --write-out=table")
    pod.run("etcdutl snapshot restore backup.db --data-dir first --bump-revision 1000000000 --mark-compacted")
    pod.run("etcdutl snapshot restore archive --data-dir second --to-revision 121")
    pod.run("etcdutl snapshot export second exported.db")
    assert json.loads(pod.run(f"{ETCDUTL} snapshot status exported.db -w json"))["revision"] == 121


@pytest.mark.skipif(not shutil.which("rclone"), reason="there is no rclone")
def test_a_copy_is_verified_in_the_container_of_rclone(pod):
    pod.run(f"etcdutl archive copy {pod.data}/archive {pod.data}/copy", "/", HOME=pod.data)
    assert "restores revision" in pod.run(f"etcdutl archive verify {pod.data}/copy", "/", HOME=pod.data)


def test_history_reaches_behind_a_compaction(pod):
    assert re.search(r"^2 .*created", pod.run("etcdctl history /app/ --prefix --audit-log audit.log"), re.MULTILINE)
    pod.run("etcdctl compact 100")
    assert re.search(r"^2 .*created", pod.run("etcdctl history /app/ --prefix --archive archive"), re.MULTILINE)
