import MVCC

/// Checks the comparisons of a Txn that is applied, and of those nested in it.
///
/// All later entries wait for this, so its work must not be the product of comparisons and keys. Ranges are
/// compared one by one until that has become expensive. Then all are decided together (`ComparisonSweep`).
struct WriteConditions {
    private static let separateWorkMax = 16 * ReadLimits().portionWork

    private let transaction: Transaction
    /// The units that comparisons of ranges have taken.
    private var work = 0
    /// After the sweep, the comparisons of ranges that do not hold.
    private var failing: Set<Comparison>?

    init(of transaction: Transaction) { self.transaction = transaction }

    mutating func hold(_ comparisons: [Comparison], _ select: Selecting) throws(MVCCError) -> Bool {
        for place in comparisons.indices {
            let isRange = !comparisons[place].rangeEnd.isEmpty
            if isRange, work > Self.separateWorkMax {
                if failing == nil { failing = try sweep(select) }
                if failing?.contains(comparisons[place]) == true { return false }
                continue
            }
            var check = ConditionCheck(comparisons[place])
            while check.verdict == nil {
                let units = try check.advance(ReadLimits(), select)
                if isRange { work += units }
            }
            if check.verdict == false { return false }
        }
        return true
    }

    private func sweep(_ select: Selecting) throws(MVCCError) -> Set<Comparison> {
        var byTarget: [Int32: [Comparison]] = [:]
        var open = [transaction]
        while let next = open.popLast() {
            for comparison in next.compares where !comparison.rangeEnd.isEmpty {
                // All targets without a meaning compare alike.
                let isKnown = (Comparison.Target.version...Comparison.Target.lease).contains(
                    comparison.target)
                byTarget[isKnown ? comparison.target : -1, default: []].append(comparison)
            }
            for case .transaction(let nested) in next.success + next.failure { open.append(nested) }
        }
        var failing: Set<Comparison> = []
        for comparisons in byTarget.values {
            var sweep = ComparisonSweep(comparisons)
            failing.formUnion(try sweep.failing(select))
        }
        return failing
    }
}
