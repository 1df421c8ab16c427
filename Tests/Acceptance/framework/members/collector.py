"""An OpenTelemetry collector that keeps what it gets."""

import concurrent.futures
import threading
import time

import grpc
from opentelemetry.proto.collector.trace.v1 import trace_service_pb2, trace_service_pb2_grpc


def value(any_value):
    """What an AnyValue holds."""
    kind = any_value.WhichOneof("value")
    return kind and getattr(any_value, kind)


def attributes(pairs):
    return {pair.key: value(pair.value) for pair in pairs}


class Collector(trace_service_pb2_grpc.TraceServiceServicer):
    """Listens on a free port of this machine until `close`.

    `delay`: seconds for which it keeps each request waiting. `refusal`: the status with which it refuses them.
    `identity`: the files of a certificate and its key, with which it speaks TLS.
    """

    def __init__(self, delay=0, refusal=None, port=0, identity=None):
        self.delay = delay
        self.refusal = refusal
        self.requests = []
        self.headers = {}
        self.changed = threading.Condition(threading.RLock())
        self.server = grpc.server(concurrent.futures.ThreadPoolExecutor(max_workers=4))
        trace_service_pb2_grpc.add_TraceServiceServicer_to_server(self, self.server)
        if identity:
            credentials = grpc.ssl_server_credentials([(identity[1].read_bytes(), identity[0].read_bytes())])
            self.port = self.server.add_secure_port(f"127.0.0.1:{port}", credentials)
        else:
            self.port = self.server.add_insecure_port(f"127.0.0.1:{port}")
        self.server.start()

    @property
    def address(self):
        return f"127.0.0.1:{self.port}"

    def Export(self, request, context):  # noqa: N802, the name on the wire
        with self.changed:
            self.requests.append(request)
            self.headers = dict(context.invocation_metadata())
            self.changed.notify_all()
        time.sleep(self.delay)
        if self.refusal:
            context.abort(self.refusal, "refused by the test")
        return trace_service_pb2.ExportTraceServiceResponse()

    def spans(self):
        """Every span so far, each with the attributes of its resource."""
        with self.changed:
            return [
                (attributes(group.resource.attributes), span)
                for request in self.requests for group in request.resource_spans
                for scope in group.scope_spans for span in scope.spans
            ]

    def wait_for(self, condition, seconds=20):
        """The spans, as soon as `condition` holds for them."""
        deadline = time.monotonic() + seconds
        while True:
            with self.changed:
                spans = self.spans()
                if condition([span for _, span in spans]):
                    return spans
                left = deadline - time.monotonic()
                assert left > 0, f"only these spans came: {[span.name for _, span in spans]}"
                self.changed.wait(left)

    def close(self):
        self.server.stop(grace=None).wait()
