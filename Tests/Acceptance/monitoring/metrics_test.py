"""/metrics: the families etcd exports, and that they tell what happens."""

import re

import pytest

from framework.members.metrics import FOREIGN, Metrics, grpc_name, make_every_call, until
from framework.clients.rpc import Client, message
from framework.members.servers import OURS, REAL, Server, minor_of

# Named by etcd's stock alert rules (contrib/mixin) and by older dashboards; labelled ones that need a
# second member to have a value are left out.
ALERT_RULES = """
etcd_server_has_leader etcd_server_leader_changes_seen_total etcd_server_proposals_failed_total
etcd_server_proposals_pending etcd_server_proposals_committed_total etcd_server_proposals_applied_total
etcd_disk_wal_fsync_duration_seconds_bucket etcd_disk_backend_commit_duration_seconds_bucket
etcd_mvcc_db_total_size_in_bytes etcd_mvcc_db_total_size_in_use_in_bytes etcd_server_quota_backend_bytes
grpc_server_handled_total grpc_server_started_total process_resident_memory_bytes
etcd_network_client_grpc_received_bytes_total etcd_network_client_grpc_sent_bytes_total
etcd_debugging_mvcc_db_total_size_in_bytes
""".split()


@pytest.fixture(scope="module")
def ours():
    with Server(OURS).start() as server:
        yield server


def test_names_of_the_alert_rules(ours):
    make_every_call(ours)
    metrics = until(ours, lambda m: m.so_far(grpc_name("grpc_server_started_total", "KV", "Put")) > 0)
    assert [name for name in ALERT_RULES if name not in metrics.names] == []


def test_grpc_handling_time_with_extensive_metrics():
    with Server(OURS, "--metrics", "extensive").start() as server:
        make_every_call(server)
        for service, method, kind in [("KV", "Put", "unary"), ("Watch", "Watch", "bidi_stream")]:
            code = "OK" if kind == "unary" else "Canceled"
            handled = grpc_name("grpc_server_handled_total", service, method, kind, code)
            count = grpc_name("grpc_server_handling_seconds_count", service, method, kind)
            metrics = until(server, lambda m: m.so_far(handled) > 0)
            assert metrics[count] == metrics[handled]
            assert metrics[count.replace("_count", "_sum")] > 0


def test_counters_move_as_calls_are_made():
    with Server(OURS).start() as server:
        before = Metrics(server)
        make_every_call(server)
        put = grpc_name("grpc_server_handled_total", "KV", "Put", code="OK")
        hashed = grpc_name("grpc_server_handled_total", "Maintenance", "HashKV", code="OK")
        expected = {
            "etcd_mvcc_put_total": 11, "etcd_mvcc_delete_total": 2, "etcd_mvcc_txn_total": 1,
            "etcd_debugging_lease_granted_total": 1, "etcd_debugging_lease_revoked_total": 1,
            "etcd_debugging_lease_renewed_total": 1, "etcd_debugging_lease_ttl_total_sum": 60,
            "etcd_debugging_mvcc_events_total": 11, "etcd_disk_backend_defrag_duration_seconds_count": 1,
            "etcd_mvcc_hash_duration_seconds_count": 1, "etcd_mvcc_hash_rev_duration_seconds_count": 1,
            "etcd_debugging_mvcc_db_compaction_total_duration_milliseconds_count": 1,
            'etcd_server_apply_duration_seconds_count{op="Put",success="true",version="v3"}': 10,
            put: 10, grpc_name("grpc_server_started_total", "KV", "Put"): 10,
            grpc_name("grpc_server_msg_received_total", "KV", "Txn"): 1,
            grpc_name("grpc_server_msg_sent_total", "KV", "Txn"): 1,
        }
        # A busy loop shows its counts later than the others.
        after = until(server, lambda m: m.so_far(hashed) >= 1 and all(
            m.so_far(name) - before.so_far(name) >= count for name, count in expected.items()))
        assert {name: after[name] - before.so_far(name) for name in expected} == expected
        for name in [
            "etcd_mvcc_range_total", "etcd_disk_wal_fsync_duration_seconds_count",
            "etcd_disk_wal_fsync_duration_seconds_sum", "etcd_disk_wal_write_duration_seconds_count",
            "etcd_disk_backend_commit_duration_seconds_count", "etcd_server_proposals_applied_total",
            "etcd_server_proposals_committed_total", "etcd_network_client_grpc_received_bytes_total",
            "etcd_network_client_grpc_sent_bytes_total", "etcd_debugging_mvcc_total_put_size_in_bytes",
            "etcd_debugging_mvcc_db_compaction_last", "etcd_debugging_mvcc_compact_revision",
            "etcd_debugging_mvcc_current_revision",
        ]:
            assert after[name] > before[name], name
        assert after["etcd_disk_wal_write_bytes_total"] > before["etcd_disk_wal_write_bytes_total"] + 1000
        assert after["etcd_debugging_mvcc_compact_revision"] == 5


