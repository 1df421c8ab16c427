import Backend
import Pacing
import Synchronization
import TestSupport
import Testing

@testable import MVCC

@Suite struct CompactionTests {
    private func stored(_ keyspace: Keyspace) throws -> [(Int64, Bool)] {
        var found: [(Int64, Bool)] = []
        let transaction = try keyspace.environment.read()
        try transaction.forEach(.key) { key, _ in
            let key = unsafe key.withUnsafeBytes { unsafe RevisionKey($0) }
            found.append((key?.revision.main ?? -1, key?.isTombstone ?? false))
            return true
        }
        return found
    }

    @Test func `it keeps the newest at or below it, a tombstone only when it is exactly there`() throws {
        let keyspaceScratch = Scratch()
        defer { withExtendedLifetime(keyspaceScratch) {} }
        let keyspace = try Keyspace(in: keyspaceScratch)
        var flusher = Flusher(keyspace)
        keyspace.put("a", "1")  // 2
        keyspace.put("a", "2")  // 3
        keyspace.put("b", "1")  // 4
        _ = try keyspace.delete(KeyRange(key: bytes("b")))  // 5
        keyspace.put("c", "1")  // 6
        _ = try keyspace.delete(KeyRange(key: bytes("c")))  // 7
        keyspace.put("a", "3")  // 8
        let count = Counter()
        try keyspace.compact(at: 7) { count.add() }
        #expect(count.value == 0)
        try drain(keyspace, &flusher)
        #expect(count.value == 1)
        #expect(try stored(keyspace).map(\.0) == [3, 7, 8])
        #expect(keyspace.memory.keys == 2, "b is forgotten, c has its tombstone")
        #expect(keyspace.compactedRevision == 7)
        try keyspace.compact(at: 8)
        try drain(keyspace, &flusher)
        #expect(try stored(keyspace).map(\.0) == [8])
        #expect(keyspace.memory.keys == 1 && keyspace.memory.olderChanges == 0)
        keyspace.checkInvariants()
    }

    @Test func `one looks on between two flushes, and the next deletes what it found`() throws {
        let scratch = Scratch()
        defer { withExtendedLifetime(scratch) {} }
        let keyspace = try Keyspace(in: scratch)
        var flusher = Flusher(keyspace)
        for number in 0..<3000 { keyspace.put("k\(number % 10)", "\(number)") }
        try keyspace.compact(at: 3000)
        keyspace.enqueueFlush([], position: 1)
        #expect(try flusher.flush().deleted == 0, "it is only known now")
        keyspace.put("new", "1")
        keyspace.enqueueFlush([], position: 2)
        var slices = 0
        while true {
            let report = try flusher.compact()
            #expect(report.records == 0 && report.position == nil && report.writeTime == nil)
            #expect(report.hasMore)
            slices += 1
            if report.isFlushDue { break }
        }
        #expect(slices == 3)
        #expect(try stored(keyspace).count == 3000)
        let report = try flusher.flush()
        #expect(report.records == 1 && report.deleted == 2989 && report.endedCompaction != nil)
        #expect(try stored(keyspace).map(\.0) == Array(2991...3001) + [3002])
    }

    @Test func `between two flushes it remembers no more than what one transaction deletes`() throws {
        let scratch = Scratch()
        defer { withExtendedLifetime(scratch) {} }
        let keyspace = try Keyspace(in: scratch)
        var flusher = Flusher(keyspace, compactionBatch: 500)
        for number in 0..<25_000 { keyspace.put("k\(number % 10)", "\(number)") }
        try keyspace.compact(at: 25_000)
        keyspace.enqueueFlush([], position: 1)
        _ = try flusher.flush()
        flusher.share.pages = 250
        for _ in 0..<250 { keyspace.put("other", "1") }
        keyspace.enqueueFlush([], position: 2)
        _ = try flusher.flush()
        for _ in 0..<250 { keyspace.put("other", "1") }
        keyspace.enqueueFlush([], position: 3)
        for _ in 0..<30 { _ = try flusher.compact() }
        let report = try flusher.flush()
        #expect(report.deleted == 10_000 && report.hasMore && report.endedCompaction == nil)
        try drain(keyspace, &flusher)
        #expect(try stored(keyspace).count == 511)
    }

