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
