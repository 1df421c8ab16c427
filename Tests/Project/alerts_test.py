"""conf/alerts.yml asks for metrics that the server has, and the page on monitoring explains every alert."""

import json
import pathlib
import re
import subprocess

REPOSITORY = pathlib.Path(__file__).resolve().parents[2]
RULES = (REPOSITORY / "conf/alerts.yml").read_text()


def test_the_server_registers_every_metric_that_a_rule_names():
    modules = (REPOSITORY / "Sources" / name for name in ("Support/Telemetry", "Member/Server"))
    sources = "".join(path.read_text() for module in modules for path in module.rglob("*.swift"))
    names = set(re.findall(r"\b(?:etcd|process)_\w+", RULES))
    assert len(names) > 10
    assert [name for name in sorted(names) if f'"{name.removesuffix("_bucket")}"' not in sources] == []


def test_the_page_on_monitoring_has_every_alert_and_no_other():
    page = (REPOSITORY / "docs/operating/monitoring.md").read_text().partition("## Prometheus")[2].partition("\n## ")[0]
    assert re.findall(r"^\| `(\w+)` \|", page, re.M) == re.findall(r"- alert: (\w+)", RULES)


def test_each_alert_has_a_runbook_in_the_manual():
    runbooks = re.findall(r"runbook_url:\s+file:///usr/share/doc/swift-etcd/([^#\s]+)#?(\S*)", RULES)
    assert len(runbooks) == RULES.count("- alert:")
    for page, anchor in runbooks:
        headings = re.findall(r"^#+ (.*)", (REPOSITORY / page).read_text(), re.M)
        assert anchor in ["", *(re.sub(r"[^\w -]", "", each).lower().replace(" ", "-") for each in headings)]


def durations(name, bound):
    """A histogram whose observations all lie just below the bound."""
    counts = {0.9 * bound: "0x30", bound: "0+60x30", "+Inf": "0+60x30"}
    return {f'{name}_seconds_bucket,le="{each}"': values for each, values in counts.items()}


# Series of half an hour in promtool's notation, one value a minute.
HEALTHY = {
    "up": "1x30", 'up,instance="b"': "1x30", 'up,instance="c"': "1x30", "etcd_server_has_leader": "1x30",
    "etcd_server_quota_backend_bytes": "100x30", "etcd_mvcc_db_total_size_in_use_in_bytes": "79x30",
    "process_max_fds": "100x30", "process_open_fds": "79x30", "etcd_server_certificate_expiry_days": "31x30",
    "etcd_archive_copied_timestamp_seconds": "2+60x30", "process_start_time_seconds": "1x30"}
