"""One of three members has a slow or hung disk, or is cut from its peers, and etcd's Go client does not notice."""

import collections
import concurrent.futures
import contextlib
import json
import math
import os
import statistics
import time
import urllib.request

import pytest

from framework.clients.go_clients import build_ordinary
from framework.clients.rpc import Client, message
from framework.clients.steady import steady_client, steady_clients
from framework.commands.doctor import findings
from framework.faults.advice import cut_log
from framework.faults.damage import flush
from framework.faults.hanging_disks import HangingCluster, shim
from framework.faults.lost_state import crash, fill
from framework.faults.relays import run
from framework.host.cloud_volumes import cloud_volume, delayed
from framework.host.page_cache import database, is_at_disk, unmap_database
from framework.members.clusters import Cluster, NamespaceCluster, in_own_network
from framework.members.metrics import Metrics, until
from framework.members.servers import QUICK, eventually
from framework.security.certificates import SecureCluster, SecureNamespaceCluster

__all__ = ["shim"]

SLOW_SYNC_SECONDS = 0.6
CHEAP_PASSWORDS = "--bcrypt-cost=4"


class SecureHangingCluster(SecureCluster, HangingCluster):
    pass


@pytest.fixture(scope="module")
def program(tmp_path_factory):
    return build_ordinary(tmp_path_factory.mktemp("go"))


def member_in(role, cluster):
    return cluster.leader() if role == "leader" else cluster.followers()[0]


def enable_users(cluster):
    """Returns the flag of a client that logs in. The test's own certificate has the role root."""
    for command in (
        "user add root:secret", "user grant-role root root", "user add client:secret", "user grant-role client root",
        "user add steady:secret", "role add steady", "role grant-permission steady --prefix readwrite steady/",
        "user grant-role steady steady", "auth enable",
    ):
        run(cluster.members[0], *command.split())
    return "-user=steady:secret"


def write_mebibytes(member, count):
    """Returns the last revision."""
    request = message("PutRequest")(key=b"large", value=os.urandom(1 << 20))
    with contextlib.closing(member.client()) as client:
        return max(client.kv("Put", request).header.revision for _ in range(count))


def wait_until_it_sends_clients_on(member, *reasons):
    lines = [f'etcd_server_sends_clients_on{{reason="{each}"}} 1' for each in reasons]
    eventually(lambda: any(line in member.get("/metrics")[1] for line in lines))


def wait_until_cut_off(member):
    """The event loops follow the metric only at their next tick. Until then they forward writes to a known leader."""
    wait_until_it_sends_clients_on(member, "cut_off")
    eventually(lambda: member.status().leader == 0)


def errors(calls):
    assert calls
    return collections.Counter(f"{each.kind}: {each.error}" for each in calls if each.error)


def assert_served(*clients, since, is_watch_stalled=False):
    """No call since then fails, nor one of the next 60. Renewals go on, and no lease or watch was given up.

    A watch goes on too, unless it is at a member that applies nothing.
    """
    clients[0].wait_for_more("attempt", 60)
    until = time.time()
    for client in clients:
        calls = client.calls(since, until)
        assert not errors(calls)
        last = max(each.revision for each in calls if each.kind == "write")
        eventually(lambda client=client, last=last: is_watch_stalled or client.records["event"][-1].revision >= last)
        assert not client.records["lost lease"] + client.records["lost watch"]
        eventually(lambda client=client: any(each.ended > since for each in client.records["renewal"]))


def assert_one_history(cluster, clients):
    """Every write was applied once, every watch has seen each in its order, and no read has missed one."""
    writes = [each for client in clients for each in client.records["write"] if not each.error]
    with contextlib.closing(cluster.leader().client()) as reader:
        pairs = reader.kv("Range", message("RangeRequest")(key=b"steady/", range_end=b"steady0", keys_only=True)).kvs
    assert [each.key for each in pairs if each.version != 1] == []
    history = sorted((each.mod_revision, each.key.decode()) for each in pairs)
    assert {(each.revision, each.key) for each in writes} <= set(history)
    for client in clients:
        events = client.records["event"]
        eventually(lambda events=events: events[-1].revision >= history[-1][0], 60)
        assert [(each.revision, each.key) for each in events[:len(history)]] == history
        for read in [each for each in client.records["read"] if not each.error]:
            assert all(each.revision <= read.revision for each in writes if each.ended < read.began)


