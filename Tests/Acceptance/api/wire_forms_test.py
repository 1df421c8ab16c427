"""The bytes of a client go into the log, so only those are taken that every release of etcd reads as we do."""

import pytest

from framework.clients.encodings import field, varint
from framework.clients.rpc import Client, message, modules, outcome
from framework.members.judges import needs_3_5
from framework.members.servers import OURS, REAL, Server

LOGGED = {
    "KV": ["Range", "Put", "DeleteRange", "Txn", "Compact"],
    "Lease": ["LeaseGrant", "LeaseRevoke"],
    "Maintenance": ["Alarm"],
    "Auth": None,
}


@pytest.fixture
def ours():
    with Server(OURS, "--bcrypt-cost=4") as server:
        yield server.start()


def call(server, path, request):
    client = Client(server.endpoint)
    try:
        return outcome(client.channel.unary_unary(f"/etcdserverpb.{path}"), request, timeout=20)
    finally:
        client.close()


def misfits(descriptor, depth=0):
    """Messages in which one field, at any depth, has the wrong wire type."""
    for each in descriptor.fields:
        is_delimited = each.type in (each.TYPE_BYTES, each.TYPE_STRING, each.TYPE_MESSAGE)
        yield varint(each.number << 3) + b"\x01" if is_delimited else field(each.number, b"x")
        if each.message_type and depth < 4:
            yield from (field(each.number, inner) for inner in misfits(each.message_type, depth + 1))


@needs_3_5
def test_every_field_of_the_wrong_wire_type_is_refused_in_the_words_of_etcd(ours):
    services = {name: each for module in modules.values() for name, each in module.DESCRIPTOR.services_by_name.items()}
    requests = [
        (f"{service}/{method.name}", request)
        for service, wanted in LOGGED.items() for method in services[service].methods
        if not wanted or method.name in wanted for request in misfits(method.input_type)]
    assert len(requests) > 200
    with Server(REAL).start() as real:
        clients = Client(ours.endpoint), Client(real.endpoint)
        for path, request in requests:
            here, there = (outcome(each.channel.unary_unary(f"/etcdserverpb.{path}"), request) for each in clients)
            assert here == there and here[1] == "INTERNAL", (path, request)


def test_a_message_that_comes_twice_is_merged_as_by_etcd(ours):
    request = field(1, b"r") + field(2, field(3, b"z")) + field(2, field(2, b"a"))
    with Server(REAL).start() as real:
        for server in (ours, real):
            assert call(server, "Auth/RoleAdd", field(1, b"r"))[0] == "ok"
            assert call(server, "Auth/RoleGrantPermission", request)[0] == "ok"
            role = message("AuthRoleGetResponse").FromString(call(server, "Auth/RoleGet", field(1, b"r"))[1])
            assert [(each.key, each.range_end) for each in role.perm] == [(b"a", b"z")]
    assert not any(request in path.read_bytes() for path in ours.data.glob("d/member/wal/*.wal"))


def test_unknown_fields_and_padded_numbers_are_taken(ours):
    assert call(ours, "KV/Put", field(1, b"k") + field(50, b"?") + b"\x12\x81\x00v" + b"\x20\x81\x00")[0] == "ok"
    assert ours.etcdctl("get", "k")[1] == "k\nv\n"


@pytest.mark.parametrize("method", ["RoleAdd", "UserAdd"])
def test_names_that_end_etcd_are_refused(ours, method):
    assert call(ours, f"Auth/{method}", field(1, b"n" * 32_768))[0] == "ok"
    assert call(ours, f"Auth/{method}", field(1, b"n" * 32_769))[1:] == (
        "INVALID_ARGUMENT", "etcdserver: user or role name is longer than 32768 bytes")
    assert "invalid UTF-8" in call(ours, f"Auth/{method}", field(1, b"\xff"))[2]
    assert "invalid UTF-8" in call(ours, "Auth/UserGrantRole", field(1, b"u") + field(2, b"\xff"))[2]


@needs_3_5
def test_a_name_that_etcd_has_stored_can_be_deleted():
    with Server(REAL).start() as server:
        assert call(server, "Auth/RoleAdd", field(1, b"\xff"))[0] == "ok"
        server.stop()
        server.binary = OURS
        assert call(server.start(), "Auth/RoleDelete", field(1, b"\xff"))[0] == "ok"


def test_an_unknown_alarm_does_not_end_etcd_when_it_reads_the_log(ours):
    request = message("AlarmRequest")(action="ACTIVATE", memberID=0x7777777777, alarm=7)
    assert not Client(ours.endpoint).maintenance("Alarm", request).alarms
    assert not any(request.SerializeToString() in path.read_bytes() for path in ours.data.glob("d/member/wal/*.wal"))
