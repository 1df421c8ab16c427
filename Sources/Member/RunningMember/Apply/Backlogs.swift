import Backend
import MVCC
import Pacing
import Raft
import Synchronization

/// Decides when a member applies no more entries, because the work that they cause is too far behind. Any
/// thread may ask.
///
/// Every entry passes here, be it from a client, from the leader or from the WAL. While none is applied, Raft
/// takes only as many as fit its memory, so the WAL stops growing too.
package final class Backlogs: Sendable {
    private static let pollInterval = Duration.milliseconds(2)

    package let pacer: Pacer
    package let keyspace: Keyspace
    package let status: MemberStatus
    /// The revision of the last compaction that a replay or a snapshot has brought.
    private let replayedCompaction = Atomic<Int64>(.min)
    private let areLifted = Atomic(false)

    package init(_ pacer: Pacer, keyspace: Keyspace, status: MemberStatus) {
        (self.pacer, self.keyspace, self.status) = (pacer, keyspace, status)
    }

    /// The work for which the next entry has to wait, if there is any.
    package var awaited: Pacer.Work? {
        if areLifted.load(ordering: .relaxed) { return nil }
        return isReplayAheadOfCompaction ? .compaction : pacer.workAtBound
    }

    /// 1. The leader has taken an hour for some writes, and has compacted them every five minutes.
    /// 2. A member that was away applies them in a minute, and its compactions get no time.
    /// 3. Its database would hold the history of the whole hour.
    private var isReplayAheadOfCompaction: Bool {
        guard isReplaying, keyspace.deletedRevision < keyspace.compactedRevision,
            !keyspace.isCompactionHeldBack
        else { return false }
        let margin = pacer.limits.replayMargin(databaseSize: keyspace.environment.sizeInUse.bytes)
        return pacer.backlog(of: .flush) + pacer.backlog(of: .compaction) > margin
    }

    package var isReplaying: Bool { status.isReplaying }

    /// Whether a size of the database, taken at this `Keyspace.deletedRevision`, may include history that the
    /// rest of the cluster has deleted. It is no reason for an alarm then.
    package func isCatchingUp(deletedRevision: Int64) -> Bool {
        isReplaying || deletedRevision < replayedCompaction.load(ordering: .relaxed)
    }

    /// How long the driver of the apply worker has to pause before it asks again; nil if it may go on. It has
    /// to wake the flush worker before a pause.
    package func pauseOfApply() -> Duration? {
        let mustWait = awaited != nil
        status.isApplyPaused = mustWait
        guard mustWait else { return nil }
        pacer.entriesWait(for: Self.pollInterval)
        return Self.pollInterval
    }

    /// The urgency of work that holds records of the database (`HeldRecords`).
    package var urgencyOfHolds: PacedWork.Urgency {
        guard keyspace.environment.holds.isWaitedFor else { return .routine }
        return keyspace.isCompactionPressing || isReplaying ? .awaited : .pressing
    }

    /// Lets the last entries be applied when the member stops, whatever is behind.
    package func lift() { areLifted.store(true, ordering: .relaxed) }

    /// Has to be called whenever the unflushed bytes of the keyspace have changed.
    package func reportUnflushed() { pacer.report(.flush) { $0.size = keyspace.unflushedBytes } }

    func compactionReplayed() { replayedCompaction.store(keyspace.compactedRevision, ordering: .relaxed) }
}
