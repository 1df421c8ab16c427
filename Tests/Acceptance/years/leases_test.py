"""Years of leases, and of the locks and campaigns that rest on them, leave nothing behind."""

import time

from framework.members.servers import eventually
from framework.years.ageing import AgeingCluster
from framework.years.calls import FOREVER, call, grant, in_batches, put
from framework.years.rounds import assert_level
from framework.years.streams import LastingStream
from framework.years.work import portions


def grant_with_keys(client, keys, seconds):
    leases = [each.ID for each in in_batches(call(client, "Lease", "LeaseGrant", TTL=seconds) for _ in keys)]
    for each in [put(client, key, lease=lease) for key, lease in zip(keys, leases, strict=True)]:
        # On a busy machine a short lease may have expired already.
        assert not each.exception() or seconds < FOREVER
    return leases


def revoke(client, leases):
    in_batches(call(client, "Lease", "LeaseRevoke", ID=each) for each in leases)


def test_leases_that_are_renewed_and_revoked(tmp_path):
    with AgeingCluster(tmp_path) as cluster, LastingStream(cluster.far_client, "Lease", "LeaseKeepAlive") as stream:
        def use(times):
            for keys in portions(times):
                leases = grant_with_keys(stream.client, keys, FOREVER)
                assert all(each.TTL for each in stream.exchange([{"ID": lease} for lease in leases]))
                revoke(stream.client, leases)

        assert_level(cluster, use, short=100, full=500)


def test_leases_with_chosen_ids_that_are_granted_again(tmp_path):
    with AgeingCluster(tmp_path) as cluster:
        chosen = range(1, 51)

        def grant_all():
            in_batches(call(cluster.client, "Lease", "LeaseGrant", ID=each, TTL=FOREVER) for each in chosen)

        def grant_again(times):
            for _ in range(times // len(chosen)):
                revoke(cluster.client, chosen)
                grant_all()

        grant_all()
        assert_level(cluster, grant_again, short=200, full=1000)


def test_leases_that_expire(tmp_path):
    with AgeingCluster(tmp_path) as cluster:
        def count():
            return len(call(cluster.client, "Lease", "LeaseLeases").result().leases)

        def have_expired():
            # A jump is like a stall: only its first half second counts against leases, and only if every
            # event loop has had a tick since the jump before.
            cluster.let_pass(1)
            time.sleep(0.15)
            return count() == lasting

        def abandon(times):
            for keys in portions(times):
                grant_with_keys(cluster.client, keys, 2)
            eventually(have_expired)

        # The tables of leases have shards, and each keeps its peak size. By chance a few hundred leases would raise
        # the peak of some shard for a long time, so many more are live once.
        many = [each for keys in portions(4000) for each in grant_with_keys(cluster.client, keys, FOREVER)]
        revoke(cluster.client, many)
        lasting = count()
        assert_level(cluster, abandon, short=50, full=200)


def contend(cluster, acquire, release):
    """Work in which one session holds a new name, and another one waits for it and gets it."""
    first, second = (grant(cluster.client, FOREVER) for _ in range(2))

    def work(times):
        for names in portions(times):
            held = in_batches(acquire(name, first) for name in names)
            waiting = [acquire(name, second) for name in names]
            in_batches(release(each) for each in held)
            in_batches(release(each.result()) for each in waiting)

    return work


def test_locks(tmp_path):
    with AgeingCluster(tmp_path) as cluster:
        work = contend(
            cluster, lambda name, lease: call(cluster.client, "Lock", "Lock", name=name, lease=lease),
            lambda held: call(cluster.client, "Lock", "Unlock", key=held.key))
        assert_level(cluster, work, short=50, full=500)


def test_campaigns(tmp_path):
    with AgeingCluster(tmp_path) as cluster:
        work = contend(
            cluster, lambda name, lease: call(cluster.client, "Election", "Campaign", name=name, lease=lease),
            lambda won: call(cluster.client, "Election", "Resign", leader=won.leader))
        assert_level(cluster, work, short=50, full=500)
