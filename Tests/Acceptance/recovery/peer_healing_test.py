"""A member that has lost its log, or its database and snapshots, gets them back from the others under its own id."""

import os
import shutil
import urllib.request

import grpc
import pytest

from framework.commands.doctor import findings
from framework.commands.tools import run
from framework.faults.advice import KEYS, cut_log, damage_log, delete_log
from framework.faults.damage import PUT, count_keys, flush, last_record_end, put_many, segments
from framework.faults.healing import EVERYTHING, database
from framework.faults.lost_state import HEALED, assert_whole, crash, delete_state, fill
from framework.members.clusters import Cluster
from framework.members.servers import OURS, QUICK, REAL, Server, eventually
from framework.migration.moving import insist, revert


def test_a_member_that_heals_refuses_clients_and_elects_nobody_however_often_it_starts():
    with Cluster(*QUICK) as cluster:
        ids, (laggard, victim, holder) = cluster.ids(), cluster.members
        laggard.stop()
        cluster.leader()
        put_many(holder, KEYS)
        crash(victim)
        holder.stop()
        cut_log(victim)
        laggard.start(wait=False)
        victim.start(wait=False).logged("replaced the log")
        victim.kill()
        assert "has lost data" in revert(victim, "3.5")[2]
        victim.start(wait=False).logged(f"an answer of member {ids[holder.name]}")
        with pytest.raises(grpc.RpcError) as refusal:
            victim.client().kv("Range", EVERYTHING, timeout=1)
        assert refusal.value.code() == grpc.StatusCode.DEADLINE_EXCEEDED
        with pytest.raises(urllib.error.HTTPError) as page:
            urllib.request.urlopen(f"{victim.client_url}/v3/maintenance/status", b"{}", 5)
        assert page.value.code == 503 and b"is healing" in page.value.read()
        assert "etcd_server_is_healing 1" in victim.get("/metrics")[1]
        assert [victim.get(page)[0] for page in ("/health", "/readyz", "/livez")] == [503, 503, 200]
        eventually(lambda: "is healing" in str(findings(victim.endpoint, "--command-timeout=1s")))
        assert "ready to serve" not in laggard.log_text().rpartition("restarting local member")[2]

        holder.start(wait=False)
        assert_whole(cluster, ids)
        eventually(lambda: "has healed from damage" in str(findings(cluster.endpoints)))
        shutil.rmtree(victim.data / "d/member/wal.broken")
        assert "etcd_disk_broken_copies 0" in victim.get("/metrics")[1]
        # Its vote counts again.
        holder.stop()
        insist(lambda: victim.client().kv("Put", PUT(key=b"later")))


def zero_from(path, offset):
    with open(path, "r+b") as file:
        os.pwrite(file.fileno(), bytes(last_record_end(path) - offset), offset)


@pytest.mark.parametrize("harm", [os.truncate, zero_from])
@pytest.mark.slow(keep=1)
def test_a_member_whose_log_has_lost_what_no_database_has_elects_nobody(harm):
    with Cluster(*QUICK, "--backend-batch-interval=60s") as cluster:
        ids, holder, (victim, laggard) = cluster.ids(), cluster.leader(), cluster.followers()
        for each in cluster.members:
            # From now on its database knows the members, and gets nothing more.
            flush(each)
        laggard.kill()
        (segment,) = segments(victim)
        end = last_record_end(segment)
        put_many(holder, KEYS)
        victim.kill()
        holder.kill()
        harm(segment, end)
        laggard.start(wait=False)
        line = victim.start(wait=False).logged("has lost data, and heals")[0]
        assert f"{segment.name} at offset {end}, but it was synced up to" in line
        victim.logged(f"an answer of member {ids[holder.name]}")
        holder.start(wait=False)
        assert_whole(cluster, ids)


@pytest.mark.parametrize("binary", [OURS, REAL], ids=["ours", "etcd"])
def test_a_sole_voter_goes_on_with_a_log_that_has_lost_its_end_and_ours_says_so(binary):
    with Server(binary, *QUICK, "--backend-batch-interval=60s") as server:
        put_many(server.start(), 3)
        end = last_record_end(segments(server)[-1])
        put_many(server, 20)
        server.kill()
        zero_from(segments(server)[-1], end)
        # etcd may have committed its database meanwhile, for another reason than the interval.
        assert count_keys(server.start()) >= 3
        if binary == OURS:
            assert count_keys(server) == 3
            assert f"at offset {end}" in server.logged("goes on with what is left")[0]
            server.kill()
            assert len(server.start().logged("goes on with what is left")) == 1


@pytest.mark.slow
def test_members_heal_from_different_damages_at_once(tmp_path):
    with Cluster(*QUICK, f"--archive-dir={tmp_path}/archive") as cluster:
        fill(cluster)
        ids, (first, second, third) = cluster.ids(), cluster.members
        tag = (first.data / "d/member/archive").read_text()
        for each in cluster.members:
            crash(each)
        delete_log(first)
        damage_log(second)
        database(third).unlink()
        # Only the others can tell it the id of the cluster.
        first.start(wait=False).logged("waits for another member to heal from")
        second.start(wait=False)
        third.start(wait=False)
        assert_whole(cluster, ids)

        # Its log now begins behind the keys, and no file has them.
        first.stop()
        delete_state(first)
        first.start()
        assert_whole(cluster, ids)
        eventually(lambda: len(first.logged(HEALED)) == 2)
        assert (first.data / "d/member/archive").read_text() == tag
        assert run("etcdutl", "snapshot", "status", tmp_path / "archive")[0] == 0


def test_one_of_two_voters_mends_a_log_whose_damaged_part_its_database_has():
    with Cluster(*QUICK, size=2) as cluster:
        fill(cluster)
        ids, (victim, other) = cluster.ids(), cluster.members
        crash(victim)
        other.kill()
        damage_log(victim)
        victim.start(wait=False).logged("replaced the log")
        other.start(wait=False)
        assert_whole(cluster, ids)


def test_two_members_that_were_stopped_in_good_order_heal_from_the_third():
    with Cluster(*QUICK) as cluster:
        fill(cluster)
        ids, (first, second, _) = cluster.ids(), cluster.members
        for each in cluster.members:
            each.stop()
        delete_log(first)
        # No database tells that this log was longer.
        cut_log(second)
        delete_state(second)
        for each in cluster.members:
            each.start(wait=False)
        assert_whole(cluster, ids)
        assert second.logged("has lost records that it had when the member stopped")


def test_running_members_heal_when_the_scrubber_finds_their_logs_damaged():
    with Cluster(*QUICK, "--scrub-interval=50ms") as cluster:
        fill(cluster)
        ids = cluster.ids()
        for member, harm in zip(cluster.members, (damage_log, cut_log, lambda each: segments(each)[0].unlink())):
            harm(member)
            assert member.logged("the member starts again to heal") and member.logged(HEALED)
        assert_whole(cluster, ids)


def test_a_member_heals_from_members_of_etcd():
    with Cluster(*QUICK, binary=REAL) as cluster:
        victim = cluster.followers()[0]
        victim.stop()
        victim.binary = OURS
        victim.start()
        fill(cluster)
        ids = cluster.ids()
        for count, harm in enumerate((cut_log, delete_state), 1):
            victim.stop()
            harm(victim)
            victim.start()
            eventually(lambda count=count: len(victim.logged(HEALED)) == count)
            assert_whole(cluster, ids)
