"""`etcd grpc-proxy start`: answers as a member, in front of one, and asks it less.

What clients see is compared with the same commands through the proxy of a real etcd.
"""

import json
import queue
import re
import signal
import subprocess
import threading
import time

import grpc
import pytest

from framework.security.certificates import LOCAL, SecureServer, flags, make
from framework.members.clusters import Cluster
from framework.members.metrics import until
from framework.members.proxies import Proxy, Watch, creation, watchers
from framework.clients.rpc import Client, message, outcome
from framework.members.servers import OURS, REAL, Server, eventually, free_ports

SESSION = [
    "put a 1", "put a 2 --prev-kv", "put b 3", "get a", "get a -w fields", "get a --consistency=s", "get a --prefix",
    "get a b --keys-only", "get --from-key a", "get nothing", "get a --rev=1", "get a --rev=99", "del a --prev-kv",
    "del --prefix x", "put c 1 --lease=1234", "lease grant 100", "lease revoke 1234", "lease timetolive 1234",
    "lease keep-alive --once 1234", "compaction 3", "compaction 3", "get a --rev=2", "endpoint health", "alarm list",
    "user add u --no-password", "user list", "role add r", "role get r", "role get x", "defrag", "member remove 1234",
    "lock l echo held", "put --ignore-value nothing", "get a --consistency=s",
]
TRANSACTION = 'value("b") = "3"\n\nput b 4\nget b\ndel c\n\nget b\n\n'


def plain(text, proxy):
    text = text.replace(proxy.address, "PROXY")
    text = re.sub(r"\b([0-9a-f]{12,16}|\d{12,20})\b", "ID", text)
    text = re.sub(r'("RaftTerm" : )\d+', r"\1N", text)
    return re.sub(r"\d+(\.\d+)?[mµ]?s\b", "T", text)


@pytest.mark.parametrize("space", ["", "ns/"])
@pytest.mark.slow(keep=1)
def test_clients_are_answered_as_by_the_proxy_of_etcd(space):
    with Server(REAL) as first, Server(REAL) as second:
        pair = first.start(), second.start()
        more = [f"--namespace={space}"] if space else []
        with Proxy(pair[0].endpoint, *more) as ours, Proxy(pair[1].endpoint, *more, binary=REAL) as theirs:
            for line in SESSION:
                mine, other = (
                    [plain(str(part), each) for part in each.etcdctl(*line.split())] for each in (ours, theirs))
                assert mine == other, line
            assert ours.etcdctl("txn", stdin=TRANSACTION) == theirs.etcdctl("txn", stdin=TRANSACTION)
            for path in ("/health", "/proxy/health"):
                assert ours.page(path) == (200, '{"health":"true","reason":""}')
            assert ours.page("/nothing")[0] == theirs.page("/nothing")[0] == 404
            assert "etcd_server_has_leader 1" in ours.page("/metrics")[1]
        keys = [each.etcdctl("get", "", "--prefix", "--keys-only")[1] for each in pair]
        assert keys[0] == keys[1] and (space + "b") in keys[0].split()


@pytest.mark.parametrize("binary", [OURS, REAL])
def test_watchers_of_the_same_keys_share_one_watch(binary):
    with Server(binary) as server, Proxy(server.start().endpoint) as proxy:
        watches = [Watch(proxy.address, creation(b"k"), creation(b"k")) for _ in range(10)]
        eventually(lambda: watchers(server) == 1)  # The member counts its watchers now and then.
        assert proxy.metric("etcd_grpc_proxy_watchers_coalescing_total") == 19
        expected = []
        for number in range(20):
            server.etcdctl("put", "k", str(number))
            expected.append(str(number).encode())
        for watch in watches:
            events = watch.events(40)
            for each in (0, 1):
                assert [value for id, _, value, _ in events if id == each] == expected
        # Who wants old events gets them all, and shares the watch afterwards.
        late = Watch(proxy.address, creation(b"k", start_revision=1))
        assert [value for _, _, value, _ in late.events(20)] == expected
        server.etcdctl("put", "k", "end")
        for watch in [*watches, late]:
            assert watch.events(1 if watch is late else 2)[0][2] == b"end"
        eventually(lambda: proxy.metric("etcd_grpc_proxy_watchers_coalescing_total") == 20 and watchers(server) == 1)
        for watch in [*watches, late]:
            watch.close()
        eventually(lambda: watchers(server) == 0)
        assert proxy.metric("etcd_grpc_proxy_watchers_coalescing_total") == 0


