"""Passwords are not shown, files with secrets are private, and the names of members stay text."""

import json
import os
import stat
import subprocess

import pytest

from framework.commands.tools import run
from framework.members.servers import OURS, Server, free_ports


@pytest.mark.parametrize("flags,environment", [
    ([], {"ETCD_DISCOVERY_USER": "bob:hunter2"}),
    ([], {"ETCD_DISCOVERY_PASSWORD": "hunter2"}),
    ([], {"ETCD_DISCOVERY_PROXY": "http://bob:hunter2@127.0.0.1:1"}),
    (["--discovery-user=bob:hunter2"], {}),
    (["-discovery-user", "bob:hunter2"], {}),
    (["--discovery-password=hunter2"], {}),
    (["--discovery-password", "-hunter2"], {}),
    (["--cors=http://bob:hunter2@127.0.0.1:1"], {}),
])
def test_a_password_is_neither_logged_nor_served(flags, environment):
    with Server(OURS, *flags, environment=environment) as server:
        variables = server.start().get("/debug/vars")[1]
        server.stop()
        shown = variables + server.log_text()
        assert "hunter2" not in shown and "<hidden>" in shown
        assert "--data-dir" in json.loads(variables)["cmdline"]


@pytest.mark.parametrize("line", [
    "etcdctl --debug --user=a:hunter2 --password=b --endpoints=ADDRESS --command-timeout=10ms get k",
    "etcdctl --debug --endpoints=http://a:hunter2@ADDRESS --command-timeout=10ms get k",
    "etcdctl --debug --endpoints=http://a:hunter2@ADDRESS --command-timeout=10ms endpoint health -w json",
    "etcdctl --usr a:hunter2 get k",
    "etcd --listen-client-urls=http://a:hunter2@ADDRESS/path",
    "etcd grpc-proxy start --endpoints=ftp://a:hunter2@ADDRESS",
])
def test_a_password_is_not_printed(line):
    code, out, err = run(*line.replace("ADDRESS", f"127.0.0.1:{free_ports(1)[0]}").split())
    assert code != 0 and "a:<hidden>" in err and "hunter2" not in out + err


def test_files_that_were_there_become_private(tmp_path):
    audit, backup, export = tmp_path / "audit.log", tmp_path / "backup.db", tmp_path / "export.db"
    for path in (audit, tmp_path / "backup.db.part", tmp_path / "export.db.part"):
        path.touch()
        path.chmod(0o644)
    with Server(OURS, f"--audit-log={audit}") as server, open(f"{backup}.part", "rb") as held:
        assert run("etcdctl", "--endpoints", server.start().endpoint, "snapshot", "save", backup)[0] == 0
        assert held.read() == b""
        server.stop()
        code, _, err = run("etcdutl", "snapshot", "export", server.data / "d", export)
        assert code == 0, err
    assert [stat.S_IMODE(path.stat().st_mode) for path in (audit, backup, export)] == [0o600] * 3


def shell(text, folder):
    """What bash prints for lines that an operator pastes."""
    return subprocess.run(["bash", "-c", text], cwd=folder, capture_output=True, text=True, check=False).stdout


@pytest.mark.parametrize("name", ["a\ntouch made $(touch made)", "`touch made`", "'\u0301$(touch made)'\u0301"])
def test_the_name_of_a_member_stays_text(tmp_path, name):
    shown = name.replace("\n", "\\n")
    with Server(OURS, name=name) as server:
        def etcdctl(*words):
            return run("etcdctl", "--endpoints", server.endpoint, *words)[1].splitlines()

        server.start()
        assert [shown in line for line in etcdctl("member", "list")] == [True]
        table = etcdctl("member", "list", "-w", "table")
        assert len(table) == 5 and shown in table[3]
        assert json.loads(etcdctl("member", "list", "-w", "json")[0])["members"][0]["name"] == name

        # Whatever doctor prints of the name is one word for a shell.
        summary = etcdctl("doctor")[0]
        assert shell("printf %s " + summary.partition(", ")[2].rpartition(" leads")[0], tmp_path) == shown

        url = f"http://127.0.0.1:{free_ports(1)[0]}"
        variables = etcdctl("member", "add", name, f"--peer-urls={url}", "--learner")[2:]
        assert len(variables) == 4
        script = "\n".join([*variables, 'printf "%s\\n" "$ETCD_NAME" "$ETCD_INITIAL_CLUSTER"'])
        own, cluster = shell(script, tmp_path).splitlines()
        assert own == shown and cluster.count(shown + "=http://") == 2
    assert not os.listdir(tmp_path)


@pytest.mark.parametrize("text", [
    "x: &a " + "t" * 900_000 + "\ncors: [" + "*a," * 5000 + "]",
    "x: &a {" + "? " + "t" * 900_000 + " : 1}\ny: [" + "*a," * 5000 + "]",
    "%TAG !t! tag:" + "t" * 900_000 + "\n---\nx: [" + "!t!a b," * 5000 + "]",
], ids=["values", "keys", "tags"])
def test_a_configuration_file_that_stands_for_gigabytes_is_refused(tmp_path, text):
    (tmp_path / "etcd.yaml").write_text(text + "\nlog-level: nonsense\n")
    done = subprocess.run(
        ["prlimit", f"--data={1 << 30}", OURS, "--config-file", "etcd.yaml"], cwd=tmp_path, capture_output=True,
        text=True, timeout=60, check=False)
    assert done.returncode == 1 and "more than 16 MiB of text" in done.stderr
