import Invariants
import Synchronization

/// The register of old revisions that reads, hashes and watch hubs still need. A compaction is accepted at
/// once, but deletes nothing while a lower revision is held here.
///
/// It reads no clock. Times are nanoseconds from an origin that all callers share. Invariants:
/// 1. A hold keeps only what was not compacted when it began. Callers check that under the keyspace's lock.
/// 2. Only the hold of a client's read can lapse, and only at the moment when a compaction passes it. So
///    all that a reader has found before `isHeld` returns true is complete.
package final class NeededRevisions: Sendable {
    /// How long a compaction waits for the read of a client.
    package struct Patience: Sendable {
        /// For a client that takes nothing of its answer.
        package var stalled: Duration
        /// The same while an operator waits for the space. etcdctl gives up after 5 s.
        package var stalledIfUrgent: Duration
        /// For a client that keeps reading, from when the compaction begins to wait. It counts only while an
        /// operator waits, or space is short.
        package var total: Duration

        package init(stalled: Duration, stalledIfUrgent: Duration, total: Duration) {
            (self.stalled, self.stalledIfUrgent, self.total) = (stalled, stalledIfUrgent, total)
        }
    }

    /// Identifies a hold. Numbers are not used again.
    struct Ticket: Hashable {
        fileprivate let number: Int
    }

    private struct Hold {
        var revision: Int64
        let mayLapse: Bool
        var stalledSince: Int64?
        var blockingSince: Int64?
    }

    private struct State {
        var holds: [Ticket: Hold] = [:]
        var lastNumber = 0
        var lapsedCount = 0
        /// An operator waits for the compactions up to this revision.
        var urgentThrough = Int64.min
        var isSpaceShort = false
        var patience = Patience(stalled: .seconds(30), stalledIfUrgent: .seconds(2), total: .seconds(300))
    }

    private let state = Mutex(State())

    package var patience: Patience {
        get { state.withLock { $0.patience } }
        set { state.withLock { $0.patience = newValue } }
    }

    /// Says whether the database is near its quota, at which a slow reader would stop all writes.
    package func setSpaceShort(_ isShort: Bool) { state.withLock { $0.isSpaceShort = isShort } }

    /// The reads of clients that hold a revision now.
    package var readCount: Int { state.withLock { $0.holds.values.count(where: \.mayLapse) } }
    /// The reads that compactions have passed.
    package var lapsedCount: Int { state.withLock { $0.lapsedCount } }

    /// Applies `patience` to a watcher in the middle of a response. Its hub holds one revision for all its
    /// watchers, and gives up each by itself.
    package func isOverdue(stalled: Duration, total: Duration) -> Bool {
        let (patience, isSpaceShort) = state.withLock { ($0.patience, $0.isSpaceShort) }
        if stalled >= patience.stalled || total >= patience.total && isSpaceShort { return true }
        return (stalled >= patience.stalledIfUrgent || total >= patience.total) && isOperatorWaiting
    }

    /// Whether an urgent compaction is held back.
    var isOperatorWaiting: Bool {
        state.withLock { state in state.holds.values.contains { $0.revision < state.urgentThrough } }
    }

    /// Keeps the state at `revision`, and all later changes, until `release`.
    func hold(_ revision: Int64, mayLapse: Bool = false) -> Ticket {
        state.withLock { state in
            state.lastNumber += 1
            let ticket = Ticket(number: state.lastNumber)
            state.holds[ticket] = Hold(revision: revision, mayLapse: mayLapse)
            return ticket
        }
    }

    func move(_ ticket: Ticket, to revision: Int64) {
        let old = state.withLock {
            $0.holds.updateValue(Hold(revision: revision, mayLapse: false), forKey: ticket)
        }
        invariant(old?.mayLapse == false, "A hold was moved that is released, or that belongs to a read.")
    }

    func setStalled(_ ticket: Ticket, since time: Int64?) {
        state.withLock { $0.holds[ticket]?.stalledSince = time }
    }

    func isHeld(_ ticket: Ticket) -> Bool { state.withLock { $0.holds[ticket] != nil } }

    /// Does nothing if the hold is released or has lapsed.
    func release(_ ticket: Ticket) { state.withLock { $0.holds[ticket] = nil } }

    func makeUrgent(through revision: Int64) {
        state.withLock { $0.urgentThrough = max($0.urgentThrough, revision) }
    }

    /// Whether a compaction may delete records now. If only overdue reads are in its way, they lapse.
    func allowsCompaction(at revision: Int64, now: Int64) -> Bool {
        func isOver(_ limit: Duration, since time: Int64?) -> Bool {
            time.map { .nanoseconds(now - $0) >= limit } ?? false
        }
        return state.withLock { state in
            let patience = state.patience
            let stalledMax = revision <= state.urgentThrough ? patience.stalledIfUrgent : patience.stalled
            let isPressing = revision <= state.urgentThrough || state.isSpaceShort
            let blocking = Array(state.holds.lazy.filter { $0.value.revision < revision })
            for (ticket, hold) in blocking where hold.blockingSince == nil {
                state.holds[ticket]?.blockingSince = now
            }
            let areOverdue = blocking.allSatisfy { _, hold in
                hold.mayLapse
                    && (isOver(stalledMax, since: hold.stalledSince)
                        || isPressing && isOver(patience.total, since: hold.blockingSince))
            }
            guard areOverdue else { return false }
            for (ticket, _) in blocking { state.holds[ticket] = nil }
            state.lapsedCount += blocking.count
            return true
        }
    }
}
