import MVCC
import Net

/// Finds the prefixes whose keys take the most bytes. It reads the index only, page by page at the present
/// revision, and holds one page and the rows of the answer.
package struct PrefixCensus {
    /// The keys that begin with `prefix`, including those that longer prefixes count.
    package struct Row: Equatable, Sendable {
        var prefix: [UInt8]
        var keys: Int64 = 0
        var bytes: Int64 = 0
        /// The sum of their versions.
        var writes: Int64 = 0
    }

    /// The number of rows of an answer; the largest ones are kept.
    static let rowsMax = 256
    /// A slash that is further behind the prefix of the request ends no level.
    private static let levelsBytesMax = 256
    private static let pageKeys = 4096
    /// An answer is given again until this many times as long as its walk has passed. So whoever asks again
    /// and again gets a small part of one processor.
    private static let restFactor = 20

    private var last: (depth: Int, revision: Int64, freshUntil: MonotonicTime, rows: [Row])?

    package init() {}

    /// Returns the row of `prefix`, then the largest ones up to `depth` levels below it.
    package mutating func rows(
        of reader: KeyspaceReader, below prefix: [UInt8], depth: Int
    ) throws(MVCCError) -> [Row] {
        let (began, revision) = (MonotonicTime.now(), reader.currentRevision)
        if let last, last.rows.first?.prefix == prefix, last.depth == depth,
            last.revision == revision || began < last.freshUntil
        {
            return last.rows
        }
        let rows = try Self.walk(reader, prefix, depth)
        let ended = MonotonicTime.now()
        last = (depth, revision, ended + (ended - began) * Self.restFactor, rows)
        return rows
    }

    private static func walk(_ reader: KeyspaceReader, _ prefix: [UInt8], _ depth: Int) throws(MVCCError)
        -> [Row]
    {
        var options = SelectionOptions()
        (options.limit, options.wantsKeys) = (pageKeys, true)
        (options.wantsTotal, options.wantsRecords) = (false, false)
        var tally = Tally(depth: depth, open: [Row(prefix: prefix)])
        var start = prefix.isEmpty ? [0] : prefix
        while true {
            let page = try reader.select(KeyRange(key: start, rangeEnd: [0]), options: options)
            defer { page.release() }
            for place in 0..<page.matches.count {
                let key = page.key(place)
                guard key.starts(with: prefix) else { return tally.finish() }
                tally.add(key, page.matches[place])
            }
            guard page.matches.count == pageKeys else { return tally.finish() }
            start = page.key(pageKeys - 1) + [0]
        }
    }

    /// Keys come in their order, so those of a prefix follow each other.
    private struct Tally {
        let depth: Int
        /// The prefixes of the last key, the shortest first.
        var open: [Row]
        var closed: [Row] = []

        mutating func add(_ key: [UInt8], _ match: Match) {
            while !key.starts(with: open[open.count - 1].prefix) { close() }
            let end = min(key.count, open[0].prefix.count + PrefixCensus.levelsBytesMax)
            // A level has at least one byte before its slash, so the slash that begins a key ends none.
            while open.count <= depth, case let from = open[open.count - 1].prefix.count + 1, from < end,
                let slash = key[from..<end].firstIndex(of: UInt8(ascii: "/"))
            {
                open.append(Row(prefix: Array(key[...slash])))
            }
            for level in open.indices {
                open[level].keys += 1
                open[level].bytes += Int64(match.size)
                open[level].writes += match.version
            }
        }

        private mutating func close() {
            closed.append(open.removeLast())
            if closed.count >= 2 * PrefixCensus.rowsMax { keepLargest() }
        }

        /// Of rows of equal size a prefix comes before the longer ones that it contains.
        private mutating func keepLargest() {
            closed.sort { ($1.bytes, $0.prefix.count) < ($0.bytes, $1.prefix.count) }
            closed.removeLast(max(0, closed.count - PrefixCensus.rowsMax))
        }

        mutating func finish() -> [Row] {
            while !open.isEmpty { close() }
            keepLargest()
            return closed
        }
    }
}