def assert_unnoticed(fault, program, cluster, sick, *flags):
    """All clients are served within the context `fault`. Returns the calls of the one that knows only that member."""
    with steady_clients(program, cluster, sick, *flags) as clients:
        with fault:
            began = time.time()
            assert_served(*clients, since=began)
            calls = clients.of_sick.calls(began, time.time())
        sick.wait_until_healthy()
        assert_one_history(cluster, clients)
    cluster.assert_equal_hashes()
    return calls


@pytest.mark.slow(keep=1)
@pytest.mark.parametrize("role", ["leader", "follower"])
def test_a_hung_disk_fails_no_call(program, shim, role):
    with HangingCluster(shim) as cluster:
        sick = member_in(role, cluster)
        assert_unnoticed(cluster.delayed(sick, math.inf), program, cluster, sick)


@pytest.mark.slow
@pytest.mark.parametrize("role", ["leader", "follower"])
def test_a_hung_disk_fails_no_call_with_tls_and_users(program, shim, role, tmp_path):
    with SecureHangingCluster(tmp_path, shim, CHEAP_PASSWORDS) as cluster:
        user, sick = enable_users(cluster), member_in(role, cluster)
        assert_unnoticed(cluster.delayed(sick, math.inf), program, cluster, sick, user, "-require-leader")


@contextlib.contextmanager
def on_cloud_volumes(size=3):
    with contextlib.ExitStack() as stack:
        cluster = Cluster(size=size)
        for each in cluster.members:
            each.data = stack.enter_context(cloud_volume(gibibytes=2)) / each.name
            each.log_path = each.data / "log"
        yield stack.enter_context(cluster)


@pytest.mark.release
@pytest.mark.parametrize("role", ["leader", "follower"])
def test_a_whole_volume_that_hangs_with_the_log_file_on_it_fails_no_call(program, role):
    with on_cloud_volumes() as cluster:
        sick = member_in(role, cluster)
        assert_unnoticed(delayed(sick.data.parent, math.inf), program, cluster, sick)


@pytest.mark.release
def test_a_page_that_is_evicted_from_a_hung_volume_fails_no_call(program):
    with on_cloud_volumes() as cluster:
        sick = cluster.followers()[0]
        value = write_old_key(sick)
        with steady_clients(program, cluster, sick) as clients, delayed(sick.data.parent, math.inf):
            # The event loops ask for their pages only from a tick after the stall is known.
            until(sick, lambda metrics: metrics["etcd_disk_wal_stalled"] and metrics["etcd_disk_backend_cold"])
            began = time.time()
            evict_old_key(sick)
            for _ in range(12):
                assert value in run(cluster.leader(), "get", "old", "--endpoints", sick.client_url)
            assert_served(clients.of_all, clients.of_sound, since=began)
            assert 'etcd_server_sends_clients_on{reason="disk"} 1' in sick.get("/metrics")[1]
            eventually(lambda: not is_at_disk(sick, "loop"))


def write_old_key(member):
    """The kernel evicts neighbouring pages together, and those at both ends of the file are being written.

    Returns the value. It does not compress, so that it has pages of its own in the middle of the file.
    """
    value = os.urandom(10_000).hex()
    write_mebibytes(member, 10)
    run(member, "put", "old", value)
    write_mebibytes(member, 10)
    flush(member)
    assert 9 << 20 < database(member).read_bytes().find(value.encode()) < 12 << 20
    return value


def evict_old_key(member):
    unmap_database(member)
    with database(member).open("rb") as file:
        os.posix_fadvise(file.fileno(), 5 << 20, 10 << 20, os.POSIX_FADV_DONTNEED)


