import MVCC

/// Decides many comparisons of one target in one walk over their ranges.
///
/// The starts and ends of the ranges cut the keys into segments, which are walked in order. A pair counts
/// only by its rank among the operands: `2 * n + 1` if it equals the n-th, `2 * n` if it lies just below
/// that. For each rank the last segment is noted that has it. So at the end of its range a comparison fails
/// if a rank that it does not accept was seen since its first segment.
struct ComparisonSweep {
    /// Ascending by operand.
    private let comparisons: [Comparison]
    /// The first key of each segment. The last segment has no end.
    private let starts: [[UInt8]]
    private let rankCount: Int
    /// A segment tree of maxima, whose leaves are the last segment of each rank, or -1.
    private var lastSegments: [Int]

    /// There must be at least one comparison.
    init(_ comparisons: [Comparison]) {
        self.comparisons = comparisons.sorted { a, b in
            let bytes = a.operandBytes
            // Bytes have no padding.
            return unsafe b.order(of: a.operandNumber, bytes.span.bytes) < 0
        }
        let ends = comparisons.map(\.rangeEnd).filter { $0 != KeyInterval.openEnd }
        starts = Set(comparisons.map(\.key) + ends).sorted { $0.lexicographicallyPrecedes($1) }
        rankCount = 2 * comparisons.count + 1
        lastSegments = Array(repeating: -1, count: 2 * rankCount)
    }

    /// Returns the comparisons that do not hold in the state that `select` sees.
    mutating func failing(_ select: Selecting) throws(MVCCError) -> [Comparison] {
        let places = Dictionary(uniqueKeysWithValues: zip(starts, starts.indices))
        var failing: [Comparison] = []
        // By segment: the comparisons that end with it, and how far those reach that begin with it.
        var ending = [[(comparison: Comparison, first: Int)]](repeating: [], count: starts.count)
        var reaches = [Int](repeating: 0, count: starts.count)
        for comparison in comparisons {
            let first = places[comparison.key] ?? 0
            let end =
                comparison.rangeEnd == KeyInterval.openEnd ? starts.count : places[comparison.rangeEnd] ?? 0
            if first < end {
                ending[end - 1].append((comparison, first))
                reaches[first] = max(reaches[first], end)
            } else if !comparison.holdsWithoutKeys {
                failing.append(comparison)
            }
        }
        var reach = 0
        for segment in starts.indices {
            reach = max(reach, reaches[segment])
            if segment < reach { try walk(segment, select) }
            for (comparison, first) in ending[segment] where !holds(comparison, since: first) {
                failing.append(comparison)
            }
        }
        return failing
    }

    private mutating func walk(_ segment: Int, _ select: Selecting) throws(MVCCError) {
        let sample = comparisons[0]
        var options = ReadLimits().bounding(SelectionOptions())
        (options.wantsRecords, options.use) = (sample.needsRecords, sample.recordUse)
        let end = segment + 1 < starts.count ? starts[segment + 1] : KeyInterval.openEnd
        var rest: KeyRange? = KeyRange(key: starts[segment], rangeEnd: end)
        while let range = rest {
            let selection = try select(range, options)
            defer { selection.release() }
            rest = selection.rest
            for position in 0..<selection.matches.count {
                var node =
                    try rankCount + sample.withSubject(at: position, in: selection) { rank(of: $0, $1) }
                while node > 0, lastSegments[node] < segment {
                    lastSegments[node] = segment
                    node /= 2
                }
            }
        }
    }

    /// Of equal operands the first one counts.
    private func rank(of number: Int64, _ bytes: borrowing RawSpan) -> Int {
        var (low, high, isEqual) = (0, comparisons.count, false)
        while low < high {
            let middle = (low + high) / 2
            let order = comparisons[middle].order(of: number, bytes)
            if order > 0 { low = middle + 1 } else { (high, isEqual) = (middle, order == 0) }
        }
        return 2 * low + (isEqual ? 1 : 0)
    }

    private func holds(_ comparison: Comparison, since first: Int) -> Bool {
        guard lastSegment(of: 0..<rankCount) >= first else { return comparison.holdsWithoutKeys }
        let bytes = comparison.operandBytes
        // Bytes have no padding.
        let own = unsafe rank(of: comparison.operandNumber, bytes.span.bytes)
        let ranksByOrder = [(-1, 0..<own), (0, own..<own + 1), (1, own + 1..<rankCount)]
        return ranksByOrder.allSatisfy { order, ranks in
            comparison.accepts(order) || lastSegment(of: ranks) < first
        }
    }

    private func lastSegment(of ranks: Range<Int>) -> Int {
        var (low, high, last) = (rankCount + ranks.lowerBound, rankCount + ranks.upperBound, -1)
        while low < high {
            if low % 2 == 1 { last = max(last, lastSegments[low]) }
            if high % 2 == 1 { last = max(last, lastSegments[high - 1]) }
            (low, high) = ((low + 1) / 2, high / 2)
        }
        return last
    }
}