    @Test func `scattered records are deleted from as many pages at a time as are allowed`() throws {
        let scratch = Scratch()
        defer { withExtendedLifetime(scratch) {} }
        let keyspace = try Keyspace(in: scratch)
        var flusher = Flusher(keyspace)
        // Each fills a block.
        let value = String(repeating: "v", count: 3950)
        for number in 0..<1600 { keyspace.put("k\(number)", value) }
        for number in 0..<400 { keyspace.put("k\(4 * number)", "new") }
        let revision = keyspace.currentRevision
        try keyspace.compact(at: revision)
        keyspace.enqueueFlush([], position: 1)
        _ = try flusher.flush()
        for deleted in [32, 150] {
            flusher.share.pages = deleted
            let slice = try flusher.compact()
            #expect(slice.isFlushDue && slice.sliceShare == Double(deleted) / 1000)
            let report = try flusher.flush()
            #expect(report.deleted == deleted && report.compactedPages == deleted)
        }
        try drain(keyspace, &flusher)
        #expect(try stored(keyspace).count == 1600)
        #expect(keyspace.hashes.withLock { $0.traces(from: revision)?.first?.deleted.count } == 400)
        keyspace.checkInvariants()
    }

    @Test func `a living key is found behind more newer ones than one step visits`() throws {
        let scratch = Scratch()
        defer { withExtendedLifetime(scratch) {} }
        let keyspace = try Keyspace(in: scratch)
        keyspace.put("z", "1")
        for number in 0..<9000 { keyspace.put("k\(number)", "1") }
        #expect(!keyspace.hasLive(in: keyspace.index, at: 1))
        #expect(keyspace.hasLive(in: keyspace.index, at: 2))
    }

    @Test func `what was found is not deleted while a dump or a watch needs it`() throws {
        let scratch = Scratch()
        defer { withExtendedLifetime(scratch) {} }
        let keyspace = try Keyspace(in: scratch)
        var flusher = Flusher(keyspace)
        for number in 0..<100 { keyspace.put("k", "\(number)") }
        try keyspace.compact(at: 100)
        keyspace.enqueueFlush([], position: 1)
        _ = try flusher.flush()
        #expect(try flusher.compact().isFlushDue)
        var image: DatabaseImage? = try DatabaseImage(of: keyspace.environment)
        #expect(try flusher.flush().deleted == 0)
        #expect(try !flusher.compact().isFlushDue, "a flush would be for nothing")
        #expect(image.take() != nil)
        let floor = WatchFloor(50, succession: 0, in: keyspace.needed)
        #expect(try flusher.flush().deleted == 0)
        floor.move(to: 101)
        #expect(try flusher.flush().deleted == 98)
    }

    @Test func `it follows a dump, and waits only for the records that the dump has still to read`() throws {
        let scratch = Scratch()
        defer { withExtendedLifetime(scratch) {} }
        let keyspace = try Keyspace(in: scratch)
        var flusher = Flusher(keyspace, compactionBatch: 100)
        for number in 0..<5000 { keyspace.put("k", "\(number)") }
        try drain(keyspace, &flusher)
        let image = try DatabaseImage(of: keyspace.environment)
        try keyspace.compact(at: 5001)
        keyspace.enqueueFlush([], position: 1)
        var (read, deleted) = (0, 0)
        try image.forEach(.key) { _, _ in
            read += 1
            if read % 10 == 0 { deleted += (try? flusher.flush().deleted) ?? 0 }
            if read == 3000 {
                #expect((2000...3072).contains(deleted) && keyspace.environment.holds.isWaitedFor)
            }
            return true
        }
        #expect(read == 5000 && !keyspace.environment.holds.isWaitedFor)
        try drain(keyspace, &flusher)
        withExtendedLifetime(image) {}
        #expect(try stored(keyspace).count == 1)
    }

