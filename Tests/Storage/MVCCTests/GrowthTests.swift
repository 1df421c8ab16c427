import Backend
import Scheduling
import Synchronization
import TestSupport
import Testing

@testable import MVCC

/// Ten times the size may cost fifteen times the work. Each call of `advance` does a bounded amount of it.
@Suite struct GrowthTests {
    private func calls(of stage: Stage) throws -> Int {
        var budget = WatchHub.Budget()
        (budget.bytes, budget.revisionBytes, budget.revisions) = (64 << 10, 128 << 10, 50)
        var count = 1
        while try stage.hub.advance(budget, into: stage.sink) { count += 1 }
        return count
    }

    private func put(_ keys: some Sequence<String>, into stage: Stage) {
        var write = stage.keyspace.beginWrite()
        for key in keys { write.put(key: bytes(key), value: bytes("v"), lease: 0) }
        write.commit()
    }

    @Test(arguments: [false, true])
    func `watchers that resume at scattered places share one walk`(areOfOneClient: Bool) throws {
        let costs = try [10, 100].map { count in
            let stage = try Stage()
            var chance = Seeded(seed: 1)
            for _ in 0..<count * 100 { put(["other"], into: stage) }
            put((0..<count).map { "key\($0)" }, into: stage)
            let watchers = (0..<count).map { number in
                stage.watch("key\(number)", from: .random(in: 1...Int64(count * 100), using: &chance)) {
                    if !areOfOneClient {
                        ($0.lane, $0.stream) = (.init(client: number, part: 0), UInt64(number))
                    }
                }
            }
            let cost = try calls(of: stage)
            #expect(watchers.allSatisfy { stage.sink.events($0).count == 1 } && stage.hub.laggingCount == 0)
            return cost
        }
        #expect(costs[1] <= 15 * costs[0])
    }

    @Test func `a large deletion is surveyed once for all its watchers`() throws {
        let costs = try [100, 1000].map { count in
            let stage = try Stage()
            put((0..<count * 10).map { "\($0 / 10)/\($0)" }, into: stage)
            let watchers = (0..<count).map { stage.watch("\($0)/", "\($0)0") }
            try stage.delete("0", "a")
            let cost = try calls(of: stage)
            #expect(watchers.allSatisfy { stage.sink.responses[$0]?.map(\.events.count) == [10] })
            return cost
        }
        #expect(costs[1] <= 15 * costs[0])
    }

    @Test func `a second progress request looks at no watcher, unless one has changed`() throws {
        let stage = try Stage()
        var (watchers, looks) = ((0..<100).map { stage.watch("key\($0)") }, 0)
        func progress() -> Int64? {
            let counted = watchers.lazy.map {
                looks += 1
                return $0
            }
            return stage.hub.progressRevision(counted, of: 0)
        }
        #expect(progress() == 1)
        put(["key1"], into: stage)
        try stage.advance()
        #expect(progress() == 2 && looks == 100)
        stage.sink.full = [watchers[1]]
        put(["key1"], into: stage)
        try stage.advance()
        #expect(progress() == nil)
        stage.hub.cancel(watchers[1])
        #expect(progress() == 3)
        watchers.append(stage.watch("key1", from: 1))
        #expect(progress() == nil)
    }

    @Test func `compactions that wait are joined, and the last ones keep their hashes`() throws {
        let stage = try Stage()
        let ended = Mutex(0)
        for revision in Int64(2)...500 {
            put(["key"], into: stage)
            try stage.keyspace.compact(at: revision) { ended.withLock { $0 += 1 } }
        }
        stage.keyspace.enqueueFlush([], position: 1)
        var flushes = 1
        while try stage.flusher.flush().hasMore { flushes += 1 }
        #expect(flushes <= 2 + Limits.compactionHashesMax && ended.withLock { $0 } == 499)
        #expect(try stage.keyspace.hashKV(revision: 491).compactRevision == 490)
        #expect(try stage.keyspace.environment.read().count(.key) == 1)
    }

    @Test func `small records fill the chunks of the tail`() throws {
        let stage = try Stage()
        put((0..<50_000).map(String.init), into: stage)
        let memory = stage.keyspace.memory
        #expect(memory.tailBytes <= memory.unflushedBytes + 50_000 * 24 + Chunk.bytesMax + 1000)
    }

    @Test func `a start holds a long key once, however long its history is`() {
        var (pile, recent) = (GrowingPile(), RecentKeys(records: 10_000))
        let keys = (0..<10).map { [UInt8](repeating: $0, count: 1000) }
        for number in 0..<10_000 {
            let change = Change(tombstoneAt: Revision(main: Int64(number)), keySize: 1000)
            keys[number % 10].withUnsafeBytes { recent.add(change, $0, to: &pile) }
        }
        var size = 0
        pile.finish().forEach { record in
            size += record.size
            #expect(Array(record.key) == keys[Int(record.change.main) % 10])
        }
        #expect(size < 10_000 * 50)
    }

    @Test func `a flush writes a user once, however often it has changed`() throws {
        let stage = try Stage()
        for number in UInt8(1)...100 {
            stage.keyspace.enqueueFlush([BucketChange(.authUsers, key: [1], value: [number])], position: 1)
        }
        #expect(stage.keyspace.unflushedWork?.changes == 1)
        _ = try stage.flusher.flush()
        #expect(try stage.keyspace.environment.read().value(.authUsers, [1]) == [100])
    }
}
