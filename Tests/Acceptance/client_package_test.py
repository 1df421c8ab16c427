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

from servers import OURS, REPOSITORY, Server

PACKAGE = REPOSITORY / ".build/client-package"

MANIFEST = """// swift-tools-version: 6.2
import PackageDescription

let package = Package(
    name: "greeter",
    dependencies: [.package(url: "file://{repository}", revision: "{revision}")],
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
    """A repository with this checkout's files, which itself may be no whole clone; its path and revision."""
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
    for command in ("init --quiet", "add --all --force", "commit --quiet --message=files"):
        subprocess.run(["git", *command.split()], cwd=path, env={**os.environ, **who}, check=True)
    return path, subprocess.check_output(["git", "rev-parse", "HEAD"], cwd=path, text=True).strip()


def build():
    source = PACKAGE / "Sources/greeter/main.swift"
    source.parent.mkdir(parents=True, exist_ok=True)
    source.write_text((REPOSITORY / "Examples/GettingStarted/main.swift").read_text())
    repository, revision = published()
    (PACKAGE / "Package.swift").write_text(
        MANIFEST.format(repository=repository, revision=revision, identity=repository.name))
    configuration = PACKAGE / ".swiftpm/configuration/mirrors.json"
    configuration.parent.mkdir(parents=True, exist_ok=True)
    configuration.write_text(json.dumps(local_copies()))
    done = subprocess.run(
        ["swift", "build", "--package-path", str(PACKAGE)], capture_output=True, text=True,
        stdin=subprocess.DEVNULL)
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
def test_swiftpm_finds_the_library_by_the_version_on_its_page(tmp_path):
    """SwiftPM takes a package by version only if it has no unsafe flags, and names its own dependencies by version."""
    repository, _ = published()
    version = re.search(r'from: "(.*?)"', (REPOSITORY / "docs/client-library.md").read_text())[1]
    subprocess.run(["git", "tag", f"v{version}"], cwd=repository, check=True)
    (tmp_path / "Sources/greeter").mkdir(parents=True)
    (tmp_path / "Sources/greeter/main.swift").write_text("import EtcdClient\n")
    (tmp_path / "Package.swift").write_text(
        MANIFEST.replace("revision:", "from:").format(repository=repository, revision=version, identity="swift-etcd"))
    (tmp_path / ".swiftpm/configuration").mkdir(parents=True)
    (tmp_path / ".swiftpm/configuration/mirrors.json").write_text(json.dumps(local_copies()))
    # The same tag is another commit in each run, which SwiftPM would remember and refuse.
    forgetful = ["--security-path", tmp_path / "security", "--disable-dependency-cache"]
    shown = subprocess.check_output(["swift", "package", *forgetful, "show-dependencies"], cwd=tmp_path, text=True)
    assert f"swift-etcd@{version}>" in shown
