"""What the manual and the files in conf/ repeat from the code is current, and the page on authentication works."""

import json
import os
import re
import subprocess

from framework.commands.tools import PROGRAMS
from framework.deployment.shipped import examples, shell
from framework.members.servers import OURS, REPOSITORY, Server

FLAGS = REPOSITORY / "docs/operating/flags.md"
METRICS = REPOSITORY / "docs/operating/metrics.md"
# The format that each release writes. Never change a number: a new format needs a new release.
FORMATS = {"1.1.0": 3, "1.2.0": 3, "1.3.0": 3, "1.4.0": 3, "1.5.0": 3, "1.6.0": 3, "1.7.0": 4, "not released yet": 4}


def test_the_pages_on_flags_and_metrics_are_current(tmp_path):
    subprocess.run([REPOSITORY / "tools/generate-reference", OURS, tmp_path], check=True, timeout=120)
    for page in (FLAGS, METRICS):
        assert page.read_text() == (tmp_path / page.name).read_text(), f"run tools/generate-reference {OURS}"
    flags = re.findall(r"^  (--\S+)", subprocess.check_output([OURS, "--help"], text=True), re.MULTILINE)
    assert set(flags) <= set(re.findall(r"^\| `(\S+)`", FLAGS.read_text(), re.MULTILINE))
    assert "| `etcd_server_member_to_replace` | gauge | `server_id`, `reason` |" in METRICS.read_text()


def test_the_program_its_metric_and_the_manual_name_one_release():
    lines = subprocess.check_output([OURS, "--version"], text=True).splitlines()
    assert [each for each in lines if "etcd version" in each.lower()] == lines[:1]
    release = re.fullmatch(r"Release: swift-etcd (\d+\.\d+\.\d+)", lines[4])[1]
    with Server(OURS) as server:
        assert f'\netcd_server_release{{release="{release}"}} 1\n' in server.start().get("/metrics")[1]
        first = json.loads(server.log_text().splitlines()[0])
        assert (first["release"], f"Git SHA: {first['git-sha']}") == (f"swift-etcd {release}", lines[1])
        written = int((server.data / "d/member/format").read_text().split()[0])
    changelog = (REPOSITORY / "docs/CHANGELOG.md").read_text()
    name = "not released yet" if "\n## Not released yet\n" in changelog else release
    assert written == FORMATS[name]
    assert f"\n| {name} | {written} |" in (REPOSITORY / "docs/operating/upgrade.md").read_text()
    assert f"\n## {release}\n" in changelog
    files = [REPOSITORY / "README.md", *REPOSITORY.glob("docs/**/*.md"), *REPOSITORY.glob("conf/**/*.yaml")]
    named = r'(?:swift-etcd/etcd:|swift-etcd-v|swift-etcd |-swift\.|\nversion: |appVersion: |from: ")(\d+\.\d+\.\d+)'
    assert {found for each in files for found in re.findall(named, each.read_text())} == {release}


def test_the_commands_of_the_page_on_authentication_work():
    def run(commands):
        environment = {"PATH": f"{PROGRAMS}:{os.environ['PATH']}", "ETCDCTL_ENDPOINTS": server.endpoint}
        typed = re.sub(r"user (add|passwd) \w+(?=\n)", r"\g<0> --interactive=false <<<secret", commands)
        return shell(re.sub(r"--user (\w+)", r"--user \1:secret", typed), env=environment)

    with Server(OURS, "--bcrypt-cost=4") as server:
        server.start()
        run("".join(examples("authentication", "Make the users") + examples("authentication", "Turn it on")))
        for command in ("get /shop/a", "endpoint status", "member list"):
            assert "user name is empty" in server.etcdctl(*command.split())[2]
            assert server.etcdctl("--user=shop:secret", *command.split())[0] == 0
        assert "permission denied" in server.etcdctl("--user=shop:secret", "put", "/other", "b")[2]
        run("".join(examples("authentication", "Change it later")))
        assert server.etcdctl("put", "/other", "b")[0] == 0