def test_bytes_written_to_the_log_are_those_of_its_records():
    with Server(OURS).start() as server:
        client, puts, written = Client(server.endpoint), "etcd_mvcc_put_total", "etcd_disk_wal_write_bytes_total"
        before = Metrics(server)
        for number in range(20):
            client.kv("Put", message("PutRequest")(key=b"k%d" % number, value=bytes(1000)))
        after = until(server, lambda m: m[puts] - before[puts] >= 20)
        # An entry and a hard state for each: neither whole blocks nor anything twice.
        assert 20 * 1000 < after[written] - before[written] < 20 * 1200


def test_gauges_tell_the_state(ours):
    version = 'etcd_cluster_version{cluster_version='
    metrics = until(ours, lambda m: any(name.startswith(version) for name in m.values))
    for name in ["etcd_server_has_leader", "etcd_server_is_leader", "etcd_server_leader_changes_seen_total"]:
        assert metrics[name] == 1, name
    for name in ["etcd_server_is_learner", "etcd_server_proposals_failed_total", "etcd_server_slow_apply_total"]:
        assert metrics[name] == 0, name
    assert metrics["etcd_server_quota_backend_bytes"] == 2147483648
    assert metrics["etcd_mvcc_db_total_size_in_bytes"] >= metrics["etcd_mvcc_db_total_size_in_use_in_bytes"] > 0
    assert metrics.total("etcd_server_id") == 1


def test_watches_that_are_open_are_counted(ours):
    client = Client(ours.endpoint)
    stream = client.channel.stream_stream(
        "/etcdserverpb.Watch/Watch", request_serializer=lambda m: m.SerializeToString(),
        response_deserializer=message("WatchResponse").FromString)
    requests = [message("WatchRequest")(create_request=message("WatchCreateRequest")(key=b"w%d" % n)) for n in (1, 2)]
    call = stream(iter(requests), timeout=30)
    assert next(call).created and next(call).created
    streams, watchers = "etcd_debugging_mvcc_watch_stream_total", "etcd_debugging_mvcc_watcher_total"
    until(ours, lambda m: (m[streams], m[watchers]) == (1, 2))
    call.cancel()
    until(ours, lambda m: (m[streams], m[watchers]) == (0, 0))


def test_families_of_real_etcd_exist_with_the_same_type():
    with Server(OURS).start() as ours, Server(REAL).start() as real:
        for server in (ours, real):
            make_every_call(server)
        put = grpc_name("grpc_server_started_total", "KV", "Put")
        theirs, mine = Metrics(real), until(ours, lambda m: m.so_far(put) >= 10)
        wanted = {name: kind for name, kind in theirs.types.items() if not FOREIGN.match(name)}
        assert {name: mine.types.get(name) for name in wanted} == wanted
        # Zabbix's template needs series of these two.
        of_v2 = re.compile(r"^etcd_debugging_store_(?:reads|writes)_total\S*", re.MULTILINE)
        here, there = (set(of_v2.findall(each.get("/metrics")[1])) for each in (ours, real))
        assert here >= there and (there or minor_of(REAL) >= 7)
        single = ["etcd_server_has_leader", "etcd_server_is_leader", "etcd_server_quota_backend_bytes"]
        assert [mine[name] for name in single] == [theirs[name] for name in single]


def test_a_full_batch_is_flushed_before_its_time():
    with Server(OURS, "--backend-batch-limit=10", "--backend-batch-interval=60s").start() as server:
        client = Client(server.endpoint)
        for number in range(100):
            client.kv("Put", message("PutRequest")(key=b"%d" % number))
        client.close()
        until(server, lambda m: m["etcd_disk_backend_commit_duration_seconds_count"] >= 3)
