import Backend
import Glibc
import Synchronization
import TestSupport
import Testing

@testable import MVCC

@Suite struct SavedIndexTests {
    private let scratch = Scratch()

    /// Writes large values with history, tombstones and leases, and saves the index. Returns its bytes.
    private func stop() throws -> [UInt8] {
        let keyspace = try Keyspace(in: scratch)
        var flusher = Flusher(keyspace)
        for number in 0..<300 {
            let key = bytes("key \(number % 70)")
            keyspace.put(
                key, bytes("value \(number);") + [UInt8](repeating: 7, count: 8000), lease: Int64(number % 2))
            if number % 9 == 0 { _ = try keyspace.delete(KeyRange(key: key)) }
        }
        try keyspace.compact(at: 150)
        try drain(keyspace, &flusher)
        #expect(!keyspace.saveIndex() && keyspace.saveIndex(databaseSizeMin: 0))
        return SavedIndex.encode(keyspace.index)
    }

    /// Returns the keyspace, and whether its records were read.
    private func start() throws -> (keyspace: Keyspace, hasRead: Bool) {
        let steps = Mutex([Int]())
        let keyspace = try Keyspace(environment: Environment(path: scratch.database)) { done, _ in
            steps.withLock { $0.append(done) }
        }
        keyspace.checkInvariants()
        return (keyspace, steps.withLock { !$0.isEmpty })
    }

    /// Flips a bit as a disk does, without a new modification time.
    private func flip(_ offset: Int, of path: String) {
        let descriptor = open(path, O_RDWR)
        defer { close(descriptor) }
        var (status, byte) = (stat(), UInt8(0))
        #expect(fstat(descriptor, &status) == 0 && pread(descriptor, &byte, 1, offset) == 1)
        #expect(pwrite(descriptor, [byte ^ 1], 1, offset) == 1)
        #expect(futimens(descriptor, [status.st_atim, status.st_mtim]) == 0)
    }

    @Test func `a start reads no record, and has the index that reading them gives`() throws {
        let expected = try stop()
        var hashes: [KeyspaceHash] = []
        for isRemoved in [false, true] {
            let (keyspace, hasRead) = try start()
            #expect(hasRead == isRemoved && SavedIndex.encode(keyspace.index) == expected)
            #expect(keyspace.currentRevision == 335 && keyspace.compactedRevision == 150)
            hashes.append(try keyspace.hashKV(revision: 0))
            keyspace.environment.removeSavedIndex()
        }
        #expect(hashes[0] == hashes[1])
    }

    @Test func `a compaction after it deletes all history, and the old file is ignored then`() throws {
        _ = try stop()
        do {
            let keyspace = try start().keyspace
            var flusher = Flusher(keyspace)
            keyspace.put("last", "1")
            try keyspace.compact(at: keyspace.currentRevision)
            try drain(keyspace, &flusher)
            #expect(try keyspace.environment.read().count(.key) == keyspace.memory.liveKeys)
        }
        #expect(try start().hasRead)
    }

    @Test func `a damaged file is ignored`() throws {
        let expected = try stop()
        flip(20, of: scratch.database + ".index")
        let (keyspace, hasRead) = try start()
        #expect(hasRead && SavedIndex.encode(keyspace.index) == expected)
    }

    @Test func `a damaged value is found when it is read`() throws {
        _ = try stop()
        for range in readFile(scratch.database).ranges(of: bytes("value 299;")) {
            flip(range.upperBound, of: scratch.database)
        }
        let keyspace = try start().keyspace
        #expect(throws: MVCCError.self) { try keyspace.hashKV(revision: 0) }
        #expect(throws: BackendError.self) { try keyspace.environment.scrub { _ in true } }
    }

    @Test func `a damaged count of overflow pages frees no page`() throws {
        _ = try stop()
        let file = readFile(scratch.database)
        for start in stride(from: 8192, to: file.count, by: 4096) where file[start + 10] == 4 {
            flip(start + 12, of: scratch.database)
        }
        let keyspace = try start().keyspace
        var flusher = Flusher(keyspace)
        try keyspace.compact(at: keyspace.currentRevision)
        #expect(throws: MVCCError.self) { try drain(keyspace, &flusher) }
    }

    @Test func `it is not saved while a compaction has pruned records that are still there`() throws {
        _ = try stop()
        let keyspace = try start().keyspace
        var flusher = Flusher(keyspace, compactionBatch: 5)
        try keyspace.compact(at: keyspace.currentRevision)
        keyspace.enqueueFlush([], position: 1)
        _ = try flusher.flush()
        _ = try flusher.compact()
        #expect(!keyspace.saveIndex(databaseSizeMin: 0))
    }
}
