"""`top`, `doctor` and `history` tell who fills the store, holds a lock, is connected, and has changed a key."""

import contextlib
import json
import queue
import re
import resource
import socket
import ssl
import subprocess
import time

import pytest

from framework.clients.rpc import Client, message
from framework.commands.doctor import findings
from framework.commands.tools import PROGRAMS, run
from framework.console.browsing import Gateway
from framework.members.automatic import start, unstarted
from framework.members.clusters import Cluster
from framework.members.servers import ETCDCTL, OURS, Server, eventually
from framework.security.certificates import LOCAL, SecureCluster, SecureServer, flags, in_memory, make

ROOT = "--user=root:root"


def tool(endpoint, *words, status=0):
    code, output, errors = run("etcdctl", f"--endpoints={endpoint}", *words)
    assert code == status, output + errors
    return output + errors


def top(endpoint, *words):
    return json.loads(tool(endpoint, "top", "-wjson", "--limit=0", *words))


def texts(endpoint, *words):
    return "\n".join(each["text"] for each in findings(endpoint, *words))


@contextlib.contextmanager
def running(*command):
    with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process:
        try:
            yield
        finally:
            process.kill()


@pytest.fixture(scope="module")
def cluster():
    """Anna and Bert use /locks/, and the user on call may read that."""
    with Cluster("--bcrypt-cost=4") as made:
        root = Gateway(made.members[0])
        for name, kind in ("anna", "READWRITE"), ("bert", "READWRITE"), ("oncall", "READ"):
            root.add_user(name, (kind, "/locks/", "/locks0"))
        root.put("/secret/key", "x" * 1000)
        root.enable_authentication()
        yield made


def test_the_holder_of_a_lock_is_found_from_any_member(cluster):
    first, second, third = (each.endpoint for each in cluster.members)

    def holders(subject, user=ROOT):
        return json.loads(run("etcdctl", f"--endpoints={first}", user, "top", "-wjson", "--holder", subject)[1]
                          or "{}").get("holders", [])

    with running(ETCDCTL, f"--endpoints={second}", "--user=anna:anna", "lock", "/locks/job"):
        eventually(lambda: holders("/locks/job"))
        with running(PROGRAMS / "etcdctl", f"--endpoints={third}", "--user=bert:bert", "lock", "/locks/job"):
            holder, waiter = eventually(lambda: len(found := holders("/locks/job")) == 2 and found)
            assert [(each["role"], each["user"]) for each in (holder, waiter)] == [("holds", "anna"), ("waits", "bert")]
            for subject in holder["lease"], f"/locks/job/{int(holder['lease'], 16):x}":
                assert [each["remote"] for each in holders(subject)] == [holder["remote"]]
            assert re.match(r'holds  /locks/job/\w+  lease \w+  user "anna" at 127.0.0.1:\d+, \d+ s ago\nwaits',
                            tool(first, ROOT, "top", "--holder=/locks/job"))
            seen = holders("/locks/job", "--user=oncall:oncall")
            assert seen[0]["remote"] == holder["remote"] and not re.search("anna|bert", str(seen))
    assert "has no lease" in tool(first, ROOT, "top", "--holder=/secret/key", status=1)
    assert "is no key, no lock" in tool(first, ROOT, "top", "--holder=abc", status=1)
    assert "permission denied" in tool(first, "--user=oncall:oncall", "top", "--holder=/secret/key", status=1)


def test_a_stuck_lock_tells_since_when_it_is_held_and_is_freed_as_the_page_says():
    with Server(OURS).start() as server:
        def holder():
            shown = run("etcdctl", f"--endpoints={server.endpoint}", "top", "-wjson", "--holder=/job")[1]
            return json.loads(shown or "{}")

        lock = (PROGRAMS / "etcdctl", f"--endpoints={server.endpoint}", "lock", "/job")
        began = time.monotonic()
        with running(*lock):
            eventually(holder)
            with running(*lock):
                eventually(lambda: len(holder()["holders"]) == 2)
                first = eventually(lambda: (found := holder()).get("heldSeconds", 0) >= 3 and found)
                assert first["heldSeconds"] <= time.monotonic() - began
                assert re.search(r"\nheld for at least \d+s\n", tool(server.endpoint, "top", "--holder=/job"))
                freed = time.monotonic()
                tool(server.endpoint, "lease", "revoke", first["holders"][0]["lease"])
                # The time for which it has waited does not count.
                second = eventually(lambda: (found := holder()).get("heldSeconds") and found)
                assert second["heldSeconds"] <= time.monotonic() - freed
                assert [each["lease"] for each in second["holders"]] == [first["holders"][1]["lease"]]


@pytest.mark.parametrize("cause, severity", [
    ("client_certificate", "problem"), ("member_certificate", "problem"), ("no_certificate", "warning"),
    ("scheme", "warning"), ("unfinished", None)])
