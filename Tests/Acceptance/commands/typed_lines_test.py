"""Command lines as people type them: each form goes to our program and to etcd's, and must come to the same."""

import concurrent.futures
import contextlib
import json
import socket
import subprocess

import pytest

from framework.clients.rpc import Client, message
from framework.commands.tools import BOLT_SNAPSHOT, PROGRAMS
from framework.members.companions import companion
from framework.members.servers import ETCDCTL, ETCDUTL, OURS, REAL, Server, eventually, free_ports


def run(program, *words, cwd=None, **variables):
    return subprocess.run(
        [str(program), *map(str, words)], capture_output=True, text=True, timeout=60, cwd=cwd, env=variables,
        stdin=subprocess.DEVNULL, check=False)


def both(ours, theirs, *words, **options):
    """Whether each succeeded, and what it printed then."""
    with concurrent.futures.ThreadPoolExecutor() as pool:
        ends = list(pool.map(lambda program: run(program, *words, **options), (PROGRAMS / ours, theirs)))
    return [(done.returncode == 0, done.stdout if done.returncode == 0 else "") for done in ends]


@pytest.fixture(scope="module")
def server():
    """Has the key `k`, and listens at the socket file `s:1` in its folder too."""
    with Server(OURS) as server:
        server.flags = [f"--listen-client-urls=http://{server.endpoint},unix://{server.data}/s:1"]
        assert server.start().etcdctl("put", "k", "v")[0] == 0
        yield server


def filled(words, server):
    return [word.format(at=server.endpoint, folder=server.data, port=server.client_port) for word in words]


@pytest.mark.parametrize("endpoints", [
    " {at} ", "\u00a0{at}", "{at}\n", "{at},", ",{at}", '"{at}"', "http://{at}, http://{at}", "http://{at}/v3",
    "http://{at}?a=b", "http://{at}#a", "HTTP://{at}", "http://user:word@{at}", ":{port}", "{at},127.0.0.1",
    "unix:{folder}/s:1", "unix://{folder}/s:1", "unix:s:1", "unix://s:1", "unix:./s:1",
])
def test_an_endpoint_that_etcdctl_reaches_is_reached(server, endpoints):
    words = filled([f"--endpoints={endpoints}", "get", "k"], server)
    assert both("etcdctl", ETCDCTL, *words, cwd=server.data) == [(True, "k\nv\n")] * 2


@pytest.mark.parametrize("endpoints", ["{at}/v3", "tcp://{at}", "{at};{at}", "http://127.0.0.1", "unix:"])
def test_what_is_no_endpoint_to_etcdctl_is_refused(server, endpoints):
    words = filled([f"--endpoints={endpoints}", "--command-timeout=200ms", "--dial-timeout=200ms", "get", "k"], server)
    assert both("etcdctl", ETCDCTL, *words) == [(False, "")] * 2


@pytest.mark.parametrize("line, works", [
    ("--dial-timeout=0s get k", True), ("--dial-timeout=-1s get k", True),
    ("--keepalive-time=0 --keepalive-timeout=0 get k", True), ("--command-timeout=0 get k", False),
    ("--limit 1 get k", True), ("--consistency s get k", True), ("--keys-only=true ge k", True),
    ("get --limit=0x1 k -wjson -w simple", True), ("--peer-urls x member list", False), ("--limit get k", False),
    ("member -w=simple list", True), ("get --endpoints {at} -- k", True),
])
def test_flags_of_etcdctl_stand_anywhere_and_may_be_zero(server, line, works):
    ours, theirs = both("etcdctl", ETCDCTL, *filled(["--endpoints={at}", *line.split()], server))
    assert ours == theirs and ours[0] == works


