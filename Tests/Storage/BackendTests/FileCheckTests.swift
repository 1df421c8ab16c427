import Backend
import TestSupport
import Testing

/// Damaged files: each is refused with a typed error, or harmless to every read.
@Suite struct FileCheckTests {
    /// A database with branch pages, overflow pages, several buckets and a free list.
    private func makeFile(isCompact: Bool = false) throws -> (bytes: [UInt8], contents: [[UInt8]: [UInt8]]) {
        let scratch = Scratch()
        defer { withExtendedLifetime(scratch) {} }
        let contents: [[UInt8]: [UInt8]]
        do {
            let environment = try Environment(path: scratch.database)
            for round in 0..<4 {
                var transaction = try environment.write()
                for number in 0..<60 {
                    let size = number % 10 == 0 ? 9000 : 300
                    try transaction.put(
                        .lease, bytes("k\(number)"), [UInt8](repeating: UInt8(round), count: size))
                }
                try transaction.put(.key, bytes("l\(round)"), [])
                try transaction.commit()
            }
            if isCompact { try environment.defragment() }
            contents = try environment.contents()
        }
        return (readFile(scratch.database), contents)
    }

    /// Opens the bytes as a database and reads and writes everything; answers what was thrown.
    private func open(_ bytes: [UInt8]) throws -> BackendError? {
        let scratch = Scratch()
        defer { withExtendedLifetime(scratch) {} }
        writeFile(scratch.database, bytes)
        do {
            let environment = try Environment(path: scratch.database)
            _ = try environment.contents()
            try environment.put(.key, "new", [UInt8](repeating: 1, count: 20_000))
            try environment.defragment()
            return nil
        } catch let error as BackendError {
            return error
        }
    }

    @Test func `an undamaged file passes, also after a defragmentation`() throws {
        let (file, contents) = try makeFile()
        #expect(try open(file) == nil)
        let scratch = Scratch()
        defer { withExtendedLifetime(scratch) {} }
        writeFile(scratch.database, file)
        for _ in 0..<2 {
            let environment = try Environment(path: scratch.database)
            #expect(try environment.contents() == contents)
            try environment.defragment()
        }
    }

    @Test func `a cut file is refused wherever the cut takes a page in use`() throws {
        let (file, _) = try makeFile(isCompact: true)
        for size in [1, 100, 4096, 8191, 8192, 12288, file.count / 2, file.count - 4096, file.count - 1] {
            let error = try open(Array(file[..<size]))
            guard case .truncated(_, let needed, let found) = error else {
                Issue.record("cut at \(size): \(String(describing: error))")
                continue
            }
            #expect(found == size && needed > size)
        }
    }

    @Test func `another file in its place is refused`() throws {
        #expect(try open([UInt8](repeating: 0, count: 8192)) != nil)
        #expect(try open([UInt8](repeating: 0xff, count: 100_000)) != nil)
        var (file, _) = try makeFile()
        file[16] ^= 1
        guard case .corrupted(_, offset: 0) = try open(file) else {
            Issue.record("a wrong magic number passed")
            return
        }
    }

    @Test(arguments: 1...8 as ClosedRange<UInt64>)
    func `a flipped bit is refused or does no harm`(seed: UInt64) throws {
        var random = Seeded(seed: seed)
        let (file, _) = try makeFile(isCompact: seed % 2 == 0)
        var refused = 0
        for _ in 0..<60 {
            var damaged = file
            // Half of the hits on what holds the tree together: page headers and slots.
            let page = random.below(file.count / 4096) * 4096
            let offset = page + (random.below(2) == 0 ? random.below(64) : random.below(4096))
            damaged[offset] ^= 1 << UInt8(random.below(8))
            if try open(damaged) != nil { refused += 1 }
        }
        #expect(seed % 2 == 1 || refused > 0, "no hit on what holds a compact file together")
    }

