import Logging
import Raft
import RunningMember
import Store

/// Tells the metrics, the server's log and the archive what was applied.
final class ApplyLog: ApplyObserver {
    private let status: MemberStatus
    private var metrics: ApplyMetrics
    private let log: StateLog
    private let archive: ArchiveLink?

    init(status: MemberStatus, metrics: ApplyMetrics, log: StateLog, archive: ArchiveLink?) {
        (self.status, self.metrics, self.log, self.archive) = (status, metrics, log, archive)
    }

    func applied(_ entries: [Entry], _ results: ApplyResults, by machine: StateMachine, nanoseconds: Int64) {
        archive?.applied(entries)
        metrics.applied(entries, nanoseconds: nanoseconds, results.replies, &machine.counts)
        if !results.events.isEmpty { for event in results.events { log.report(event) } }
    }

    func willRestore(_ metadata: SnapshotMetadata) {
        metrics.restores(true)
        log.logger.info(
            "applying snapshot",
            metadata: [
                "current-applied-index": .stringConvertible(status.appliedIndex.rawValue),
                "incoming-leader-snapshot-index": .stringConvertible(metadata.id.index.rawValue),
                "incoming-leader-snapshot-term": .stringConvertible(metadata.id.term.rawValue),
            ])
    }

    func restored(_ metadata: SnapshotMetadata, in time: Duration) {
        metrics.restores(false, after: time)
        archive?.restored(to: metadata.id.index)
        log.logger.info(
            "applied snapshot",
            metadata: [
                "incoming-leader-snapshot-index": .stringConvertible(metadata.id.index.rawValue),
                "took": .stringConvertible(time),
            ])
    }
}
