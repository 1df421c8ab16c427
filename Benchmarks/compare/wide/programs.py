"""The stories of the commands and of the client library. A row has the costs of the program alone."""

import functools
import json
import pathlib
import re
import tempfile

from framework.clients.go_clients import GO_WITH_3_5, build
from framework.members.servers import minor_of
from wide.keys import PODS, SMALL, store
from wide.leasing import grant
from wide.site import Site, nothing


def without_ids(printed: bytes) -> int:
    """Each cluster has IDs of its own."""
    return hash(re.sub(rb'(?i)"(cluster_?id|member_?id|raft_?term)" ?: ?\d+', b"", printed))


def lines(printed: bytes) -> int:
    return printed.count(b"\n")


def etcdctl(site: Site) -> None:
    store(site)
    inputs, call = site.inputs, (site.program("etcdctl"), f"--endpoints={site.server.endpoint}")
    for what, prefix in (("keys", SMALL.decode()), ("Pods", PODS.decode())):
        for form in ("simple", "json", "fields", "protobuf"):
            site.command(f"etcdctl get of {what}, {form}", *call, "get", "--prefix", prefix, "-w", form,
                         answer=nothing if form == "protobuf" else without_ids)
        site.command(f"etcdctl get of {what}, hex", *call, "get", "--prefix", prefix, "--hex")
    site.command("etcdctl get, keys only", *call, "get", "--prefix", "/", "--keys-only")
    value = inputs.text(inputs.count(100_000))
    site.command("etcdctl put", *call, "put", "large", stdin=value)
    site.command("etcdctl txn", *call, "txn", stdin=b'\nput large "%b"\n\n\n' % value)
    site.command("etcdctl endpoint status", *call, "endpoint", "status", "-w", "table", answer=lines)
    site.command("etcdctl endpoint hashkv", *call, "endpoint", "hashkv",
                 answer=lambda printed: printed.split()[1].rstrip(b","))
    site.command("etcdctl member list", *call, "member", "list", answer=lines)
    site.command("etcdctl lock", *call, "lock", "name", "true")
    grant(site, range(1, 1 + inputs.count(1_000)))
    for form in ("simple", "json", "fields"):
        site.command(f"etcdctl lease list, {form}", *call, "lease", "list", "-w", form, answer=nothing)
    site.command("etcdctl del with --prev-kv", *call, "del", "--prefix", SMALL.decode(), "--prev-kv")


def files(site: Site) -> None:
    store(site)
    etcdutl, dump_db, dump_logs = map(site.program, ("etcdutl", "etcd-dump-db", "etcd-dump-logs"))
    backup, data = site.server.data / "backup.db", site.server.data / "d"
    site.command("etcdctl snapshot save", site.program("etcdctl"), f"--endpoints={site.server.endpoint}", "snapshot",
                 "save", backup, floor="SHA-256", answer=nothing)
    site.server.stop()
    site.command("etcdutl snapshot status", etcdutl, "snapshot", "status", backup, "-w", "json",
                 answer=lambda printed: json.loads(printed)["revision"])
    site.command("etcdutl snapshot restore", etcdutl, "snapshot", "restore", backup,
                 f"--data-dir={site.server.data / 'restored'}", floor="a restore", answer=nothing)
    if minor_of(site.server.binary) >= 6:
        site.command("etcdutl hashkv", etcdutl, "hashkv", backup)
    site.command("etcdutl defrag", etcdutl, "defrag", f"--data-dir={data}", answer=nothing)
    # Debian does not package etcd's dump tools. One that was built by hand has them beside it.
    if not pathlib.Path(dump_db).exists():
        return
    site.command("etcd-dump-db iterate-bucket", dump_db, "iterate-bucket", data, "key")
    site.command("etcd-dump-db iterate-bucket --decode", dump_db, "iterate-bucket", data, "key", "--decode",
                 answer=lines)
    site.command("etcd-dump-db hash", dump_db, "hash", data, answer=nothing)
    site.command("etcd-dump-logs", dump_logs, "--raw", data, answer=nothing)


@functools.cache
def go_work() -> pathlib.Path:
    return pathlib.Path(build("GoWork", pathlib.Path(tempfile.mkdtemp()), GO_WITH_3_5))


def library(site: Site) -> None:
    store(site)
    swift = pathlib.Path(site.program("swift-client"))
    program = (swift, site.server.endpoint, "use") if swift.exists() else (go_work(), site.server.endpoint)
    for work, usual in {"puts": 200, "gets": 200, "lists": 0, "history": 6_000, "view": 0, "locks": 20,
                        "queue": 20}.items():
        site.command(f"the client library: {work}", *program, work, site.inputs.count(usual))
