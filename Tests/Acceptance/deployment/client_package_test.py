"""A package of somebody else that names ours by a git URL builds, and speaks with the daemon.

One program is Examples/GettingStarted/main.swift, so that what the documentation shows is what runs here. The other is
a service with the usual packages. They are built anew only where something has changed: .build/client-package keeps
what was built.
"""

import json
import os
import re
import shutil
import subprocess

import pytest

from framework.members.servers import OURS, REPOSITORY, Server, free_ports

PACKAGE = REPOSITORY / ".build/client-package"

MANIFEST = """// swift-tools-version: 6.2
import PackageDescription

let client = Target.Dependency.product(name: "EtcdClient", package: "swift-etcd")
let package = Package(
    name: "greeter",
    dependencies: [
        .package(url: "file://{repository}", {requirement}),
        .package(url: "https://github.com/hummingbird-project/hummingbird", from: "2.28.1"),
        .package(url: "https://github.com/swift-server/async-http-client", from: "1.37.0"),
        .package(url: "https://github.com/apple/swift-distributed-tracing", from: "1.7.3"),
    ],
    targets: [
        .executableTarget(name: "greeter", dependencies: [client]),
        .target(name: "CLZ4"),
        .executableTarget(
            name: "Server",
            dependencies: [
                client, "CLZ4", .product(name: "Hummingbird", package: "hummingbird"),
                .product(name: "AsyncHTTPClient", package: "async-http-client"),
                .product(name: "Tracing", package: "swift-distributed-tracing"),
            ]),
    ]
)
"""


def published(package):
    """A repository with this checkout's files, which itself may be no whole clone. It has main and no tag."""
    path = package / "swift-etcd"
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


def manifest(package):
    """Names the library as its page says."""
    requirement = re.search(r'"<this repository>", (.*?)\)', (REPOSITORY / "docs/client-library.md").read_text())[1]
    return MANIFEST.format(repository=published(package), requirement=requirement)


def write(package):
    files = {
        "Package.swift": manifest(package),
        "Sources/greeter/main.swift": (REPOSITORY / "Examples/GettingStarted/main.swift").read_text(),
        "Sources/Server/main.swift": (REPOSITORY / "Tests/Acceptance/framework/programs/service.swift").read_text(),
        "Sources/CLZ4/Empty.swift": "",
    }
    for name, text in files.items():
        (package / name).parent.mkdir(parents=True, exist_ok=True)
        (package / name).write_text(text)


def swift(package, *words):
    done = subprocess.run(
        ["swift", *words], cwd=package, capture_output=True, text=True, stdin=subprocess.DEVNULL, check=False)
    assert done.returncode == 0, done.stdout[-3000:] + done.stderr[-3000:]


@pytest.fixture(scope="module")
def built():
    write(PACKAGE)
    # Without the update, main would stay at the commit of the last run.
    swift(PACKAGE, "package", "update")
    swift(PACKAGE, "build", "--disable-index-store", "-debug-info-format", "none")
    return PACKAGE / ".build/debug"


@pytest.mark.release
def test_a_package_that_depends_on_ours_by_git_puts_gets_and_watches(built):
    program = built / "greeter"
    with Server(OURS) as server:
        server.start()
        done = subprocess.run([program, server.endpoint], capture_output=True, text=True, timeout=60, check=False)
        assert (done.returncode, done.stderr) == (0, "")
        assert done.stdout == "hello\nregistered\ndelete services/web\ncleaning under a lock\n"
        assert server.etcdctl("get", "greeting")[1] == "greeting\nhello\n"


@pytest.mark.release
def test_a_service_of_hummingbird_serves_a_key_to_async_http_client(built):
    with Server(OURS) as server:
        command = [built / "Server", server.start().endpoint, str(free_ports(1)[0])]
        assert subprocess.check_output(command, text=True, timeout=60) == "hello\n"


def test_swiftpm_finds_the_library_as_its_page_says_and_no_name_conflicts(tmp_path):
    write(tmp_path)
    # `resolve` alone does not compare the names of modules.
    swift(tmp_path, "package", "--disable-dependency-cache", "show-dependencies")
    pins = {pin["identity"]: pin["state"] for pin in json.loads((tmp_path / "Package.resolved").read_text())["pins"]}
    assert pins["swift-etcd"]["branch"] == "main"
