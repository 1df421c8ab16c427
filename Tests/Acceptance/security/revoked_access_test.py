"""An open watch, Observe or waiting lock ends when its user loses the permission, and only then."""

import base64
import contextlib
import json
import subprocess
import time
import urllib.request

import grpc
import pytest

from framework.clients.rpc import Client, message
from framework.members.proxies import Proxy, creation, watchers
from framework.members.servers import ETCDCTL, OURS, Server, eventually
from framework.migration.mixed import run, token
from framework.security.certificates import make

DENIED = "etcdserver: permission denied"
WITHDRAWALS = {
    "permission": ["role revoke-permission r secret/ --prefix"],
    "write only": ["role grant-permission r write secret/ --prefix"],
    "role of the user": ["user revoke-role alice r"],
    "role": ["role delete r"],
    "user": ["user delete alice"],
}
HARMLESS = ["user passwd alice --interactive=false", "role grant-permission r read more", "user add bob:pw",
            "role revoke-permission r open", "user delete bob"]


def as_root(server, *commands):
    for command in commands:
        code, _, error = server.etcdctl("--user=root:secret", *command.split(), stdin="new\n")
        assert code == 0, error


def add_users(server):
    for command in ("user add root:secret", "user add alice:pw", "role add r", "user grant-role alice r",
                    "role grant-permission r readwrite secret/ --prefix", "role grant-permission r read open"):
        run(server, *command.split())


@pytest.fixture
def token_seconds():
    return 300


@pytest.fixture(params=["simple", "jwt"])
def server(request, tmp_path, token_seconds):
    option = "simple"
    if request.param == "jwt":
        public, private = make(tmp_path, "tokens")
        option = f"jwt,sign-method=ES256,pub-key={public},priv-key={private},ttl={token_seconds}s"
    with Server(OURS, "--bcrypt-cost=4", f"--auth-token={option}", f"--auth-token-ttl={token_seconds}") as server:
        add_users(server.start())
        server.client = lambda: Client(server.endpoint)
        yield server


@pytest.fixture(params=["direct", "proxy"])
def address(request, server):
    """The health of a proxy fails once there are users, so it comes first."""
    with Proxy(server.endpoint) if request.param == "proxy" else contextlib.nullcontext() as proxy:
        run(server, "auth", "enable")
        yield proxy.address if proxy else server.endpoint


def watch(address, metadata, *keys):
    call = Client(address).channel.stream_stream(
        "/etcdserverpb.Watch/Watch", request_serializer=lambda each: each.SerializeToString(),
        response_deserializer=message("WatchResponse").FromString)
    requests = [message("WatchRequest")(create_request=creation(key, watch_id=number))
                for number, key in enumerate(keys, 1)]
    responses = call(iter(requests), metadata=metadata, timeout=30)
    assert [next(responses).canceled for _ in keys] == [False] * len(keys)
    return responses


def observe(address, metadata):
    call = Client(address).channel.unary_stream(
        "/v3electionpb.Election/Observe", response_deserializer=message("LeaderResponse").FromString)
    return call(message("LeaderRequest")(name=b"secret/election").SerializeToString(), metadata=metadata, timeout=30)


def lock(server, address, metadata):
    """Returns the call, when its key stands behind that of a holder."""
    call = Client(address).channel.unary_unary("/v3lockpb.Lock/Lock").future(
        message("LockRequest")(name=b"secret/lock").SerializeToString(), metadata=metadata, timeout=30)
    eventually(lambda: queue_length(server) == 2)
    return call


def queue_length(server):
    return len(server.etcdctl("--user=root:secret", "get", "secret/lock/", "--prefix", "--keys-only")[1].split())


def open_calls(server, address):
    """Each call gets a new token, because a token may not last for all three."""
    as_root(server, "put secret/election/0 first", "put secret/lock/0 held")
    watching = watch(address, token(server, "alice", "pw"), b"secret/key")
    observing = observe(address, token(server, "alice", "pw"))
    assert next(observing).kv.value == b"first"
    return watching, observing, lock(server, address, token(server, "alice", "pw"))


@pytest.mark.parametrize("withdrawal", ["permission", "user"])
def test_open_calls_end_before_they_show_what_is_written_next(server, address, withdrawal):
    watching, observing, locking = open_calls(server, address)
    as_root(server, *WITHDRAWALS[withdrawal], "put secret/key later", "put secret/election/0 later")
    for result in (lambda: next(watching), lambda: next(observing), locking.result):
        with pytest.raises(grpc.RpcError) as error:
            result()
        assert error.value.details() == DENIED
    eventually(lambda: queue_length(server) == 1 and watchers(server) == 0)


@pytest.mark.parametrize("token_seconds", [2])
def test_other_changes_and_the_end_of_the_token_end_nothing(server, address, token_seconds):
    watching, observing, locking = open_calls(server, address)
    as_root(server, *HARMLESS)
    # Asking whether a simple token has expired would renew it.
    time.sleep(token_seconds + 0.5)
    as_root(server, "put secret/key later", "put secret/election/1 next", "del secret/election/0", "del secret/lock/0")
    assert next(watching).events[0].kv.value == b"later"
    assert next(observing).kv.value == b"next"
    assert locking.result()


@pytest.mark.parametrize("server", ["simple"], indirect=True)
def test_a_stream_keeps_the_watchers_that_are_still_allowed(server, address):
    responses = watch(address, token(server, "alice", "pw"), b"secret/key", b"open")
    as_root(server, *WITHDRAWALS["permission"], "put secret/key later")
    ended = next(responses)
    assert (ended.watch_id, ended.canceled, list(ended.events)) == (1, True, [])
    assert ended.cancel_reason == f"rpc error: code = PermissionDenied desc = {DENIED}"
    as_root(server, "put open later")
    assert next(responses).events[0].kv.key == b"open"


@pytest.mark.parametrize("server", ["simple"], indirect=True)
@pytest.mark.parametrize("withdrawal", WITHDRAWALS)
def test_etcdctl_and_json_hear_the_reason(server, withdrawal):
    run(server, "auth", "enable")
    command = [ETCDCTL, f"--endpoints={server.endpoint}", "--user=alice:pw", "watch", "secret/key"]
    body = json.dumps({"create_request": {"key": base64.b64encode(b"secret/key").decode()}}).encode()
    request = urllib.request.Request(
        f"http://{server.endpoint}/v3/watch", body, {"Authorization": token(server, "alice", "pw")[0][1]})
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as process:
        try:
            with urllib.request.urlopen(request, timeout=10) as lines:
                eventually(lambda: watchers(server) == 2)
                as_root(server, *WITHDRAWALS[withdrawal], "put secret/key later")
                assert b"created" in lines.readline() and DENIED in lines.readline().decode()
            output = process.communicate(timeout=10)[0]
        finally:
            process.kill()
    assert DENIED in output and "later" not in output


def test_enabling_authentication_ends_a_watch_unless_its_client_can_log_in():
    with Server(OURS, "--bcrypt-cost=4") as server:
        add_users(server.start())
        anonymous = watch(server.endpoint, None, b"secret/key")
        command = [ETCDCTL, f"--endpoints={server.endpoint}", "--user=alice:pw", "watch", "secret/key"]
        with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True) as process:
            try:
                eventually(lambda: watchers(server) == 2)
                run(server, "auth", "enable")
                as_root(server, "put secret/key later")
                with pytest.raises(grpc.RpcError, match="user name is empty"):
                    next(anonymous)
                assert [process.stdout.readline() for _ in range(3)] == ["PUT\n", "secret/key\n", "later\n"]
            finally:
                process.kill()
