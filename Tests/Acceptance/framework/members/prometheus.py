"""A real Prometheus with the shipped rules, whose times are shortened."""

import contextlib
import json
import re
import subprocess
import urllib.parse
import urllib.request

from framework.members.servers import REPOSITORY, eventually, free_ports


class Prometheus:
    def __init__(self, port: int) -> None:
        self.port = port

    def ask(self, path: str, **query: str) -> dict:
        url = f"http://127.0.0.1:{self.port}/api/v1/{path}?{urllib.parse.urlencode(query)}"
        try:
            with urllib.request.urlopen(url, timeout=20) as answer:
                return json.load(answer)["data"]
        except OSError:
            return {}

    def firing(self) -> dict[str, dict]:
        """The alerts by their names."""
        return {each["labels"]["alertname"]: each for each in self.ask("alerts")["alerts"] if each["state"] == "firing"}

    def ever_fired(self) -> set[str]:
        found = self.ask("query", query='max_over_time(ALERTS{alertstate="firing"}[1h])')["result"]
        return {each["metric"]["alertname"] for each in found}


@contextlib.contextmanager
def watching(cluster, folder, seconds_a_minute, tls=None):
    """Scrapes by conf/prometheus.yml. `tls` are the files that its commented lines name, by their own names."""
    rules = (REPOSITORY / "conf/alerts.yml").read_text()
    (folder / "alerts.yml").write_text(
        re.sub(r"(for: |\[|offset )(\d+)m", lambda time: f"{time[1]}{int(time[2]) * seconds_a_minute}s", rules))
    settings = (REPOSITORY / "conf/prometheus.yml").read_text()
    settings = settings.replace("scrape_interval: 15s", "scrape_interval: 1s\n  evaluation_interval: 500ms")
    settings = re.sub(r"targets: .*", f"targets: {[each.endpoint for each in cluster.members]}", settings)
    if tls:
        settings = re.sub(r"# (?= *\w+:)", "", settings)
        settings = re.sub(r"/etc/prometheus/etcd/(\S+)", lambda name: str(tls[name[1]]), settings)
    (folder / "prometheus.yml").write_text(settings)
    prometheus = Prometheus(free_ports(1)[0])
    with subprocess.Popen([
            "prometheus", f"--config.file={folder}/prometheus.yml", f"--storage.tsdb.path={folder}/series",
            f"--web.listen-address=127.0.0.1:{prometheus.port}", "--log.level=error"]) as process:
        try:
            eventually(
                lambda: len(prometheus.ask("query", query="up == 1").get("result", [])) == len(cluster.members), 60)
            yield prometheus
        finally:
            process.kill()
