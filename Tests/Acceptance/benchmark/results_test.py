"""The page and the chart of `tools/compare-with-etcd`."""

import sys

import pytest

from framework.members.servers import REPOSITORY

sys.path.append(str(REPOSITORY / "Benchmarks/compare"))

from report import MixedRecords, pages, saved, whole
from rows import Row, amount, ours_at_most
from run import RESULTS


@pytest.mark.parametrize(("values", "unit", "text"), [
    ([278_397, 213_647, 1_314_049], "us", "278 ms (214 to 1,314)"),
    ([1846], "us/request", "1.85 ms/request"),
    ([0.0024], "s", "2.40 ms"),
    ([2048], "MiB", "2.00 GiB"),
    ([300, 300.1], "requests/s", "300 requests/s"),
    ([0], "s", "0 s"),
])
def test_a_unit_suits_the_size(values, unit, text):
    assert amount(values, unit) == text


def test_every_loss_is_listed_with_its_numbers_and_checks_become_a_verdict():
    rows = [Row("Put", "requests/s", [97], [100], ""), Row("Put: p99", "ms", [1], [2], ""),
            Row("Put: failed", "%", [1], [0], ""), Row("Put: growth", "", [1.3], [1.3], "", ours_at_most(1.15))]
    _, behind, group = pages({"cloud": {**next(iter(saved().values())), "rows": rows}})[RESULTS.name].split("\n## ")
    assert "97.0 requests/s | 100 requests/s | 0.97" in behind and "1.00 % | 0 %" in behind and "p99" not in behind
    assert "Checks missed: 1 of 1" in group and "- Put: growth is 1.30" in group and "| growth" not in group


def test_the_page_and_the_chart_are_those_of_the_recorded_rows():
    for name, text in pages(whole(saved())).items():
        assert (REPOSITORY / "Benchmarks" / name).read_text() == text, "run tools/compare-with-etcd --render"


@pytest.mark.parametrize("key", ["commit", "benchmark", "etcd", "machine"])
def test_the_page_refuses_a_mix_and_names_the_groups_to_run(key):
    groups = saved()
    groups["tls"]["machine"].update({key: "another", "date": "2000-01-01 00:00 UTC"})
    del groups["zones"]
    with pytest.raises(MixedRecords, match="--only zones,tls$"):
        whole(groups)
