"""The commands within the sentences of the manual, and those by which `doctor` suggests to look closer."""

import itertools
import re

import pytest

from framework.clients.rpc import message
from framework.commands.doctor import advice, findings
from framework.commands.tools import PROGRAMS
from framework.console.browsing import Gateway
from framework.faults.advice import KEYS, commands, has_keys, refusal, shell
from framework.faults.damage import count_keys, put_many
from framework.members.clusters import Cluster, NamespaceCluster, in_own_network
from framework.members.servers import REPOSITORY, eventually
from framework.security.certificates import LOCAL, SecureServer, flags, make


def inline_commands(page):
    text = (REPOSITORY / f"docs/operating/{page}.md").read_text()
    # `snapshot restore` stands there without arguments, as the name of what a refusal suggests.
    found = re.findall(r"`((?:etcdctl|etcdutl|etcd-[a-z-]+|ss) [^`\n]*)`", text)
    return [each for each in found if each != "etcdutl snapshot restore"]


@pytest.mark.parametrize("page", ["troubleshooting", "monitoring"])
def test_the_commands_in_the_text_of_a_page_work_and_keep_the_data(page, tmp_path):
    with Cluster("--snapshot-count=10", f"--audit-log={tmp_path}/audit") as cluster:
        leader, stopped = cluster.leader(), cluster.followers()[0]
        put_many(leader, KEYS)
        snapshot = eventually(lambda: list(stopped.data.glob("d/member/snap/0*.snap")))[0]
        (tmp_path / "copy.snap").write_bytes(snapshot.read_bytes())
        assert leader.etcdctl("role", "add", "reader")[0] == 0
        Gateway(leader).enqueue("/locks/job")
        values = {
            "KEY --audit-log FILE": f"key000001 --audit-log {tmp_path}/audit",
            "--endpoints=…": f"--endpoints={cluster.endpoints}", "--total 10000": "--total 100",
            "etcd-benchmark": str(PROGRAMS / "benchmark"), "REVISION": str(KEYS), "ROLE": "reader",
            "DATA-DIR": str(stopped.data / "d"), "FILE": str(tmp_path / "copy.snap"),
        }
        found = inline_commands(page)
        assert "etcdctl doctor" in found
        for command in found:
            for name, value in values.items():
                command = command.replace(name, value)
            if "--verify" in command:
                stopped.stop()
            shell(f"export ETCDCTL_ENDPOINTS={leader.endpoint}", command)
            if not stopped.is_running:
                stopped.start()
        assert all(has_keys(each) for each in cluster.members)
        cluster.assert_equal_hashes()


def test_a_removed_member_is_added_again_as_its_refusal_says():
    with Cluster("--strict-reconfig-check=false") as cluster:
        # Only a leader is sure to apply its own removal.
        removed = cluster.leader()
        put_many(removed, KEYS)
        removed.etcdctl("member", "remove", cluster.ids()[removed.name])
        removed.process.wait(timeout=60)
        leader = cluster.leader()
        (command,) = commands(refusal(removed))
        shell(
            f"rm -r {removed.data}/d", f"export ETCDCTL_ENDPOINTS={leader.endpoint}",
            f"{command} {removed.name} --peer-urls={removed.peer_url}")
        removed.state = "existing"
        eventually(lambda: has_keys(removed.start()))
        cluster.assert_equal_hashes()


@in_own_network
def test_the_status_that_doctor_suggests_shows_a_member_without_a_leader():
    with NamespaceCluster() as cluster:
        for each, other in itertools.permutations(cluster.members, 2):
            cluster.mute(each, other)
        command = advice(cluster, "knows of no leader at", "--command-timeout=1s")
        cluster.heal()
        for each in cluster.members:
            each.wait_until_healthy()
        assert cluster.members[0].endpoint in shell(command)


def test_the_hashes_that_doctor_suggests_are_those_of_all_members():
    with Cluster() as cluster:
        leader = cluster.leader()
        put_many(leader, KEYS)
        client = leader.client()
        client.maintenance("Alarm", message("AlarmRequest")(action=1, memberID=0, alarm=2))
        client.close()
        printed = shell(advice(cluster, "alarm CORRUPT"))
        assert all(each.endpoint in printed for each in cluster.members)
        assert leader.etcdctl("alarm", "disarm")[0] == 0 and count_keys(leader) == KEYS


def test_the_openssl_that_doctor_suggests_tells_when_the_certificate_ends(tmp_path):
    folder = tmp_path / "it's $(a) folder"
    folder.mkdir()
    authority = make(folder, "ca", days=400)
    with SecureServer(authority, make(folder, "server", authority, LOCAL)) as server:
        found = findings(f"https://{server.start().endpoint}", *flags(authority))
        (command,) = [each["next"] for each in found if "certificate that expires" in each["text"]]
        assert shell(command).startswith("notAfter=")