@pytest.mark.parametrize("line, works", [
    ("-w=json snapshot status FILE", True), ("-wjson snapshot status FILE", True),
    ("snapshot -w json status FILE", True), ("snap stat FILE --write-out json", True),
    ("-w table snapshot status -w json -- FILE", True), ("-w json version", True), ("-w=json", True),
    ("--data-dir d snapshot restore FILE", True), ("snapshot restore FILE --skip-hash-check=false --data-dir=d", True),
    ("snapshot restore FILE --data-dir= --wal-dir= --bump-revision=0 --mark-compacted=0", True),
    ("snapshot restore FILE --bump-revision 1_000 --mark-compacted=T --data-dir=true", True),
    ("snapshot restore FILE --mark-compacted=perhaps", False), ("snapshot status FILE -w", False),
    ("snapshot status FILE --data-dir d", False), ("-w json snapshots", False),
])
def test_flags_of_etcdutl_stand_anywhere(tmp_path, line, works):
    ends = []
    for number, program in enumerate((PROGRAMS / "etcdutl", ETCDUTL)):
        folder = tmp_path / str(number)
        folder.mkdir()
        done = run(program, *(BOLT_SNAPSHOT if word == "FILE" else word for word in line.split()), cwd=folder)
        revision = json.loads(done.stdout)["revision"] if works and " stat" in line else None
        ends.append((done.returncode == 0, revision, sorted(path.name for path in folder.iterdir())))
    assert ends[0] == ends[1] and ends[0][0] == works


@contextlib.contextmanager
def started(binary, words, folder):
    """The address of a gateway or a proxy once it has told systemd that it is ready; None if it has ended."""
    address = f"127.0.0.1:{free_ports(1)[0]}"
    if words[0] == "grpc-proxy":
        words = [*words, f"--advertise-client-url={address}"]  # etcd's proxy calls itself there.
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as systemd:
        systemd.bind(f"\0{address}")
        systemd.setblocking(False)

        def is_ready():
            with contextlib.suppress(BlockingIOError):
                return systemd.recv(100).startswith(b"READY=1")

        command = [binary, *words, f"--listen-addr={address}"]
        with companion(command, words[0], cwd=folder, env={"NOTIFY_SOCKET": f"@{address}"}) as process:
            eventually(lambda: is_ready() or process.poll() is not None)
            if process.poll() is None:
                yield address
            else:
                # It has refused the line. A crash fails the test all the same.
                process.wait()
                yield None


def read(address):
    with contextlib.closing(Client(address, ("grpc.initial_reconnect_backoff_ms", 100))) as client:
        call = client.channel.unary_unary("/etcdserverpb.KV/Range")
        answer = call(message("RangeRequest")(key=b"k").SerializeToString(), timeout=20, wait_for_ready=True)
        return message("RangeResponse").FromString(answer).kvs[0].value


@pytest.mark.parametrize("line, works", [
    *((f"{program} {line}", works) for program in ("gateway", "grpc-proxy") for line, works in [
        ("--endpoints={at} start", True), ("--endpoints {at} start", True), ("start --endpoints=http://{at}/v3", True),
        ("start --endpoints={at} --endpoints=", True), ('start --endpoints="{at}" --insecure-discovery true', True),
        ("--endpoints={at}", False), ("stop --endpoints={at}", False), ("start --endpoints={at} --nothing=1", False),
    ]),
    ("gateway start --endpoints=tcp://{at} --retry-delay=0", True),
    ("grpc-proxy start --endpoints={at} --max-send-bytes=0 --max-recv-bytes=0x10_000 --dial-keepalive-timeout=0", True),
    ("grpc-proxy start --endpoints={at} --data-dir help --tls-min-version= --max-recv-bytes=0", True),
])
def test_flags_of_gateway_and_proxy_stand_anywhere_and_lists_add_up(server, tmp_path, line, works):
    for binary in (OURS, REAL):
        with started(binary, filled(line.split(), server), tmp_path) as address:
            assert (address and read(address)) == (b"v" if works else None), binary


def test_a_user_asks_all_members():
    with Server(OURS, "--bcrypt-cost=4") as server:
        server.start()
        for line in ("user add root:pw", "user grant-role root root", "auth enable"):
            assert server.etcdctl(*line.split())[0] == 0
        for line in ("endpoint status", "endpoint health", "endpoint hashkv", "defrag"):
            words = [f"--endpoints={server.endpoint}", *line.split(), "--cluster"]
            assert [works for works, _ in both("etcdctl", ETCDCTL, *words, ETCDCTL_USER="root:pw")] == [True] * 2
            assert [works for works, _ in both("etcdctl", ETCDCTL, *words, "--user=root:no")] == [False] * 2
