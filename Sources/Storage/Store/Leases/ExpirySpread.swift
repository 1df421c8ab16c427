/// Gives the leases of a new leader their times, so that at most `Lessor.spreadPerSecond` end in any second.
/// Longer leases end later, and no lease has to be sorted for that.
struct ExpirySpread {
    /// For each TTL, the place of its next lease, where a second has `Lessor.spreadPerSecond` places.
    private var places: [Int64: Int64] = [:]

    private static let perSecond = Int64(Lessor.spreadPerSecond)

    init(of ttls: some Sequence<Int64>, count: Int) {
        guard count >= Lessor.spreadThreshold else { return }
        var counts: [Int64: Int64] = [:]
        for ttl in ttls { counts[ttl, default: 0] += 1 }
        var end: Int64 = 0
        for (ttl, count) in counts.sorted(by: <) {
            let first = max(end, min(ttl, Lessor.ttlMax) * Self.perSecond)
            (places[ttl], end) = (first, first + count)
        }
    }

    /// The time that the next lease with this TTL gets.
    mutating func seconds(for ttl: Int64) -> Int64 {
        guard let index = places.index(forKey: ttl) else { return ttl }
        defer { places.values[index] += 1 }
        return max(ttl, places.values[index] / Self.perSecond)
    }
}
