import MVCC
import Synchronization

/// Has the `FlushWorker` woken when a flush has become more urgent than it knows, and not for every batch.
package final class FlushDemand: Sendable {
    private let keyspace: Keyspace
    private let policy: FlushPolicy
    /// The raw value of the urgency that the worker has seen last; 0 if nothing waited.
    private let seen = Atomic(0)

    package init(keyspace: Keyspace, policy: FlushPolicy) {
        self.keyspace = keyspace
        self.policy = policy
    }

    /// Whether the worker has to be woken. The driver asks at each `Letter.flushLater`.
    package var hasRisen: Bool {
        guard let work = keyspace.unflushedWork else { return false }
        return policy.urgency(of: work).rawValue > seen.load(ordering: .sequentiallyConsistent)
    }

    /// How long the oldest change may wait; nil if there is none. Only the worker may ask.
    func delay() -> Duration? {
        // This comes first, so that a batch which the next line misses wakes the worker.
        seen.store(0, ordering: .sequentiallyConsistent)
        guard let work = keyspace.unflushedWork else { return nil }
        let urgency = policy.urgency(of: work)
        seen.store(urgency.rawValue, ordering: .sequentiallyConsistent)
        return policy.delay(at: urgency)
    }
}
