import Glibc
import Pacing
import Synchronization
import TestSupport
import Testing

@testable import Backend

/// The tests count pages of 4 KiB, and need a temporary folder that is not in memory.
private func canCountPages() throws -> Bool { try Extent.kernelPageSize == 4096 && PagingTests().evict() }

@Suite(.enabled(if: try canCountPages())) struct PagingTests {
    private final class Clock: Sendable { let now = Mutex(Duration.zero) }

    private let scratch = Scratch()
    private let environment: Environment
    private let requests = PageRequests {}
    private let clock = Clock()
    /// Each record has a block of three pages. Record 1 is the first, and 300 is smaller.
    private var blocks: [Int: Extent] = [:]

    init() throws {
        environment = try Environment(path: scratch.database)
        try environment.edit(
            (1...300).map { ($0, [UInt8](repeating: 7, count: $0 == 300 ? 10_000 : 12_200)) })
        let transaction = try environment.read()
        var cursor = try Cursor(transaction, .key)
        for number in 1...300 {
            let address = try revision(number).withUnsafeBytes { try cursor.find($0)?.value.baseAddress }
            let start = try #require(environment.generation.offset(of: UInt(bitPattern: address))) & ~4095
            blocks[number] = start..<start + 3 * 4096
        }
    }

    /// Takes the database out of memory, and returns whether that has worked.
    @discardableResult fileprivate func evict() -> Bool {
        let file = environment.generation
        madvise(file.address(of: 0), file.map.count, MADV_DONTNEED)
        posix_fadvise(file.descriptor, 0, 0, POSIX_FADV_DONTNEED)
        environment.cache.markCold()
        return inMemory.isEmpty
    }

    private var inMemory: [Int] {
        blocks.filter { environment.generation.missingPart(of: $0.value) == nil }.keys.sorted()
    }

    private func probed(waitsForTree: Bool = true, _ look: (inout PageProbe) -> Void) throws -> MissingPages?
    {
        let view = try environment.read()
        defer { extendLifetime(view) }
        var probe = PageProbe(view, waitsForTree: waitsForTree)
        look(&probe)
        return probe.missingPages
    }

    private func missing(_ numbers: some Sequence<Int>, waitsForTree: Bool = true) throws -> MissingPages? {
        try probed(waitsForTree: waitsForTree) { probe in
            for number in numbers { revision(number).withUnsafeBytes { probe.look(for: $0) } }
        }
    }

    /// For each record the number of its pages among these.
    private func counts(_ pages: MissingPages?) -> [Int: Int] {
        blocks.compactMapValues { block in pages?.extents.filter(block.overlaps).map { $0.count / 4096 }.max()
        }
    }

    private func makeLoader(room: Int) -> PageLoader {
        let pacer = Pacer { [clock] in clock.now.withLock { $0 } }
        return PageLoader(environment, requests, pacer: pacer, lockedSizeMax: nil) { PackedSize(room) }
    }

    /// Lets the loader do all that is due at that second, and returns the bytes that it has read.
    @discardableResult private func run(_ loader: inout PageLoader, at second: Int = 0) -> Int {
        clock.now.withLock { $0 = .seconds(second) }
        let before = environment.cache.totals.bytes
        while loader.step() == .zero {}
        return Int(environment.cache.totals.bytes - before)
    }

    @Test func `a probe finds the block of every record, and reads none`() throws {
        evict()
        for number in 1...300 { #expect(try missing([number])?.extents == blocks[number].map { [$0] }) }
        #expect(try missing([301]) == nil)
        #expect(inMemory == [])
    }

    @Test func `a record arrives after one read for each level of the tree`() throws {
        evict()
        var (loader, sizes) = (makeLoader(room: 0), [Int]())
        while let pages = try missing([200], waitsForTree: false), sizes.count < 5 {
            let read = requests.add(pages) {}
            sizes.append(run(&loader))
            #expect(read.state == .done)
        }
        #expect(sizes == [4096, 4096, 3 * 4096])
        #expect(inMemory == [200])
    }

    @Test func `a deletion needs its blocks, and the heads of neighbours that have no room`() throws {
        evict()
        let pages = try probed { probe in
            for number in [1, 50, 51, 299] { revision(number).withUnsafeBytes { probe.look(toDelete: $0) } }
        }
        #expect(counts(pages) == [1: 3, 2: 1, 49: 1, 50: 3, 51: 3, 52: 1, 298: 1, 299: 3, 300: 3])
    }

    @Test(arguments: [false, true]) func `a walk needs its next blocks, or only their heads`(hasValues: Bool)
        throws
    {
        evict()
        for first in stride(from: 1, to: 260, by: 20) {
            let pages = try probed { probe in
                let bounds = revision(first).withUnsafeBytes { probe.look(from: $0, hasValues: hasValues) }
                #expect(bounds?.middle == revision(first + 15) && bounds?.last == revision(first + 31))
            }
            #expect(counts(pages).keys.sorted() == Array(first..<first + 32))
            #expect(Set(counts(pages).values) == [hasValues ? 3 : 1])
        }
    }

    @Test(arguments: [false, true])
    func `a walk from the disk finds every record, also behind blocks without any`(hasValues: Bool) throws {
        try environment.edit((20...70).map { ($0, nil) })
        let records = HeldRecords(of: environment)
        evict()
        try records.open()
        var keys: [[UInt8]] = []
        try records.forEach(depth: hasValues ? .whole : .none, releasing: .all) { key, _, _, _ in
            keys.append(key.withUnsafeBytes { [UInt8]($0) })
            return true
        }
        #expect(keys == (Array(1..<20) + Array(71...300)).map(revision))
    }

    @Test func `a short read overtakes a long one, and a cancelled one reads no more`() throws {
        evict()
        var loader = makeLoader(room: 0)
        let long = requests.add(try #require(try missing(stride(from: 1, to: 250, by: 3)))) {}
        let short = requests.add(try #require(try missing([280]))) {}
        _ = loader.step()
        #expect(short.state == .done && long.state == .pending)
        long.end(as: .cancelled)
        #expect(run(&loader) == 0)
    }

    @Test func `a read beyond the end of the file fails`() throws {
        let file = environment.generation
        let read = requests.add(MissingPages(file: file, extents: [file.fileSize..<file.fileSize + 4096])) {}
        var loader = makeLoader(room: 0)
        run(&loader)
        #expect(read.state == .failed)
    }

    @Test func `warming reads the pages in use by large requests`() throws {
        try environment.edit((101...200).map { ($0, nil) })
        evict()
        var loader = makeLoader(room: .max)
        #expect((200 * 12_288..<230 * 12_288).contains(run(&loader)))
        #expect(environment.cache.totals.reads <= 13)
        #expect(!environment.cache.isCold)
    }

    @Test func `a database that does not fit is loaded once, as far as the room goes`() throws {
        var loader = makeLoader(room: 1 << 20)
        evict()
        #expect((900_000...1_100_000).contains(run(&loader)))
        evict()
        #expect(run(&loader, at: 100_000) == 0)
        #expect(environment.cache.isCold)
    }

    @Test func `a database that always loses its pages is warmed less and less often`() throws {
        var loader = makeLoader(room: .max)
        func warmings(in seconds: Range<Int>) -> [Int] {
            seconds.filter { second in
                evict()
                return run(&loader, at: second) > 0
            }
        }
        #expect(warmings(in: 0..<63) == [0, 2, 6, 14, 30, 62])
        #expect(warmings(in: 1000..<1010) == [1000, 1002, 1006])
    }
}

@Suite struct ExtentTests {
    @Test func `an extent is aligned to the pages of any kernel`() {
        #expect((0x5000..<0x9000).aligned(to: 0x1000) == 0x5000..<0x9000)
        #expect((0x5000..<0x9000).aligned(to: 0x4000) == 0x4000..<0xc000)
        #expect((0x10000..<0x20000).aligned(to: 0x10000) == 0x10000..<0x20000)
    }

    @Test func `neighbours become one request, and a large value several`() {
        let extents: [Extent] = [
            0x100000..<0x150000, 0x5000..<0x6000, 0..<0x1000, 0xb000..<0xc000, 0..<0x1000,
        ]
        #expect(
            extents.asRequests == [0..<0x6000, 0xb000..<0xc000, 0x100000..<0x140000, 0x140000..<0x150000])
    }
}
