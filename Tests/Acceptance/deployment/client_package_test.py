"""A package of somebody else that names ours by a git URL builds, and speaks with the daemon.

Two programs are from Examples, so that what the documentation shows is what runs here. The third is
a service with the usual packages. They are built anew only where something has changed: .build/client-package keeps
what was built.
"""

import json
import os
import re
import shutil
import subprocess
import urllib.request

import pytest

from framework.commands.tools import run
from framework.members.servers import OURS, REPOSITORY, Server, eventually, free_ports

PACKAGE = REPOSITORY / ".build/client-package"
GREETER = REPOSITORY / "Examples/Greeter"

MANIFEST = """// swift-tools-version: 6.2
import PackageDescription

let client = Target.Dependency.product(name: "EtcdClient", package: "swift-etcd")
let hummingbird = Target.Dependency.product(name: "Hummingbird", package: "hummingbird")
let package = Package(
    name: "greeter",
    dependencies: [
        .package(url: "file://{repository}", {requirement}, traits: ["ConfigProvider"]),
        .package(url: "https://github.com/apple/swift-configuration", from: "1.4.0"),
        .package(url: "https://github.com/apple/swift-log", from: "1.16.2"),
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
                client, "CLZ4", hummingbird,
                .product(name: "AsyncHTTPClient", package: "async-http-client"),
                .product(name: "Tracing", package: "swift-distributed-tracing"),
            ]),
        .executableTarget(name: "Configured", dependencies: [client, hummingbird]),
        .executableTarget(
            name: "ProviderTests",
            dependencies: [
                client, .product(name: "ConfigurationTesting", package: "swift-configuration"),
                .product(name: "InMemoryLogging", package: "swift-log"),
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
        "Sources/Configured/main.swift": (GREETER / "main.swift").read_text(),
        # A test target would need an index of all the packages.
        "Sources/ProviderTests/main.swift": "import Testing\nawait __swiftPMEntryPoint() as Never\n",
        "Sources/ProviderTests/ProviderTests.swift":
            (REPOSITORY / "Tests/Client/Provider/ProviderTests.swift").read_text(),
    }
    for name, text in files.items():
        (package / name).parent.mkdir(parents=True, exist_ok=True)
        (package / name).write_text(text)


def swift(package, *words):
    done = subprocess.run(
        ["swift", *words], cwd=package, capture_output=True, text=True, stdin=subprocess.DEVNULL, check=False)
    assert done.returncode == 0, done.stdout[-3000:] + done.stderr[-3000:]
    return done.stdout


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


@pytest.mark.release
def test_the_provider_passes_its_tests(built):
    with Server(OURS, "--bcrypt-cost=4") as server:
        surroundings = {"ETCD_ENDPOINT": server.start().endpoint}
        for step in "user add root:pw", "user add nobody:pw", "user grant-role root root", "auth enable":
            assert server.etcdctl(*step.split())[0] == 0
        done = subprocess.run(
            [built / "ProviderTests"], env=surroundings, capture_output=True, text=True, timeout=600, check=False)
        assert done.returncode == 0 and re.search(r"with [1-9]\d* tests.* passed", done.stderr), done.stderr


@pytest.mark.release
def test_a_service_follows_its_file_and_keeps_its_settings_in_an_outage(built, tmp_path):
    port, file = free_ports(1)[0], tmp_path / "greeter.yaml"

    def hello():
        try:
            with urllib.request.urlopen(f"http://127.0.0.1:{port}/hello", timeout=10) as response:
                return response.read().decode()
        except OSError:
            return None

    def apply(old, new):
        file.write_text((GREETER / file.name).read_text().replace(old, new))
        assert run("etcdctl", f"--endpoints={server.endpoint}", "import", file, "--yes")[0] == 0

    with Server(OURS) as server:
        surroundings = {"ETCD_ENDPOINTS": server.start().endpoint, "HTTP_PORT": str(port)}
        apply("", "")
        with subprocess.Popen([built / "Configured"], env=surroundings) as service:
            try:
                eventually(lambda: hello() == "Good morning, world!\n")
                apply("'false'", "'true'")
                eventually(lambda: hello() == "GOOD MORNING, WORLD!\n")
                server.kill()
                assert {hello() for _ in range(100)} == {"GOOD MORNING, WORLD!\n"}
                server.start()
                apply("morning", "evening")
                eventually(lambda: hello() == "Good evening, world!\n")
                server.kill()
                service.terminate()
                assert service.wait(30) == 0
            finally:
                service.kill()


def test_the_page_of_the_provider_shows_the_example():
    blocks = re.findall(r"```swift\n(.*?)```", (REPOSITORY / "docs/swift-configuration.md").read_text(), re.DOTALL)
    assert blocks and all(block in (GREETER / "main.swift").read_text() for block in blocks)


def test_the_provider_costs_only_those_who_ask_for_it(tmp_path):
    copy = published(tmp_path)
    shown = ("package", "--disable-dependency-cache", "show-dependencies", "--format", "flatlist")
    assert "swift-configuration" in swift(copy / "Examples/Greeter", *shown)
    assert "swift-log" in swift(copy, *shown)
    assert not {"swift-configuration", "swift-service-lifecycle"} & set(os.listdir(copy / ".build/checkouts"))


def test_swiftpm_finds_the_library_as_its_page_says_and_no_name_conflicts(tmp_path):
    write(tmp_path)
    # `resolve` alone does not compare the names of modules.
    swift(tmp_path, "package", "--disable-dependency-cache", "show-dependencies")
    pins = {pin["identity"]: pin["state"] for pin in json.loads((tmp_path / "Package.resolved").read_text())["pins"]}
    assert pins["swift-etcd"]["branch"] == "main"
