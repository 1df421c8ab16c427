"""No flag is accepted and then forgotten: each does something, or says that it does not."""

import gzip
import json
import pathlib
import re
import subprocess
import time

import pytest

from framework.clients.rpc import Client, message
from framework.faults.damage import put_many
from framework.members.clusters import NamespaceCluster, in_own_network
from framework.members.servers import OURS, REPOSITORY, Server, eventually

TABLES = sorted((REPOSITORY / "Sources/Member/DaemonConfiguration").glob("FlagTable*.swift"))
ENTRY = re.compile(r'(?:Flag|switched)\(\s*"([^"]+)",(?:\s*\.\w+,)?\s*(?:\.\w+\()?\s*\\(\.[\w.]+(?:\[\.\w+\])?)')


def flags():
    """Name and key path of every flag that stores something."""
    return [pair for table in TABLES for pair in ENTRY.findall(table.read_text())]


def readers():
    """The lines that may look at a setting: all but those that declare it."""
    for file in (REPOSITORY / "Sources").rglob("*.swift"):
        text = file.read_text()
        if file.parent.name != "DaemonConfiguration" and "import DaemonConfiguration" not in text:
            continue
        if file.name.startswith("ServerConfiguration"):
            yield re.sub(r"^ *package var .*$", "", text, flags=re.M)
        elif not file.name.startswith("FlagTable") and file.name != "Settings.swift":
            yield text


def idle():
    """Flags of which --help says that they change nothing."""
    text = subprocess.run([OURS, "--help"], capture_output=True, text=True, check=True).stdout
    blocks = re.split(r"^  --", text, flags=re.M)[1:]
    return {re.split(r"[ \n]", block)[0] for block in blocks if "Without effect: " in block}


def test_every_flag_is_read_by_something_or_says_why_not():
    sources = "\n".join(readers())
    found = flags()
    assert len(found) > 120
    last = {name: re.split(r"[.[]", path.rstrip("]"))[-1] for name, path in found}
    unread = {name for name, word in last.items() if not re.search(rf"\b{word}\b", sources)}
    named = idle()
    assert not {name for name in unread if not {name, f"experimental-{name}"} & named}


def test_a_flag_without_effect_is_named_at_start():
    with Server(OURS, "--backend-bbolt-freelist-type=array", "--feature-gates=FastLeaseKeepAlive=true") as server:
        assert server.start().logged("ready to serve client requests")
        warnings = [json.loads(line) for line in server.logged("has no effect")]
    assert {line.get("flag", line.get("feature")) for line in warnings} == {
        "backend-bbolt-freelist-type", "FastLeaseKeepAlive"}
    assert all(line["reason"] for line in warnings)


def test_the_version_names_the_commit():
    lines = subprocess.run([OURS, "--version"], capture_output=True, text=True, check=True).stdout.split("\n")
    commit = lines[1].removeprefix("Git SHA: ")
    if (REPOSITORY / ".git").exists():
        known = subprocess.run(["git", "rev-list", "--all"], cwd=REPOSITORY, capture_output=True, text=True, check=True)
        assert re.fullmatch("[0-9a-f]{7,}", commit) and any(each.startswith(commit) for each in known.stdout.split())
    else:
        assert commit == "GitNotFound"


def test_a_slow_request_is_logged():
    with Server(OURS, "--warning-unary-request-duration=1us") as server:
        server.start().etcdctl("put", "a", "b")
        lines = [json.loads(line) for line in server.logged('"response type":"/etcdserverpb.KV/Put"')]
    assert lines[0]["msg"] == "request stats" and lines[0]["time spent"]


def test_the_log_file_is_set_aside_when_it_is_full(tmp_path):
    log = tmp_path / "etcd.log"
    log.write_text("x" * (1 << 20))
    options = json.dumps({"maxsize": 1, "maxbackups": 1, "compress": True})
    with Server(
        OURS, "--enable-log-rotation", f"--log-rotation-config-json={options}", f"--log-outputs={log}",
    ) as server:
        server.start()
        aside = eventually(lambda: list(tmp_path.glob("etcd-*.log.gz")))
        eventually(lambda: not aside[0].with_suffix("").exists())
    assert re.fullmatch(r"etcd-\d{4}-\d\d-\d\dT\d\d-\d\d-\d\d\.\d{3}\.log\.gz", aside[0].name)
    assert gzip.decompress(aside[0].read_bytes()) == b"x" * (1 << 20)
    assert json.loads(log.read_text().splitlines()[0])["msg"]


def test_memory_is_locked():
    with Server(OURS, "--memory-mlock") as server:
        server.start()
        status = pathlib.Path(f"/proc/{server.process.pid}/status").read_text()
        assert int(re.search(r"VmLck:\s+(\d+)", status)[1]) > 0


def test_memory_that_may_not_be_locked_is_refused_by_name():
    with Server(OURS, "--memory-mlock") as server:
        server.start(wait=False, prefix=["setpriv", "--bounding-set=-ipc_lock", "prlimit", "--memlock=65536"])
        assert server.process.wait(timeout=20) == 1
        assert "LimitMEMLOCK" in server.log_text()


@in_own_network
def test_members_call_each_other_from_the_address_they_advertise():
    with NamespaceCluster("--feature-gates=SetMemberLocalAddr=true") as cluster:
        assert cluster.leader().etcdctl("put", "a", "b")[0] == 0


def fields(data):
    """The fields of a protobuf message, as (number, value)."""
    at = 0

    def varint():
        nonlocal at
        value = shift = 0
        while True:
            byte = data[at]
            at += 1
            value |= (byte & 127) << shift
            shift += 7
            if byte < 128:
                return value

    while at < len(data):
        tag = varint()
        value = varint()
        if tag & 7 == 2:
            value, at = data[at:at + value], at + value
        yield tag >> 3, value


@pytest.mark.timed
def test_a_profile_names_what_the_processors_do():
    with Server(OURS, "--enable-pprof") as server:
        url = f"http://{server.start().endpoint}/debug/pprof"
        put_many(server, 500)
        taking = subprocess.Popen(["curl", "-s", f"{url}/profile?seconds=2"], stdout=subprocess.PIPE)
        time.sleep(0.5)
        assert "already in use" in server.get("/debug/pprof/profile?seconds=1")[1]
        client = Client(server.endpoint)
        while taking.poll() is None:
            # No Put: on a slow disk the processors would have little to do.
            client.kv("Range", message("RangeRequest")(key=b"k", range_end=b"l", sort_target="VALUE", keys_only=True))
        profile = list(fields(taking.communicate()[0]))
        texts = [value.decode() for number, value in profile if number == 6]
        samples = [dict(fields(value)) for number, value in profile if number == 2]
        functions = {texts[dict(fields(value))[2]] for number, value in profile if number == 5}
        assert texts[0] == "" and "nanoseconds" in texts
        assert len(samples) > 5
        assert any("EventLoop.run" in name for name in functions), functions
        locations = {dict(fields(value))[1] for number, value in profile if number == 4}
        assert {sample[1] for sample in samples} <= locations
        assert server.get("/debug/pprof/heap")[0] == 404
    with Server(OURS) as server:
        status, text, _ = server.start().get("/debug/pprof/profile")
        assert status == 404 and "--enable-pprof" in text
