"""A package of somebody else that names ours by a git URL builds, and speaks with the daemon.

Its program is Examples/GettingStarted/main.swift, so that what the documentation shows is what runs here. It is built
anew only where something has changed: .build/client-package keeps what was built.
"""

import json
import os
import pathlib
import re
import shutil
import subprocess

import pytest

from framework.members.servers import OURS, REPOSITORY, Server

PACKAGE = REPOSITORY / ".build/client-package"

MANIFEST = """// swift-tools-version: 6.2
import PackageDescription

let package = Package(
    name: "greeter",
    dependencies: [.package(url: "file://{repository}", {requirement})],
    targets: [
        .executableTarget(
            name: "greeter", dependencies: [.product(name: "EtcdClient", package: "{identity}")],
            path: "Sources/greeter")
    ]
)
"""


def local_copies():
    """The packages that ours needs, as SwiftPM has fetched them for this checkout: nothing is downloaded again."""
    mirrors = []
    for copy in sorted((REPOSITORY / ".build/repositories").glob("*/config")):
        found = re.search(r"url = (\S+)", copy.read_text())
        if found:
            mirrors.append({"original": found.group(1), "mirror": f"file://{copy.parent}"})
    return {"version": 1, "object": mirrors}


def published():
    """A repository with this checkout's files, which itself may be no whole clone. It has main and no tag."""
    path = PACKAGE / "swift-etcd"
    shutil.rmtree(path, ignore_errors=True)
    path.mkdir(parents=True)
    for name in subprocess.check_output(["git", "ls-files", "-z"], cwd=REPOSITORY, text=True).split("\0"):
        if (REPOSITORY / name).is_file():
            (path / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(REPOSITORY / name, path / name)
    # The same files make the same revision, which is built once.
    moment, name = "2000-01-01T00:00:00Z", "test"
    who = {f"GIT_{role}_{key}": value for role in ("AUTHOR", "COMMITTER")
           for key, value in (("NAME", name), ("EMAIL", name), ("DATE", moment))}
    for command in ("init --quiet --initial-branch=main", "add --all --force", "commit --quiet --message=files"):
        subprocess.run(["git", *command.split()], cwd=path, env={**os.environ, **who}, check=True)
    return path


def manifest():
    """Names the library as its page says."""
    requirement = re.search(r'"<this repository>", (.*?)\)', (REPOSITORY / "docs/client-library.md").read_text())[1]
    return MANIFEST.format(repository=published(), requirement=requirement, identity="swift-etcd")


def build():
    source = PACKAGE / "Sources/greeter/main.swift"
    source.parent.mkdir(parents=True, exist_ok=True)
    source.write_text((REPOSITORY / "Examples/GettingStarted/main.swift").read_text())
    (PACKAGE / "Package.swift").write_text(manifest())
    configuration = PACKAGE / ".swiftpm/configuration/mirrors.json"
    configuration.parent.mkdir(parents=True, exist_ok=True)
    configuration.write_text(json.dumps(local_copies()))
    # Without the update, main would stay at the commit of the last run.
    for command in (["package", "update"], ["build"]):
        done = subprocess.run(
            ["swift", *command], cwd=PACKAGE, capture_output=True, text=True, stdin=subprocess.DEVNULL)
        assert done.returncode == 0, done.stdout[-3000:] + done.stderr[-3000:]
    return pathlib.Path(PACKAGE / ".build/debug/greeter")


@pytest.mark.release
def test_a_package_that_depends_on_ours_by_git_puts_gets_and_watches():
    program = build()
    with Server(OURS) as server:
        server.start()
        done = subprocess.run([program, server.endpoint], capture_output=True, text=True, timeout=60)
        assert (done.returncode, done.stderr) == (0, "")
        assert done.stdout == "hello\nregistered\ndelete services/web\ncleaning under a lock\n"
        assert server.etcdctl("get", "greeting")[1] == "greeting\nhello\n"


@pytest.mark.release
def test_swiftpm_finds_the_library_as_its_page_says_in_a_repository_without_tags(tmp_path):
    (tmp_path / "Sources/greeter").mkdir(parents=True)
    (tmp_path / "Sources/greeter/main.swift").write_text("import EtcdClient\n")
    (tmp_path / "Package.swift").write_text(manifest())
    (tmp_path / ".swiftpm/configuration").mkdir(parents=True)
    (tmp_path / ".swiftpm/configuration/mirrors.json").write_text(json.dumps(local_copies()))
    subprocess.run(["swift", "package", "--disable-dependency-cache", "resolve"], cwd=tmp_path, check=True)
    pins = {pin["identity"]: pin["state"] for pin in json.loads((tmp_path / "Package.resolved").read_text())["pins"]}
    assert pins["swift-etcd"]["branch"] == "main"
