"""Years of watches leave nothing behind."""

import functools

from framework.years.ageing import AgeingCluster
from framework.years.rounds import assert_level
from framework.years.streams import LastingWatch
from framework.years.work import watch_in_streams


def test_streams_of_watches(tmp_path):
    with AgeingCluster(tmp_path) as cluster:
        assert_level(cluster, functools.partial(watch_in_streams, cluster.client), short=50, full=500)


def test_watchers_in_a_stream_that_stays(tmp_path):
    with AgeingCluster(tmp_path) as cluster, LastingWatch(cluster.client) as stream:
        assert_level(cluster, stream.watch, short=100, full=500)
