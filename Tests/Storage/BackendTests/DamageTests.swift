import Backend
import Glibc
import TestSupport
import Testing

/// Damage is an error, and never a wrong answer.
@Suite struct DamageTests {
    private typealias Contents = [[UInt8]: [UInt8]]

    private static func value(_ number: Int) -> [UInt8] {
        bytes("value \(number);") + [UInt8](repeating: 7, count: number % 9 == 0 ? 5000 : 300)
    }

    /// Three commits. Returns what each of them leaves, and the file after it.
    private func fill(_ environment: Environment) throws -> [(contents: Contents, file: [UInt8])] {
        try (0..<3).map { (round: Int) -> (contents: Contents, file: [UInt8]) in
            var transaction = try environment.write()
            let added: [(Int, [UInt8]?)] = (round * 60..<round * 60 + 60).map { ($0, Self.value($0)) }
            try transaction.apply(makeEdits(added))
            try transaction.delete(.key, key: revision(round * 20 + 1))
            try transaction.put(.meta, bytes("consistent_index"), bytes("index \(round)"))
            for number in 0..<50 { try transaction.put(.lease, revision(number), bytes("lease \(round)")) }
            try transaction.commit()
            return (try environment.contents(), readFile(environment.path))
        }
    }

    private func overwrite(_ path: String, at offset: Int, with bytes: [UInt8]) {
        let descriptor = open(path, O_RDWR)
        defer { close(descriptor) }
        #expect(pwrite(descriptor, bytes, bytes.count, off_t(offset)) == bytes.count)
    }

    /// Where the bytes are in the file, for the last time.
    private func place(of text: [UInt8], in path: String) throws -> Int {
        try #require(readFile(path).ranges(of: text).last).lowerBound
    }

    @Test func `a walk over the keys alone reads no value, and adds up to the totals`() throws {
        let scratch = Scratch()
        let environment = try Environment(path: scratch.database)
        _ = try fill(environment)
        overwrite(environment.path, at: try place(of: bytes("value 170;"), in: environment.path), with: [0])
        let records = HeldRecords(of: environment)
        try records.open()
        var (count, sum): (Int, UInt64) = (0, 0)
        try records.forEach(depth: .none, releasing: .nothing) { _, _, _, checksum in
            (count, sum) = (count + 1, sum + UInt64(checksum))
            return true
        }
        #expect(count == records.count && sum == records.checksumSum)
        count = 0
        try records.forEach(above: revision(170), releasing: .nothing) { _, _, _, _ in
            count += 1
            return true
        }
        #expect(count == 9)
        do throws {
            try records.forEach(above: revision(160), releasing: .nothing) { _, _, _, _ in true }
            Issue.record("the damaged value was read")
        } catch BackendError.corrupted {}
    }

    @Test(arguments: 1...4 as ClosedRange<UInt64>, [false, true])
    func `a damaged file gives the state of one of its commits, or an error`(
        seed: UInt64, isCompressing: Bool
    ) throws {
        let scratch = Scratch()
        defer { withExtendedLifetime(scratch) {} }
        let commits = try fill(Environment(path: scratch.database, isCompressing: isCompressing))
        var (random, refused) = (Seeded(seed: seed), 0)
        let rounds = getenv("DAMAGE_ROUNDS").flatMap { Int(String(cString: $0)) } ?? 100
        for round in 0..<rounds {
            var file = commits[2].file
            let (page, other) = (
                random.below(file.count / 4096) * 4096, random.below(file.count / 4096) * 4096
            )
            let earlier = commits[random.below(2)].file
            switch random.below(5) {
            case 0: file[page + random.below(4096)] ^= 1 << UInt8(random.below(8))
            case 1: file[page + random.below(160)] ^= 1 << UInt8(random.below(8))
            case 2: file.replaceSubrange(page..<page + 4096, with: [UInt8](repeating: 0, count: 4096))
            case 3 where page < earlier.count:
                file.replaceSubrange(page..<page + 4096, with: earlier[page..<page + 4096])
            default: file.replaceSubrange(page..<page + 4096, with: Array(file[other..<other + 4096]))
            }
            writeFile(scratch.database, file)
            do {
                // After an earlier commit, also the one that made the file, the log has the rest.
                let contents = try Environment(reading: scratch.database).contents()
                let isCommitted = contents.isEmpty || commits.contains { $0.contents == contents }
                #expect(isCommitted, "round \(round)")
            } catch is BackendError {
                refused += 1
            }
        }
        #expect(refused > rounds / 4)
    }