def test_those_who_cannot_connect_are_counted_and_named_from_the_third_try_on(tmp_path, cause, severity):
    authority, former = make(tmp_path, "ca"), make(tmp_path, "former")
    pair, own = make(tmp_path, "client", authority), make(tmp_path, "server", authority, LOCAL)
    context = ssl.create_default_context(cafile=(former if cause == "member_certificate" else authority)[0])
    if cause != "no_certificate":
        context.load_cert_chain(*make(tmp_path, "old", former))

    def knock(count):
        with socket.create_connection(("127.0.0.1", server.client_port), 30, ("127.0.0.77", 0)) as plain:
            if cause == "unfinished":
                plain.sendall(b"\x16\x03\x01")
            else:
                with contextlib.suppress(OSError), (
                        plain if cause == "scheme" else context.wrap_socket(plain, server_hostname="::1")) as line:
                    line.sendall(b"GET /version HTTP/1.1\r\n\r\n")
                    line.recv(1)
        eventually(lambda: f'failed_handshakes_total{{cause="{cause}"}} {count}\n' in server.get("/metrics")[1])

    def told():
        return [each["severity"] for each in findings(url, *server.credentials) if "127.0.0.77" in each["text"]]

    with SecureServer(authority, own, pair=pair).start() as server:
        url = f"https://{server.endpoint}"
        knock(1)
        knock(2)
        assert told() == []
        knock(3)
        assert told() == [severity] * bool(severity)
        assert re.search(r"CANNOT CONNECT.*\n.*\n│ +127.0.0.77 │ +3 ", tool(url, *server.credentials, "top", "--once"))


def test_a_user_sees_what_its_rights_cover_and_no_other_keys_or_names(cluster):
    first = cluster.members[0].endpoint
    lease = tool(first, "--user=anna:anna", "lease", "grant", "600").split()[1]
    tool(first, "--user=anna:anna", "put", "/locks/own/key", "v")
    for words in (), ("--connections",), ("/secret/",):
        seen = tool(first, "--user=oncall:oncall", "top", "-wjson", "--depth=5", *words).replace('"/secret/"', "")
        assert not re.search("anna|bert|root|secret", seen) and "oncall" in seen
    assert "/locks/own/" in [each["prefix"] for each in top(first, "--user=oncall:oncall")["prefixes"]]
    assert top(first, "--user=oncall:oncall", "/secret/")["prefixes"][0]["bytes"] == 0
    assert "not known" in tool(first, "--user=oncall:oncall", "top", f"--holder={lease}", status=1)
    assert "anna" in tool(first, "--user=anna:anna", "top", f"--holder={lease}")


def test_history_counts_for_its_prefix_until_it_is_compacted():
    with Server(OURS).start() as server:
        store = Gateway(server)
        store.put("/innocent/key", "x" * 20_000)
        for number in range(10):
            store.put(f"/queue/{number}", "x" * 10_000)
            store.delete(f"/queue/{number}")
        _, history, innocent = top(server.endpoint)["prefixes"]
        assert (history["prefix"], history["keys"], history["bytes"]) == ("/queue/", 0, 0)
        assert 100_000 < history["historyBytes"] < 101_000 and innocent["historyBytes"] == 0
        server.etcdctl("compact", "--physical", str(store.put("last", "")))
        eventually(lambda: top(server.endpoint)["prefixes"][0]["historyBytes"] == 0)


def test_leases_without_keys_are_counted_by_client_and_named_from_a_thousand_on():
    with Server(OURS).start() as server, contextlib.closing(Client(server.endpoint)) as client:
        Gateway(server).enqueue("/lock")
        for _ in range(999):
            client.lease("LeaseGrant", message("LeaseGrantRequest")(TTL=600))
        assert top(server.endpoint)["members"][0]["leaseOwners"] == [
            {"remote": "127.0.0.1", "leases": 1000, "withoutKeys": 999}]
        assert "without keys" not in texts(server.endpoint)
        client.lease("LeaseGrant", message("LeaseGrantRequest")(TTL=600))
        assert "has 1000 leases without keys: 1000 of 127.0.0.1" in texts(server.endpoint)


class LastingCluster(SecureCluster):
    days = 90


def test_clients_that_could_not_connect_again_after_a_rotation_or_soon_cannot_are_named(tmp_path):
    with LastingCluster(tmp_path, size=1) as cluster, contextlib.ExitStack() as stack:
        member, old, new = cluster.members[0], cluster.authority, make(tmp_path, "new-authority", days=90)
        member.trust(old, new)

        def connect(name, issuer, days):
            pair = make(tmp_path, name, issuer, days=days)
            eventually(lambda: member.curl(f"{member.client_url}/health", credentials=flags(old, pair)).returncode == 0)
            client = Client(member.endpoint, credentials=in_memory(old, pair))
            requests = queue.Queue()
            stack.callback(client.close)
            stack.callback(requests.put, None)
            requests.put(message("WatchRequest")(create_request={"key": b"k"}))
            stream = client.stream("etcdserverpb.Watch", "Watch", iter(requests.get, None), "WatchRequest",
                                   "WatchResponse")
            assert next(stream).created
            stack.callback(stream.cancel)
            return pair

        connect("forgotten", old, 90)
        connect("short", new, 1)
        connect("eight-days", new, 8)
        pair = connect("renewed", new, 90)
        before = eventually(lambda: "short" in (found := texts(member.client_url, *flags(old, pair))) and found)
        assert 'expires in 24 hours: certificate "short" at 127.0.0.1:' in before
        assert not re.search("forgotten|eight-days|renewed", before)

        member.renew(new)
        member.trust(new)
        after = eventually(lambda: "refused" in (found := texts(member.client_url, *flags(new, pair))) and found)
        assert re.search(r'not connect again: its certificate of "authority" is refused .*"forgotten"', after)
        assert not re.search("eight-days|renewed", after)
        rows = {each["certificate"]: each for each in top(member.client_url, *flags(new, pair), "--connections")
                ["members"][0]["connections"]}
        assert [rows["short"][field] for field in ("issuer", "calls", "watches")] == ["new-authority", 1, 1]


