"""Refusals that name a flag or a command: the test does what they say, and then it works.

Those about lost data are in recovery/, and those about browsers in security/browser_rules_test.py.
"""

import hashlib
import re
import shlex
import subprocess
import sys

import pytest

from framework.backup.restores import save
from framework.commands.tools import PROGRAMS, run
from framework.faults.advice import KEYS, commands, cut_log, refusal, shell
from framework.faults.damage import count_keys, put_many
from framework.members.clusters import Cluster
from framework.members.proxies import Proxy
from framework.members.servers import OURS, QUICK, REAL, REPOSITORY, Server, eventually, minor_of
from framework.security.certificates import LOCAL, SecureServer, make

sys.path.insert(0, str(REPOSITORY / "tools"))
import help_text

# The flags of other programs that messages name, and one of etcd's benchmark that ours refuses.
FOREIGN = {"--max-time", "--latest", "--quiet", "--recursive", "--enable-v2", "--previous", "--namespace", "--unit",
           "--all", "--grep", "--ulimit", "--auto-sync-interval"}


def sentences():
    """The texts in the sources that are written to users, by their files."""
    for path in REPOSITORY.glob("Sources/**/*.swift"):
        if {"Generated", "Simulation", "sim", "Plugins"}.isdisjoint(path.parts):
            code = re.sub(r'"\s*\n\s*\+ "', "", re.sub(r"(?m)^\s*//.*$", "", path.read_text()))
            yield from ((path.name, each) for each in re.findall(r'"(.* .*)"', code))


def test_every_flag_and_command_that_a_message_names_exists():
    flags, paths = set(FOREIGN), set()
    for name in ("etcd", "etcdctl", "etcdutl", "etcd-dump-db", "etcd-dump-logs", "etcd-dump-snap", "benchmark"):
        pages = list(help_text.read_all(str(PROGRAMS / name), name, []))
        pages += [help_text.read(str(PROGRAMS / name), ["options"])] if name == "etcdctl" else []
        paths |= {(name, *each.words) for each in pages}
        flags |= set(re.findall(r"--[a-z][a-z0-9-]*", str(pages)))
    missing, count = set(), 0
    for file, text in sentences():
        # A flag that is completed by the code ends with a hyphen.
        named = set(re.findall(r"(?<![\w-])--[a-z][a-z0-9-]*[a-z0-9](?![\w-])", text))
        missing |= {(file, each) for each in named - flags if file != "Rclone.swift"}
        for command in re.findall(r"`(etcd[cu]tl(?: [a-z][a-z-]*)+)", text):
            words = tuple(command.split())
            is_group = any(len(each) == 3 and each[:2] == words[:2] for each in paths)
            missing |= {(file, command)} if words[:2 + is_group] not in paths else set()
            count += 1
    assert not missing and count > 30


@pytest.fixture
def stopped():
    with Server(OURS) as server:
        put_many(server.start(), KEYS)
        server.stop()
        yield server


def test_a_damaged_number_of_the_format_is_removed(stopped):
    (stopped.data / "d/member/format").write_text("what\n")
    shell(*commands(refusal(stopped)))
    assert count_keys(stopped.start()) == KEYS


def test_a_wal_is_moved_into_the_folder_that_the_flag_names(stopped):
    stopped.flags.append(f"--wal-dir={stopped.data}/log")
    named, found = re.search(r"no WAL in (\S+), but one in (\S+): move its files there", refusal(stopped)).groups()
    shell(f"mkdir -p {named} && mv {found}/* {named}")
    assert count_keys(stopped.start()) == KEYS


def test_a_directory_without_its_wal_is_saved_in_both_ways(stopped, tmp_path):
    (stopped.data / "d/member/wal").rename(tmp_path / "log")
    error = run("etcdutl", "snapshot", "restore", stopped.data / "d", "--data-dir", tmp_path / "a")[2]
    assert "give it to `etcdutl snapshot export`" in error
    export = ("snapshot", "export", "--wal-dir", tmp_path / "log", stopped.data / "d", tmp_path / "b")
    assert run("etcdutl", *export)[0] == 0
    database = re.search(r"name the database: (\S+)", error)[1]
    assert run("etcdutl", "snapshot", "restore", database, "--data-dir", tmp_path / "c")[0] == 0
    stopped.flags.append(f"--data-dir={tmp_path}/c")
    assert count_keys(stopped.start()) == KEYS


def test_a_revert_below_the_version_of_the_cluster_works_after_its_downgrade(stopped):
    revert = ["etcdutl", "revert", "--data-dir", stopped.data / "d", "--target-version", "3.5"]
    for version in ("3.6", "3.5"):
        (command,) = commands(run(*revert)[2])
        stopped.start()
        eventually(lambda: stopped.versions()["etcdcluster"] not in ("not_decided", "3.0.0"))
        shell(f"export ETCDCTL_ENDPOINTS={stopped.endpoint}", command)
        eventually(lambda version=version: stopped.versions()["etcdcluster"] == f"{version}.0")
        eventually(lambda: "true" not in run("etcdctl", "--endpoints", stopped.endpoint, "endpoint", "status")[1][-8:])
        stopped.stop()
    assert run(*revert)[0] == 0


