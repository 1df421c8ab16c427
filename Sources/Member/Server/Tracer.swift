import DaemonConfiguration
import EtcdAPI
import HTTP
import Logging
import Net
import Services
import Telemetry
import Tracing

/// Makes the spans of calls that have ended, on their event loops (--enable-distributed-tracing).
///
/// A trace is not needed while its call runs, because this member passes it on to no other service. So
/// everything is decided at the end of the call, from data that the call has anyway.
struct Tracer: Sendable {
    /// The request headers that `trace` reads.
    static let metadataKeys: [StaticString] = ["traceparent", "tracestate"]

    private let queue: SpanQueue
    private let settings: ServerConfiguration.Tracing
    private let resource: Resource
    private let sampler: Sampler
    private let ids = TraceIDs()

    /// Returns nil if tracing is off.
    init?(_ settings: ServerConfiguration.Tracing, _ metrics: ServerMetrics) throws(NetError) {
        guard settings.enabled else { return nil }
        self.settings = settings
        sampler = Sampler(perMillion: settings.samplesPerMillion)
        let export = ExportSettings(environment: Daemon.environment)
        resource = Resource(
            serviceName: settings.serviceName, instanceID: settings.instanceID, attributes: export.attributes)
        queue = try SpanQueue(lost: metrics.requests.tracesLost, settings: export)
    }

    /// Sends the spans to the collector until `stop` is called. Runs on a thread of its own.
    func export(_ logger: Logger) {
        guard let collector = settings.collector else { fatalError("the address was checked") }
        do throws(NetError) {
            let exporter = try SpanExporter(
                queue: queue, address: SpanExporter.Address(host: collector.host, port: collector.port),
                resource: resource, logger: logger)
            exporter.run()
        } catch {
            logger.error("traces are not sent", metadata: ["error": "\(error)"])
        }
    }

    /// Makes `export` send what is left, and return. Has to be called after the event loops have ended.
    func stop() { queue.close() }

    /// Queues the span of a call, if the call is to be traced.
    func trace(_ report: EndedCallReport) {
        let call = report.call
        let parent = call.metadata("traceparent").flatMap(TraceParent.init(header:))
        let trace = parent?.trace ?? ids.trace()
        guard sampler.keeps(trace, of: parent), let last = report.stages.last else { return }
        let boot = Int64(WallTime.microseconds()) * 1000 - MonotonicTime.now().nanoseconds
        func date(_ time: MonotonicTime) -> UInt64 { UInt64(max(0, time.nanoseconds + boot)) }
        var span = CallSpan(
            trace: trace, span: ids.span(), path: report.method.path, began: date(call.began),
            ended: date(last.ended))
        if let parent {
            span.parent = parent.span
            span.state = TraceParent.state(header: call.metadata("tracestate"))
        }
        span.status = GRPCStatus(call.times.code, call.outcome?.message ?? "")
        span.address = call.localAddress
        // What a stream did meanwhile is not known.
        if report.method.kind == .unary {
            span.stages = report.stages.map { stage in
                CallSpan.Stage(
                    name: stage.name.rawValue, span: ids.span(), began: date(stage.began),
                    ended: date(stage.ended))
            }
        }
        queue.add(span)
    }
}
