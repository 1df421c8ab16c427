"""The client library in a service: many workers and readers, a full store, a restore."""

import contextlib
import shutil

import pytest

from framework.clients.programs import programs
from framework.clients.rpc import Client, message
from framework.commands import tools
from framework.faults.relays import run
from framework.members.metrics import Metrics, grpc_name
from framework.members.proxies import watchers
from framework.members.servers import OURS, REAL, Server, eventually

__all__ = ["programs"]


@pytest.fixture(params=[OURS, REAL], ids=["ours", "etcd"])
def server(request):
    with Server(request.param) as started:
        yield started.start()


@pytest.fixture
def client(server):
    with contextlib.closing(Client(server.endpoint)) as opened:
        yield opened


@pytest.fixture
def use(server, programs):
    return lambda name, number=0: programs.start("swift-client", server.endpoint, "use", name, str(number))


def add(client, item):
    client.kv("Put", message("PutRequest")(key=f"jobs/items/{item}".encode(), value=item.encode()))


def test_every_call_takes_strings(use, programs):
    assert use("strings").wait(60) == 0
    assert programs.lines() == [
        "[value]", "[key]", "[key, ke]", "[key]", "[ke]", "values", "1 0", "2 1", "true", "value", "true", "value"]


def test_extreme_arguments_crash_nothing(use, programs):
    assert use("extremes").wait(60) == 0 and programs.lines() == ["true"]


def test_each_reader_of_one_sequence_sees_the_leaders(server, use, programs):
    use("observers", 8)
    for name in "abcd":
        run(server, "put", "election/1", name)
        programs.expect(*name * 8)


@pytest.mark.slow(keep=1)
@pytest.mark.parametrize("is_backlog", [True, False], ids=["backlog", "one-by-one"])
def test_ten_times_the_workers_need_at_most_twice_the_calls(server, client, use, programs, is_backlog):
    def calls(workers):
        items = [f"{workers}-{number:03}" for number in range(200)]
        programs.output.write_text("")
        process = use("workers", workers)
        eventually(lambda: watchers(server) == workers)
        before = Metrics(server).total("grpc_server_started_total")
        for item in items:
            add(client, item)
            if not is_backlog:
                programs.expect(item)
        eventually(lambda: sorted(programs.lines()) == items and not run(server, "get", "jobs/", "--prefix"), 120)
        process.kill()
        return (Metrics(server).total("grpc_server_started_total") - before) / len(items)

    few, many = calls(5), calls(50)
    print(f"calls for an item: {few} and {many}")
    assert many <= 2 * few


def test_workers_and_candidates_wait_until_there_is_space_again(server, client, use, programs):
    add(client, "item")
    member = client.maintenance("Status", message("StatusRequest")()).header.member_id
    client.maintenance("Alarm", message("AlarmRequest")(action="ACTIVATE", memberID=member, alarm="NOSPACE"))
    use("workers", 1)
    programs.start("swift-client", server.endpoint, "page", "A leader")
    grants = grpc_name("grpc_server_started_total", "Lease", "LeaseGrant")
    eventually(lambda: Metrics(server).so_far(grants) >= 3)
    run(server, "alarm", "disarm")
    eventually(lambda: sorted(programs.lines()) == ["item", "reporting"])


def test_views_workers_and_observers_follow_a_restore_to_a_lower_revision(programs, tmp_path):
    def write(value):
        for key in ("config/log-level", "election/1", f"jobs/items/{value}"):
            run(server, "put", key, value)

    def expect(value):
        eventually(lambda: sorted(programs.lines()[-3:]) == [f"log level: {value}", value, value])

    with Server(OURS) as server:
        server.start()
        write("old")
        run(server, "snapshot", "save", str(tmp_path / "backup"))
        for words in ("page Configuration", "use observers 1", "use workers 1"):
            programs.start("swift-client", server.endpoint, *words.split())
        expect("old")
        write("new")
        expect("new")
        eventually(lambda: not run(server, "get", "jobs/", "--prefix") and watchers(server) == 3)
        server.kill()
        shutil.rmtree(server.data / "d")
        assert tools.run("etcdutl", "snapshot", "restore", tmp_path / "backup", "--data-dir", server.data / "d")[0] == 0
        server.start()
        expect("old")
