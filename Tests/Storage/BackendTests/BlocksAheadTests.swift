import Glibc
import TestSupport
import Testing

@testable import Backend

/// The tests count pages of 4 KiB, and need a temporary folder that is not in memory.
private func canCountPages() throws -> Bool {
    try sysconf(Int32(_SC_PAGESIZE)) == 4096 && BlocksAheadTests().evict()
}

@Suite(.enabled(if: try canCountPages())) struct BlocksAheadTests {
    private let scratch = Scratch()
    private let environment: Environment
    /// The pages of each record, which has a block of three. Record 1 is the first, and 100 is smaller.
    private var pages: [Range<UInt>] = []

    init() throws {
        environment = try Environment(path: scratch.database)
        try environment.edit(
            (1...100).map { ($0, [UInt8](repeating: UInt8($0), count: $0 == 100 ? 10_000 : 12_200)) })
        let transaction = try environment.read()
        for number in 1...100 {
            let address = try revision(number).withUnsafeBytes { try transaction.find(.key, $0)?.baseAddress }
            let first = UInt(bitPattern: address) >> 12
            pages.append(first..<first + 3)
        }
    }

    /// Takes the database out of memory, and returns whether that has worked.
    fileprivate func evict() -> Bool {
        let map = environment.generation.map
        madvise(UnsafeMutableRawPointer(bitPattern: map.lowerBound), map.count, MADV_DONTNEED)
        let file = open(scratch.database, O_RDONLY)
        posix_fadvise(file, 0, 0, POSIX_FADV_DONTNEED)
        close(file)
        return inMemory().isEmpty
    }

    /// How many pages are in memory, for each record that has any.
    private func inMemory() -> [Int: Int] {
        var counts: [Int: Int] = [:]
        for (place, own) in pages.enumerated() {
            var flags = [UInt8](repeating: 0, count: own.count)
            mincore(UnsafeMutableRawPointer(bitPattern: own.lowerBound << 12), own.count << 12, &flags)
            for flag in flags where flag & 1 == 1 { counts[place + 1, default: 0] += 1 }
        }
        return counts
    }

    private func expectInMemory(_ expected: [Int: Int]) {
        let end = ContinuousClock.now + .seconds(30)
        while inMemory() != expected, .now < end { sched_yield() }
        #expect(inMemory() == expected)
    }

    /// Begins a transaction, which has to read pages of LMDB from the disk.
    private func coldTransaction() throws -> ReadTransaction {
        try #require(evict())
        let transaction = try environment.read()
        _ = try transaction.count(.key)
        return transaction
    }

    @Test func `a deletion gets its blocks whole, and the heads of their neighbours`() throws {
        var ahead = BlocksAhead()
        try ahead.ask(toDelete: [1, 50, 51, 100, 101].map(revision), in: coldTransaction())
        expectInMemory([1: 3, 2: 1, 49: 1, 50: 3, 51: 3, 52: 1, 99: 1, 100: 3])
    }

    @Test func `a deletion gets a neighbour whole that has room for the rest of its block`() throws {
        var ahead = BlocksAhead()
        try ahead.ask(toDelete: [revision(99)], in: coldTransaction())
        expectInMemory([98: 1, 99: 3, 100: 3])
    }

    @Test(arguments: [(false, 1 << 20, 41), (true, 1 << 20, 41), (true, 30_000, 12)])
    func `a walk gets its next blocks, or only their heads`(hasValues: Bool, size: Int, last: Int) throws {
        var ahead = BlocksAhead()
        let bound = try ahead.ask(from: revision(10), size: size, hasValues: hasValues, in: coldTransaction())
        #expect(bound == revision(last))
        expectInMemory(Dictionary(uniqueKeysWithValues: (10...last).map { ($0, hasValues ? 3 : 1) }))
    }

    @Test func `a thread that reads nothing from the disk asks for nothing`() throws {
        let transaction = try environment.read()
        var ahead = BlocksAhead()
        #expect(try ahead.ask(from: revision(10), size: 1 << 20, hasValues: true, in: transaction) == nil)
    }

    @Test(arguments: [false, true])
    func `a walk from the disk finds every record, also behind blocks without any`(hasValues: Bool) throws {
        try environment.edit((20...70).map { ($0, nil) })
        let records = HeldRecords(of: environment)
        try #require(evict())
        try records.open()
        var keys: [[UInt8]] = []
        try records.forEach(hasValues: hasValues, releasing: .all) { key, _, _, _ in
            keys.append(key.withUnsafeBytes { [UInt8]($0) })
            return true
        }
        #expect(keys == (Array(1..<20) + Array(71...100)).map(revision))
    }
}