def test_a_watch_from_a_compacted_revision_ends_as_at_a_member():
    with Server(OURS) as server, Proxy(server.start().endpoint) as proxy:
        for number in range(5):
            server.etcdctl("put", "k", str(number))
        server.etcdctl("compaction", "5")
        answers = []
        for address in (server.endpoint, proxy.address):
            watch = Watch(address, creation(b"k", start_revision=2))
            answer = next(watch.call)
            answers.append((answer.watch_id, answer.canceled, answer.compact_revision, answer.cancel_reason))
            watch.close()
        assert answers[0] == answers[1] and answers[0][2] == 5


@pytest.mark.parametrize("binary", [OURS, REAL])
def test_the_cancel_of_a_compacted_watch_is_answered_once(binary):
    with Server(binary) as server, Proxy(server.start().endpoint) as proxy:
        client = Client(server.endpoint)
        for _ in range(3):
            client.kv("Put", message("PutRequest")(key=b"k"))
        client.compact(4)
        for address in (server.endpoint, proxy.address):
            requests = queue.SimpleQueue()
            call = Client(address).stream(
                "etcdserverpb.Watch", "Watch", iter(requests.get, None), "WatchRequest", "WatchResponse", timeout=20)
            requests.put(message("WatchRequest")(create_request=creation(b"k", start_revision=2, watch_id=7)))
            assert next(call).created and next(call).compact_revision == 4
            for _ in range(2):
                requests.put(message("WatchRequest")(cancel_request={"watch_id": 7}))
            requests.put(message("WatchRequest")(create_request=creation(b"k", watch_id=7)))
            answers = [(each.watch_id, each.canceled, each.created) for each in (next(call), next(call))]
            assert answers == [(7, True, False), (7, False, True)]
            requests.put(None)
            call.cancel()


def test_a_slow_reader_misses_nothing_and_holds_up_nobody():
    with Server(OURS) as server, Proxy(server.start().endpoint) as proxy:
        slow, quick = (Watch(proxy.address, creation(b"k")) for _ in range(2))
        client = Client(server.endpoint)
        value = b"x" * 500_000
        for _ in range(60):
            client.kv("Put", message("PutRequest")(key=b"k", value=value))
        assert len(quick.events(60)) == 60
        revisions = [revision for _, _, _, revision in slow.events(60)]
        assert revisions == list(range(2, 62))


def test_watches_and_writes_go_on_when_a_member_dies():
    with Cluster() as cluster, Proxy(cluster.endpoints) as proxy:
        watch = Watch(proxy.address, creation(b"k"))
        client = Client(proxy.address)
        for number in range(3):
            client.kv("Put", message("PutRequest")(key=b"k", value=b"%d" % number))
        used = re.search(r'etcd_server_id\{server_id="(\w+)"\}', proxy.page("/metrics")[1]).group(1)
        cluster.leader()
        names = {id: name for name, id in cluster.ids().items()}
        next(each for each in cluster.members if each.name == names[used]).kill()
        eventually(lambda: outcome(client.kv, "Put", message("PutRequest")(key=b"k", value=b"3"))[0] == "ok")
        assert [value for _, _, value, _ in watch.events(4)] == [b"0", b"1", b"2", b"3"]


def renewals(client, *leases):
    requests = [message("LeaseKeepAliveRequest")(ID=each) for each in leases]
    answers = client.stream(
        "etcdserverpb.Lease", "LeaseKeepAlive", iter(requests), "LeaseKeepAliveRequest", "LeaseKeepAliveResponse")
    return [(each.ID, each.TTL) for each in answers]