    @Test(arguments: 1...6 as ClosedRange<UInt64>)
    func `one thread and several see the same`(seed: UInt64) throws {
        let scratch = Scratch()
        defer { withExtendedLifetime(scratch) {} }
        do {
            let environment = try Environment(path: scratch.database)
            var transaction = try environment.write()
            // Long keys, of which a page holds a few: branches below branches.
            for number in 0..<900 {
                let key = [UInt8](repeating: 7, count: 400) + [UInt8(number / 250), UInt8(number % 250)]
                try transaction.put(.lease, key, [UInt8](repeating: 1, count: number % 50 == 0 ? 9000 : 300))
            }
            try transaction.commit()
        }
        func verdict(threads: Int) -> Result<Int, BackendError> {
            do throws(BackendError) {
                return .success(try FileCheck.check(path: scratch.database, threads: threads))
            } catch {
                return .failure(error)
            }
        }
        let file = readFile(scratch.database)
        #expect(verdict(threads: 3) == .success(file.count))
        var random = Seeded(seed: seed)
        var refused = 0
        for _ in 0..<100 {
            var damaged = file
            for _ in 0...random.below(2) {
                let page = random.below(file.count / 4096) * 4096
                damaged[page + random.below(64)] ^= 1 << UInt8(random.below(8))
            }
            writeFile(scratch.database, damaged)
            let expected = verdict(threads: 1)
            #expect(verdict(threads: 3) == expected)
            if case .failure = expected { refused += 1 }
        }
        #expect(refused > 20)
    }

    @Test func `flags that LMDB keeps in memory only are refused on disk`() throws {
        let (file, _) = try makeFile(isCompact: true)
        var (kinds, passed) = (Set<UInt8>(), 0)
        for page in stride(from: 0, to: file.count, by: 4096) where [1, 2, 4, 8].contains(file[page + 10]) {
            guard file[page..<page + 8].elementsEqual(le(page / 4096)) else { continue }
            var damaged = file
            damaged[page + 10] ^= 0x10  // dirty: LMDB would write into the map
            if case .corrupted = try open(damaged) { kinds.insert(file[page + 10]) } else { passed += 1 }
        }
        #expect(kinds.isSuperset(of: [1, 2, 4]))
        #expect(passed == 1, "only the first page with the names of the buckets is free")
    }

    @Test func `keys out of order are refused`() throws {
        let (file, _) = try makeFile(isCompact: true)
        // Keys k0 … k59, each after its node's head, whose last two bytes are the key's size.
        var hits = 0
        let node = [3, 0] + bytes("k40")
        for place in 8192..<file.count - 3 where file[place - 2..<place + 3].elementsEqual(node) {
            var damaged = file
            damaged[place] = UInt8(ascii: "a")
            if case .corrupted = try open(damaged) { hits += 1 }
        }
        #expect(hits > 0)
    }

    @Test func `a bucket of another name is refused`() throws {
        let (file, _) = try makeFile(isCompact: true)
        var damaged = file
        let name = bytes(Bucket.membersRemoved.name)
        for place in file.ranges(of: name) { damaged[place.upperBound - 1] ^= 1 }
        guard case .corrupted = try open(damaged) else {
            Issue.record("it passed")
            return
        }
    }

    @Test func `a bucket within a bucket is refused before it is walked`() throws {
        var (file, _) = try makeFile(isCompact: true)
        let (first, node) = (file.count / 4096, 4096 - 58)
        // A tree of one leaf with one entry.
        func tree(root: Int) -> [UInt8] { [0, 0, 0, 0, 0, 0, 1, 0] + [0, 1, 0, 1, root].flatMap(le) }
        for page in first..<first + 3 {
            let upper = Array(le(node).prefix(2))
            let head = le(page) + [0, 0, 2, 0, 18, 0] + upper + upper
            file += head + [UInt8](repeating: 0, count: node - head.count)
            file += [48, 0, 0, 0, 2, 0, 2, 0] + bytes("ab") + tree(root: page + 1)
        }
        // The main tree and the last page in use.
        for meta in [0, 4096] {
            file.replaceSubrange(meta + 88..<meta + 144, with: tree(root: first) + le(first + 2))
        }
        guard case .corrupted(_, let offset) = try open(file) else {
            Issue.record("it passed")
            return
        }
        #expect(Int(offset) == (first + 1) * 4096 + node)
    }

    private func le(_ number: Int) -> [UInt8] {
        (0..<8).map { UInt8(truncatingIfNeeded: number >> (8 * $0)) }
    }
}
