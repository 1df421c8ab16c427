"""Every family of /metrics moves when a cluster is driven through everything."""

import pathlib
import queue
import re

import grpc
import pytest

from framework.members.clusters import Cluster
from framework.clients.load import Writers
from framework.members.metrics import FOREIGN, Metrics, grpc_name, make_every_call, until
from framework.clients.rpc import message
from framework.members.servers import eventually

SOURCES = pathlib.Path(__file__).resolve().parents[3] / "Sources/Support/Telemetry"

# Families that stand still in a cluster that is well, or for ever, and why.
REASONS = {
    "etcd_debugging_disk_backend_commit_.*_duration_seconds":
        "phases of etcd's database that this one does not have",
    "etcd_debugging_server_watch_send_loop_.*": "there is no such loop: the hub serves all watchers in turn",
    "etcd_debugging_store_.*": "etcd's version 2 store, which does not exist here",
    "etcd_server_heartbeat_send_failures_total": "the machine of the test may be quick enough",
    "etcd_server_slow_read_indexes_total": "answers to read rounds come in time",
    "etcd_disk_(.*_backlog_bytes|writes_slowed_ratio)": "the load is light: see lasting_load_test.py",
    "etcd_disk_backend_(reads_total|read_bytes_total|cold)": "the database is in memory: see cold_test.py",
    "etcd_disk_backend_compressible_ratio": "the values are small: see compression_test.py",
    "etcd_disk_wal_stalled|etcd_server_sends_clients_on": "no member is sick: see sick_member_test.py",
    "etcd_disk_broken_snapshots": "no snapshot is damaged: see own_files_test.py",
    "etcd_disk_(snapshot_failing|snapshot_missing|volume_missing_bytes)": "the volume is large: see volume_test.py",
    "etcd_server_(certificate_expiry_(days|seconds)|failed_handshakes_total)": "the members have no certificates",
    "etcd_server_(failed_logins_total|peer_port_open)": "nobody is kept out: see safe_defaults_test.py",
    "etcd_network_peer_url_unreachable": "each member has one URL: see two_networks_test.py",
    "etcd_network_peer_received_failures_total": "no member sends what cannot be read",
    "etcd_debugging_mvcc_slow_watcher_total|etcd_debugging_mvcc_pending_events_total":
        "watched only for a moment: see the test of a slow reader",
    "etcd_disk_defrag_inflight|etcd_server_snapshot_apply_in_progress_total": "true for a moment",
    "etcd_network_snapshot_((send|receive)_inflights_total|send_progress_ratio)": "true for a moment",
    "etcd_network_snapshot_(send|receive)_failures": "every snapshot arrives",
    "etcd_mvcc_db_open_read_transactions|etcd_server_proposals_pending": "back at 0 when nothing happens",
    "etcd_grpc_proxy_.*": "etcd registers what its proxy counts in every process",
    "etcd_server_audit_lines_dropped_total": "the disk takes the lines in time",
    "etcd_cluster_version_held": "the cluster is new",
    "etcd_server_member_to_replace": "all members have the same keys",
    "etcd_disk_scrub_.*": "the first reading comes later: see the tests of the scrubber",
    "etcd_server_is_healing|etcd_disk_broken_copies": "nothing is damaged: see the tests of healing",
    "etcd_server_bump_.*": "see going_back_test.py",
    "etcd_disk_damaged_records|etcd_server_has_lost_writes": "see no_spare_test.py and lost_writes_test.py",
    "etcd_server_traces_lost_total": "nothing is traced",
    "promhttp_metric_handler_requests_in_flight": "counts the readings of others",
}


def registered():
    """Names of all families, from where they are registered; what is put in there matches anything."""
    text = "".join(path.read_text() for path in SOURCES.glob("*.swift"))
    names = set(re.findall(r'"((?:etcd|grpc_server|promhttp|process|os)_\w+(?:\\\(\w+\)\w*)*)"', text))
    return {re.sub(r"\\\(\w+\)", r"\\w+", name) + (r"\w+" if name.endswith("_") else "") for name in names}