@pytest.mark.slow
@pytest.mark.parametrize("role", ["leader", "follower"])
def test_writes_do_not_wait_for_the_slow_disk_of_their_member(program, shim, role):
    with HangingCluster(shim) as cluster:
        sick = member_in(role, cluster)
        calls = assert_unnoticed(cluster.delayed(sick, SLOW_SYNC_SECONDS), program, cluster, sick)
        waited = [each.seconds >= SLOW_SYNC_SECONDS for each in calls if each.kind == "write"]
        assert sum(waited) < len(waited) / 2


@pytest.mark.slow
def test_at_the_bound_of_its_memory_a_hung_member_sends_its_clients_on_and_recovers(program, shim):
    with HangingCluster(shim) as cluster:
        leader, sick = cluster.leader(), cluster.followers()[0]
        with steady_clients(program, cluster, sick) as clients:
            with cluster.delayed(sick, math.inf):
                revision = write_mebibytes(leader, 192)
                memory = sick.memory()[0]
                write_mebibytes(leader, 128)
                wait_until_it_sends_clients_on(sick, "disk", "behind")
                assert_served(clients.of_all, clients.of_sound, since=time.time(), is_watch_stalled=True)
                assert sick.status().header.revision < revision
                assert sick.memory()[0] - memory < 64 << 20
            sick.wait_until_healthy()
            assert_one_history(cluster, clients)
            assert not errors(clients.of_sick.calls(time.time(), time.time() + 1))
        cluster.assert_equal_hashes()


@in_own_network
@pytest.mark.slow(keep=1)
@pytest.mark.parametrize("is_secure", [False, True], ids=["plain", "tls-and-users"])
def test_a_follower_that_is_cut_off_sends_calls_and_renewals_on(program, is_secure, tmp_path):
    with SecureNamespaceCluster(tmp_path, CHEAP_PASSWORDS) if is_secure else NamespaceCluster() as cluster:
        flags = [enable_users(cluster)] if is_secure else []
        sick = cluster.followers()[0]
        with steady_clients(program, cluster, sick, *flags) as clients:
            cluster.cut_from_peers(sick)
            wait_until_cut_off(sick)
            assert_served(clients.of_all, clients.of_sound, since=time.time(), is_watch_stalled=True)
            assert sick.status().leader == 0
            assert 'etcd_server_sends_clients_on{reason="cut_off"} 1' in sick.get("/metrics")[1]
            assert run(sick, "get", "steady/sick/1", "--consistency=s")
            cluster.heal()
            assert_one_history(cluster, clients)
        cluster.assert_equal_hashes()


@in_own_network
@pytest.mark.slow
@pytest.mark.timed
def test_calls_wait_little_at_a_follower_that_has_been_cut_off_for_long(program):
    with NamespaceCluster() as cluster:
        sick = cluster.followers()[0]
        with steady_clients(program, cluster, sick) as clients:
            cluster.cut_from_peers(sick)
            cut = time.time()
            time.sleep(15)
            assert not errors(clients.of_all.calls(cut + 2, cut + 15))
            late = [each.seconds for each in clients.of_all.calls(cut + 10, cut + 15)]
            assert statistics.quantiles(late, n=10)[-1] <= 0.3


@in_own_network
@pytest.mark.slow
@pytest.mark.timed
def test_none_of_thousands_of_calls_draws_the_cut_off_follower_until_its_deadline(program):
    with NamespaceCluster() as cluster:
        sick = cluster.followers()[0]
        with steady_client(program, [cluster.leader(), *cluster.followers()], "-rate=500") as client:
            cluster.cut_from_peers(sick)
            cut = time.time()
            time.sleep(6)
            calls = client.calls(cut + 1.8, cut + 6)
            assert not errors(calls) and len(calls) > 2000


