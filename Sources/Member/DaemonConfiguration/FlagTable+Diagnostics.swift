extension FlagTable {
    static let monitoring: [Flag] = [
        Flag(
            "enable-pprof", .boolean(\.configuration.web.profilingEnabled),
            "Serve a profile of the processors at /debug/pprof/profile on the client URLs."),
        Flag("metrics", .string(\.configuration.web.metrics), "basic, or extensive for call histograms."),
        Flag(
            "listen-metrics-urls", .urlsOrNone(\.configuration.listeners.metricsURLs),
            "URLs that serve metrics and health only."),
        Flag(
            "enable-grpc-gateway", .boolean(\.configuration.web.gatewayEnabled),
            "Serve the JSON gateway on the client URLs."),
        Flag(
            "enable-ui", .boolean(\.configuration.web.consoleEnabled),
            "Serve the console for browsers at /ui/ on the client URLs."),
        Flag(
            "ui-read-only", .boolean(\.configuration.web.consoleIsReadOnly),
            "Refuse changes by the console. Other clients are not affected."),
        Flag(
            "warning-apply-duration", .duration(\.configuration.diagnostics.warningApplyDuration),
            "Applies that take longer are logged.", experimental: true),
        Flag(
            "warning-unary-request-duration",
            .duration(\.configuration.diagnostics.warningUnaryRequestDuration),
            "Requests that take longer are logged.", experimental: true),
        Flag(
            "watch-progress-notify-interval",
            .duration(\.configuration.diagnostics.watchProgressNotifyInterval),
            "Time between progress notices on idle watches (0: 10m).", experimental: true),
    ]

    static let logging: [Flag] = [
        Flag("logger", .string(\.configuration.logs.logger), "zap, or capnslog, which gives the same lines."),
        Flag(
            "log-outputs", .strings(\.configuration.logs.outputs),
            "default, stderr, stdout, systemd/journal, or file paths."),
        Flag(
            "log-level", .string(\.configuration.logs.level),
            "debug, info, warn, error, dpanic, panic or fatal."),
        Flag("log-format", .string(\.configuration.logs.format), "json or console."),
        Flag(
            "enable-log-rotation", .boolean(\.configuration.logs.rotationEnabled),
            "Set the log file aside when it is full."),
        Flag(
            "log-rotation-config-json", .string(\.configuration.logs.rotationConfiguration),
            "Rules of log rotation: maxsize (MB), maxage (days), maxbackups, localtime, compress."),
        Flag(
            "audit-log", .string(\.configuration.logs.audit),
            "File that gets a JSON line for every change and who made it."),
    ]

    static let tracing: [Flag] = [
        Flag(
            "enable-distributed-tracing", .boolean(\.configuration.diagnostics.tracing.enabled),
            "Send traces of calls over OTLP/gRPC.", experimental: true),
        Flag(
            "distributed-tracing-address", .string(\.configuration.diagnostics.tracing.address),
            "host:port of the collector, without TLS.", experimental: true),
        Flag(
            "distributed-tracing-service-name", .string(\.configuration.diagnostics.tracing.serviceName),
            "Name of the service in traces.", experimental: true),
        Flag(
            "distributed-tracing-instance-id", .string(\.configuration.diagnostics.tracing.instanceID),
            "Name of this member in traces.", experimental: true),
        Flag(
            "distributed-tracing-sampling-rate",
            .integer(\.configuration.diagnostics.tracing.samplesPerMillion),
            "How many of a million calls are traced (0: those of traced callers).", experimental: true),
    ]

    static let checks: [Flag] = [
        Flag(
            "scrub-interval", .duration(\.configuration.diagnostics.scrubInterval),
            "Pause between readings of all stored files for damage (0: none)."),
        Flag(
            "self-healing", .boolean(\.configuration.diagnostics.isSelfHealing),
            "A damaged member gets its data back from the others; false: it ends."),
        Flag(
            "corrupt-check-time", .duration(\.configuration.diagnostics.corruptCheckTime),
            "Time between comparisons of the members' data (0: none).", experimental: true),
        Flag(
            "compact-hash-check-time", .duration(\.configuration.diagnostics.compactHashCheckTime),
            "Time between comparisons of compaction hashes.", experimental: true),
        Flag(
            "compaction-batch-limit", .integer(\.configuration.compaction.batchLimit),
            "Records that a compaction deletes at once (0: 1000).", experimental: true),
        Flag(
            "compaction-sleep-interval", .duration(\.configuration.compaction.sleepInterval),
            "Time from one batch of a compaction to the next (0: 10ms).", experimental: true),
        Flag(
            "downgrade-check-time", .duration(\.configuration.diagnostics.downgradeCheckTime),
            "Time between looks at a downgrade under way.", experimental: true,
            idle: "the leader looks twice a second"),
        Flag(
            "bootstrap-defrag-threshold-megabytes",
            .unsigned(\.configuration.storage.bootstrapDefragThresholdMegabytes),
            "Free space in the database that makes it be rewritten at start (0: never).",
            experimental: true),
    ]

    static let features: [Flag] = [
        Flag(
            "feature-gates", .features(\.configuration.features), "Switches: Name=true,Name=false."),
        switched(
            "initial-corrupt-check", .initialCorruptCheck, \.configuration.features[.initialCorruptCheck]),
        switched(
            "compact-hash-check-enabled", .compactHashCheck, \.configuration.features[.compactHashCheck]),
        switched("enable-lease-checkpoint", .leaseCheckpoint, \.configuration.features[.leaseCheckpoint]),
        switched(
            "enable-lease-checkpoint-persist", .leaseCheckpointPersist,
            \.configuration.features[.leaseCheckpointPersist]),
        switched(
            "txn-mode-write-with-shared-buffer", .txnModeWriteWithSharedBuffer,
            \.configuration.features[.txnModeWriteWithSharedBuffer]),
        switched(
            "stop-grpc-service-on-defrag", .stopGRPCServiceOnDefrag,
            \.configuration.features[.stopGRPCServiceOnDefrag]),
    ]

    private static func switched(
        _ name: String, _ feature: FeatureGates.Feature, _ path: any Flag.Path<Bool>
    ) -> Flag {
        let summary = "The feature gate \(feature.rawValue) by its older name."
        return Flag("experimental-" + name, .boolean(path), summary, idle: feature.idle)
    }
}

extension FeatureGates {
    /// The switch as the older, experimental flags see it.
    subscript(feature: Feature) -> Bool {
        get { isEnabled(feature) }
        set { set(feature, newValue) }
    }
}
