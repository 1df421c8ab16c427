"""--enable-distributed-tracing: the spans of calls that a collector gets, beside those of a real etcd."""

import contextlib
import socket
import time
import urllib.request

import grpc
import pytest

from framework.security.certificates import make
from framework.members.collector import Collector, attributes
from framework.members.judges import spelled_for
from framework.members.metrics import Metrics, until
from framework.clients.rpc import Client, message
from framework.members.servers import OURS, REAL, Server, free_ports

TRACE, CALLER = "0af7651916cd43dd8448eb211c80319c", "b7ad6b7169203331"
KV = "etcdserverpb.KV"


@pytest.fixture
def collector():
    with contextlib.closing(Collector()) as collector:
        yield collector


def traced(address, *flags, binary=OURS, rate=1_000_000):
    """A member that sends its traces there."""
    flags = ["--experimental-enable-distributed-tracing", f"--experimental-distributed-tracing-address={address}",
             f"--experimental-distributed-tracing-sampling-rate={rate}", *flags]
    return Server(binary, *(spelled_for(REAL, each) for each in flags))


def put(server, **options):
    return Client(server.endpoint).kv("Put", message("PutRequest")(key=b"a", value=b"b"), **options)


def make_calls(server):
    """One call for each kind of end, and one of a caller that is traced."""
    client = Client(server.endpoint)
    put(server)
    caller = (("traceparent", f"00-{TRACE}-{CALLER}-01"), ("tracestate", "vendor=x"))
    client.kv("Range", message("RangeRequest")(key=b"a"), metadata=caller)
    client.kv("Range", message("RangeRequest")(key=b"b"), metadata=[("traceparent", f"00-{TRACE}-{CALLER}-00")])
    with pytest.raises(grpc.RpcError):
        client.kv("DeleteRange", message("DeleteRangeRequest")())
    with pytest.raises(grpc.RpcError):
        client.channel.unary_unary(f"/{KV}/Txn")(b"\xff\xff\xff")
    create = message("WatchCreateRequest")(key=b"a")
    watch = client.stream(
        "etcdserverpb.Watch", "Watch", iter([message("WatchRequest")(create_request=create)]), "WatchRequest",
        "WatchResponse")
    next(watch)
    watch.cancel()


def of_calls(spans):
    """Without the spans below a call, which each server has of its own."""
    return [(resource, span) for resource, span in spans if "/" in span.name]


def shape(server, spans):
    """What of each span has to be the same for both."""
    shapes = {}
    for resource, span in of_calls(spans):
        values = attributes(span.attributes)
        assert values["server.port"] == server.client_port
        values["server.port"] = "the client port"
        shapes[span.name] = {
            "resource": resource, "kind": span.kind, "parent": span.parent_span_id.hex(), "state": span.trace_state,
            "flags": span.flags, "code": span.status.code, "attributes": values}
        assert span.start_time_unix_nano <= span.end_time_unix_nano
        assert abs(span.end_time_unix_nano / 1e9 - time.time()) < 60
    return shapes


CALLS = {f"{KV}/{name}" for name in ("Put", "Range", "DeleteRange", "Txn")} | {"etcdserverpb.Watch/Watch"}


def has_all(spans):
    return CALLS <= {span.name for span in spans}


def test_spans_are_those_of_etcd():
    shapes = []
    for binary in (OURS, REAL):
        with contextlib.closing(Collector()) as collector, traced(
            collector.address, "--experimental-distributed-tracing-instance-id=one", binary=binary) as server:
            make_calls(server.start())
            shapes.append(shape(server, collector.wait_for(has_all)))
    ours, theirs = shapes
    assert set(ours) == set(theirs) == CALLS
    for name, call in theirs.items():
        more = {key: value for key, value in ours[name]["attributes"].items() if key not in call["attributes"]}
        assert set(more) == {"rpc.system", "rpc.service", "rpc.grpc.status_code"}, "the names of earlier releases"
        assert {**ours[name], "attributes": {**call["attributes"], **more}} == {
            **call, "attributes": ours[name]["attributes"]}


def test_a_call_has_a_span_for_each_stage(collector):
    with traced(collector.address) as server:
        make_calls(server.start())
        spans = [span for _, span in collector.wait_for(has_all)]
    ways = {"Put": ["queue", "commit", "apply", "send"], "Range": ["queue", "read-point", "read", "send"]}
    for name, stages in ways.items():
        call = next(span for span in spans if span.name == f"{KV}/{name}")
        below = [span for span in spans if span.parent_span_id == call.span_id]
        assert [span.name for span in below] == stages
        assert {span.trace_id for span in below} == {call.trace_id}
        assert below[0].start_time_unix_nano == call.start_time_unix_nano
        assert below[-1].end_time_unix_nano == call.end_time_unix_nano


def test_calls_of_the_gateway_are_traced(collector):
    with traced(collector.address) as server:
        request = urllib.request.Request(f"http://{server.start().endpoint}/v3/kv/range", data=b'{"key": "YQ=="}')
        urllib.request.urlopen(request).read()
        collector.wait_for(lambda spans: any(span.name == f"{KV}/Range" for span in spans))


