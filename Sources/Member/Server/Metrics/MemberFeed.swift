import Backend
import DaemonConfiguration
import Doctor
import EtcdAPI
import HTTP
import Journal
import MVCC
import Pacing
import Raft
import Replication
import RunningMember
import Services
import Store
import Synchronization
import Telemetry

/// Updates, whenever the metrics are read, those of things that the member counts in plain memory or knows
/// anyway. So they cost nothing while requests are served.
final class MemberFeed: Sendable {
    private let store: MemberStore
    private let links: MemberLinks
    private let telemetry: MemberTelemetry
    /// The present values of labelled metrics. The lock also keeps two readers of the metrics apart.
    private let shown: Mutex<Shown>

    private struct Shown {
        var clusterVersion: ClusterVersion?
        var alarms: [AlarmRecord] = []
    }

    /// Sets the metrics that depend on the configuration and never change.
    init(
        configuration: ServerConfiguration, store: MemberStore, links: MemberLinks, telemetry: MemberTelemetry
    ) {
        self.store = store
        self.links = links
        self.telemetry = telemetry
        shown = Mutex(Shown())
        let gauges = telemetry.metrics.member
        let id = store.membership.localID.hex
        gauges.id.with(id).set(1)
        telemetry.metrics.network.knownPeers.with(id, id).set(1)
        gauges.quotaBytes.set(Self.quota(Int64(configuration.storage.quotaBackendBytes)))
        for (flag, value) in configuration.sharedSettings { gauges.settings.with(flag, value).set(1) }
        gauges.supervisor.with(ProcessSupervisor.local.rawValue).set(1)
        for feature in FeatureGates.Feature.allCases {
            gauges.features.with(feature.rawValue, feature.stage.rawValue)
                .set(configuration.features.isEnabled(feature))
        }
        gauges.authRevision.compute { [auth = store.auth] in Double(auth.revision) }
        let keys = telemetry.metrics.keyspace
        let disk = telemetry.metrics.disk
        let (keyspace, sizes, pacer) = (store.keyspace, links.sizes, links.backlogs.pacer)
        keys.keys.compute { Double(keyspace.memory.liveKeys) }
        keys.currentRevision.compute { Double(keyspace.currentRevision) }
        keys.compactRevision.compute { Double(keyspace.compactedRevision) }
        disk.databaseBytes.compute { Double(sizes.current.total) }
        disk.databaseBytesInUse.compute { Double(sizes.current.inUse) }
        disk.databaseFileBytes.compute { Double(keyspace.environment.sizeOnDisk.bytes) }
        disk.damagedRecords.compute {
            let environment = keyspace.environment
            return Double(environment.damagedRecords.count + (environment.isDamageConfined ? 0 : 1))
        }
        disk.savedShare.compute { keyspace.environment.savedShare }
        disk.openReadTransactions.compute { Double(keyspace.environment.openReads) }
        disk.isDatabaseCold.compute { keyspace.environment.cache.isCold ? 1 : 0 }
        disk.databaseMemory.compute { [locksPages = configuration.storage.memoryLock] in
            Double(DatabaseMemory.room(locksPages: locksPages))
        }
        disk.snapshotBacklog.compute { Double(pacer.backlog(of: .snapshot)) }
        disk.compactionBacklog.compute { Double(pacer.backlog(of: .compaction)) }
        disk.writesSlowed.compute { pacer.slowedShare }
    }

    /// The value for the metric. For 0 etcd shows the default, and for a negative number the number itself.
    private static func quota(_ given: Int64) -> Double { given == 0 ? 2_147_483_648 : Double(given) }

    /// Has to be called before each answer of `/metrics`, on the event loop that answers.
    func update() {
        shown.withLock { shown in
            updateMember(&shown)
            updateCalls()
        }
    }

