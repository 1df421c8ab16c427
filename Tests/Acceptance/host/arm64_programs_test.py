"""The programs for arm64 under qemu, beside those for amd64. `tools/test arm64` builds both."""

import contextlib
import json
import random
import re
import shutil
import subprocess

import pytest

from framework.clients.rpc import Client, message
from framework.commands.tools import PROGRAMS
from framework.deployment.shipped import shell
from framework.faults.lagging import ONE_SEGMENT, drop_segment
from framework.members.clusters import Cluster
from framework.members.servers import REPOSITORY, Server

pytestmark = pytest.mark.release

EMULATED, PACKAGE = REPOSITORY / ".build-arm64/emulated", REPOSITORY / ".build-arm64/package"
each_way = pytest.mark.parametrize(
    ("first", "second"), [(PROGRAMS, EMULATED), (EMULATED, PROGRAMS)], ids=["to-arm64", "to-amd64"])
# These differ between any two runs of a seed, and decide nothing.
UNSEEDED = re.compile(rb"""
    /sim-\w+                                # the temporary folder
    | (?<=Z-\w{4}-) [0-9a-f]{16}            # the tag of a member's folder in the archive
    | (?<=token\(") [A-Za-z]{16}            # the letters of a token
    | (?<=\ 26,\ 16) (,\ \d+){16} (?=])     # the same as the last field of an entry
    | (?<=74,\ 68,\ 74,\ 104) (,\ \d+){76}  # a salted password in an entry, behind "$2a" in base64
    """, re.VERBOSE)


def fill(server, size=20_000):
    chance = random.Random(1)
    with contextlib.closing(Client(server.endpoint)) as client:
        for number in range(300):
            client.kv("Put", message("PutRequest")(key=b"%d" % number, value=chance.randbytes(size // 4) * 4))


def keys(server):
    return json.loads(server.etcdctl("get", "", "--from-key", "-w", "json")[1])["kvs"]


@pytest.mark.parametrize("seed", [1, 2, 3, 4, 6])
def test_a_seed_gives_the_same_trace(seed):
    traces = {
        UNSEEDED.sub(b"", subprocess.check_output([folder / "sim", f"--seed={seed}", "--trace"]))
        for folder in (EMULATED, REPOSITORY / ".build-optimised/release")}
    assert len(traces) == 1 and traces.pop().count(b"\n") > 1000


@each_way
def test_a_leader_sends_a_snapshot_and_entries_to_a_member_of_the_other_architecture(first, second):
    flags = ["--snapshot-count=100", "--snapshot-catchup-entries=10", ONE_SEGMENT]
    with Cluster(*flags, binary=first / "etcd") as cluster:
        leader, other = cluster.leader(), cluster.followers()[0]
        other.stop()
        with contextlib.closing(leader.client()) as client:
            drop_segment(leader, client)
        for _ in range(4):
            fill(leader, size=100)
        other.binary = second / "etcd"
        other.start().logged("snapshot received")
        fill(other)
        cluster.assert_equal_hashes()


@each_way
def test_a_data_directory_a_snap_file_and_a_backup_move(first, second, tmp_path):
    with Server(first / "etcd", "--snapshot-count=100").start() as server:
        fill(server)
        server.logged("saved snapshot")
        expected, home = keys(server), server.data / "d"
        shell(f"{first}/etcdctl --endpoints {server.endpoint} snapshot save {tmp_path}/backup")
        server.stop()
        shutil.copytree(home, tmp_path / "without-database", ignore=shutil.ignore_patterns("db*"))
        shell(f"{second}/etcdutl snapshot restore {tmp_path}/backup --data-dir {tmp_path}/restored")
        server.binary = second / "etcd"
        assert keys(server.start()) == expected
        for name in ("without-database", "restored"):
            server.stop()
            shutil.rmtree(home)
            shutil.move(tmp_path / name, home)
            assert keys(server.start()) == expected, name
        assert ".snap" in server.logged("rebuil")[0]


def test_the_packages_name_their_architecture():
    assert shell("dpkg-deb --field *.deb Architecture", cwd=PACKAGE).strip() == "arm64"
    assert shell("rpm --query --package --queryformat %{ARCH} *.rpm", cwd=PACKAGE) == "aarch64"
    shell("tar --extract --to-stdout --file *-arm64.tar.gz --wildcards '*-arm64/etcd' | cmp - etcd", cwd=PACKAGE)


@pytest.mark.parametrize(("architecture", "folder"), [("amd64", PROGRAMS), ("arm64", PACKAGE)])
def test_one_image_gives_each_architecture_its_programs(architecture, folder, tmp_path):
    (image,) = PACKAGE.glob("*-linux.oci.tar")
    name = f"localhost/swift-etcd/etcd:{image.name.split('-')[2][1:]}"
    shell(f"skopeo --override-arch {architecture} copy oci-archive:{image}:{name} oci:chosen:etcd", cwd=tmp_path)
    shell("umoci unpack --rootless --image chosen:etcd bundle", cwd=tmp_path)
    shell(f"cmp bundle/rootfs/usr/local/bin/etcd {folder}/etcd", cwd=tmp_path)
