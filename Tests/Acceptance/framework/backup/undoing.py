"""A store on which `etcdctl history` and `etcdctl undo` are typed."""

import contextlib
import datetime
import json
import subprocess

import pytest

from framework.clients.rpc import Client, message
from framework.commands.terminal import TOOL, Terminal
from framework.members.servers import OURS, REAL, Server

PUT = message("PutRequest")


class Store:
    """A running server, and the keys below /app/ in it."""

    def __init__(self, server):
        self.server, self.client = server, Client(server.endpoint)
        self.tool = [TOOL, f"--endpoints={server.endpoint}", "--command-timeout=60s"]

    def put(self, key, value=b"", lease=0):
        return self.client.kv("Put", PUT(key=key, value=value, lease=lease)).header.revision

    def fill(self, count, value=b"old", step=1):
        puts = [{"request_put": {"key": b"/app/%07d" % each, "value": value}} for each in range(0, count, step)]
        for start in range(0, len(puts), 100):
            answer = self.client.kv("Txn", message("TxnRequest")(success=puts[start:start + 100]))
        return answer.header.revision

    def delete(self, key=b"/app/"):
        request = message("DeleteRangeRequest")(key=key, range_end=b"/app0" if key == b"/app/" else b"")
        return self.client.kv("DeleteRange", request, timeout=120).header.revision

    def lease(self):
        return self.client.lease("LeaseGrant", message("LeaseGrantRequest")(TTL=3600)).ID

    def revoke(self, lease):
        self.client.lease("LeaseRevoke", message("LeaseRevokeRequest")(ID=lease))

    def read(self, **options):
        return self.client.kv("Range", message("RangeRequest")(key=b"/app/", range_end=b"/app0", **options))

    def pairs(self):
        return {each.key: (each.value, each.lease) for each in self.read().kvs}

    def run(self, *words, status=0):
        """Standard output and standard error."""
        words = [each if isinstance(each, bytes) else str(each) for each in words]
        done = subprocess.run(
            [*self.tool, *words], stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=300, check=False)
        assert done.returncode == status, done.stdout + done.stderr
        return done.stdout, done.stderr

    def undo(self, *flags, status=0):
        return "".join(self.run("undo", "/app/", "--prefix", *flags, status=status))

    def asking(self, revision, *flags):
        """An undo that has made its plan, and waits for the answer."""
        terminal = Terminal(*self.tool, "undo", "/app/", "--prefix", f"--to-revision={revision}", "--limit=1", *flags)
        terminal.read(b"[y/N]", 60)
        return terminal

    def history(self, *words):
        return [json.loads(line) for line in self.run("history", "-w", "json", *words)[0].splitlines()]


@contextlib.contextmanager
def started(binary, *flags):
    with Server(binary, *flags) as server, contextlib.closing((made := Store(server.start())).client):
        yield made


@pytest.fixture(name="shared", scope="module", params=[OURS, REAL], ids=["ours", "etcd"])
def shared_store(request):
    with started(request.param) as made:
        yield made


@pytest.fixture(name="store")
def empty_store(shared):
    shared.delete()
    shared.client.compact(shared.put(b"/other"))
    return shared


def command(output, label):
    return output.partition(label + ": ")[2].splitlines()[0] + " --yes --command-timeout=60s"


def now():
    return datetime.datetime.now(datetime.UTC)