TROUBLES = [
    ("", {}),
    ("", {"etcd_archive_copied_timestamp_seconds": "0x30"}),
    ("", durations("etcd_disk_wal_fsync_duration", 0.09)),
    ("NoMetrics", {"etcd_server_has_leader": "1 stale"}),
    ("MemberDown", {"up": "0x30"}),
    ("MemberDown NoMajority", {"up": "0x30", 'up,instance="b"': "0x30"}),
    ("NoLeader", {"etcd_server_has_leader": "0x30"}),
    ("CutOff", {"etcd_server_has_leader": "0x30", 'etcd_server_has_leader,instance="b"': "1x30",
                'etcd_server_sends_clients_on,reason="cut_off"': "1x30"}),
    ("LeaderChanges", {"etcd_server_leader_changes_seen_total": "0+1x30"}),
    # A rolling restart in which each member leads when its turn comes.
    ("", {"etcd_server_leader_changes_seen_total": "9x17 1 2 3 4 5x9", "process_start_time_seconds": "1x17 2x13",
          'process_start_time_seconds,instance="b"': "1x19 2x11"}),
    ("Restarts", {"process_start_time_seconds": "1+1x30"}),
    ("Alarm", {"etcd_debugging_server_alarms": "1x30"}),
    ("MembersDiffer", {"etcd_server_member_to_replace": "1x30"}),
    ("TwoClusters", {'etcd_server_foreign_peers,peers="a"': "1x30"}),
    ("Healing", {"etcd_server_is_healing": "1x30"}),
    ("Damage", {"etcd_disk_scrub_damages_total": "0x10 1x20"}),
    ("SnapshotsFail", {"etcd_disk_snapshot_failing": "1x30"}),
    ("Archive", {"etcd_archive_lag_seconds": "61x30"}),
    ("", {"etcd_archive_backlog_ratio": "0.5x30"}),
    ("ArchiveBacklog", {"etcd_archive_backlog_ratio": "0.6x30"}),
    ("ArchiveCopy", {"etcd_archive_copied_timestamp_seconds": "1x30"}),
    ("ArchiveCopy", {"etcd_archive_copied_timestamp_seconds": "2+60x5 302x25"}),
    ("", {"etcd_archive_copied_revision": "1+60x30", "etcd_debugging_mvcc_current_revision": "100+60x30"}),
    ("ArchiveCopy", {"etcd_archive_copied_revision": "26x30", "etcd_debugging_mvcc_current_revision": "27x30"}),
    ("Space", {"etcd_mvcc_db_total_size_in_use_in_bytes": "81x30"}),
    ("SlowLog", durations("etcd_disk_wal_fsync_duration", 0.2)),
    ("SlowDatabase", durations("etcd_disk_backend_commit_duration", 1)),
    ("SlowNetwork", durations("etcd_network_peer_round_trip_time", 0.2)),
    ("FailedProposals", {"etcd_server_proposals_failed_total": "0+1x30"}),
    ("Files", {"process_open_fds": "81x30"}),
    ("Certificate", {"etcd_server_certificate_expiry_days": "29x30"}),
]


def test_each_trouble_fires_its_alert_and_no_other_in_prometheus(tmp_path):
    tests = [{
        "interval": "1m",
        "input_series": [
            {"series": re.sub(r"^\w+", r'\g<0>{job="kube-etcd"', name) + "}", "values": values}
            for name, values in (HEALTHY | series).items()],
        "promql_expr_test": [{
            "expr": 'max by (alertname) (ALERTS{alertstate="firing"})', "eval_time": "30m",
            "exp_samples": [{"labels": f'{{alertname="Etcd{each}"}}', "value": 1} for each in alerts.split()]}],
    } for alerts, series in TROUBLES]
    (tmp_path / "test.yml").write_text(json.dumps({"rule_files": [f"{REPOSITORY}/conf/alerts.yml"], "tests": tests}))
    subprocess.run(["promtool", "test", "rules", tmp_path / "test.yml"], check=True)


def test_the_alert_for_backups_fires_when_they_stop_and_not_where_none_was_made(tmp_path):
    def backups(*hours):
        """One value for every five minutes of three days."""
        return " ".join(str(max([0, *(3600 * each for each in hours if each <= step / 12)])) for step in range(864))

    hourly, daily = backups(*range(1, 31)), backups(1, 25)
    cases = [("0x864", 60, False), (hourly, 32, False), (hourly, 33, True), (hourly, 50, True), (hourly, 70, True),
             (daily, 50, False), (daily, 52, True)]
    tests = [{
        "interval": "5m",
        "input_series": [
            {"series": f'etcd_server_last_backup_timestamp_seconds{{job="etcd",instance="{name}"}}', "values": values}
            for name, values in [("a", series), ("b", "0x864")]],
        "promql_expr_test": [{
            "expr": 'count(ALERTS{alertname="EtcdBackup",alertstate="firing"})', "eval_time": f"{hour}h",
            "exp_samples": [{"labels": "{}", "value": 1}] * fires}],
    } for series, hour, fires in cases]
    rules = {"rule_files": [f"{REPOSITORY}/conf/alerts.yml"], "evaluation_interval": "5m", "tests": tests}
    (tmp_path / "test.yml").write_text(json.dumps(rules))
    subprocess.run(["promtool", "test", "rules", tmp_path / "test.yml"], check=True)
