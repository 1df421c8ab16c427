"""Writes to a member that keeps an archive, and what etcdutl lists and restores of it."""

import collections
import datetime
import json
import re
import shutil

from framework.clients.rpc import Client, message
from framework.commands.tools import run
from framework.members.servers import eventually

Moment = collections.namedtuple("Moment", "revision time hash leases users")


def metric(server, name):
    return float(re.search(rf"^etcd_archive_{name} (\S+)$", server.get("/metrics")[1], re.MULTILINE)[1])


def put(client, key, value=b"v", **fields):
    return client.kv("Put", message("PutRequest")(key=key, value=value, **fields)).header.revision


def hash_of(client, revision=0):
    return client.maintenance("HashKV", message("HashKVRequest")(revision=revision)).hash


def wait_until_archived(server, revision):
    eventually(lambda: metric(server, "revision") >= revision and metric(server, "lag_seconds") == 0)


def look(server):
    client = Client(server.endpoint)
    answer = client.maintenance("HashKV", message("HashKVRequest")())
    leases = sorted(each.ID for each in client.lease("LeaseLeases", message("LeaseLeasesRequest")()).leases)
    users = client.unary("etcdserverpb.Auth", "UserList", message("AuthUserListRequest")(), "AuthUserListResponse")
    client.close()
    now = datetime.datetime.now(datetime.UTC).isoformat()
    return Moment(answer.header.revision, now, answer.hash, leases, list(users.users))


def restored(archive, folder, *flags):
    """Revision and HashKV of what a restore makes."""
    directory = folder / "restored"
    shutil.rmtree(directory, ignore_errors=True)
    status, _, errors = run("etcdutl", "snapshot", "restore", archive, "--data-dir", directory, *flags)
    assert status == 0, errors
    answer = json.loads(run("etcdutl", "hashkv", directory / "member/snap/db", "-w", "json")[1])
    return answer["hashRevision"], answer["hash"]


def spans(archive):
    found = json.loads(run("etcdutl", "snapshot", "status", archive, "-w", "json")[1])["spans"]
    return [(each["firstRevision"], each["lastRevision"]) for each in found]


def doctor(server):
    return run("etcdctl", "--endpoints", server.endpoint, "doctor")[1]
