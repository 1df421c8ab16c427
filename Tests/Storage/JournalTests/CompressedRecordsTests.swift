import Raft
import Simulation
import TestSupport
import Testing

@testable import Journal

@Suite struct CompressedRecordsTests {
    private let segment = "/wal/0000000000000000-0000000000000000.wal"
    private let options = LogOptions(segmentSize: 1 << 16, preparation: .onTheSpot)

    /// A quarter of each is noise.
    private func entries(_ indexes: ClosedRange<UInt64>, term: UInt64 = 1, size: Int = 2000) -> [Entry] {
        indexes.map { index in
            var random = Seeded(seed: index)
            let noise = (0..<min(size / 4, 500)).map { _ in UInt8(random.below(256)) }
            return entry(index, term: term, noise + [UInt8](repeating: 7, count: size - noise.count))
        }
    }

    private func log(of saves: [[Entry]], isCompressing: Bool = true) throws -> SimulatedDisk {
        var options = options
        options.compressedSizeMin = isCompressing ? LogOptions.usualCompressedSizeMin : nil
        let disk = SimulatedDisk()
        var log = try DurableLog.create(in: "/wal", metadata: someone, options: options, disk: disk)
        for save in saves { try log.save(save, hardState: state(term: 2, commit: 0), mustSync: true) }
        try log.close()
        return disk
    }

    private func entryRecords(on disk: SimulatedDisk) throws -> [LogRecord] {
        var reader = try LogReader(in: "/wal", disk: disk)
        var records: [LogRecord] = []
        while let record = try reader.next() {
            if record.kind == .entry { records.append(record) }
            _ = try reader.lookAgain()
        }
        return records
    }

    private func recover(_ disk: SimulatedDisk) throws -> Recovery {
        try DurableLog.recover(in: "/wal", from: .zero, options: options, disk: disk)
    }

    private func recovered(_ disk: SimulatedDisk) throws -> [Entry] { try recover(disk).entries }

    @Test func `small saves stay plain, and a large one or a replaced entry makes several groups`() throws {
        let saves = [
            entries(1...3), entries(4...7) + entries(7...10, term: 2),
            entries(11...14, term: 2, size: 100_000),
        ]
        let disk = try log(of: saves)
        let records = try entryRecords(on: disk)
        #expect(records.map(\.isCompressed) == (1...15).map { $0 > 3 })
        #expect(Set(records.map(\.offset)).count == 3 + 2 + 2)
        let isEqual = try recovered(disk) == entries(1...6) + entries(7...10, term: 2) + saves[2]
        #expect(isEqual)
    }

    @Test(arguments: [(900, false), (1100, true)])
    func `a save of many small entries stays plain`(size: Int, isCompressed: Bool) throws {
        let records = try entryRecords(on: log(of: [entries(1...20, size: size)]))
        #expect(records.map(\.isCompressed) == Array(repeating: isCompressed, count: 20))
    }

    @Test func `an expanded segment has the bytes that it would have had without compression`() throws {
        let saves = [entries(1...5), entries(6...6), entries(7...12)]
        let disk = try log(of: saves)
        var expanded = try recover(disk).intoLog()
        try expanded.expand()
        try expanded.close()
        let (bytes, plain) = try (
            contents(segment, on: disk), contents(segment, on: log(of: saves, isCompressing: false))
        )
        #expect(bytes.count > 24_000 && plain.starts(with: bytes))
        #expect(try recovered(disk) == entries(1...12))
    }

    @Test func `a crash at any step of an expansion does not look like a lost end`() throws {
        var options = options
        options.marksSyncs = true
        let sound = try log(of: [entries(1...5)])
        var isDone = false
        for step in 0..<200 where !isDone {
            let disk = sound.afterExit()
            var log = try DurableLog.recover(in: "/wal", from: .zero, options: options, disk: disk).intoLog()
            disk.arm(.crash(step: disk.steps + step))
            isDone = (try? log.expand()) != nil
            let outline = try LogOutline(of: "/wal", disk: disk.afterCrash(seed: 1))
            #expect(outline.shortfall == nil && outline.last.index == LogIndex(5), "step \(step)")
        }
        #expect(isDone)
    }

    @Test func `a torn record is cut off, and the records behind a damaged one are salvaged`() throws {
        let sound = try log(of: [entries(1...5), entries(6...10), entries(11...15)])
        let offsets = try entryRecords(on: sound).map { Int($0.offset) }
        let (torn, damaged) = (sound.afterExit(), sound.afterExit())
        var bytes = try contents(segment, on: sound)
        bytes[offsets[0] + 100] ^= 1
        try write(bytes, to: segment, on: damaged)
        let salvage = LogSalvage(of: "/wal", after: entries(7...7)[0].id, disk: damaged)
        #expect(salvage.entries(on: damaged) == entries(8...15))

        bytes[offsets[0] + 100] ^= 1
        let start = (offsets[14] / 512 + 2) * 512
        bytes[start..<start + 512] = .init(repeating: 0, count: 512)
        try write(bytes, to: segment, on: torn)
        #expect(try recovered(torn) == entries(1...10))
    }

    @Test(arguments: [0, 19, 21, 1 << 20, UInt32.max])
    func `a stated size that the data does not have is refused`(size: UInt32) {
        let data =
            withUnsafeBytes(of: size.littleEndian) { Array($0) } + [
                0x1a, 1, 1, 0, 0x50, 1, 1, 1, 1, 1, 0, 0, 0, 0,
            ]
        let isRefused = CompressedRecords(data.span.bytes, at: 0, checksums: (0, 0)) == nil
        #expect(isRefused)
    }
}
