"""Years of writes, reads and compactions leave nothing behind."""

import collections
import functools

from framework.years.ageing import AgeingCluster
from framework.years.calls import call, in_batches, put
from framework.years.rounds import assert_level
from framework.years.work import delete, names, portions, use_keys


def test_keys_that_come_and_go(tmp_path):
    with AgeingCluster(tmp_path, size=3) as cluster:
        assert_level(cluster, functools.partial(use_keys, cluster.far_client), short=50, full=500)


def test_a_queue_with_rising_names(tmp_path):
    with AgeingCluster(tmp_path) as cluster:
        waiting = collections.deque(names(1000))
        in_batches(put(cluster.client, key) for key in waiting)

        def advance(times):
            for keys in portions(times):
                puts = [{"request_put": {"key": key}} for key in keys]
                call(cluster.client, "KV", "Txn", success=puts).result()
                waiting.extend(keys)
                delete(cluster.client, [waiting.popleft() for _ in keys])

        # The index takes its pages by the MiB, so only many keys show that empty ones stay.
        assert_level(cluster, advance, short=4500, full=10_000)


def test_compactions(tmp_path):
    with AgeingCluster(tmp_path) as cluster:
        def compact(times):
            for _ in range(times):
                cluster.compact()

        assert_level(cluster, compact, short=5, full=50)
