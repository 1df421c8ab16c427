import Raft
import Simulation
import TestSupport
import Testing

@testable import Journal

/// What a leader reads from its WAL for a member that lags, and which segments it keeps for that.
@Suite struct CommittedEntriesTests {
    private let disk = SimulatedDisk()

    private func created() throws -> DurableLog {
        let options = LogOptions(segmentSize: 1024, preparation: .onTheSpot)
        return try DurableLog.create(in: "/wal", metadata: someone, options: options, disk: disk)
    }

    private func id(_ index: UInt64, _ term: UInt64 = 1) -> EntryID {
        EntryID(term: Term(term), index: LogIndex(index))
    }

    /// Entries of 400 bytes, of which a segment holds three.
    private func entries(_ indexes: ClosedRange<UInt64>, term: UInt64 = 1) -> [Entry] {
        indexes.map { Entry(id: id($0, term), data: [UInt8](repeating: UInt8($0 + term), count: 400)) }
    }

    private func save(
        _ indexes: ClosedRange<UInt64>, term: UInt64 = 1, commit: UInt64? = nil, _ log: inout DurableLog
    ) throws {
        for entry in entries(indexes, term: term) {
            let state = HardState(term: Term(term), commit: LogIndex(commit ?? entry.index.rawValue - 1))
            try log.save([entry], hardState: state, mustSync: true)
        }
    }

    private func record(_ id: EntryID, _ log: inout DurableLog) throws {
        try log.saveSnapshot(SnapshotMetadata(id: id, configuration: ConfigurationState()))
        log.release(upTo: id.index)
    }

    private func reader(from index: UInt64) throws -> CommittedEntries {
        try CommittedEntries(in: "/wal", of: someone, from: LogIndex(index), disk: disk)
    }

    private func read(
        _ reader: inout CommittedEntries, after: UInt64, through last: EntryID, bytesMax: Int = 1 << 20
    ) throws -> LogRead.Result {
        try reader.read(
            LogRead(
                member: MemberID(2), term: Term(9), after: LogIndex(after), through: last, bytesMax: bytesMax)
        )
    }

    @Test(arguments: 1...11 as ClosedRange<UInt64>)
    func `entries are read in portions from any index on`(start: UInt64) throws {
        var log = try created()
        try save(1...14, &log)
        try record(id(8), &log)
        var reader = try reader(from: start)
        for after in stride(from: start, to: 12, by: 2) {
            let result = try read(&reader, after: after, through: id(12), bytesMax: 900)
            #expect(result == .entries(entries(after + 1...min(after + 2, 12)), previous: id(after)))
        }
    }

    @Test func `a reader goes on with what was written after its last read`() throws {
        var log = try created()
        try save(1...2, &log)
        var reader = try reader(from: 1)
        let first = try read(&reader, after: 1, through: id(2))
        #expect(first == .entries(entries(2...2), previous: id(1)))
        try save(3...12, &log)
        let later = try read(&reader, after: 7, through: id(12))
        #expect(later == .entries(entries(8...12), previous: id(7)))
    }

    @Test(arguments: 1...4 as ClosedRange<UInt64>)
    func `entries that a later leader has replaced are never returned`(after: UInt64) throws {
        var log = try created()
        try save(1...2, &log)
        try save(3...9, commit: 2, &log)
        try save(3...6, term: 2, &log)
        var reader = try reader(from: after)
        let result = try read(&reader, after: after, through: id(6, 2), bytesMax: 1)
        let all = entries(1...2) + entries(3...6, term: 2)
        #expect(result == .entries([all[Int(after)]], previous: all[Int(after) - 1].id))
    }

    @Test func `a received snapshot ends what can be read before it, and is the position behind it`() throws {
        var log = try created()
        try save(1...2, &log)
        try save(3...9, commit: 2, &log)
        try record(id(7, 2), &log)
        try save(8...9, term: 2, &log)
        var before = try reader(from: 2)
        let gap = try read(&before, after: 2, through: id(9, 2))
        #expect(gap == .missing(before: LogIndex(7)))
        var behind = try reader(from: 7)
        let result = try read(&behind, after: 7, through: id(9, 2))
        #expect(result == .entries(entries(8...9, term: 2), previous: id(7, 2)))
    }

    /// The empty entry of a new leader reads as a hard state, and the entry that it has replaced would stand.
    @Test func `a flipped bit in the kind of a record does not make a replaced entry pass`() throws {
        var log = try created()
        try log.save([1, 2, 3].map { Entry(id: id($0), data: [7]) }, hardState: nil, mustSync: true)
        try log.save([3, 4].map { Entry(id: id($0, 2), data: []) }, hardState: nil, mustSync: true)
        try log.close()
        var records = try LogReader(in: "/wal", disk: disk)
        var offsets: [UInt64] = []
        while let record = try records.next() { offsets.append(record.offset) }
        // The kind lies behind the length word and its own tag.
        let (file, place) = (try disk.open(records.path, .readWrite), Int(offsets[offsets.count - 2]) + 9)
        var bytes = try contents(records.path, on: disk)
        bytes[place] ^= 1
        try unsafe disk.write(file, at: 0, bytes.span.bytes)
        var reader = try reader(from: 1)
        let result = try? read(&reader, after: 1, through: id(4, 2))
        #expect(bytes[place] == 3 && result == nil)
    }

    @Test func `claimed segments are neither removed nor used again while the disk can spare them`() throws {
        var log = try created()
        log.segmentsMax = 2
        log.claims = [LogIndex(5)]
        try save(1...20, &log)
        try record(id(19), &log)
        try save(21...26, &log)
        func oldest() throws -> UInt64 {
            _ = try log.purge(maxWALs: 2)
            return try DurableLog.segmentNames(in: "/wal", disk: disk)[0].firstIndex.rawValue
        }
        #expect(try oldest() == 4)
        // Four segments are kept beyond the locked ones for the first claim, and one for the second.
        log.claims = [LogIndex(5), LogIndex(14)]
        disk.report(freeBytes: 8 * 1024)
        #expect(try oldest() == 4)
        disk.report(freeBytes: 7 * 1024)
        #expect(try oldest() == 13)
        log.claims = [LogIndex(5)]
        #expect(try oldest() == 16)
    }
}
