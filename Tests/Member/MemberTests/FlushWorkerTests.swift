import Backend
import MVCC
import Pacing
import Raft
import TestSupport
import Testing

@testable import Recovery
@testable import RunningMember
@testable import Supervision

/// A slice has ten records here, and the clock stands still.
@Suite final class FlushWorkerTests {
    private let scratch = Scratch()
    private let status = MemberStatus()
    private let keyspace: Keyspace
    private let backlogs: Backlogs
    private var worker: FlushWorker

    init() throws {
        keyspace = try Keyspace(environment: Environment(path: scratch.database))
        backlogs = Backlogs(ManualClock().makePacer(), keyspace: keyspace, status: status)
        worker = FlushWorker(
            Flusher(keyspace, compactionBatch: 10), backlogs: backlogs,
            demand: FlushDemand(keyspace: keyspace, policy: FlushPolicy()), slicePause: .seconds(3600))
        status.publishDurable(LogIndex(1))
    }

    private func write(_ count: Int, size: Int, position: UInt64 = 1) {
        let (key, value) = ([UInt8(1)], [UInt8](repeating: 7, count: size))
        for _ in 0..<count {
            var write = keyspace.beginWrite()
            _ = write.put(key: key, value: value, lease: 0)
            write.commit()
        }
        keyspace.enqueueFlush([], position: position)
        backlogs.reportUnflushed()
    }

    /// Returns the number of deleted records.
    @discardableResult private func flush(_ count: Int, size: Int = 10_000) throws -> Int? {
        write(count, size: size)
        worker.wantFlush()
        guard case .flushed(let report) = try worker.step() else { return nil }
        return report.deleted
    }

    private func beginCompaction(of count: Int = 200, size: Int = 10_000, beside written: Int = 0) throws {
        try flush(count, size: size)
        try keyspace.compact(at: keyspace.currentRevision)
        try flush(written, size: size)
    }

    /// The backlog in records after each flush.
    private func backlogs(afterWriting counts: [Int]) throws -> [Int] {
        try counts.map { count in
            try flush(count)
            return (backlogs.pacer.backlog(of: .compaction) + 5_000) / 10_020
        }
    }

    @Test(arguments: [(200, 10_000, 400), (4000, 485, 8000), (200, 100, 10)])
    func `a compaction deletes twice what a heavy load writes, and one slice beside a light one`(
        count: Int, size: Int, deleted: Int
    ) throws {
        try beginCompaction(of: 3 * count, size: size, beside: count)
        #expect(try flush(count, size: size) == deleted)
    }

    @Test func `a member that is always ahead of its WAL flushes what that has, and no more`() throws {
        write(3, size: 10, position: 2)
        for position: UInt64 in 2...5 {
            worker.wantFlush()
            #expect(try worker.step() == nil)
            #expect(worker.mayDefragment == false)
            write(3, size: 10, position: position + 1)
            status.publishDurable(LogIndex(position))
            _ = try worker.step()
            #expect(try keyspace.environment.read().count(.key) == 3 * Int(position - 1))
        }
    }

    @Test func `a flush that is asked for while another waits for the WAL follows that one`() throws {
        write(1, size: 10, position: 2)
        _ = try worker.step()
        write(1, size: 10, position: 3)
        worker.wantFlush()
        for (durable, isOwed): (UInt64, Bool) in [(2, true), (3, false)] {
            status.publishDurable(LogIndex(durable))
            _ = try worker.step()
            #expect(worker.owesFlush == isOwed)
        }
        #expect(keyspace.unflushedRecordCount == 0)
    }

    @Test func `a defragmentation writes nothing that the WAL lacks`() throws {
        write(3, size: 10, position: 2)
        try worker.defragment()
        #expect(keyspace.unflushedRecordCount == 3)
    }

    @Test func `it makes up for the time in which a snapshot has held it back`() throws {
        try beginCompaction(of: 1500, beside: 110)
        do {
            let held = HeldRecords(of: keyspace.environment)
            defer { withExtendedLifetime(held) {} }
            #expect(try [flush(110), flush(110), flush(110)] == [0, 0, 0])
        }
        #expect(try [flush(110), flush(110), flush(110)] == [660, 440, 220])
    }

    @Test func `its backlog is what was written beyond what was deleted`() throws {
        try beginCompaction()
        #expect(
            try backlogs(afterWriting: [10, 30, 30, 10, 0, 5, 0, 0, 0]) == [0, 20, 40, 40, 30, 25, 15, 5, 0])
    }

    @Test func `deletions count half while a later compaction waits`() throws {
        try beginCompaction(beside: 1)
        try keyspace.compact(at: keyspace.currentRevision)
        #expect(try backlogs(afterWriting: [9, 10, 5]) == [5, 10, 10])
    }

    @Test(arguments: [false, true])
    func `only the writes of a replay count while a walk holds the compaction back`(isReplay: Bool) throws {
        try beginCompaction()
        status.replayEnd = LogIndex(isReplay ? 1 : 0)
        let held = HeldRecords(of: keyspace.environment)
        defer { withExtendedLifetime(held) {} }
        #expect(try backlogs(afterWriting: [30, 30]) == (isReplay ? [30, 60] : [0, 0]))
    }

    @Test func `the backlog ends with the last compaction`() throws {
        try beginCompaction()
        #expect(try backlogs(afterWriting: Array(repeating: 30, count: 20)).suffix(2) == [380, 0])
    }

    @Test func `a replay waits beyond its margin, and the compaction then makes no pause`() throws {
        try beginCompaction()
        write(9, size: 900_000)
        status.replayEnd = LogIndex(1)
        backlogs.compactionReplayed()
        #expect(backlogs.awaited == nil)
        write(1, size: 900_000)
        #expect(backlogs.awaited == .compaction)
        status.replayEnd = LogIndex(0)
        #expect(backlogs.awaited == nil && backlogs.isCatchingUp(deletedRevision: keyspace.deletedRevision))
        status.replayEnd = LogIndex(1)
        _ = try worker.step()
        status.replayEnd = LogIndex(0)
        #expect(!backlogs.isCatchingUp(deletedRevision: keyspace.deletedRevision))
        #expect(worker.due() == nil)
    }

    @Test func `a replay does not wait for a compaction that a client holds back`() throws {
        let pin = keyspace.pin()
        defer { withExtendedLifetime(pin) {} }
        try beginCompaction()
        status.replayEnd = LogIndex(1)
        write(10, size: 900_000)
        #expect(backlogs.awaited == nil)
    }
}
