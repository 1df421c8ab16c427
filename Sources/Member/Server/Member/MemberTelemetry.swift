import DaemonConfiguration
import Logging
import Pacing
import Services
import Telemetry

/// Where a member reports what it does: its log, metrics, audit log and traces.
struct MemberTelemetry: Sendable {
    let logger: Logger
    let fatal: FatalError
    let registry: MetricsRegistry
    let metrics: ServerMetrics
    let calls: CallMetrics
    let applied = AppliedCounts()
    /// It is nil without --audit-log.
    let audit: AuditTrail?
    /// It is nil without --enable-distributed-tracing.
    let tracer: Tracer?

    init(
        _ configuration: ServerConfiguration, loopCount: Int, log: DaemonLog, registry: MetricsRegistry,
        metrics: ServerMetrics
    ) throws {
        logger = log.logger
        fatal = log.fatal
        self.registry = registry
        self.metrics = metrics
        calls = CallMetrics(loops: loopCount)
        let file = configuration.logs.audit
        audit =
            file.isEmpty ? nil : try AuditTrail(path: file, pendingBytesMax: MemoryBudget.own[.auditLines])
        tracer = try Tracer(configuration.diagnostics.tracing, metrics)
    }
}
