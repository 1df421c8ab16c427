"""The buffers of a member follow the limit of its cgroup: under load, while it catches up, and with locked pages."""

import contextlib
import os
import pathlib
import re

import pytest

from framework.clients.rpc import Client, message
from framework.commands.tools import run
from framework.faults.hanging_disks import HangingCluster, shim
from framework.host.control_groups import memory_cap
from framework.host.page_cache import database
from framework.members.clusters import Cluster
from framework.members.memory import anonymous_peaks
from framework.members.servers import OURS, Server, eventually

__all__ = ["shim"]

MIB = 1 << 20


def load(endpoints, total, size, *more, keys=None, clients=100, content="kubernetes"):
    code, out, err = run(
        "benchmark", "--endpoints", endpoints, "put", f"--total={total}", f"--val-size={size}", "--sequential-keys",
        f"--key-space-size={keys or total}", f"--clients={clients}", "--conns=6", f"--val-content={content}", *more,
        timeout=600)
    assert code == 0 and "Error distribution" not in out, out + err


def fill(server, megabytes):
    """The values do not compress, so they take as much room in the database and in the WAL."""
    load(server.endpoint, megabytes * 10, 100_000, clients=10, content="encrypted")


@contextlib.contextmanager
def capped(cluster, mebibytes, members):
    """Starts the cluster with a cgroup for each of these members, and with the first member as its leader."""
    with contextlib.ExitStack() as stack:
        for each in members:
            each.prefix = stack.enter_context(memory_cap(mebibytes))
        stack.enter_context(cluster)
        eventually(lambda: cluster.leader().etcdctl("move-leader", cluster.ids()["m1"])[0] == 0)
        yield stack.enter_context(anonymous_peaks(*members))


def catch_up(member):
    member.start(wait=False).wait_until_healthy(300)
    member.cluster.assert_equal_hashes()


def locked_bytes(server):
    maps = pathlib.Path(f"/proc/{server.process.pid}/smaps").read_text()
    return 1024 * sum(map(int, re.findall(r"/snap/db\n.*?Locked:\s+(\d+)", maps, re.DOTALL)))


def test_a_follower_catches_up_in_half_of_its_limit_from_a_leader_that_has_none():
    cluster = Cluster()
    leader, _, follower = cluster.members
    with capped(cluster, 192, [follower]) as peaks:
        follower.stop()
        load(leader.endpoint, 30_000, 5000)
        catch_up(follower)
    assert peaks[follower.name] < 96


@pytest.mark.parametrize(("pods", "limit"), [(10_000, 128), pytest.param(50_000, 500, marks=pytest.mark.release)])
def test_a_follower_catches_up_over_the_compaction_of_leases_that_lie_between_pods(pods, limit):
    cluster = Cluster()
    leader, _, follower = cluster.members
    with capped(cluster, limit, [follower]) as peaks:
        follower.stop()
        client = leader.client()
        for first in range(0, pods, 50):
            puts = [{"request_put": {"key": key, "value": os.urandom(size)}} for each in range(50)
                    for key, size in ((b"pod/%d" % (first + each), 10_000), (b"lease/%d" % each, 485))]
            revision = client.kv("Txn", message("TxnRequest")(success=puts)).header.revision
        assert leader.etcdctl("compact", str(revision))[0] == 0
        load(leader.endpoint, pods // 2, 10_000)
        catch_up(follower)
    assert peaks[follower.name] < limit * 2 // 3


# Like etcd, a member refuses writes if other programs keep it from applying those that the others commit.
@pytest.mark.timed
@pytest.mark.release
@pytest.mark.parametrize(("total", "size", "keys", "clients"), [
    (500_000, 8, 100_000, 1000), (300_000, 485, 100_000, 1000), (30_000, 10_000, 5000, 500), (300, 10**6, 50, 50)])
def test_three_members_with_100000_keys_serve_a_full_load_and_catch_up_in_128_mib(total, size, keys, clients):
    cluster = Cluster()
    leader, _, follower = cluster.members
    with capped(cluster, 128, cluster.members) as peaks:
        load(leader.endpoint, 100_000, 256, clients=500)
        compacting = ["--compact-interval=1s", "--compact-index-delta=10"]
        load(cluster.endpoints, total, size, *compacting, keys=keys, clients=clients)
        follower.kill()
        load(leader.endpoint, total, size, *compacting, keys=keys, clients=clients)
        catch_up(follower)
        assert cluster.running == cluster.members
    assert max(peaks.values()) < 110


@pytest.mark.slow
def test_what_a_member_applies_ahead_of_its_hung_disk_stays_within_its_limit(shim):
    cluster = HangingCluster(shim)
    leader, _, follower = cluster.members
    with capped(cluster, 128, [follower]) as peaks:
        cluster.hang(follower)
        load(leader.endpoint, 2000, 50_000)
        cluster.release(follower)
        follower.wait_until_healthy()
        cluster.assert_equal_hashes()
    assert peaks[follower.name] < 96


def test_a_database_is_rebuilt_from_a_wal_that_is_larger_than_the_limit():
    with memory_cap(128) as prefix, Server(OURS) as server:
        fill(server.start(prefix=prefix), 170)
        server.stop()
        database(server).unlink()
        assert Client(server.start(prefix=prefix).endpoint).maintenance(
            "Status", message("StatusRequest")()).header.revision == 1701


def test_a_rebuild_that_was_killed_goes_on_within_the_limit():
    with memory_cap(128) as prefix, Server(OURS) as server:
        load(server.start().endpoint, 100, 100_000)
        server.stop()
        unfinished = database(server).read_bytes()
        fill(server.start(), 170)
        server.stop()
        database(server).write_bytes(unfinished)
        assert Client(server.start(prefix=prefix).endpoint).maintenance(
            "Status", message("StatusRequest")()).header.revision == 1801


def test_with_locked_memory_what_a_burst_has_taken_is_given_back():
    with Server(OURS, "--memory-mlock") as server:
        load(server.start().endpoint, 1000, 100_000)
        # These take the place of the large entries that are kept for followers.
        load(server.endpoint, 7000, 8)
        eventually(lambda: server.memory()[0] < 40 * MIB)


@pytest.mark.parametrize(("megabytes", "limit"), [(150, 128), pytest.param(400, 300, marks=pytest.mark.slow)])
def test_of_a_database_beyond_the_limit_only_a_part_is_locked(megabytes, limit):
    with memory_cap(limit) as prefix, Server(OURS, "--memory-mlock") as server:
        fill(server.start(prefix=prefix), megabytes)
        eventually(lambda: database(server).stat().st_size > limit * MIB)
        server.kill()
        client = Client(server.start(prefix=prefix).endpoint)
        assert client.maintenance("HashKV", message("HashKVRequest")(), timeout=60).header.revision > megabytes * 10
        eventually(lambda: locked_bytes(server) > limit * MIB // 8)
        before = locked_bytes(server)
        assert before < limit * MIB * 3 // 4
        # The index grows by a sixth of the limit.
        load(server.endpoint, limit * 40, 8, "--key-size=4000")
        eventually(lambda: locked_bytes(server) < before)
