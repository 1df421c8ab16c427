"""The code of docs/client-library.md and the example of a service, on this server and on etcd."""

import re

import pytest

from framework.clients.programs import programs
from framework.faults.relays import run
from framework.members.servers import OURS, REAL, REPOSITORY, Server, eventually, free_ports
from framework.security.certificates import SecureServer, make

__all__ = ["programs"]


@pytest.fixture(scope="module", params=[OURS, REAL], ids=["ours", "etcd"])
def server(request):
    with Server(request.param) as started:
        yield started.start()


@pytest.fixture
def section(server, programs):
    run(server, "del", "", "--prefix")
    return lambda heading: programs.start("swift-client", server.endpoint, "page", heading)


def values(server, prefix):
    return run(server, "get", prefix, "--prefix", "--print-value-only").splitlines()


def test_the_program_has_the_code_of_the_page():
    first, *blocks = re.findall(r"```swift\n(.*?)```", (REPOSITORY / "docs/client-library.md").read_text(), re.DOTALL)
    compiled = "".join((REPOSITORY / "Tests/Client/Recipes/Page.swift").read_text().split())
    for block in [first.split('2379")')[1], *blocks]:
        assert "".join(block.split()) in compiled


def test_a_key_is_written_and_read(section, programs):
    assert section("The client library").wait(30) == 0 and programs.lines() == ["hello"]


def test_a_client_logs_in_over_tls_at_the_endpoint_that_responds(programs, tmp_path):
    authority = make(tmp_path, "ca")
    own, pair = (make(tmp_path, name, authority, names="IP:127.0.0.1") for name in ("server", "client"))
    with SecureServer(authority, own, "--bcrypt-cost=4", pair=pair) as secure:
        secure.start()
        for command in ("role add root", "user add root:root", "user grant-role root root", "user add app:secret",
                        "user grant-role app root", "auth enable"):
            run(secure, *command.split())
        endpoints = f"https://127.0.0.1:{free_ports(1)[0]},https://{secure.endpoint}"
        assert programs.start("swift-client", endpoints, "page", "Connect").wait(30) == 0
        assert run(secure, "--user=root:root", "get", "app/started") == "app/started\nyes\n"


def test_without_a_server_each_use_ends_with_an_error(programs):
    nowhere = f"127.0.0.1:{free_ports(1)[0]}"
    headings = ["Errors", "Configuration", "Registration", "Locks", "A leader", "Queues", "Counters"]
    for process in [programs.start("swift-client", nowhere, "page", each) for each in headings]:
        process.wait(30)
    *failures, caught = sorted(programs.lines())
    assert failures == ["failed: context deadline exceeded"] * 6
    assert re.match("it may or may not be written: .*connection refused", caught)


def test_a_view_gives_each_state_and_no_half_of_a_transaction(section, server, programs):
    section("Configuration")
    programs.expect("log level: info")
    server.etcdctl("txn", stdin="\nput config/a b\nput config/log-level debug\n\n\n")
    run(server, "del", "config/", "--prefix")
    eventually(lambda: programs.lines() == [f"log level: {each}" for each in ("info", "debug", "info")])


def test_a_registration_returns_after_its_deletion_and_ends_with_its_body(section, server, programs):
    absent, present = "web servers: []", 'web servers: ["10.0.0.21:8080"]'
    run(server, "put", "services/web/other", "no JSON")
    programs.hold.touch()
    section("Discovery")
    service = section("Registration")
    programs.expect(present)
    run(server, "del", "services/", "--prefix")
    programs.expect(present, absent, present)
    programs.hold.unlink()
    assert service.wait(30) == 0
    eventually(lambda: programs.lines()[-1] == absent, 5)


@pytest.mark.parametrize("is_taken", [False, True])
def test_a_lock_is_given_back_and_only_a_free_one_is_tried(section, server, programs, is_taken):
    if is_taken:
        run(server, "put", "locks/cleaning/1", "other")
    assert section("Locks").wait(30) == 0
    assert programs.lines() == ["reporting", "written"] + ([] if is_taken else ["cleaning"])
    eventually(lambda: values(server, "locks/") == (["other"] if is_taken else []))


def test_work_under_a_lock_is_cancelled_when_its_key_is_deleted(section, server, programs):
    programs.hold.touch()
    section("Locks")
    programs.expect("reporting")
    run(server, "del", "locks/", "--prefix")
    programs.expect("failed: rpc error: code = Aborted desc = mutex: session is expired")


def test_a_leader_begins_anew_when_it_has_lost_and_won_again(section, server, programs):
    section("A leader")
    eventually(lambda: values(server, "report") == ["all is well"])
    run(server, "del", "scheduler/", "--prefix")
    programs.expect("reporting", "reporting")


def test_a_queue_is_worked_off_in_order(section, server, programs):
    section("Queues")
    programs.expect("sending welcome", "sending invoice")
    eventually(lambda: not values(server, "mail/"))


def test_a_counter_gives_each_number_once(section, programs):
    assert [each.wait(30) for each in [section("Counters") for _ in range(8)]] == [0] * 8
    assert sorted(programs.lines()) == [f"visit number {number}" for number in range(1, 9)]


def test_the_example_registers_itself_and_works_by_its_configuration(server, programs):
    run(server, "put", "config/greeting", "welcome")
    programs.start("worker", server.endpoint, "first:1", "world")
    eventually(lambda: values(server, "greetings/") == ["welcome, world"])
    assert values(server, "services/greeter/") == ['{"Addr":"first:1"}']
    run(server, "put", "config/greeting", "goodbye")
    eventually(lambda: run(server, "put", "names/items/1", "moon") and "goodbye, moon" in values(server, "greetings/"))