    private func updateMember(_ shown: inout Shown) {
        let metrics = telemetry.metrics
        let now = links.status.standing
        metrics.member.hasLeader.set(now.leader != nil)
        metrics.member.isLeader.set(now.leader == store.membership.localID)
        metrics.member.isLearner.set(store.membership.isLocalLearner)
        let health = links.status.health
        metrics.member.isDiskStalled.set(health.isWALStalled || health.hungDisk == .wal)
        for reason in Unavailability.allCases {
            metrics.member.sendsClientsOn.with(reason.rawValue).set(health.unavailability == reason)
        }
        metrics.member.leaderChanges.raise(to: links.status.leaderChanges)
        metrics.proposals.committed.set(Double(now.committed.rawValue))
        metrics.proposals.applied.set(Double(now.applied.rawValue))
        let (reads, bytes) = store.keyspace.environment.cache.totals
        metrics.disk.databaseReads.raise(to: reads)
        metrics.disk.databaseReadBytes.raise(to: bytes)
        metrics.member.isVersionHeld.set(store.membership.isVersionHeld)
        let version = store.membership.clusterVersion
        if version != shown.clusterVersion {
            shown.clusterVersion = version
            metrics.member.clusterVersion.removeAll()
            if let version { metrics.member.clusterVersion.with(version.shortText).set(1) }
            metrics.member.version.removeAll()
            metrics.member.version.with(store.membership.toldVersion.text).set(1)
        }
        let alarms = store.alarms.list()
        if alarms != shown.alarms {
            for alarm in shown.alarms { gauge(of: alarm).set(0) }
            for alarm in alarms { gauge(of: alarm).set(1) }
            shown.alarms = alarms
        }
    }

    private func gauge(of alarm: AlarmRecord) -> Gauge {
        let name =
            switch alarm.kind {
            case .noSpace: "NOSPACE"
            case .corrupt: "CORRUPT"
            }
        return telemetry.metrics.member.alarms.with(String(alarm.member.rawValue, radix: 16), name)
    }

    private func updateDurations(_ totals: CallMetrics.Totals) {
        let proposals = telemetry.metrics.proposals
        for succeeded in [true, false] {
            let label = "\(succeeded)"
            if let times = totals.ranges(succeeded: succeeded) {
                proposals.rangeDuration.with(label).raise(to: times.buckets, sum: times.seconds)
            }
            for method in Method.allCases where method.kind == .unary {
                guard let times = totals.requests(method, succeeded: succeeded) else { continue }
                proposals.requestDuration.with(method.name, label)
                    .raise(to: times.buckets, sum: times.seconds)
            }
        }
    }

    private func updateCalls() {
        let metrics = telemetry.metrics
        for (known, counts) in zip(metrics.grpc.methods, telemetry.calls.methods()) {
            known.raise(
                started: counts.started, received: counts.received, sent: counts.sent,
                handledByCode: counts.handledByCode)
        }
        let totals = telemetry.calls.totals()
        metrics.network.clientReceivedBytes.raise(to: totals.receivedBytes)
        metrics.network.clientSentBytes.raise(to: totals.sentBytes)
        for (version, count) in totals.unaryByVersion where count > 0 {
            metrics.requests.client.with("unary", version).raise(to: count)
        }
        for (version, count) in totals.streamsByVersion where count > 0 {
            metrics.requests.client.with("stream", version).raise(to: count)
        }
        for kind in Ended.allCases {
            for (reason, count) in totals.ends(of: kind) {
                metrics.requests.ends.with("\(kind)", reason.rawValue).raise(to: count)
            }
        }
        if let audit = telemetry.audit { metrics.requests.auditLinesDropped.raise(to: audit.dropped.value) }
        let failures = metrics.network.streamFailures
        if totals.watchStreamFailures > 0 {
            failures.with("receive", "watch").raise(to: totals.watchStreamFailures)
        }
        if totals.keepAliveStreamFailures > 0 {
            failures.with("receive", "lease-keepalive").raise(to: totals.keepAliveStreamFailures)
        }
        metrics.proposals.pending.set(totals.open.proposals)
        metrics.proposals.failed.raise(to: totals.proposalsFailed)
        metrics.proposals.slowReadIndexes.raise(to: totals.slowReadIndexes)
        metrics.proposals.failedReadIndexes.raise(to: totals.failedReadIndexes)
        metrics.member.failedLogins.raise(to: totals.failedLogins)
        metrics.keyspace.ranges.raise(to: totals.ranges + telemetry.applied.ranges.value)
        metrics.keyspace.txns.raise(to: totals.readTxns + telemetry.applied.txns.value)
        metrics.lease.expired.raise(to: totals.leasesExpired)
        metrics.lease.renewed.raise(to: totals.leasesRenewed)
        metrics.watch.events.raise(to: totals.events)
        metrics.watch.streams.set(totals.open.watchStreams)
        metrics.watch.watchers.set(totals.open.watchers)
        metrics.watch.slowWatchers.set(totals.open.laggingWatchers)
        metrics.watch.pendingEvents.set(totals.open.queuedAnswers)
        updateDurations(totals)
    }
}
