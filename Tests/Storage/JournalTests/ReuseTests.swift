import Glibc
import Raft
import Simulation
import TestSupport
import Testing

@testable import Journal

/// A log of two segments that goes round several times.
private struct Life {
    static let options = LogOptions(segmentSize: 8192, preparation: .onTheSpot)

    /// Values that repeat make new sectors equal to stale ones.
    var repeats = false
    /// What was acknowledged.
    var entries: [Entry] = []
    var snapshot = EntryID.zero

    mutating func run(on disk: SimulatedDisk, saves: UInt64 = 60) throws {
        var log = try DurableLog.create(in: "/wal", metadata: someone, options: Self.options, disk: disk)
        log.segmentsMax = 2
        var random = Seeded(seed: 3)
        for index in 1...saves {
            let data = [UInt8](
                repeating: repeats ? 7 : UInt8(index), count: .random(in: 1...1500, using: &random))
            try log.save([entry(index, data)], hardState: state(term: 1, commit: index - 1), mustSync: true)
            entries.append(entry(index, data))
            guard index % 3 == 0 else { continue }
            let id = entries[entries.count - 2].id
            try log.saveSnapshot(SnapshotMetadata(id: id, configuration: ConfigurationState()))
            snapshot = id
            log.release(upTo: id.index)
            _ = try log.purge(maxWALs: 2)
        }
        try log.close()
    }

    /// Recovers, appends beyond the end of the segment, and recovers again.
    func check(_ disk: SimulatedDisk, _ story: Comment) throws {
        var promised = Array(entries.dropFirst(Int(snapshot.index.rawValue)))
        for size in [100, 9000, 0] {
            let recovery = try DurableLog.recover(
                in: "/wal", from: snapshot, options: Self.options, disk: disk)
            #expect(
                recovery.entries.starts(with: promised) && recovery.entries.count <= promised.count + 1, story
            )
            #expect(size == 100 || recovery.report.repair == nil, story)
            promised = recovery.entries
            var log = recovery.intoLog()
            let next = entry(log.lastIndex.rawValue + 1, [UInt8](repeating: 9, count: size))
            try log.save([next], hardState: nil, mustSync: true)
            promised.append(next)
            try log.close()
        }
    }
}

@Suite struct ReuseTests {
    private func lastSegment(on disk: SimulatedDisk) throws -> OpenFile {
        let name = try #require(DurableLog.segmentNames(in: "/wal", disk: disk).last)
        return try disk.open("/wal/" + name.text, .readWrite)
    }

    @Test(arguments: [false, true])
    func `a power cut or a failure at any step loses nothing and looks like no damage`(repeats: Bool) throws {
        var (whole, sound) = (Life(repeats: repeats), SimulatedDisk())
        try whole.run(on: sound)
        #expect(try StaleSectors(of: lastSegment(on: sound), disk: sound) != nil)
        for step in 30..<sound.steps {
            for fault in [SimulatedDisk.Fault.crash(step: step), .error(step: step, errno: ENOSPC)] {
                var (life, disk) = (Life(repeats: repeats), SimulatedDisk(fault: fault))
                try? life.run(on: disk)
                for seed: UInt64 in 1...4 {
                    #expect(throws: Never.self, "\(fault), seed \(seed)") {
                        try life.check(disk.afterCrash(seed: seed), "\(fault), seed \(seed)")
                    }
                }
            }
        }
    }

    @Test(arguments: [(2, true), (3, true), (16, true), (17, false)])
    func `the oldest segment is used again also while the log is longer than it should be`(
        segments: UInt64, isReused: Bool
    ) throws {
        let disk = SimulatedDisk()
        var log = try DurableLog.create(in: "/wal", metadata: someone, options: Life.options, disk: disk)
        var index: UInt64 = 0
        func fill(_ log: inout DurableLog, through sequence: UInt64) throws {
            while try #require(DurableLog.segmentNames(in: "/wal", disk: disk).last).sequence < sequence {
                index += 1
                try log.save(
                    [entry(index, [UInt8](repeating: 7, count: 999))], hardState: nil, mustSync: true)
            }
        }
        log.segmentsMax = 2
        try fill(&log, through: segments)
        index += 2
        try log.save([entry(index - 1, []), entry(index, [])], hardState: nil, mustSync: true)
        try log.saveSnapshot(SnapshotMetadata(id: entry(index, []).id, configuration: ConfigurationState()))
        log.release(upTo: LogIndex(index))
        // The first segment of a log has no table.
        _ = try log.purge(maxWALs: Int(segments))
        try fill(&log, through: segments + 1)
        #expect(try (StaleSectors(of: lastSegment(on: disk), disk: disk) != nil) == isReused)
        try log.close()
    }

    @Test func `the records always end with a length of zero, and the stale ones are no torn write`() throws {
        for saves: UInt64 in 40...200 {
            var (life, disk) = (Life(), SimulatedDisk())
            try life.run(on: disk, saves: saves)
            var reader = try LogReader(in: "/wal", disk: disk)
            while try reader.next() != nil {}
            var word: [UInt8] = []
            try disk.read(lastSegment(on: disk), at: reader.offset, count: 8, into: &word)
            #expect(word == [UInt8](repeating: 0, count: 8))
            let report = try DurableLog.recover(
                in: "/wal", from: life.snapshot, options: Life.options, disk: disk
            ).report
            #expect(report.repair == nil)
        }
    }

    @Test(arguments: [false, true])
    func `a flipped bit in an acknowledged entry is damage`(repeats: Bool) throws {
        var (life, disk) = (Life(repeats: repeats), SimulatedDisk())
        try life.run(on: disk)
        var reader = try LogReader(in: "/wal", disk: disk)
        var offsets: [UInt64] = []
        while let record = try reader.next() {
            guard record.kind == .entry, record.segment == reader.segments.count - 1 else { continue }
            offsets += stride(from: record.dataOffset, to: record.dataOffset + UInt64(record.dataSize), by: 7)
        }
        #expect(offsets.count > 20)
        for offset in offsets {
            let copy = disk.afterExit()
            let file = try lastSegment(on: copy)
            var byte: [UInt8] = []
            copy.read(file, at: offset, count: 1, into: &byte)
            byte[0] ^= 0x80
            try unsafe copy.write(file, at: offset, byte.span.bytes)
            #expect(throws: JournalError.self, "offset \(offset)") {
                _ = try DurableLog.recover(in: "/wal", from: life.snapshot, options: Life.options, disk: copy)
            }
            #expect(LogSalvage(of: "/wal", after: life.snapshot, disk: copy).last.index >= LogIndex(59))
        }
    }
}
