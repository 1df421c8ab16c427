import EtcdAPI
import FoundationEssentials
import HeapModule

/// Turns the records of a database, which come in the order of revisions, into the last state of each key in
/// the order of keys. It is an external merge sort. A record without a version is a deletion.
struct RecordSorter {
    typealias Duplicate = (Pair, Pair) throws -> Void

    private static let runSize = 8 << 20

    private let spool = Spool()
    /// The sorted runs in the spool, the oldest first.
    private var runs: [Range<Int>] = []
    private var pending: [Data: Pair] = [:]
    private var pendingSize = 0
    private let duplicate: Duplicate

    /// `duplicate` gets two records of the same key, while they are added or while they are merged.
    init(duplicate: @escaping Duplicate = { _, _ in }) { self.duplicate = duplicate }

    mutating func add(_ record: Pair) throws {
        let replaced = pending.updateValue(record, forKey: record.key)
        if let replaced { try duplicate(replaced, record) }
        pendingSize += record.size - (replaced?.size ?? 0)
        if pendingSize >= Self.runSize { try endRun() }
    }

    mutating func finish() throws -> any PairCursor {
        try endRun()
        return try Merge(runs.map { Spool.Reader(spool, $0) }, duplicate)
    }

    private mutating func endRun() throws {
        let start = spool.size
        for record in pending.values.sorted(by: { $0.precedes($1) }) { try spool.append(record) }
        runs.append(start..<spool.size)
        (pending, pendingSize) = ([:], 0)
    }

    private final class Merge: PairCursor {
        /// The next record of a run. Of equal keys the newest comes first.
        private struct Head: Comparable {
            let record: Pair
            let run: Int

            static func < (a: Head, b: Head) -> Bool {
                a.record.key == b.record.key ? a.run > b.run : a.record.precedes(b.record)
            }
        }

        private let runs: [Spool.Reader]
        private var heads = Heap<Head>()
        private let duplicate: Duplicate
        private var last: Pair?

        init(_ runs: [Spool.Reader], _ duplicate: @escaping Duplicate) throws {
            (self.runs, self.duplicate) = (runs, duplicate)
            for run in runs.indices { try advance(run) }
        }

        func next() throws -> Pair? {
            while let head = heads.popMin() {
                try advance(head.run)
                defer { last = head.record }
                if let last, last.key == head.record.key {
                    try duplicate(head.record, last)
                } else if head.record.version > 0 {
                    return head.record
                }
            }
            return nil
        }

        private func advance(_ run: Int) throws {
            if let record = try runs[run].next()?.pair { heads.insert(Head(record: record, run: run)) }
        }
    }
}
