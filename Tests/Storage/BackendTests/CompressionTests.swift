import Pacing
import TestSupport
import Testing

@testable import Backend

@Suite struct CompressionTests {
    private let scratch = Scratch()

    private static let noise: [UInt8] = {
        var random = Seeded(seed: 1)
        return (0..<50_000).flatMap { _ in withUnsafeBytes(of: random.next()) { Array($0) } }
    }()

    /// At the usual size it shrinks alone to 0.6, and beside another one to 0.2.
    private func value(_ number: Int, size: Int = 6000) -> [UInt8] {
        let common = Self.noise.suffix(min(size * 2 / 5, 60_000))
        return Array(common + common + Self.noise[(number * 1200)...].prefix(size - 2 * common.count))
    }

    private func noise(_ number: Int) -> [UInt8] { Array(Self.noise[(number * 6000)...].prefix(6000)) }

    private func open(isCompressing: Bool = true) throws -> Environment {
        try Environment(path: scratch.database, isCompressing: isCompressing)
    }

    private func bytesOfBlocks(_ environment: Environment) throws -> Int {
        try #require(try environment.statistics().buckets[.key]).overflowPages * 4096
    }

    @Test(arguments: [1, 200])
    func `neighbours share their bytes however few a commit has, and count as plain`(perCommit: Int) throws {
        let environment = try open()
        for first in stride(from: 0, to: 200, by: perCommit) {
            try environment.edit((first..<first + perCommit).map { ($0, value($0)) })
        }
        #expect(try bytesOfBlocks(environment) < 1_200_000 / 3)
        #expect((1_200_000..<1_320_000).contains(environment.sizeInUse.bytes))
        for number in 0..<200 {
            #expect(try environment.read().value(.key, revision(number)) == value(number))
        }
    }

    @Test(arguments: [1650, 2100, 3100, 4200, 10_000])
    func `the size in use is that of plain values, also after the next opening`(size: Int) throws {
        var counted: [PlainSize] = []
        do {
            let environment = try open()
            try environment.edit((0..<1000).map { ($0, value($0 % 200, size: size)) })
            try environment.edit((0..<300).map { ($0 * 3, nil) })
            counted.append(environment.sizeInUse)
        }
        let environment = try open(isCompressing: false)
        counted.append(environment.sizeInUse)
        try environment.defragment()
        let plain = environment.sizeInUse
        #expect(counted[0] == counted[1] && (plain * 99 / 100...plain * 11 / 10).contains(counted[0]))
    }

    @Test func `deletions leave their neighbours compressed when compression is off`() throws {
        try open().edit((0..<200).map { ($0, value($0)) })
        let environment = try open(isCompressing: false)
        let before = try bytesOfBlocks(environment)
        try environment.edit((0..<40).map { ($0 * 5, nil) })
        #expect(try bytesOfBlocks(environment) <= before)
    }

    @Test func `the survivors of deletions move together`() throws {
        let environment = try open()
        try environment.edit((0..<200).map { ($0, value($0)) })
        var random = Seeded(seed: 1)
        let order = (0..<200).shuffled(using: &random)
        for number in order[40...] { try environment.edit([(number, nil)]) }
        #expect(try bytesOfBlocks(environment) < 240_000 * 2 / 5)
        #expect(environment.removed.take().map(\.valueSize) == Array(repeating: 6000, count: 160))
        for number in order[..<40] {
            #expect(try environment.read().value(.key, revision(number)) == value(number))
        }
    }

    @Test(arguments: [
        (1023, false), (1024, true), (32_768, true), (32_769, true), (262_144, true), (262_145, false),
    ])
    func `only values of the stated sizes are compressed`(size: Int, isCompressed: Bool) throws {
        let environment = try open()
        try environment.edit((0..<5).map { ($0, value($0, size: size)) })
        #expect((environment.savedSize > 0) == isCompressed)
        for number in 0..<5 {
            let isEqual = try environment.read().value(.key, revision(number)) == value(number, size: size)
            #expect(isEqual)
        }
    }

    @Test(arguments: [false, true])
    func `the share that is saved is that of the values`(shrinks: Bool) throws {
        let environment = try open()
        try environment.edit((0..<60).map { ($0, shrinks ? value($0) : noise($0)) })
        #expect((shrinks ? 0.55...0.8 : 0...0).contains(environment.savedShare))
    }

