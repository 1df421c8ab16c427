/// Revisions, written as `1058-1060+1063`. A comma cannot separate them, because it groups digits.
package struct RevisionSet: Equatable, Sendable, CustomStringConvertible {
    /// In ascending order, with a gap between each two.
    package private(set) var ranges: [ClosedRange<Int64>] = []

    package init(_ ranges: [ClosedRange<Int64>] = []) {
        for range in ranges.sorted(by: { $0.lowerBound < $1.lowerBound }) { append(range) }
    }

    /// Nil unless each part of the text is a revision above 0, or a range of such revisions.
    package init?(parsing text: String) {
        var ranges: [ClosedRange<Int64>] = []
        for part in text.split(separator: "+", omittingEmptySubsequences: false) {
            let ends = part.split(separator: "-", maxSplits: 1, omittingEmptySubsequences: false)
            guard let first = Int64(grouped: ends[0]), let last = Int64(grouped: ends[ends.count - 1]),
                first > 0, first <= last
            else { return nil }
            ranges.append(first...last)
        }
        self.init(ranges)
    }

    /// The range must not begin before the last one.
    mutating func append(_ range: ClosedRange<Int64>) {
        guard let last = ranges.last, range.lowerBound - 1 <= last.upperBound else {
            return ranges.append(range)
        }
        ranges[ranges.count - 1] = last.lowerBound...max(last.upperBound, range.upperBound)
    }

    func contains(_ revision: Int64) -> Bool {
        var rest = ranges[...]
        while !rest.isEmpty {
            let middle = rest.startIndex + rest.count / 2
            if rest[middle].contains(revision) { return true }
            rest = revision < rest[middle].lowerBound ? rest[..<middle] : rest[(middle + 1)...]
        }
        return false
    }

    package var description: String {
        ranges.map { "\($0.lowerBound)" + ($0.lowerBound == $0.upperBound ? "" : "-\($0.upperBound)") }
            .joined(separator: "+")
    }
}

extension Int64 {
    /// Reads `3669`, or `3,669` as the console prints it.
    package init?(grouped text: some StringProtocol) {
        let groups = String(text).split(separator: ",", omittingEmptySubsequences: false)
        guard groups.count == 1 || (1...3).contains(groups[0].count),
            groups.dropFirst().allSatisfy({ $0.count == 3 })
        else { return nil }
        self.init(groups.joined())
    }
}
