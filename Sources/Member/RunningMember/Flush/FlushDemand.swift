import MVCC
import Store
import Synchronization

/// Has the `FlushWorker` woken when a flush has become more urgent than it knows, and not for every batch.
package final class FlushDemand: Sendable {
    private let keyspace: Keyspace
    private let policy: FlushPolicy
    /// The raw value of the urgency that the worker has seen last; 0 if nothing waited.
    private let seen = Atomic(0)
    /// Below three voters no other member could give back what the WAL loses.
    private let isOnlySpare = Atomic(false)
    private let membership: Membership?

    package init(keyspace: Keyspace, policy: FlushPolicy, membership: Membership? = nil) {
        (self.keyspace, self.policy, self.membership) = (keyspace, policy, membership)
    }

    /// Whether the worker has to be woken. The driver asks at each `Letter.flushLater`.
    package var hasRisen: Bool {
        guard let work = keyspace.unflushedWork else { return false }
        return urgency(of: work).rawValue > seen.load(ordering: .sequentiallyConsistent)
    }

    /// How long the oldest change may wait; nil if there is none. Only the worker may ask.
    func delay() -> Duration? {
        // This comes first, so that a batch which the next line misses wakes the worker.
        seen.store(0, ordering: .sequentiallyConsistent)
        guard let work = keyspace.unflushedWork else { return nil }
        if let membership {
            isOnlySpare.store(membership.members.count { !$0.isLearner } < 3, ordering: .relaxed)
        }
        let urgency = urgency(of: work)
        seen.store(urgency.rawValue, ordering: .sequentiallyConsistent)
        return policy.delay(at: urgency)
    }

    private func urgency(of work: UnflushedWork) -> FlushPolicy.Urgency {
        policy.urgency(of: work, isOnlySpare: isOnlySpare.load(ordering: .relaxed))
    }
}
