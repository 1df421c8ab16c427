import Backend
import TestSupport
import Testing

@testable import MVCC

@Suite struct FlusherTests {
    @Test func `only the last record of a role waits for the flush`() {
        let roles = (0..<100).map { BucketChange(.authRoles, key: [UInt8($0 % 2)], value: [UInt8($0)]) }
        var pending = PendingFlush()
        for role in roles { pending.add([role]) }
        #expect(pending.changes == Array(roles.suffix(2)))
    }

    /// At a start the apply thread may be quicker than the flush thread.
    @Test func `what was applied before the flusher was made reaches the database`() throws {
        let scratch = Scratch()
        defer { withExtendedLifetime(scratch) {} }
        let keyspace = try Keyspace(in: scratch)
        for key in ["a", "a", "b"] { keyspace.put(key, "1") }
        try keyspace.compact(at: 3)
        keyspace.enqueueFlush([], position: 4)
        var flusher = Flusher(keyspace)
        try drain(keyspace, &flusher, position: 4)
        #expect(try keyspace.environment.read().count(.key) == 2)
    }

    @Test func `only what was enqueued is in the database, with the changes of other buckets`() throws {
        let scratch = Scratch()
        defer { withExtendedLifetime(scratch) {} }
        do {
            let keyspace = try Keyspace(in: scratch)
            var flusher = Flusher(keyspace)
            #expect(try flusher.flush() == FlushReport())
            keyspace.put("a", "1")
            let index = bytes("consistent_index")
            keyspace.enqueueFlush([BucketChange(.meta, key: index, value: [6])], position: 6)
            keyspace.put("b", "2")
            keyspace.enqueueFlush(
                [
                    BucketChange(.meta, key: index, value: [7]),
                    BucketChange(.lease, key: [1], value: [1]), BucketChange(.lease, key: [1], value: nil),
                    BucketChange(.lease, key: [2], value: [2]),
                ], position: 7)
            keyspace.put("c", "3")
            let report = try flusher.flush()
            #expect(report.records == 2 && report.position == 7 && !report.hasMore)
            #expect(keyspace.memory.unflushedBytes > 0)
            #expect(try flusher.flush().position == 7)
        }
        let keyspace = try Keyspace(in: scratch)
        #expect(keyspace.currentRevision == 3)
        let transaction = try keyspace.environment.read()
        #expect(try transaction.value(.meta, bytes("consistent_index")) == [7])
        #expect(try transaction.value(.lease, [1]) == nil)
        #expect(try transaction.value(.lease, [2]) == [2])
    }

    @Test func `a database that is full loses nothing of the batch`() throws {
        let scratch = Scratch()
        defer { withExtendedLifetime(scratch) {} }
        var options = Environment.Options()
        options.mapSize = 1 << 20
        let keyspace = try Keyspace(environment: Environment(path: scratch.database, options: options))
        var flusher = Flusher(keyspace)
        for number in 0..<40 { keyspace.put(bytes("k\(number)"), [UInt8](repeating: 1, count: 50_000)) }
        keyspace.enqueueFlush([BucketChange(.meta, key: [1], value: [1])], position: 1)
        keyspace.put("small", "x")
        #expect(throws: MVCCError.backend(.full)) { try flusher.flush() }
        keyspace.enqueueFlush([BucketChange(.meta, key: [1], value: [2])], position: 2)
        #expect(throws: MVCCError.backend(.full)) { try flusher.flush() }
        let selection = try keyspace.makeReader().select(.all)
        #expect(selection.count == 41)
        for index in selection.matches.indices { _ = try selection.record(index) }
        #expect(try keyspace.environment.read().count(.key) == 0)
    }

    @Test func `unflushed bytes are counted until a flush has written them`() throws {
        let scratch = Scratch()
        defer { withExtendedLifetime(scratch) {} }
        let keyspace = try Keyspace(in: scratch)
        var flusher = Flusher(keyspace)
        #expect(keyspace.flushDelay() == nil)
        let value = [UInt8](repeating: 1, count: 1 << 20)
        for number in 0..<9 { keyspace.put(bytes("k\(number)"), value) }
        keyspace.enqueueFlush([], position: 1)
        #expect(keyspace.flushDelay() == .zero)
        for number in 0..<60 { keyspace.put(bytes("k\(number)"), value) }
        #expect(keyspace.unflushedBytes > 69 << 20)
        keyspace.enqueueFlush([], position: 1)
        _ = try flusher.flush()
        #expect(keyspace.flushDelay() == nil)
        #expect(keyspace.memory.unflushedBytes == 0)
        #expect(keyspace.memory.tailBytes < 3 << 20)
    }

