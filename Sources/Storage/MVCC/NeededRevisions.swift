import Invariants
import Synchronization

/// The register of old revisions that reads, hashes and watch hubs still need. A compaction is accepted at
/// once, but deletes nothing while a lower revision is held here. It is *pressing* while an operator waits
/// for it or space is short. The answers that it waits for are then spooled, which ends their holds.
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
        /// The same while an operator waits for the space, and the time that its answer has to be spooled.
        /// etcdctl gives up after 5 s.
        package var stalledIfUrgent: Duration
        /// For a client that keeps reading an answer that cannot be spooled, while the compaction presses.
        package var total: Duration

        package init(stalled: Duration, stalledIfUrgent: Duration, total: Duration) {
            (self.stalled, self.stalledIfUrgent, self.total) = (stalled, stalledIfUrgent, total)
        }

        /// `pressed` is the time for which a pressing compaction has waited, if one does.
        fileprivate func isOver(stalled time: Duration, pressed: Duration?, isUrgent: Bool) -> Bool {
            if time >= stalled { return true }
            guard let pressed else { return false }
            return pressed >= total || isUrgent && min(time, pressed) >= stalledIfUrgent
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
        var pressedSince: Int64?
    }

    private struct State {
        var holds: [Ticket: Hold] = [:]
        var lastNumber = 0
        var lapsedCount = 0
        /// An operator waits for the compactions up to this revision.
        var urgentThrough = Int64.min
        var isSpaceShort = false
        var patience = Patience(stalled: .seconds(30), stalledIfUrgent: .seconds(2), total: .seconds(300))

        var pressingThrough: Int64 { isSpaceShort ? .max : urgentThrough }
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
    package func isOverdue(stalled: Duration, pressed: Duration?) -> Bool {
        patience.isOver(stalled: stalled, pressed: pressed, isUrgent: pressed != nil && isOperatorWaiting)
    }

    var pressingThrough: Int64 { state.withLock { $0.pressingThrough } }

    /// Whether an urgent compaction is held back.
    package var isOperatorWaiting: Bool { isHeld(below: state.withLock { $0.urgentThrough }) }

    func isHeld(below revision: Int64) -> Bool {
        state.withLock { $0.holds.values.contains { $0.revision < revision } }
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

    /// Says that an operator waits for the compactions up to `revision`.
    package func makeUrgent(through revision: Int64) {
        state.withLock { $0.urgentThrough = max($0.urgentThrough, revision) }
    }

    /// Whether a compaction may delete records now. If only overdue reads are in its way, they lapse.
    func allowsCompaction(at revision: Int64, now: Int64) -> Bool {
        state.withLock { state in
            let (isPressing, isUrgent) = (revision <= state.pressingThrough, revision <= state.urgentThrough)
            let blocking = Array(state.holds.lazy.filter { $0.value.revision < revision })
            var areOverdue = true
            for (ticket, hold) in blocking {
                let pressedSince = isPressing ? hold.pressedSince ?? now : nil
                state.holds[ticket]?.pressedSince = pressedSince
                let isOver = state.patience.isOver(
                    stalled: .nanoseconds(now - (hold.stalledSince ?? now)),
                    pressed: pressedSince.map { .nanoseconds(now - $0) }, isUrgent: isUrgent)
                if !hold.mayLapse || !isOver { areOverdue = false }
            }
            guard areOverdue else { return false }
            for (ticket, _) in blocking { state.holds[ticket] = nil }
            state.lapsedCount += blocking.count
            return true
        }
    }
}