    @Test(arguments: [(47, 1000, 94), (49, 1, 98), (49, 1000, 4)])
    func `a slow one lets the flush begin before the apply thread has to wait`(
        mebibytes: Int, milliseconds: Int, deleted: Int
    ) throws {
        let scratch = Scratch()
        defer { withExtendedLifetime(scratch) {} }
        let keyspace = try Keyspace(in: scratch)
        let readings = Counter()
        var flusher = Flusher(keyspace, compactionBatch: 2) {
            readings.add()
            return Int64(readings.value * milliseconds) * 500_000
        }
        for _ in 0..<200 { keyspace.put("k", "small") }
        try keyspace.compact(at: keyspace.currentRevision)
        keyspace.enqueueFlush([], position: 1)
        _ = try flusher.flush()
        for _ in 0..<mebibytes { keyspace.put(bytes("large"), [UInt8](repeating: 7, count: 1 << 20)) }
        keyspace.enqueueFlush([], position: 2)
        flusher.share.records = 2 * mebibytes
        #expect(try flusher.flush().deleted == deleted)
    }

    @Test func `an interrupted one is resumed by the next opening`() throws {
        let scratch = Scratch()
        defer { withExtendedLifetime(scratch) {} }
        do {
            let keyspace = try Keyspace(in: scratch)
            var flusher = Flusher(keyspace)
            for number in 0..<5000 { keyspace.put("k\(number % 10)", "\(number)") }
            try keyspace.compact(at: 5000)
            keyspace.enqueueFlush([], position: 1)
            _ = try flusher.flush()
            let report = try flusher.flush()
            #expect(report.deleted == 1000 && report.hasMore)
        }
        let keyspace = try Keyspace(in: scratch)
        #expect(keyspace.compactedRevision == 5000 && keyspace.currentRevision == 5001)
        var flusher = Flusher(keyspace)
        try drain(keyspace, &flusher)
        #expect(try stored(keyspace).map(\.0) == Array(4991...5001))
        #expect(keyspace.memory.olderChanges == 1)
        let meta = try keyspace.environment.read()
        #expect(
            try meta.value(.meta, bytes("finishedCompactRev"))
                == [0, 0, 0, 0, 0, 0, 0x13, 0x88, 0x5f, 0, 0, 0, 0, 0, 0, 0, 0])
        #expect(
            try meta.value(.meta, bytes("scheduledCompactRev"))
                == (try meta.value(.meta, bytes("finishedCompactRev"))))
    }

    @Test func `the current revision survives even when the last record is compacted away`() throws {
        let scratch = Scratch()
        defer { withExtendedLifetime(scratch) {} }
        do {
            let keyspace = try Keyspace(in: scratch)
            var flusher = Flusher(keyspace)
            keyspace.put("a", "1")
            _ = try keyspace.delete(KeyRange(key: bytes("a")))
            keyspace.put("b", "1")
            _ = try keyspace.delete(KeyRange(key: bytes("b")))
            try keyspace.compact(at: 4)
            try drain(keyspace, &flusher)
            try keyspace.compact(at: 5)
            try drain(keyspace, &flusher)
        }
        let keyspace = try Keyspace(in: scratch)
        #expect(keyspace.currentRevision == 5 && keyspace.compactedRevision == 5)
        #expect(try stored(keyspace).map(\.0) == [5])
    }

    @Test func `compactions queue up, pause for a dump, and their hashes are kept`() throws {
        let keyspaceScratch = Scratch()
        defer { withExtendedLifetime(keyspaceScratch) {} }
        let keyspace = try Keyspace(in: keyspaceScratch)
        var flusher = Flusher(keyspace)
        for number in 0..<300 { keyspace.put("k\(number % 7)", "\(number)") }
        try drain(keyspace, &flusher)
        let expected = try keyspace.hashKV(revision: 100)
        try keyspace.compact(at: 100)
        try keyspace.compact(at: 200)
        #expect(throws: MVCCError.compacted(200)) { try keyspace.compact(at: 200) }
        #expect(throws: MVCCError.futureRevision) { try keyspace.compact(at: 302) }
        var image: DatabaseImage? = try DatabaseImage(of: keyspace.environment)
        keyspace.enqueueFlush([], position: 1)
        let held = try flusher.flush()
        #expect(held.deleted == 0 && held.hasMore)
        #expect(image.take() != nil)
        try drain(keyspace, &flusher)
        #expect(try keyspace.hashKV(revision: 100) == expected)
        #expect(try keyspace.hashKV(revision: 200).compactRevision == 100)
        for revision in 201...212 {
            try keyspace.compact(at: Int64(revision))
            try drain(keyspace, &flusher)
        }
        #expect(throws: MVCCError.compacted(212)) { try keyspace.hashKV(revision: 100) }
        #expect(try keyspace.hashKV(revision: 203).compactRevision == 202)
        #expect(try keyspace.hashKV(revision: 0).compactRevision == 212)
    }

    @Test(arguments: [true, false])
    func `HashKV does not depend on how far the deletion has come`(isDrained: Bool) throws {
        let keyspaceScratch = Scratch()
        defer { withExtendedLifetime(keyspaceScratch) {} }
        let keyspace = try Keyspace(in: keyspaceScratch)
        var flusher = Flusher(keyspace)
        for number in 0..<3000 {
            keyspace.put("k\(number % 50)", "\(number)")
            if number % 11 == 0 { _ = try keyspace.delete(KeyRange(key: bytes("k\(number % 13)"))) }
        }
        try drain(keyspace, &flusher)
        let twinScratch = Scratch()
        defer { withExtendedLifetime(twinScratch) {} }
        let twin = try Keyspace(in: twinScratch)
        for number in 0..<3000 {
            twin.put("k\(number % 50)", "\(number)")
            if number % 11 == 0 { _ = try twin.delete(KeyRange(key: bytes("k\(number % 13)"))) }
        }
        for space in [keyspace, twin] { try space.compact(at: 2500) }
        if isDrained { try drain(keyspace, &flusher) }
        for revision: Int64 in [0, 2501, 2800, 3000] {
            #expect(try keyspace.hashKV(revision: revision) == twin.hashKV(revision: revision))
        }
        keyspace.checkInvariants()
    }

    /// A million keys that nobody wrote again are no work for a compaction.
    @Test func `it visits what it deletes, not the keys that stay`() throws {
        let scratch = Scratch()
        defer { withExtendedLifetime(scratch) {} }
        let keyspace = try Keyspace(in: scratch)
        var flusher = Flusher(keyspace, compactionBatch: 10)
        for number in 0..<5000 { keyspace.put("k\(number)", "1") }
        for number in 0..<25 { keyspace.put("k\(200 * number)", "2") }
        try drain(keyspace, &flusher)
        try keyspace.compact(at: 5001)
        keyspace.enqueueFlush([], position: 1)
        _ = try flusher.flush()
        #expect(try flusher.compact().isFlushDue)
        #expect(try flusher.flush().endedCompaction != nil)
        try keyspace.compact(at: keyspace.currentRevision)
        keyspace.enqueueFlush([], position: 1)
        _ = try flusher.flush()
        var slices = 1
        while try !flusher.compact().isFlushDue { slices += 1 }
        #expect(slices == 3)
        #expect(try flusher.flush().deleted == 25)
    }

    /// The keys of those records would come back to life with the next opening.
    @Test func `a deleted key's records go before its tombstone`() throws {
        let scratch = Scratch()
        defer { withExtendedLifetime(scratch) {} }
        do {
            let keyspace = try Keyspace(in: scratch)
            var flusher = Flusher(keyspace, compactionBatch: 64)
            for number in 0..<100 { keyspace.put("k\(number)", "1") }
            for number in 0..<100 { _ = try keyspace.delete(KeyRange(key: bytes("k\(99 - number)"))) }
            keyspace.put("last", "1")
            try keyspace.compact(at: 202)
            keyspace.enqueueFlush([], position: 1)
            _ = try flusher.flush()
            #expect(try flusher.flush().deleted == 64)
        }
        let keyspace = try Keyspace(in: scratch)
        #expect(try keyspace.makeReader().select(.all, revision: 0).count == 1)
        var flusher = Flusher(keyspace)
        try drain(keyspace, &flusher)
        #expect(try stored(keyspace).map(\.0) == [202])
        #expect(keyspace.memory.keys == 1)
        keyspace.checkInvariants()
    }
}
