import Backend
import CPlatform
import TestSupport
import Testing

@testable import MVCC

@Suite struct HashTests {
    /// The hashes are those a real etcd 3.5.30 gave.
    @Test(arguments: [true, false])
    func `HashKV gives what etcd gives for the same history`(isFlushed: Bool) throws {
        let scratch = Scratch()
        defer { withExtendedLifetime(scratch) {} }
        let keyspace = try Keyspace(in: scratch)
        var flusher = Flusher(keyspace)
        keyspace.put("foo", "bar")
        #expect(try keyspace.hashKV(revision: 0).hash == 3_305_255_506)
        #expect(try keyspace.hashKV(revision: 0).compactRevision == -1)
        for number in 1...6 { keyspace.put("k\(number)", "v\(number)") }
        keyspace.put("lk", "lv", lease: 5162710679416940568)
        _ = try keyspace.delete(KeyRange(key: bytes("k1")))
        #expect(try keyspace.delete(KeyRange(key: bytes("k"), rangeEnd: bytes("l"))).count == 5)
        keyspace.put("foo", "b2")
        _ = try keyspace.delete(KeyRange(key: bytes("lk")))
        if isFlushed { try drain(keyspace, &flusher) }
        try keyspace.compact(at: 5)
        if isFlushed { try drain(keyspace, &flusher) }
        #expect(keyspace.currentRevision == 13)
        #expect(
            try keyspace.hashKV(revision: 0)
                == KeyspaceHash(hash: 2_730_560_869, compactRevision: 5, hashRevision: 13))
        #expect(
            try keyspace.hashKV(revision: 10)
                == KeyspaceHash(hash: 2_901_898_656, compactRevision: 5, hashRevision: 10))
        #expect(throws: MVCCError.compacted(5)) { try keyspace.hashKV(revision: 4) }
        #expect(throws: MVCCError.futureRevision) { try keyspace.hashKV(revision: 14) }
    }

    /// The keyspace that is never flushed hashes whole values, and the other one only reads their heads.
    @Test(arguments: [false, true])
    func `long values hash by their stored checksums, and keep their leases over a start`(isCompressing: Bool)
        throws
    {
        let scratches = [Scratch(), Scratch()]
        defer { withExtendedLifetime(scratches) {} }
        func open() throws -> Keyspace {
            let options = Environment.Options(compression: isCompressing ? ValueCompression() : nil)
            return try Keyspace(environment: Environment(path: scratches[1].database, options: options))
        }
        let whole = try Keyspace(in: scratches[0])
        do {
            let stored = try open()
            var flusher = Flusher(stored)
            var random = Seeded(seed: 1)
            for round in 0..<3 {
                for _ in 0..<100 {
                    let number = random.below(60)
                    let key = [UInt8](repeating: UInt8(1 + number), count: [9, 127, 128][number % 3])
                    let value =
                        random.bytes(20, in: 0...255)
                        + repeatElement(7, count: [0, 700, 5000, 70_000][random.below(4)])
                    let lease: Int64 = random.one(in: 2) ? 77 : 0
                    for each in [whole, stored] { each.put(key, value, lease: lease) }
                }
                let revision = whole.currentRevision - 30
                let before = try whole.hashKV(revision: revision)
                try drain(stored, &flusher)
                for each in [whole, stored] { try each.compact(at: revision) }
                try drain(stored, &flusher)
                #expect(try stored.hashKV(revision: revision) == before, "round \(round)")
                #expect(try stored.hashKV(revision: 0) == whole.hashKV(revision: 0), "round \(round)")
            }
            #expect(stored.environment.hasCompressedValues == isCompressing)
        }
        let matches = try [whole, open()].map { Array(try $0.makeReader().select(.all).matches) }
        #expect(matches[0] == matches[1])
    }

    /// Found by the simulation, seed 7: members with equal keys told each other corrupt.
    @Test func `HashKV where no key lives does not depend on how far a compaction has come`() throws {
        let scratch = Scratch()
        defer { withExtendedLifetime(scratch) {} }
        let keyspace = try Keyspace(in: scratch)
        var flusher = Flusher(keyspace)
        for number in 1...3 { keyspace.put("a", "\(number)") }
        keyspace.put("b", "1")
        _ = try keyspace.delete(KeyRange(key: bytes("b")))
        keyspace.put("c", "1")
        try keyspace.compact(at: keyspace.currentRevision)
        _ = try keyspace.delete(.all)
        let before = try keyspace.hashKV(revision: 0)
        try drain(keyspace, &flusher)
        #expect(try keyspace.hashKV(revision: 0) == before)
    }

    /// etcd feeds all records to a hash while it compacts; here most are not looked at then.
    @Test(arguments: 1...6 as ClosedRange<UInt64>)
    func `what a compaction leaves as hash is what HashKV gave before it`(seed: UInt64) throws {
        let scratch = Scratch()
        defer { withExtendedLifetime(scratch) {} }
        let keyspace = try Keyspace(in: scratch)
        var flusher = Flusher(keyspace, compactionBatch: 7)
        var random = Seeded(seed: seed)
        var expected: [KeyspaceHash] = []
        for _ in 0..<15 {
            for number in 0..<(5 + random.below(60)) {
                let key = "k\(random.below(30))"
                if random.one(in: 4) {
                    _ = try keyspace.delete(KeyRange(key: bytes(key)))
                } else {
                    keyspace.put(key, "\(number)")
                }
            }
            let recent = keyspace.currentRevision - Int64(random.below(9))
            let revision = max(keyspace.compactedRevision + 1, recent)
            expected.append(try keyspace.hashKV(revision: revision))
            try keyspace.compact(at: revision)
            if random.one(in: 2) { try drain(keyspace, &flusher) }
            // Asked for at once, or only after later compactions.
            if random.one(in: 3), let hash = expected.randomElement(using: &random) {
                if let left = try keyspace.compactionHash(at: hash.hashRevision) { #expect(left == hash) }
            }
        }
        try drain(keyspace, &flusher)
        for hash in expected.suffix(Limits.compactionHashesMax) {
            #expect(try keyspace.compactionHash(at: hash.hashRevision) == hash)
        }
    }

    @Test func `hashes that nobody asks for take a bounded number of records`() throws {
        let rule = { HashRule(revision: $0, compacted: 0, isKeepEmpty: false) }
        let record = DeletedRecord(main: 1, subFlags: 0, checksum: 0, size: 1)
        var hashes = CompactionHashes()
        for revision in 1...3 as ClosedRange<Int64> {
            hashes.begin(rule(revision))
            hashes.add(Array(repeating: record, count: Limits.deletedRecordsMax / 2))
            hashes.finish()
        }
        #expect(hashes.traces.map(\.rule.revision) == [2, 3])
        hashes.begin(rule(4))
        hashes.add(Array(repeating: record, count: Limits.deletedRecordsMax + 1))
        hashes.add([record])
        hashes.finish()
        #expect(hashes.traces.isEmpty)
    }

    @Test func `checksums of parts join to that of the whole`() throws {
        var random = Seeded(seed: 1)
        for _ in 0..<200 {
            let whole = (0..<random.below(5000)).map { _ in UInt8(truncatingIfNeeded: random.next()) }
            let place = random.below(whole.count + 1)
            let checksum = { (bytes: ArraySlice<UInt8>) in
                unsafe bytes.withUnsafeBytes { unsafe platform_crc32c(0, $0.baseAddress, $0.count) }
            }
            let joined = ChecksumJoining.join(
                checksum(whole[..<place]), checksum(whole[place...]), size: UInt32(whole.count - place))
            #expect(joined == checksum(whole[...]))
        }
    }
}
