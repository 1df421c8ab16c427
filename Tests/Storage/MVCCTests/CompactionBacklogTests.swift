import Backend
import TestSupport
import Testing

@testable import MVCC

/// A flush deletes ten records here, because it is too small for the compaction to keep pace with it.
@Suite final class CompactionBacklogTests {
    private let scratch = Scratch()
    private let keyspace: Keyspace
    private var flusher: Flusher
    /// The bytes of a record.
    private var size = 1

    init() throws {
        keyspace = try Keyspace(in: scratch)
        flusher = Flusher(keyspace, compactionBatch: 10)
        #expect(try backlog(afterWriting: 200) == 0)
        try keyspace.compact(at: keyspace.currentRevision)
        #expect(try backlog(afterWriting: 50) == 0)
    }

    /// The backlog in records.
    private func backlog(afterWriting count: Int) throws -> Int {
        for _ in 0..<count { keyspace.put(bytes("k"), [UInt8](repeating: 7, count: 1000)) }
        keyspace.enqueueFlush([], position: 1)
        let report = try flusher.flush()
        if count > 0 { size = report.bytes / count }
        return (report.compactionBacklog + size / 2) / size
    }

    @Test func `it is what was written beyond what was deleted`() throws {
        #expect(
            try [10, 30, 30, 10, 0, 5, 0, 0, 0].map { try backlog(afterWriting: $0) }
                == [0, 20, 40, 40, 30, 25, 15, 5, 0])
    }

    @Test func `deletions count half while a later compaction waits`() throws {
        try keyspace.compact(at: keyspace.currentRevision)
        #expect(try [10, 10, 5].map { try backlog(afterWriting: $0) } == [5, 10, 10])
    }

    @Test func `writes do not count while a walk holds the compaction back`() throws {
        #expect(try backlog(afterWriting: 30) == 20)
        let held = HeldRecords(of: keyspace.environment)
        defer { withExtendedLifetime(held) {} }
        #expect(try [30, 30].map { try backlog(afterWriting: $0) } == [20, 20])
    }

    @Test func `it ends with the last compaction`() throws {
        #expect(try (0..<20).map { _ in try backlog(afterWriting: 30) }.suffix(2) == [380, 0])
    }
}