def drive(cluster):
    """Everything that a cluster goes through in its life, in a minute."""
    leader = cluster.leader()
    others = [each for each in cluster.members if each is not leader]
    make_every_call(leader)
    client = leader.client()
    for path in ["/health", "/livez", "/readyz", "/version", "/health?serializable=true"]:
        assert leader.get(path)[0] == 200
    client.lease("LeaseGrant", message("LeaseGrantRequest")(ID=9, TTL=1))
    for _ in range(50):
        revision = client.kv("Put", message("PutRequest")(key=b"again")).header.revision
    client.compact(revision, physical=True)
    assert leader.etcdctl("snapshot", "save", str(cluster.folder / "saved.db"))[0] == 0
    requests = queue.Queue()
    requests.put(message("WatchRequest")(create_request=message("WatchCreateRequest")(key=b"k")))
    watch = client.stream(
        "etcdserverpb.Watch", "Watch", iter(requests.get, None), "WatchRequest", "WatchResponse")
    assert next(watch).created
    with pytest.raises(grpc.RpcError):
        client.kv("Range", message("RangeRequest")(key=b"k", revision=1 << 40))
    identity = leader.status().header.member_id
    client.maintenance("Alarm", message("AlarmRequest")(action=1, memberID=identity, alarm=1))
    shown = [
        "etcd_debugging_mvcc_watcher_total", "etcd_debugging_server_lease_expired_total",
        "etcd_debugging_server_alarms"]
    until(leader, lambda metrics: all(name in metrics.names and metrics.total(name) for name in shown))
    yield "an alarm and a watch"
    watch.cancel()
    client.maintenance("Alarm", message("AlarmRequest")(action=2, memberID=identity, alarm=1))
    for command in ["user add root:x", "user grant-role root root", "auth enable", "--user root:x auth disable"]:
        assert leader.etcdctl(*command.split())[0] == 0, command
    broken = client.channel.stream_stream("/etcdserverpb.Watch/Watch")(iter([b"\x0a\xff"]), timeout=20)
    with pytest.raises(grpc.RpcError):
        list(broken)
    with Writers(cluster.members) as writers:
        # More than the log in memory keeps: who joins needs a snapshot.
        writers.wait_for_more(1500, seconds=60)
        learner = cluster.add("m4", learner=True)
        ids = cluster.ids()
        unstarted = next(each for name, each in ids.items() if not name)
        assert cluster.etcdctl("member", "promote", unstarted)[0] != 0
        learner.start()
        until(learner, lambda metrics: metrics["etcd_server_is_learner"])
        yield "a learner"
        eventually(lambda: cluster.etcdctl("member", "promote", unstarted)[0] == 0)
        writers.wait_for_more(50)
    yield "a voter"
    for each in cluster.members:
        if each not in (leader, others[0]):
            each.kill()
    assert leader.get("/health", timeout=20)[0] == 503
    with pytest.raises(grpc.RpcError):
        client.kv("Put", message("PutRequest")(key=b"k"))
    with pytest.raises(grpc.RpcError):
        client.kv("Range", message("RangeRequest")(key=b"k"))
    yield "no quorum"


def test_every_family_moves_or_has_a_reason():
    flags = [
        "--snapshot-count=100", "--experimental-snapshot-catchup-entries=10", "--metrics=extensive",
        "--warning-apply-duration=1ns"]
    with Cluster(*flags) as cluster:
        moved, first = set(), {}
        wanted = {
            name for name in registered()
            if not FOREIGN.match(name) and not any(re.fullmatch(reason, name) for reason in REASONS)}

        def unmoved():
            for each in cluster.running:
                for name, value in Metrics(each).values.items():
                    if value != 0 or first.setdefault((each, name), value) != value:
                        moved.add(re.sub(r"_(bucket|sum|count)$", "", name.partition("{")[0]))
            return sorted(name for name in wanted if not any(re.fullmatch(name, each) for each in moved))

        for stage in drive(cluster):
            print(stage, unmoved())
        eventually(lambda: not unmoved())


def test_requests_of_ordinary_clients_and_living_keys_are_counted():
    with Cluster(size=1) as cluster:
        member = cluster.members[0]
        client = member.client()
        for number in range(10):
            client.kv("Put", message("PutRequest")(key=b"%d" % number))
        client.kv("DeleteRange", message("DeleteRangeRequest")(key=b"0", range_end=b"4"))
        deletions = grpc_name("grpc_server_handled_total", "KV", "DeleteRange", code="OK")
        metrics = until(member, lambda each: each.so_far(deletions) and each["etcd_debugging_mvcc_keys_total"] == 6)
        requests = 'etcd_server_client_requests_total{client_api_version="unknown",type="unary"}'
        assert metrics[requests] >= 11
        put = 'etcd_server_request_duration_seconds_count{success="true",type="Put"}'
        assert metrics[put] == 10
        member.stop()
        member.start()
        assert Metrics(member)["etcd_debugging_mvcc_keys_total"] == 6
