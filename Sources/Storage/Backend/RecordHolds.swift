import Invariants
import Synchronization

/// The register of the records of bucket `key` that long walks have still to read (`HeldRecords`). Whoever
/// deletes records asks here first.
///
/// Invariant: no transaction deletes a record that was held at its `beginDeleting`, and no hold is granted
/// between that call and `endDeleting`.
package final class RecordHolds: Sendable {
    /// The lowest and the highest key of some records.
    package typealias Keys = (first: [UInt8], last: [UInt8])

    private struct Hold {
        /// The records above `floor` and up to `end` are held. Without an end, all are.
        var floor: [UInt8] = []
        var end: [UInt8]?
        var hasRead = false
        /// The file in which the walk began, if another state has replaced it. Nothing writes to it any more.
        var replaced: Generation?
        var isWaitedFor = false

        func overlaps(_ keys: Keys) -> Bool {
            guard replaced == nil else { return false }
            guard let end else { return true }
            return floor.lexicographicallyPrecedes(end) && floor.lexicographicallyPrecedes(keys.last)
                && !end.lexicographicallyPrecedes(keys.first)
        }
    }

    private struct State {
        var holds: [Int: Hold] = [:]
        var lastNumber = 0
        var isDeleting = false

        mutating func holdsBack(_ keys: Keys) -> Bool {
            for (number, hold) in holds { holds[number]?.isWaitedFor = hold.overlaps(keys) }
            return holds.values.contains(where: \.isWaitedFor)
        }
    }

    private let state = Mutex(State())
    private let endOfDeleting = Gate()

    /// The number of walks.
    package var count: Int { state.withLock { $0.holds.count } }

    /// Whether a walk should hurry, because a deletion or the space of a replaced file waits for it.
    package var isWaitedFor: Bool {
        state.withLock { $0.holds.values.contains { $0.isWaitedFor || $0.replaced != nil } }
    }

    /// Whether a walk needs records between these keys. It is told that a deletion waits.
    package func holdsBack(_ keys: Keys) -> Bool { state.withLock { $0.holdsBack(keys) } }

    /// Returns false if a walk needs records between these keys. Otherwise the caller may delete them, and
    /// has to call `endDeleting` when its transaction has ended.
    package func beginDeleting(_ keys: Keys) -> Bool {
        state.withLock { state in
            invariant(!state.isDeleting, "Two transactions delete records at the same time.")
            state.isDeleting = !state.holdsBack(keys)
            return state.isDeleting
        }
    }

    package func endDeleting() {
        state.withLock { $0.isDeleting = false }
        endOfDeleting.announce()
    }

    /// Holds all records, and returns the number of the hold. It waits for a transaction that deletes, which
    /// is the last one because of the new hold.
    func add() -> Int {
        let number = state.withLock { state in
            state.lastNumber += 1
            state.holds[state.lastNumber] = Hold()
            return state.lastNumber
        }
        endOfDeleting.wait { state.withLock { !$0.isDeleting } }
        return number
    }

    /// The file from which this hold reads.
    func generation(of number: Int, in environment: Environment) -> Generation {
        state.withLock { state in
            state.holds[number]?.hasRead = true
            return state.holds[number]?.replaced ?? environment.generation
        }
    }

    func narrow(_ number: Int, above floor: [UInt8], through end: [UInt8]) {
        state.withLock { state in
            state.holds[number]?.floor = floor
            state.holds[number]?.end = end
            if floor == end { state.holds[number]?.isWaitedFor = false }
        }
    }

    func remove(_ number: Int) {
        // A replaced file is closed after the lock.
        let hold = state.withLock { $0.holds.removeValue(forKey: number) }
        withExtendedLifetime(hold) {}
    }

    /// Calls `exchange`, which puts another state in the place of `old`. Walks that have begun stay on `old`.
    func leave(_ old: Generation, by exchange: () -> Void) {
        state.withLock { state in
            for (number, hold) in state.holds where hold.hasRead && hold.replaced == nil {
                state.holds[number]?.replaced = old
            }
            exchange()
        }
    }
}
