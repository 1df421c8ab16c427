import HeapModule

/// Identifies one scheduled action. The value of a fired or cancelled timer is never used again.
package struct Timer: Hashable, Sendable {
    let sequence: UInt64
}

/// The scheduled actions, in a heap ordered by time and then by the order of scheduling.
///
/// A cancelled action stays in the heap until it is the first. When more than half of the heap was cancelled,
/// it is rebuilt, so that its size follows the number of active timers. Invariants: `actions` contains
/// exactly the timers that were neither fired nor cancelled. The first element of the heap is one of them, so
/// that every pass can read when it is due.
struct TimerQueue {
    private struct Entry: Comparable {
        let due: MonotonicTime
        let sequence: UInt64
        static func < (a: Entry, b: Entry) -> Bool { (a.due, a.sequence) < (b.due, b.sequence) }
    }

    private var heap = Heap<Entry>()
    private var actions: [UInt64: () -> Void] = [:]
    private var nextSequence: UInt64 = 0

    var count: Int { actions.count }

    mutating func schedule(at due: MonotonicTime, _ action: @escaping () -> Void) -> Timer {
        let entry = Entry(due: due, sequence: nextSequence)
        nextSequence += 1
        actions[entry.sequence] = action
        heap.insert(entry)
        return Timer(sequence: entry.sequence)
    }

    mutating func cancel(_ timer: Timer) {
        guard actions.removeValue(forKey: timer.sequence) != nil else { return }
        if heap.count > 64, heap.count > 2 * actions.count { rebuild() } else { removeGaps() }
    }

    /// The time of the earliest timer.
    var nextDue: MonotonicTime? { heap.min?.due }

    /// Removes and returns the earliest action that is due at `now`. Timers with the same time fire in the
    /// order in which they were scheduled.
    mutating func popDue(_ now: MonotonicTime) -> (() -> Void)? {
        guard let first = heap.min, first.due <= now else { return nil }
        let action = actions.removeValue(forKey: first.sequence)
        removeGaps()
        return action
    }

    private mutating func removeGaps() {
        while let first = heap.min, actions[first.sequence] == nil { heap.removeMin() }
    }

    private mutating func rebuild() {
        heap.removeAll { [actions] in actions[$0.sequence] == nil }
    }
}
