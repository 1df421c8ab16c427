import MVCC
import Net
import Synchronization

/// Wakes the flush thread when a flush has become more urgent than it knows, and not for every batch.
final class FlushDemand: Sendable {
    let keyspace: Keyspace
    private let bell: Doorbell
    private let policy: FlushPolicy
    /// The raw value of the urgency that the flush thread has seen last; 0 if nothing waited.
    private let seen = Atomic(0)

    init(keyspace: Keyspace, bell: Doorbell, policy: FlushPolicy) {
        self.keyspace = keyspace
        self.bell = bell
        self.policy = policy
    }

    /// Has to be called after a batch was applied and enqueued for the flush.
    func applied() {
        guard let work = keyspace.unflushedWork else { return }
        if policy.urgency(of: work).rawValue > seen.load(ordering: .sequentiallyConsistent) { bell.ring() }
    }

    /// Waits while the flush thread is too far behind, after `applied`. Only the apply thread may.
    func awaitRoom() { keyspace.awaitRoom() }

    /// How long the oldest change may wait; nil if there is none. Only the flush thread may ask, and it is
    /// woken when the answer changes.
    func delay() -> Duration? {
        // This comes first, so that a batch which the next line misses rings.
        seen.store(0, ordering: .sequentiallyConsistent)
        guard let work = keyspace.unflushedWork else { return nil }
        let urgency = policy.urgency(of: work)
        seen.store(urgency.rawValue, ordering: .sequentiallyConsistent)
        return policy.delay(at: urgency)
    }
}