def count(page, name):
    return int(float(re.search(rf"^{re.escape(name)} (\S+)$", page, re.M).group(1)))


@pytest.mark.timed
def test_a_proxy_that_stops_says_so_to_its_streams():
    with Server(OURS) as server, Proxy(server.start().endpoint) as proxy:
        watch = Watch(proxy.address, creation(b"k"))
        begun = time.monotonic()
        proxy.process.send_signal(signal.SIGTERM)
        with pytest.raises(grpc.RpcError) as ended:
            next(watch.call)
        assert (ended.value.code().name, ended.value.details()) == ("UNAVAILABLE", "etcdserver: server stopped")
        assert proxy.process.wait(timeout=10) == -signal.SIGTERM
        assert time.monotonic() - begun < 4


@pytest.mark.timed
def test_renewals_of_a_lease_are_shared_and_keep_it_alive():
    with Server(OURS) as server, Proxy(server.start().endpoint) as proxy:
        client = Client(proxy.address)
        lease = int(proxy.etcdctl("lease", "grant", "2")[1].split()[1], 16)
        deadline, renewed = time.monotonic() + 4, 0
        while time.monotonic() < deadline:
            assert renewals(client, lease) == [(lease, 2)]
            renewed += 1
            time.sleep(0.2)
        assert renewals(client, 99) == [(99, 0)]
        # All that come while one is under way have its answer.
        lease = int(proxy.etcdctl("lease", "grant", "600")[1].split()[1], 16)
        assert renewals(client, lease) == [(lease, 600)]
        counter = "etcd_debugging_lease_renewed_total"
        before = until(server, lambda metrics: metrics[counter] > renewed)[counter]
        received = ('grpc_server_msg_received_total{grpc_method="LeaseKeepAlive",'
                    'grpc_service="etcdserverpb.Lease",grpc_type="bidi_stream"}')
        asked = count(proxy.page("/proxy/metrics")[1], received)
        server.process.send_signal(signal.SIGSTOP)
        answers = []
        threads = [threading.Thread(target=lambda: answers.append(renewals(client, lease, lease))) for _ in range(20)]
        for each in threads:
            each.start()
        eventually(lambda: count(proxy.page("/proxy/metrics")[1], received) >= asked + 40)
        server.process.send_signal(signal.SIGCONT)
        for each in threads:
            each.join()
        assert answers == [[(lease, 600)] * 2] * 20
        assert until(server, lambda metrics: metrics[counter] > before)[counter] == before + 1


def test_a_remembered_answer_is_never_older_than_what_the_proxy_has_said():
    with Server(OURS) as server, Proxy(server.start().endpoint) as proxy:
        client = Client(proxy.address)
        read = message("RangeRequest")(key=b"k", serializable=True)
        for number in range(50):
            client.kv("Put", message("PutRequest")(key=b"k", value=b"%d" % number))
            for _ in range(3):
                assert client.kv("Range", read).kvs[0].value == b"%d" % number
        assert proxy.metric("etcd_grpc_proxy_cache_hits_total") > 50
        # Past the proxy: seen after a second.
        server.etcdctl("put", "k", "new")
        time.sleep(1.1)
        assert client.kv("Range", read).kvs[0].value == b"new"


def test_users_see_what_is_theirs():
    with Server(OURS) as server, Proxy(server.start().endpoint) as proxy:
        for line in ("user add root:pw", "user add u:pw", "role add r", "role grant-permission r read mine",
                     "user grant-role u r", "put mine 1", "put secret 2", "auth enable"):
            assert server.etcdctl(*line.split())[0] == 0, line
        for _ in range(2):
            assert proxy.etcdctl("get", "secret", "--user=root:pw", "--consistency=s")[1] == "secret\n2\n"
            refused = proxy.etcdctl("get", "secret", "--user=u:pw", "--consistency=s")
            assert refused[0] == 1 and "permission denied" in refused[2]
            assert proxy.etcdctl("get", "mine", "--user=u:pw")[1] == "mine\n1\n"
        watch = proxy.etcdctl("watch", "secret", "--user=u:pw")
        assert watch[0] != 0 and "permission denied" in watch[2]