def test_all_of_many_clients_of_a_former_authority_are_found_and_the_list_has_a_bound(tmp_path):
    old, new = make(tmp_path, "old", days=90), make(tmp_path, "new", days=90)
    own = make(tmp_path, "own", old, LOCAL, days=90)
    with SecureServer(old, own).start() as server, contextlib.ExitStack() as stack:
        context = ssl.create_default_context(cafile=old[0])
        context.set_alpn_protocols(["h2"])

        def connect(count):
            for _ in range(count):
                raw = socket.create_connection(("127.0.0.1", server.client_port))
                secure = stack.enter_context(context.wrap_socket(raw, server_hostname="localhost"))
                secure.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0\0")

        def listed():
            code, output, _ = run(
                "etcdctl", f"--endpoints={url}", *flags(new), "top", "--connections", "-wjson", "--limit=0")
            return json.loads(output)["members"][0] if code == 0 else {"connections": []}

        url, loops = f"https://{server.endpoint}", len(server.threads("loop-"))
        # More than the event loops check in one second.
        connect(count := 30 * loops)
        for made, used in zip(make(tmp_path, "next", new, LOCAL, days=90), own, strict=True):
            made.rename(used)
        eventually(lambda: sum("trouble" in each for each in listed()["connections"]) == count)
        assert 'former authority "old", and can connect again only if it trusts the new one' in texts(url, *flags(new))
        context.load_verify_locations(new[0])
        resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
        connect(1024 * loops)
        seen = eventually(lambda: (now := listed())["connectionCount"] > 1024 * loops + count and now)
        assert len(seen["connections"]) <= 1024 * loops
        assert sum("trouble" in each for each in seen["connections"]) == count


def test_the_log_has_all_settings_and_doctor_names_the_member_that_differs(tmp_path):
    with unstarted(Cluster("--discovery-password=hunter2")) as cluster:
        first, second, third = cluster.members
        first.flags.append("--auto-compaction-retention=1")
        second.flags.append("--auto-compaction-retention=60m")
        third.flags += ["--max-txn-ops=1000", "--quota-backend-bytes=5000000000", f"--audit-log={tmp_path}/audit"]
        start(cluster.members)
        line = json.loads(second.logged("starting an etcd server")[0])
        assert len(line) > 100 and line["auto-compaction-retention"] == "60m" and "hunter2" not in second.log_text()
        found = texts(cluster.endpoints)
        assert found.count("different settings") == 1
        for text in ("--audit-log is on at m3 and off at", "--auto-compaction-retention is off at m3 and 1h0m0s at",
                     "--max-txn-ops is 1000 at m3 and 128 at", "--quota-backend-bytes is 5000000000 at m3"):
            assert text in found


def test_history_names_who_has_written_and_not_who_came_after(tmp_path):
    with Server(OURS, "--bcrypt-cost=4", f"--audit-log={tmp_path}/audit").start() as server:
        root = Gateway(server)
        for name in "anna", "bert":
            root.add_user(name, ("READWRITE", "/app/", "/app0"))
        root.enable_authentication()
        for user, *words in (("anna", "put", "/app/k", "1"), ("bert", "del", "/app/missing"),
                             ("bert", "put", "/app/k", "2"), ("anna", "del", "/app/", "--prefix")):
            tool(server.endpoint, f"--user={user}:{user}", *words)
        eventually(lambda: "range_end" in (tmp_path / "audit").read_text().splitlines()[-1])
        seen = tool(server.endpoint, ROOT, "history", "/app/k", f"--audit-log={tmp_path}/audit")
        assert re.findall(r'Z  (\w+)  /app/k  by user "(\w+)" at 127.0.0.1:\d+\n', seen) == [
            ("created", "anna"), ("changed", "bert"), ("deleted", "anna")]


def test_the_operators_own_try_with_a_wrong_certificate_is_only_a_warning(tmp_path):
    authority, former = make(tmp_path, "ca"), make(tmp_path, "former")
    pair, own = make(tmp_path, "client", authority), make(tmp_path, "server", authority, LOCAL)
    with SecureServer(authority, own, pair=pair).start() as server:
        url = f"https://{server.endpoint}"
        for _ in range(3):
            run("etcdctl", f"--endpoints={url}", *flags(former, pair), "--command-timeout=1s", "get", "key")
        assert "warning: the cluster has locked out clients at 127.0.0.1" in tool(url, *server.credentials, "doctor")
