"""Reads /metrics, and makes the calls that move them."""

import re
import time

from framework.clients.rpc import Client, message

# Of etcd 3.4 and of nothing that lives here: its Go runtime, and what its v2 store was asked.
FOREIGN = re.compile(r"^(go_|etcd_debugging_store_(reads|writes)_failed_)")


class Metrics:
    """One reading of the page."""

    def __init__(self, server):
        status, self.text, headers = server.get("/metrics")
        assert status == 200
        assert headers["Content-Type"].startswith("text/plain; version=0.0.4")
        self.types = dict(re.findall(r"^# TYPE (\S+) (\S+)$", self.text, re.MULTILINE))
        self.values = {}
        for line in self.text.splitlines():
            if line and not line.startswith("#"):
                name, _, value = line.rpartition(" ")
                self.values[name] = float(value)
        self.names = {name.partition("{")[0] for name in self.values}

    def __getitem__(self, name):
        assert name in self.values, f"/metrics has no {name}"
        return self.values[name]

    def so_far(self, name):
        """For a series that appears with the first event that has its labels, and is 0 until then."""
        self.require(name.partition("{")[0])
        return self.values.get(name, 0)

    def require(self, family):
        declared = {family, re.sub("_(bucket|count|sum)$", "", family)} & self.types.keys()
        assert declared or family in self.names, f"/metrics has no {family}"

    def total(self, family):
        self.require(family)
        return sum(value for name, value in self.values.items() if name.partition("{")[0] == family)


def grpc_name(family, service, method, kind="unary", code=None):
    labels = f'grpc_code="{code}",' if code else ""
    return f'{family}{{{labels}grpc_method="{method}",grpc_service="etcdserverpb.{service}",grpc_type="{kind}"}}'


def until(server, condition, seconds=30):
    """The first reading that satisfies the condition. A reading has older counts of a loop that is busy."""
    deadline = time.monotonic() + seconds
    while True:
        metrics = Metrics(server)
        if condition(metrics):
            return metrics
        assert time.monotonic() < deadline, metrics.text
        time.sleep(0.1)


def make_every_call(server):
    """A lease with a key, puts, a Txn, deletes, a watch, a compaction, a defragmentation and hashes."""
    client = Client(server.endpoint)
    client.unary("etcdserverpb.Lease", "LeaseGrant", message("LeaseGrantRequest")(ID=7, TTL=60))
    for number in range(10):
        put = message("PutRequest")(key=b"k%d" % number, value=b"v" * 100, lease=7 if number == 0 else 0)
        client.kv("Put", put)
    client.kv("Range", message("RangeRequest")(key=b"k1"))
    operation = message("RequestOp")
    txn = message("TxnRequest")(success=[
        operation(request_put=message("PutRequest")(key=b"t", value=b"1")),
        operation(request_range=message("RangeRequest")(key=b"t"))])
    client.kv("Txn", txn)
    client.kv("DeleteRange", message("DeleteRangeRequest")(key=b"k9"))
    watch(client)
    client.unary("etcdserverpb.Lease", "LeaseRevoke", message("LeaseRevokeRequest")(ID=7))
    client.compact(5, physical=True)
    maintenance = "etcdserverpb.Maintenance"
    client.unary(maintenance, "Defragment", message("DefragmentRequest")())
    client.unary(maintenance, "Hash", message("HashRequest")())
    client.unary(maintenance, "HashKV", message("HashKVRequest")())


def watch(client):
    """One watch of what was put before, and one renewal; both streams end."""
    answers = client.channel.stream_stream(
        "/etcdserverpb.Watch/Watch", request_serializer=lambda m: m.SerializeToString(),
        response_deserializer=message("WatchResponse").FromString)
    create = message("WatchCreateRequest")(key=b"k", range_end=b"l", start_revision=2)
    call = answers(iter([message("WatchRequest")(create_request=create)]), timeout=20)
    events = 0
    while events < 11:
        events += len(next(call).events)
    call.cancel()
    renew = client.channel.stream_stream(
        "/etcdserverpb.Lease/LeaseKeepAlive", request_serializer=lambda m: m.SerializeToString(),
        response_deserializer=message("LeaseKeepAliveResponse").FromString)
    assert next(renew(iter([message("LeaseKeepAliveRequest")(ID=7)]), timeout=20)).TTL == 60
