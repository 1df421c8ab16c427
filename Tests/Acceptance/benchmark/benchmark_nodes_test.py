"""benchmark nodes: a Kubernetes cluster at its own pace, against our server and a real etcd."""

import datetime
import json
import subprocess

import pytest

from framework.clients.rpc import Client, message, outcome
from framework.commands.tools import PROGRAMS, run
from framework.faults.damage import count_keys
from framework.members.clusters import Cluster
from framework.members.servers import OURS, REAL, Server, eventually


@pytest.mark.parametrize("program", [OURS, REAL], ids=["ours", "etcd"])
@pytest.mark.slow(keep=1)
def test_each_resource_is_written_at_its_rate_and_the_sizes_are_reported(program, tmp_path):
    with Server(program).start() as server:
        code, text, errors = run(
            "benchmark", "nodes", "--nodes=300", "--pods=40", "--new-pods=2", "--compact-interval=2s", "--duration=5s",
            "--endpoints", server.endpoint, "--pid", str(server.process.pid), "--quiet",
            "--json", tmp_path / "report.json", "--html", tmp_path / "report.html")
        assert code == 0, errors
        report = json.loads((tmp_path / "report.json").read_text())
        counts = {each["name"]: each["count"] for each in report["operations"]}
        assert counts.pop("list of everything") >= 1
        assert counts == {"node lease": 150, "node status": 5, "pod": 80, "event": 50}
        assert [each for each in report["errors"] if "compacted" not in each["text"]] == []
        assert int(text.split("Events received by 3 apiservers: ")[1]) > 285
        assert "database file:" in text
        kinds = {"seconds", "residentBytes", "anonymousBytes", "databaseBytes", "inUseBytes"}
        assert any(set(each) == kinds for each in report["sizes"])
        page = (tmp_path / "report.html").read_text()
        assert "Memory of the largest member" in page and "Database of the largest member" in page
        assert report["serverVersion"].startswith("swift-etcd 1." if program == OURS else "etcd 3.")
        assert datetime.datetime.fromisoformat(report["date"]) < datetime.datetime.now(datetime.UTC)
        assert all(report[fact] in each for fact in ("serverVersion", "date") for each in (text, page))
        assert count_keys(server) == 0
        first = message("RangeRequest")(key=b"k", revision=2)
        assert "compacted" in str(outcome(Client(server.endpoint).kv, "Range", first))


@pytest.mark.parametrize("command", ["nodes", "put", "compaction"])
def test_the_help_of_a_command_that_compacts_says_so(command):
    assert "the whole store" in " ".join(run("benchmark", command, "--help")[1].split())


@pytest.mark.parametrize("command", [
    "nodes --nodes=100 --pods=0 --compact-interval=1s --duration=3s",
    "put --compact-interval=100ms --compact-index-delta=1 --rate=100 --total=50",
    "compaction --puts-per-compaction=5 --compact-index-delta=1 --total=20", "replay LOG"])
@pytest.mark.slow(keep=2)
def test_the_history_of_other_keys_is_compacted_only_if_that_is_allowed(command, tmp_path):
    (log := tmp_path / "log").write_text("0 /etcdserverpb.KV/Compact 0803\n")
    with Server(OURS).start() as server:
        client, first = Client(server.endpoint), message("RangeRequest")(key=b"b", revision=2)
        for value in (b"old", b"new"):
            client.kv("Put", message("PutRequest")(key=b"b", value=value))
        arguments = ["benchmark", *command.replace("LOG", str(log)).split(), "--endpoints", server.endpoint, "--quiet"]
        code, _, errors = run(*arguments)
        assert code == 1 and 'such as "b"' in errors and "--compact-other-keys" in errors
        found = client.kv("Range", first)
        assert (found.header.revision, found.kvs[0].value) == (3, b"old")
        assert run(*arguments, "--compact-other-keys")[0] == 0
        assert "compacted" in str(outcome(client.kv, "Range", first))


def test_the_keys_of_earlier_loads_are_not_those_of_others():
    with Server(OURS).start() as server:
        common = ["--endpoints", server.endpoint, "--quiet", "--total=200", "--key-space-size=200", "--clients=10"]
        assert run("benchmark", "put", "--key-size=20", *common)[0] == 0
        assert run("benchmark", "compaction", *common)[0] == 0
        assert server.etcdctl("put", "other", "")[0] == 0
        assert 'such as "other"' in run("benchmark", "compaction", *common)[2]


def test_the_load_goes_on_at_another_member_when_one_stops():
    with Cluster() as cluster:
        load = subprocess.Popen(
            [PROGRAMS / "benchmark", "nodes", "--nodes=200", "--pods=0", "--duration=5s", "--json=-", "--quiet",
             "--endpoints", cluster.endpoints], stdout=subprocess.PIPE)
        follower = cluster.followers()[0]
        eventually(lambda: follower.status().header.revision > 410)
        follower.stop()
        report = json.loads(load.communicate(timeout=60)[0])
        assert (report["errors"], report["succeeded"]) == ([], 104)


@pytest.mark.parametrize("flags", [
    "--nodes=0", "--pods=-1", "--new-pods=nan", "--new-pods=1 --pods=7", "--compact-interval=0s", "--duration=1ms"])
def test_a_number_outside_its_range_is_refused(flags):
    code, _, errors = run("benchmark", "nodes", *flags.split(), "--endpoints=127.0.0.1:0")
    assert code != 0 and flags.split("=")[0] + " " in errors.splitlines()[0]
