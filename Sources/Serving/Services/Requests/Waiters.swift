import Net

/// The questions of one loop that an answer from outside must still come for.
///
/// Costs one dictionary entry each and nothing after it is answered: expiry is found by a scan, which is
/// due only when the earliest deadline of the last scan has come, so about once per timeout. Bound: the
/// number of calls open at once, plus the expiry driver's batch.
struct Waiters<Waiter> {
    /// Clients do not choose the ids, so one multiplication spreads them well enough. `Dictionary` calls
    /// `_rawHashValue` instead of SipHash, which took 280 instructions for each Put.
    private struct Key: Hashable {
        let id: UInt64

        func _rawHashValue(seed: Int) -> Int { Int(truncatingIfNeeded: (id &* 0x9e37_79b9_7f4a_7c15) >> 32) }
    }

    private var waiting: [Key: (waiter: Waiter, deadline: MonotonicTime)] = [:]
    /// No deadline lies before it; nil when nothing waits that was not answered since.
    private var earliest: MonotonicTime?

    var count: Int { waiting.count }

    /// `deadline` must not lie before that of an earlier insertion.
    mutating func insert(_ waiter: Waiter, id: UInt64, deadline: MonotonicTime) {
        waiting[Key(id: id)] = (waiter, deadline)
        if earliest == nil { earliest = deadline }
    }

    subscript(id: UInt64) -> Waiter? { waiting[Key(id: id)]?.waiter }

    /// Takes the waiter out; nil when the answer is late, unknown or of an earlier boot.
    mutating func remove(_ id: UInt64) -> Waiter? { waiting.removeValue(forKey: Key(id: id))?.waiter }

    /// Takes out those whose deadline is at or before `now`, in no order.
    mutating func removeExpired(now: MonotonicTime) -> [Waiter] {
        guard let due = earliest, due <= now else { return [] }
        let expired = waiting.filter { $0.value.deadline <= now }
        for key in expired.keys { waiting[key] = nil }
        earliest = waiting.values.lazy.map(\.deadline).min()
        return expired.values.map(\.waiter)
    }

    /// Takes out everything, in no order.
    mutating func removeAll() -> [Waiter] {
        defer {
            waiting.removeAll()
            earliest = nil
        }
        return waiting.values.map(\.waiter)
    }
}
