"""The calls that come by the billion leave nothing behind. A release notices 4 bytes for each of them."""

import contextlib

import pytest

from framework.years.ageing import LIVE_KEYS, AgeingCluster
from framework.years.calls import BATCH, FOREVER, call, grant, in_batches
from framework.years.form import FORM
from framework.years.rounds import assert_level, lasting_growth
from framework.years.streams import LastingStream

CALLS_BY_FORM = {"short": 400, "full": 4000}
# Buffers reach new peaks, and the archive's reader remembers the snapshots that it has passed in its last 4096 reads.
KEPT_BYTES = 2
# It can be compressed.
VALUE = b"a value that repeats itself " * 5


def keys(times):
    return (LIVE_KEYS[turn % 20] for turn in range(times))


def put_of(key):
    return {"key": key, "value": VALUE, "ignore_lease": True}


def puts(cluster):
    return lambda times: in_batches(call(cluster.far_client, "KV", "Put", **put_of(key)) for key in keys(times))


def txns(cluster):
    def update(key):
        exists = {"key": key, "target": "MOD", "result": "GREATER", "mod_revision": 0}
        return call(cluster.far_client, "KV", "Txn", compare=[exists],
                    success=[{"request_range": {"key": key}}, {"request_put": put_of(key)}])

    def work(times):
        assert all(each.succeeded for each in in_batches(update(key) for key in keys(times)))

    return work


def renewals(cluster):
    stream = cluster.enter_context(LastingStream(cluster.far_client, "Lease", "LeaseKeepAlive"))
    requests = [{"ID": grant(cluster.client, FOREVER)} for _ in range(BATCH)]

    def work(times):
        for _ in range(times // BATCH):
            assert all(each.TTL for each in stream.exchange(requests))

    return work


@contextlib.contextmanager
def with_all_features(folder):
    """Members that sync, archive, audit and compress."""
    archive = folder / "archive"
    cluster = AgeingCluster(folder, "--unsafe-no-fsync=false", f"--archive-dir={archive}")
    logs = [folder / f"{each.name}-audit.log" for each in cluster.members]
    for member, log in zip(cluster.members, logs, strict=True):
        member.flags.append(f"--audit-log={log}")
    with cluster:
        yield cluster
    # Only a member that is asked records a call.
    assert any(each.stat().st_size for each in logs)
    assert any(archive.rglob("*.base"))


@pytest.mark.slow(keep=2)
@pytest.mark.parametrize("make_cluster", [AgeingCluster, with_all_features], ids=["plain", "all-features"])
@pytest.mark.parametrize("calls", [puts, txns, renewals])
def test_frequent_calls(tmp_path, calls, make_cluster):
    with make_cluster(tmp_path) as cluster:
        assert_level(cluster, calls(cluster), KEPT_BYTES, **CALLS_BY_FORM)


@pytest.mark.slow(keep=1)
@pytest.mark.parametrize("calls", [puts, txns, renewals])
def test_a_small_leak_is_noticed_in_as_many_calls(tmp_path, calls):
    with AgeingCluster(tmp_path) as cluster:
        grown = lasting_growth(cluster, calls(cluster), CALLS_BY_FORM[FORM.name], FORM.noticed_bytes, KEPT_BYTES)
        assert (cluster.front, "heap") in grown
