import Time

/// Decides what the rounds of comparisons at the end of a healing amount to.
struct HealingRounds {
    enum Verdict: Equatable { case undecided, same, outvoted(in: String), incomparable }

    /// After so many rounds in a row whose responses prove nothing the member serves all the same, because
    /// etcd before 3.4 tells no hash. A round in which nobody responds does not count.
    private static let unknownMax = 5
    private static let pause = Duration.seconds(1)

    private var unknownCount = 0
    /// Whether a majority differed in the last round, which the next one has to confirm.
    private var isSuspect = false
    private var lastEnd: MonotonicTime?

    func isDue(at now: MonotonicTime) -> Bool { lastEnd.map { now - $0 >= Self.pause } ?? true }

    mutating func judge(_ results: [Comparison.Result], voterCount: Int, at now: MonotonicTime) -> Verdict {
        lastEnd = now
        let (differences, agreeing) = (results.compactMap(\.difference), results.count(where: \.agrees))
        let isOutvoted = differences.count > voterCount / 2
        if isOutvoted, isSuspect { return .outvoted(in: differences[0]) }
        isSuspect = isOutvoted
        if agreeing > 0, agreeing >= differences.count { return .same }
        if !differences.isEmpty { unknownCount = 0 } else if results.contains(.unknown) { unknownCount += 1 }
        return unknownCount < Self.unknownMax ? .undecided : .incomparable
    }
}