def members_of(proxy):
    return json.loads(proxy.etcdctl("member", "list", "-w", "json")[1]).get("members", [])


def test_proxies_find_each_other_under_a_prefix():
    with Server(OURS) as server:
        more = ["--resolver-prefix=proxies", "--resolver-ttl=3"]
        with Proxy(server.start().endpoint, *more) as first, \
                Proxy(server.endpoint, *more, binary=REAL) as second, Proxy(server.endpoint) as alone:
            listed = eventually(lambda: len(found := members_of(first)) == 2 and found)
            assert {each["clientURLs"][0] for each in listed} == {first.address, second.address}
            assert len({each["name"] for each in listed}) == 1
            assert [each["clientURLs"] for each in members_of(alone)] == [[alone.address]]
            # An entry that nobody renews would expire before a later lease with the same TTL.
            later = server.etcdctl("lease", "grant", "3")[1].split()[1]
            eventually(lambda: "found" in (leases := server.etcdctl("lease", "list")[1]) and later not in leases)
            assert first.address in server.etcdctl("get", "proxies/", "--prefix", "--keys-only")[1]
            first.process.send_signal(signal.SIGTERM)
            assert first.process.wait(timeout=10) == -signal.SIGTERM
            assert first.address not in server.etcdctl("get", "proxies/", "--prefix", "--keys-only")[1]


def test_both_sides_speak_tls(tmp_path):
    authority = make(tmp_path, "authority")
    own = make(tmp_path, "server", authority, LOCAL)
    client = make(tmp_path, "client", authority)
    nameless = make(tmp_path, "nameless", authority, subject="/O=proxy")
    with SecureServer(authority, own, pair=client) as server:
        server.start()
        upstream = [f"--cacert={authority[0]}", f"--cert={nameless[0]}", f"--key={nameless[1]}"]
        listening = [f"--cert-file={own[0]}", f"--key-file={own[1]}", f"--trusted-ca-file={authority[0]}"]
        with Proxy(f"https://{server.endpoint}", *upstream, *listening, credentials=flags(authority, client)) as proxy:
            assert proxy.etcdctl("put", "a", "1")[1] == "OK\n"
            assert proxy.etcdctl("get", "a")[1] == "a\n1\n"
            assert "etcd_server_has_leader 1" in proxy.page("/metrics")[1]
            proxy.credentials = flags(authority)
            assert proxy.etcdctl("get", "a", "--command-timeout=1s", "--dial-timeout=1s")[0] != 0
        named = [f"--cacert={authority[0]}", f"--cert={client[0]}", f"--key={client[1]}"]
        done = subprocess.run(
            [OURS, "grpc-proxy", "start", f"--endpoints=https://{server.endpoint}", *named,
             f"--listen-addr=127.0.0.1:{free_ports(1)[0]}"], capture_output=True, text=True, timeout=10)
        assert done.returncode == 1 and "--cert: " in done.stderr and "common name client" in done.stderr


@pytest.mark.parametrize("words, complaint", [
    (["start", "--listen-addr=x"], "--listen-addr must be host:port, not x"),
    (["start", "--endpoints=x"], "--endpoints: endpoint x: missing port"),
    (["start", "--endpoints=127.0.0.1:1", "--metrics-addr=x:1"], "--metrics-addr must be http://"),
    (["start", "--cert-file=/no", "--key-file=/no"], "--cert-file: open /no: no such file"),
    (["stop"], 'unknown command "stop"'),
])
def test_what_cannot_be_done_is_named(words, complaint):
    given = [word for word in words if "listen-addr" in word]
    if words[0] == "start" and not given:
        words = [*words, f"--listen-addr=127.0.0.1:{free_ports(1)[0]}"]
    done = subprocess.run([OURS, "grpc-proxy", *words], capture_output=True, text=True, timeout=10)
    assert done.returncode == 1 and complaint in done.stderr, done.stderr