@pytest.mark.timed
def test_no_client_with_other_endpoints_notices_a_member_that_heals(program):
    with Cluster(*QUICK, size=5) as cluster, concurrent.futures.ThreadPoolExecutor() as pool:
        healer, absent = cluster.followers()[:2]
        fill(cluster)
        crash(healer)
        absent.stop()
        cut_log(healer)
        # It cannot be whole before every voter has answered.
        healer.start(wait=False).logged("the member is healing")
        eventually(lambda: "etcd_server_is_healing 1" in healer.get("/metrics")[1])
        members = [cluster.leader(among=set(cluster.running) - {healer}), healer]
        # Unlike Go's client, this one repeats no call.
        balanced = Client("ipv4:" + ",".join(each.endpoint for each in members), ("grpc.lb_policy_name", "round_robin"))
        with steady_client(program, members, "-rate=100") as client:
            began = time.time()
            for _ in range(20):
                balanced.kv("Put", message("PutRequest")(key=b"k"))
            assert_served(client, since=began)
        in_json = pool.submit(urllib.request.urlopen, f"{healer.client_url}/v3/kv/put", b'{"key": "aw=="}', 30)
        alone = pool.submit(healer.client().kv, "Put", message("PutRequest")(key=b"k"))
        assert not concurrent.futures.wait([in_json, alone], timeout=0.3).done
        absent.start(wait=False)
        assert in_json.result().status == 200 and alone.result().header.revision


@in_own_network
@pytest.mark.slow
def test_a_client_with_nowhere_else_to_go_is_served_when_the_cut_ends(program):
    with NamespaceCluster() as cluster:
        sick = cluster.followers()[0]
        with steady_clients(program, cluster, sick, "-deadline=20s") as clients:
            cluster.cut_from_peers(sick)
            wait_until_cut_off(sick)
            began = time.time()
            # A client that is refused at once uses up its hundred tries in 2.5 s.
            time.sleep(3.5)
            cluster.heal()
            assert not errors(clients.of_sick.calls(began, time.time()))
            assert not clients.of_sick.records["lost watch"]
            assert_one_history(cluster, clients)


def shown_revision(member):
    """That of a serializable read, or None. gRPC would pause after a refused connection, and miss the first moment."""
    request = json.dumps({"key": "AA==", "serializable": True}).encode()
    with contextlib.suppress(OSError), urllib.request.urlopen(f"{member.client_url}/v3/kv/range", request, 5) as page:
        return int(json.load(page)["header"]["revision"])


def get_ahead_of_the_wal(cluster, sick, mebibytes):
    """Returns a revision that the member has shown while its disk hangs."""
    cluster.hang(sick)
    revision = write_mebibytes(cluster.leader(), mebibytes)
    eventually(lambda: shown_revision(sick) == revision, 15)
    return revision


@pytest.mark.slow
def test_a_member_that_serves_with_a_hung_disk_does_not_pass_for_healthy(shim):
    with HangingCluster(shim) as cluster:
        (sick, sound), ids = cluster.followers(), cluster.ids()
        # Until then the guard refuses any removal.
        cluster.wait_until_settled()
        get_ahead_of_the_wal(cluster, sick, 1)
        for path in ("/health", "/readyz"):
            eventually(lambda path=path: sick.get(path)[0] == 503)
            assert sound.get(path)[0] == 200
        assert sick.get("/livez")[0] == 200
        assert [Metrics(each)["etcd_disk_wal_stalled"] for each in (sick, sound)] == [1, 0]
        assert sick.etcdctl("endpoint", "health", "--command-timeout=2s")[0] != 0
        run(sound, "endpoint", "health")
        found = [json.dumps(each) for each in findings(cluster.endpoints)]
        assert any(sick.name in each and "cannot lose another member" in each for each in found), found
        for asked in cluster.members:
            assert "unhealthy cluster" in asked.etcdctl("member", "remove", ids[sound.name])[2]
        run(sick, "put", "still", "served")
        cluster.release(sick)
        eventually(lambda: sick.get("/health")[0] == sick.get("/readyz")[0] == 200)
        run(sick, "endpoint", "health")


def test_after_a_crash_a_member_serves_no_older_revision_than_it_had_shown(shim):
    with HangingCluster(shim) as cluster:
        sick = cluster.followers()[0]
        shown = get_ahead_of_the_wal(cluster, sick, 12)
        sick.kill()
        cluster.release(sick)
        sick.start(wait=False)
        assert eventually(lambda: shown_revision(sick)) == shown
        cluster.assert_equal_hashes()
