"""Data directories of earlier formats, and what a client sees of a store."""

import json
import pathlib
import re

FORMATS = pathlib.Path(__file__).parents[2] / "Formats"


def database(server):
    return server.data / "d/member/snap/db"


def hash_of(server, *flags):
    """Hash, compacted revision and revision, as `etcdctl endpoint hashkv` has them."""
    code, out, err = server.etcdctl(*flags, "endpoint", "hashkv", "-w", "json")
    assert code == 0, err
    answer = json.loads(out)[0]["HashKV"]
    return answer["hash"], answer["compact_revision"], answer["header"]["revision"]


def seen(server, *flags):
    """What etcdctl shows of everything a member stores."""
    def ask(*arguments):
        code, out, err = server.etcdctl(*flags, *arguments)
        assert code == 0, f"{arguments}: {err}"
        return out

    leases = sorted(ask("lease", "list").split()[3:])
    attached = [ask("lease", "timetolive", each, "--keys").split("keys(")[1] for each in leases]
    keys = [sorted(re.findall(r"\bk\w+", each)) for each in attached]
    pairs = json.loads(ask("get", "", "--from-key", "-w", "json"))
    hashed = hash_of(server, *flags)
    old = json.loads(ask("get", "k", "--prefix", f"--rev={max(30, hashed[1])}", "-w", "json"))
    return [
        hashed, pairs["kvs"], old["kvs"], leases, keys, ask("alarm", "list"),
        ask("user", "list"), ask("user", "get", "ann"), ask("role", "get", "reader"),
        int(json.loads(ask("endpoint", "status", "-w", "json"))[0]["Status"]["raftIndex"]) > 50,
    ]