def test_the_caller_decides_where_nothing_is_sampled(collector):
    with traced(collector.address, rate=0) as server:
        make_calls(server.start())
        spans = of_calls(collector.wait_for(len))
    assert [(span.name, span.trace_id.hex()) for _, span in spans] == [(f"{KV}/Range", TRACE)]


def test_without_the_flag_nothing_is_sent(collector):
    with Server(OURS, f"--experimental-distributed-tracing-address={collector.address}") as server:
        put(server.start(), metadata=[("traceparent", f"00-{TRACE}-{CALLER}-01")])
        # A member that stops sends the spans that it has left.
        server.stop()
    assert not collector.requests


def test_the_variables_of_opentelemetry_count_as_in_etcd(tmp_path):
    identity = make(tmp_path, "collector", names="IP:127.0.0.1")
    variables = {
        "OTEL_EXPORTER_OTLP_HEADERS": "replaced=1",
        "OTEL_EXPORTER_OTLP_TRACES_HEADERS": " Api-Key = a%20b=c+d ,no-value,bad=%zz,x-bin=%01%ff,te=no,a b=1",
        "OTEL_RESOURCE_ATTRIBUTES": "zone = a%2Cb ,service.name=other,service.instance.id=one,bad=%zz,no-value",
        "OTEL_SERVICE_NAME": "other", "OTEL_EXPORTER_OTLP_CERTIFICATE": str(identity[0]),
        "OTEL_BSP_SCHEDULE_DELAY": "50", "OTEL_BSP_MAX_EXPORT_BATCH_SIZE": "1", "OTEL_EXPORTER_OTLP_TIMEOUT": "soon",
    }
    for binary in (OURS, REAL):
        with contextlib.closing(Collector(identity=identity)) as collector, traced(
                collector.address, binary=binary) as server:
            server.environment = variables
            server.start()
            for _ in range(3):
                put(server)
            spans = collector.wait_for(lambda spans: sum(span.name == f"{KV}/Put" for span in spans) == 3)
            assert len(collector.requests) >= 3
            assert spans[0][0] == {"zone": "a,b", "service.name": "etcd", "service.instance.id": "one", "bad": "%zz"}
            collector.headers.pop("user-agent", None)
            assert collector.headers == {"api-key": "a b=c+d", "x-bin": b"\x01\xff"}


def test_a_request_that_the_collector_never_takes_does_not_hold_up_later_ones():
    with contextlib.closing(Collector(refusal=grpc.StatusCode.RESOURCE_EXHAUSTED)) as collector, traced(
            collector.address) as server:
        server.environment = {"OTEL_BSP_SCHEDULE_DELAY": "50"}
        put(server.start())
        collector.wait_for(len)
        Client(server.endpoint).kv("Range", message("RangeRequest")(key=b"a"))
        collector.wait_for(lambda spans: any(span.name == f"{KV}/Range" for span in spans))
        assert Metrics(server)["etcd_server_traces_lost_total"] >= 1


def failures(server):
    return [line for line in server.log_text().splitlines() if "traces cannot be sent" in line]


def test_a_missing_collector_is_logged_once_and_gets_the_traces_when_it_is_there():
    port, = free_ports(1)
    with traced(f"127.0.0.1:{port}") as server:
        put(server.start())
        server.logged("traces cannot be sent")
        # Its next attempt fails too.
        with socket.create_server(("127.0.0.1", port)) as listener:
            listener.settimeout(60)
            listener.accept()[0].close()
        with contextlib.closing(Collector(port=port)) as collector:
            collector.wait_for(lambda spans: any(span.name == f"{KV}/Put" for span in spans))
            server.logged("traces are sent again")
            assert len(failures(server)) == 1


@pytest.mark.timed
@pytest.mark.parametrize("options", [{"delay": 30}, {"refusal": grpc.StatusCode.PERMISSION_DENIED}])
def test_calls_do_not_wait_for_a_collector_and_lost_traces_are_counted(options):
    with contextlib.closing(Collector(**options)) as collector, traced(collector.address) as server:
        client = Client(server.start().endpoint)
        request = message("RangeRequest")(key=b"a", serializable=True)
        began = time.monotonic()
        for _ in range(4000):
            client.kv("Range", request, timeout=1)
        assert time.monotonic() - began < 30
        until(server, lambda metrics: metrics["etcd_server_traces_lost_total"] > 0)
        began = time.monotonic()
        server.stop()
        assert time.monotonic() - began < 5


@pytest.mark.parametrize("flag, text", [
    ("sampling-rate=-1", "tracing sampling rate must be positive"),
    ("sampling-rate=1000001", "tracing sampling rate must be less than 1000000"),
    ("address=nowhere", "is not host:port"),
])
def test_settings_that_cannot_be_are_refused(flag, text):
    with Server(OURS, "--enable-distributed-tracing", f"--distributed-tracing-{flag}") as server:
        server.start(wait=False)
        assert server.process.wait(timeout=20) == 1
        assert text in server.log_text()