    @Test
    func `a flipped bit in an open database is named with its record, also after its block was rewritten`()
        throws
    {
        let scratch = Scratch()
        defer { withExtendedLifetime(scratch) {} }
        let environment = try Environment(path: scratch.database)
        _ = try fill(environment)
        let offset = try place(of: bytes("value 150;"), in: scratch.database)
        overwrite(scratch.database, at: offset + 100, with: [6])
        let damage = BackendError.corrupted(path: scratch.database, offset: offset)
        #expect(throws: damage) { try environment.read().value(.key, revision(150)) }
        #expect(throws: damage) { try environment.contents() }
        #expect(throws: damage) { try environment.scrub { _ in true } }
        #expect(throws: damage) { try environment.defragment() }
        try environment.edit([(149, nil), (151, nil)])
        #expect(try environment.read().value(.key, revision(152)) == Self.value(152))
        #expect(throws: BackendError.self) { try environment.read().value(.key, revision(150)) }
    }

    @Test(arguments: [0, 3] as [UInt8])
    func `wrong flags on the page that names the buckets are damage`(flags: UInt8) throws {
        let scratch = Scratch()
        defer { withExtendedLifetime(scratch) {} }
        let environment = try Environment(path: scratch.database)
        for name in try fill(environment)[2].file.ranges(of: bytes("members_removed")) {
            overwrite(scratch.database, at: name.lowerBound / 4096 * 4096 + 10, with: [flags])
        }
        let damage = BackendError.corrupted(path: scratch.database, offset: 0)
        #expect(throws: damage) { try environment.read().value(.key, revision(150)) }
        #expect(throws: damage) { try environment.scrub { _ in true } }
        #expect(throws: damage) { try environment.edit([(149, nil)]) }
    }

    @Test func `a block that its leaf has lost is missed by a search and by a walk`() throws {
        let scratch = Scratch()
        defer { withExtendedLifetime(scratch) {} }
        let environment = try Environment(path: scratch.database)
        try environment.edit((0..<5).map { ($0, [UInt8](repeating: 1, count: 4000)) })
        let file = readFile(scratch.database)
        // The leaf with five nodes loses its third.
        let leaf = try #require(
            stride(from: 0, to: file.count, by: 4096).first { file[$0 + 10] == 2 && file[$0 + 12] == 26 })
        overwrite(scratch.database, at: leaf + 20, with: Array(file[leaf + 22..<leaf + 26]))
        overwrite(scratch.database, at: leaf + 12, with: [24])
        #expect(throws: BackendError.self) { try environment.read().value(.key, revision(2)) }
        let transaction = try environment.read()
        var cursor = try Cursor(transaction, .key)
        _ = try revision(1).withUnsafeBytes { try cursor.seek($0) }
        #expect(throws: BackendError.self) { try cursor.next() }
        // And its last.
        overwrite(scratch.database, at: leaf + 12, with: [22])
        _ = try revision(3).withUnsafeBytes { try cursor.seek($0) }
        #expect(throws: BackendError.self) { try cursor.next() }
        #expect(throws: BackendError.self) { try environment.edit([(5, [1])]) }
    }

    @Test func `an earlier record under the same key is noticed, though its checksum is right`() throws {
        let scratch = Scratch()
        defer { withExtendedLifetime(scratch) {} }
        let environment = try Environment(path: scratch.database)
        let commits = try fill(environment)
        let first = try #require(commits[0].file.firstRange(of: bytes("index 0")))
        let earlier = commits[0].file[first.lowerBound...]
        let offset = try place(of: bytes("index 2"), in: scratch.database)
        overwrite(scratch.database, at: offset, with: Array(earlier.prefix(7 + 4)))
        #expect(throws: BackendError.corrupted(path: scratch.database, offset: 0)) {
            try environment.contents()
        }
    }

    @Test func `nothing is written on top of a commit that is not the last`() throws {
        let scratch = Scratch()
        defer { withExtendedLifetime(scratch) {} }
        let environment = try Environment(path: scratch.database)
        let commits = try fill(environment)
        let meta = try #require([0, 4096].first { commits[1].file[$0 + 144] != commits[2].file[$0 + 144] })
        overwrite(
            scratch.database, at: meta + 16,
            with: Array(commits[2].file[4096 - meta..<8192 - meta].dropFirst(16)))
        #expect(throws: BackendError.self) { try environment.put(.meta, "k", [1]) }
        #expect(throws: BackendError.self) { try environment.contents() }
    }
}
