import MVCC
import Net

/// Finds the prefixes whose keys take the most bytes, now and in their history. It reads the index only, and
/// holds one page of it and the rows of the answer.
package struct PrefixCensus {
    /// The keys that begin with `prefix`, including those that longer prefixes count.
    package struct Row: Equatable, Sendable {
        var prefix: [UInt8]
        var keys: Int64 = 0
        var bytes: Int64 = 0
        /// The sum of their versions.
        var writes: Int64 = 0
        var historyBytes: Int64 = 0

        fileprivate var allBytes: Int64 { bytes + historyBytes }
    }

    package struct Question: Equatable, Sendable {
        var prefix: [UInt8]
        /// The number of levels below it.
        var depth: Int
        /// Only these keys count. They are in ascending order.
        var ranges: [KeyRange] = [.all]
    }

    /// The number of rows of an answer; the largest ones are kept.
    static let rowsMax = 256
    /// A slash that is further behind the prefix of the request ends no level.
    private static let levelsBytesMax = 256
    /// An answer is given again until this many times as long as its walk has passed. So whoever asks again
    /// and again gets a small part of one processor.
    private static let restFactor = 20

    private var last: (question: Question, stamp: [Int64], freshUntil: MonotonicTime, rows: [Row])?

    package init() {}

    /// Returns the row of the prefix, then the largest ones below it.
    package mutating func rows(of keyspace: Keyspace, _ question: Question) -> [Row] {
        let (began, stamp) = (MonotonicTime.now(), keyspace.indexStamp)
        if let last, last.question == question, last.stamp == stamp || began < last.freshUntil {
            return last.rows
        }
        let prefix = question.prefix
        var tally = Tally(depth: question.depth, open: [Row(prefix: prefix)])
        for range in question.ranges {
            keyspace.forEachSize(from: prefix.lexicographicallyPrecedes(range.start) ? range.start : prefix) {
                size in
                let key = size.key
                // The span does not outlive the key.
                guard key.starts(with: prefix), unsafe range.contains(key.span.bytes) else { return false }
                tally.add(size)
                return true
            }
        }
        let (rows, ended) = (tally.finish(), MonotonicTime.now())
        last = (question, stamp, ended + (ended - began) * Self.restFactor, rows)
        return rows
    }

    /// Keys come in their order, so those of a prefix follow each other.
    private struct Tally {
        let depth: Int
        /// The prefixes of the last key, the shortest first.
        var open: [Row]
        var closed: [Row] = []

        mutating func add(_ size: KeySize) {
            let key = size.key
            while !key.starts(with: open[open.count - 1].prefix) { close() }
            let end = min(key.count, open[0].prefix.count + PrefixCensus.levelsBytesMax)
            // A level has at least one byte before its slash, so the slash that begins a key ends none.
            while open.count <= depth, case let from = open[open.count - 1].prefix.count + 1, from < end,
                let slash = key[from..<end].firstIndex(of: UInt8(ascii: "/"))
            {
                open.append(Row(prefix: Array(key[...slash])))
            }
            for level in open.indices {
                open[level].keys += size.version > 0 ? 1 : 0
                open[level].bytes += size.bytes
                open[level].writes += size.version
                open[level].historyBytes += size.historyBytes
            }
        }

        private mutating func close() {
            closed.append(open.removeLast())
            if closed.count >= 2 * PrefixCensus.rowsMax { keepLargest() }
        }

        /// Of rows of equal size a prefix comes before the longer ones that it contains.
        private mutating func keepLargest() {
            closed.sort { ($1.allBytes, $0.prefix.count) < ($0.allBytes, $1.prefix.count) }
            closed.removeLast(max(0, closed.count - PrefixCensus.rowsMax))
        }

        mutating func finish() -> [Row] {
            while !open.isEmpty { close() }
            keepLargest()
            return closed
        }
    }
}