@pytest.mark.parametrize("size", [1, 3])
def test_the_files_of_an_etcd_whose_database_is_ahead_of_its_wal_are_restored_and_not_forced(size):
    with Cluster(*QUICK, binary=REAL, size=size) as cluster:
        member = cluster.members[0]
        put_many(member, KEYS)
        for each in cluster.members:
            each.stop()
        cut_log(member)
        member.binary = OURS
        text = refusal(member)
        assert "ahead of the WAL" in text and "force-new-cluster" not in text
        shell(*[each for each in commands(text) if each.startswith("etcdutl")])
        member.flags += shlex.split(next(each for each in commands(text) if each.startswith("--data-dir=")))
        assert count_keys(member.start()) == KEYS


def test_a_backup_of_a_later_etcd_is_refused_before_anything_is_made(tmp_path):
    version = f"3.{minor_of(REAL)}.0"
    with Server(REAL) as server:
        server.start()
        eventually(lambda: server.versions()["etcdcluster"] == version)
        put_many(server, KEYS)
        database = save(server, tmp_path / "backup").read_bytes()[:-32]
    for name, status in [("3.7", 0), ("3.8", 1), ("4.0", 1)]:
        content = database.replace(version.encode(), f"{name}.0".encode())
        (tmp_path / "backup").write_bytes(content + hashlib.sha256(content).digest())
        found, _, error = run("etcdutl", "snapshot", "restore", tmp_path / "backup", "--data-dir", tmp_path / name)
        assert (found, (tmp_path / name).exists()) == (status, status == 0), error
        assert status == 0 or f"backup of etcd {name}" in error and commands(error) == ["etcdctl downgrade enable 3.7"]


def test_an_encrypted_key_is_written_without_its_password(tmp_path):
    folder = tmp_path / "it's $(a) folder"
    folder.mkdir()
    authority = make(folder, "ca")
    certificate, key = make(folder, "own", authority, LOCAL)
    subprocess.run(["openssl", "pkey", "-in", key, "-aes128", "-passout=pass:word", "-out", folder / "k"], check=True)
    with SecureServer(authority, (certificate, folder / "k")) as server:
        command = re.search(r"\((openssl pkey .* -out NEW)\)", refusal(server))[1]
        shell(f"cd {tmp_path}", f"{command} -passin pass:word")
        server.flags.append(f"--key-file={tmp_path}/NEW")
        server.start()


@pytest.mark.parametrize("wrong, advice, right", [
    ("--storage-compression=zip", "use none or lz4", "--storage-compression=none"),
    ("--log-outputs=file://host/log", "Give a plain path", "--log-outputs=DATA/log"),
    ("--enable-ui --enable-grpc-gateway=false", "remove --enable-grpc-gateway=false", "--enable-ui"),
    ("--initial-cluster= --initial-cluster-state=auto --discovery-srv=a..b", "give --initial-cluster",
     "--initial-cluster-state=auto"),
])
def test_a_refused_flag_is_changed_as_the_refusal_says(wrong, advice, right):
    with Server(OURS, *wrong.split()) as server:
        done = subprocess.run(server.command(), capture_output=True, text=True, timeout=60, check=False)
        assert done.returncode != 0 and advice in done.stdout + done.stderr
        server.flags = right.replace("DATA", str(server.data)).split()
        server.start()


@pytest.mark.parametrize("path", ["/debug/pprof/", "/ui/"])
def test_a_page_that_is_off_names_its_flag(path):
    with Server(OURS) as server:
        server.flags += re.findall(r"--[a-z-]+", server.start().get(path)[1])
        server.stop()
        assert server.start().get(path)[0] == 200


def test_a_proxy_gets_the_other_half_of_its_pair(tmp_path):
    certificate, key = make(tmp_path, "own", names=LOCAL)
    with Server(OURS) as server:
        endpoint = server.start().endpoint
        for flag, advice in [("--cert-file", "give both or none"), ("--trusted-ca-file", "--cert-file and --key-file")]:
            assert advice in run("etcd", *Proxy(endpoint, f"{flag}={certificate}").command[1:])[2]
        given = [f"--cert-file={certificate}", f"--key-file={key}", f"--trusted-ca-file={certificate}"]
        shown = ["--cacert", str(certificate), "--cert", str(certificate), "--key", str(key)]
        with Proxy(endpoint, *given, credentials=shown) as proxy:
            assert proxy.etcdctl("put", "k", "v")[0] == 0
