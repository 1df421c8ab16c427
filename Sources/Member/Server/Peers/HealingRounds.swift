/// Decides what the rounds of a `HealingComparison` amount to.
struct HealingRounds {
    enum Verdict: Equatable { case undecided, same, outvoted(in: String), incomparable }

    /// After so many rounds in a row without a result the member serves all the same, because etcd before 3.4
    /// tells no hash.
    private static let silentMax = 5

    private var silentCount = 0
    /// Whether a majority differed in the last round, which the next one has to confirm.
    private var isSuspect = false

    mutating func judge(_ results: [MemberComparison.Result], voterCount: Int) -> Verdict {
        let differences = results.compactMap { if case .different(let what, _) = $0 { what } else { nil } }
        let agreeing = results.count { $0 != .unknown } - differences.count
        let isOutvoted = differences.count > voterCount / 2
        if isOutvoted, isSuspect { return .outvoted(in: differences[0]) }
        isSuspect = isOutvoted
        if agreeing > 0, agreeing >= differences.count { return .same }
        silentCount = differences.isEmpty ? silentCount + 1 : 0
        return silentCount < Self.silentMax ? .undecided : .incomparable
    }
}