    @Test func `values that shrink are compressed again soon after many that do not`() throws {
        let environment = try open()
        try environment.edit((0..<500).map { ($0, $0 < 300 ? noise($0 % 60) : value($0 - 300)) })
        #expect(environment.savedSize > 200 * 6000 / 2)
    }

    @Test func `a small record is deleted from a block without compressing the others anew`() throws {
        // The writer that comes after this one would store values of 900 bytes plain.
        var options = Environment.Options(compression: ValueCompression(sizeMin: 500))
        options.isSynced = false
        let values = (0..<200).map { $0 % 10 == 5 ? [1] : value($0, size: 900) }
        try Environment(path: scratch.database, options: options).edit((0..<200).map { ($0, values[$0]) })
        let environment = try open()
        let before = try bytesOfBlocks(environment)
        try environment.edit((0..<15).map { ($0 * 10 + 5, nil) })
        #expect(try bytesOfBlocks(environment) <= before + 8192)
        #expect(environment.removed.take().map(\.valueSize) == Array(repeating: 1, count: 15))
        for number in 0..<200 {
            let isDeleted = number % 10 == 5 && number < 150
            #expect(
                try environment.read().value(.key, revision(number)) == (isDeleted ? nil : values[number]))
        }
        #expect(environment.verify())
    }

    @Test(arguments: [false, true])
    func `a walk of heads cuts long values whose key is short`(isCompressing: Bool) throws {
        let values = (0..<40).map {
            [0x0a, $0 % 4 == 3 ? 0x80 : 0x7f] + value($0, size: [6000, 765, 40_000, 6000][$0 % 4])
        }
        let environment = try open(isCompressing: isCompressing)
        try environment.edit((0..<40).map { ($0, values[$0]) })
        let records = HeldRecords(of: environment)
        try records.open()
        var heads: [[UInt8]] = []
        try records.forEach(depth: .head, releasing: .all) { _, head, size, _ in
            #expect(size == values[heads.count].count)
            heads.append(head.withUnsafeBytes { Array($0) })
            return true
        }
        let expected = (0..<40).map { (number: Int) -> [UInt8] in
            number.isMultiple(of: 2) ? Array(values[number].prefix(192)) : values[number]
        }
        let isEqual = heads == expected
        #expect(isEqual)
    }

    @Test func `every reader takes compressed values, and a defragmentation expands them`() throws {
        let values = (0..<40).map { value($0, size: [40_000, 100, 6000, 2000][$0 % 4]) }
        try open().edit((0..<40).map { ($0, values[$0]) })
        var scanned: [[UInt8]: [UInt8]] = [:]
        try PageScan(path: scratch.database).forEach(report: { Issue.record($0) }) { scanned[$1] = $2 }
        #expect((0..<40).allSatisfy { scanned[revision($0)] == values[$0] })

        let environment = try open(isCompressing: false)
        var sizes: [Int] = []
        let records = HeldRecords(of: environment)
        try records.open()
        try records.forEach(depth: .none, releasing: .all) { _, _, size, _ in
            sizes.append(size)
            return true
        }
        #expect(sizes == values.map(\.count))
        let contents = try environment.contents()
        for keepsCompression in [true, false] {
            try environment.defragment(keepsCompression: keepsCompression)
            let isEqual = try environment.contents() == contents
            #expect(isEqual && (environment.savedSize > 0) == keepsCompression)
        }
    }

    @Test func `no damaged byte of a block is expanded into another value`() throws {
        let (arena, compressor) = (Arena(), BlockCompressor(ValueCompression()))
        let records = (0..<2).map { number in
            let value = value(number, size: 1024).withUnsafeBytes(arena.copy)
            return StoredRecord(key: .empty, value: value, checksum: 0)
        }
        compressor.draft(records[...], floorSize: 0)
        let bytes = UnsafeMutableRawBufferPointer.allocate(byteCount: compressor.size, alignment: 8)
        defer { withExtendedLifetime(arena) { bytes.deallocate() } }
        Block.write(
            compressor.records[...], floor: .empty, bound: .empty, plainSizes: compressor.plainSizes,
            to: bytes)
        func isExpanded() -> Bool {
            Block(.init(bytes), bound: .empty).flatMap { ValueExpander().record(1, of: $0) } != nil
        }
        #expect(isExpanded())
        for place in Block.headerSize + 2 * Block.slotSize..<bytes.count {
            bytes[place] ^= 1 << (place % 8)
            #expect(!isExpanded(), "byte \(place)")
            bytes[place] ^= 1 << (place % 8)
        }
    }
}