    @Test func `many records make a flush due`() throws {
        let keyspaceScratch = Scratch()
        defer { withExtendedLifetime(keyspaceScratch) {} }
        let keyspace = try Keyspace(in: keyspaceScratch)
        for number in 0..<10_000 { keyspace.put("k\(number % 10)", "") }
        keyspace.enqueueFlush([], position: 1)
        #expect(keyspace.flushDelay() == .zero)
        #expect(keyspace.flushDelay(FlushPolicy(limit: 10_001)) == .milliseconds(100))
        #expect(keyspace.flushDelay(FlushPolicy(interval: .seconds(60), limit: 10_001)) == .seconds(60))
    }

    @Test(arguments: [
        (1_000_000, 2499, Bucket.lease, 5000), (1 << 20, 1, .lease, 100), (1, 2500, .lease, 100),
        (1, 1, .members, 100),
    ])
    func `a flush waits until it pays`(size: Int, entries: Int, bucket: Bucket, delay: Int) throws {
        let scratch = Scratch()
        defer { withExtendedLifetime(scratch) {} }
        let keyspace = try Keyspace(in: scratch)
        var flusher = Flusher(keyspace)
        keyspace.put([1], [UInt8](repeating: 1, count: size))
        keyspace.enqueueFlush([BucketChange(bucket, key: [1], value: [2])], position: UInt64(entries))
        #expect(keyspace.flushDelay() == .milliseconds(delay))
        #expect(FlushPolicy().urgency(of: try #require(keyspace.unflushedWork), isOnlySpare: true) == .soon)
        #expect(keyspace.flushDelay(FlushPolicy(interval: .milliseconds(7))) == .milliseconds(7))
        _ = try flusher.flush()
        #expect(keyspace.flushDelay() == nil && keyspace.unflushedBytes == 0)
        keyspace.enqueueFlush([], position: UInt64(entries + 1))
        #expect(keyspace.flushDelay() == .seconds(5))
    }

    @Test(arguments: [false, true])
    func `a compaction makes a flush due, at once if somebody waits for its end`(isUrgent: Bool) throws {
        let keyspaceScratch = Scratch()
        defer { withExtendedLifetime(keyspaceScratch) {} }
        let keyspace = try Keyspace(in: keyspaceScratch)
        var flusher = Flusher(keyspace)
        keyspace.put("k", "")
        try keyspace.compact(at: keyspace.currentRevision, isUrgent: isUrgent)
        #expect(keyspace.flushDelay() == nil)
        keyspace.enqueueFlush([], position: 1)
        #expect(keyspace.flushDelay() == (isUrgent ? .zero : .milliseconds(100)))
        _ = try flusher.flush()
        #expect(keyspace.flushDelay() == nil)
    }

    @Test func `a selection reads its records after flush, compaction and defragmentation`() throws {
        let keyspaceScratch = Scratch()
        defer { withExtendedLifetime(keyspaceScratch) {} }
        let keyspace = try Keyspace(in: keyspaceScratch)
        var flusher = Flusher(keyspace)
        for round in 0..<3 { for number in 0..<200 { keyspace.put("k\(number)", "\(round)") } }
        let flushedHalf = try keyspace.makeReader().select(.all, revision: 300)
        try drain(keyspace, &flusher)
        let before = try keyspace.makeReader().select(.all, revision: 300)
        for number in 0..<200 { keyspace.put("k\(number)", "9") }
        try keyspace.compact(at: keyspace.currentRevision)
        try drain(keyspace, &flusher)
        try flusher.defragment()
        #expect(try keyspace.environment.read().count(.key) == 200)
        for selection in [flushedHalf, before] {
            #expect(selection.count == 200)
            for index in selection.matches.indices {
                let pair = Model.Pair(try selection.record(index))
                #expect(pair?.mod == selection.matches[index].modRevision)
            }
            selection.release()
            #expect(throws: MVCCError.self) { try selection.record(0) }
        }
    }
}

extension Keyspace {
    fileprivate func flushDelay(_ policy: FlushPolicy = FlushPolicy()) -> Duration? {
        unflushedWork.map { policy.delay(at: policy.urgency(of: $0)) }
    }
}
