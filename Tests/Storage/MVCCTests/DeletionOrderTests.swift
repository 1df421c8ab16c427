import Backend
import Pacing
import TestSupport
import Testing

@testable import MVCC

@Suite struct DeletionOrderTests {
    private func runs(of mains: [Int64], runMax: Int) -> [[Revision]] {
        let items = mains.enumerated().map { DeletionOrder.Item(main: $1, subFlags: UInt32($0), due: 0) }
        let pieces = stride(from: 0, to: items.count, by: 700).map { Array(items[$0...].prefix(700)) }
        var order = DeletionOrder(pieces, runMax: runMax)
        var runs: [[Revision]] = []
        while !order.isEmpty { runs.append(order.takeRun().map(\.revision)) }
        #expect(order.takeRun().isEmpty)
        return runs
    }

    @Test(arguments: [0, 1, 100, 101, 20_000], [5, Int64.max / 2] as [Int64])
    func `records come in short runs, in the order of the database`(count: Int, newest: Int64) {
        // They are scattered, and one is much older than the others.
        let mains = (0..<Int64(count)).map { $0 == 7 ? 1 : newest + $0 * 7919 % 20_011 }
        let runs = runs(of: mains, runMax: 100)
        #expect(runs.joined().map(\.main) == mains.sorted())
        #expect(runs.allSatisfy { (1...100).contains($0.count) })
    }

    @Test func `the records of one revision stay together`() {
        let runs = runs(of: [3] + repeatElement(2, count: 9000) + [1], runMax: 100)
        #expect(runs.map(\.count) == [1, 9000, 1])
        #expect(runs[1].map(\.sub) == Array(1...9000))
    }

    @Test func `a compaction of scattered records passes each page once`() throws {
        let scratch = Scratch()
        defer { withExtendedLifetime(scratch) {} }
        let keyspace = try Keyspace(in: scratch)
        var flusher = Flusher(keyspace)
        let count = 2 * Limits.compactionRunMax + 1
        for number in 0..<count { keyspace.put("k\(number)", "old") }
        keyspace.enqueueFlush([], position: 1)
        _ = try flusher.flush()
        let pages = keyspace.environment.sizeInUse.bytes / 4096
        for number in 0..<count { keyspace.put("k\(number * 7919 % count)", "new") }
        try keyspace.compact(at: keyspace.currentRevision)
        keyspace.enqueueFlush([], position: 2)
        var (deleted, rewritten, hasMore) = (0, 0, true)
        while hasMore {
            let report = try flusher.flush()
            (deleted, rewritten) = (deleted + report.deleted, rewritten + report.compactedPages)
            hasMore = report.hasMore
        }
        #expect(deleted == count && rewritten < pages * 5 / 4)
    }
}
