import MVCC
import Net
import Synchronization

/// Wakes the flush thread for the apply thread, without a system call per batch.
final class FlushDemand: Sendable {
    private let keyspace: Keyspace
    private let bell: Doorbell
    /// --backend-batch-limit.
    private let batchLimit: Int
    /// True while the flush thread sleeps until something is applied.
    private let isIdle = Atomic(false)

    init(keyspace: Keyspace, bell: Doorbell, batchLimit: Int) {
        self.keyspace = keyspace
        self.bell = bell
        self.batchLimit = batchLimit
    }

    /// Whether a flush is due now: --backend-batch-limit records or 8 MiB are waiting.
    var isUrgent: Bool { keyspace.isFlushDue(records: batchLimit) }

    /// The newest revision that was asked to be compacted.
    var compactedRevision: Int64 { keyspace.compactedRevision }

    /// Has to be called after a batch was applied and enqueued for the flush.
    func applied() {
        let isAsleep =
            isIdle.load(ordering: .relaxed) && isIdle.exchange(false, ordering: .acquiringAndReleasing)
        if isAsleep || isUrgent { bell.ring() }
    }

    /// Waits while the flush thread is too far behind, after `applied`. Only the apply thread may.
    func awaitRoom() { keyspace.awaitRoom() }

    /// Has to be called by the flush thread before it looks for work a last time: from then on `applied`
    /// wakes it.
    func beginIdle() { isIdle.store(true, ordering: .sequentiallyConsistent) }

    /// Has to be called by the flush thread when it is awake again. True when something was applied since
    /// `beginIdle`.
    func endIdle() -> Bool { !isIdle.exchange(false, ordering: .acquiringAndReleasing) }
}
