"""The tests of this folder can fail: they notice a small leak."""

from framework.years.ageing import AgeingCluster
from framework.years.rounds import lasting_growth


def test_a_leak_of_100_bytes_for_each_operation_is_noticed(tmp_path):
    with AgeingCluster(tmp_path, size=1) as cluster:
        assert (cluster.front, "heap") in lasting_growth(cluster, lambda _: None, n=2000, leak=100)
