"""conf/alerts.yml asks for metrics that the server has, and the page on monitoring explains every alert."""

import pathlib
import re

REPOSITORY = pathlib.Path(__file__).resolve().parents[2]
RULES = (REPOSITORY / "conf/alerts.yml").read_text()


def test_the_server_registers_every_metric_that_a_rule_names():
    modules = (REPOSITORY / "Sources" / name for name in ("Telemetry", "Server"))
    sources = "".join(path.read_text() for module in modules for path in module.rglob("*.swift"))
    names = set(re.findall(r"\b(?:etcd|process)_\w+", RULES))
    assert len(names) > 10
    assert [name for name in sorted(names) if f'"{name.removesuffix("_bucket")}"' not in sources] == []


def test_the_page_on_monitoring_has_every_alert_and_no_other():
    page = (REPOSITORY / "docs/operating/monitoring.md").read_text().partition("## Prometheus")[2].partition("\n## ")[0]
    assert re.findall(r"^\| `(\w+)` \|", page, re.M) == re.findall(r"- alert: (\w+)", RULES)
