import Backend
import Journal
import MVCC
import Pacing
import Raft
import TestSupport
import Testing

@testable import Recovery
@testable import RunningMember
@testable import Supervision

@Suite struct SlowSnapshotTests {
    /// Each pause of a snapshot has writes and a flush, and every twentieth a compaction.
    @Test func `the database stays level beside snapshots that last for many compactions`() throws {
        let (store, rig) = (try ChangingStore(), try SnapshotRig(partSizes: 20_000...80_000))
        let environment = store.keyspace.environment
        var (random, pauses, mark) = (Seeded(seed: 1), 0, Int64(1))
        var sizes: [Int] = []
        let value = random.bytes(10_000)
        func write() throws {
            pauses += 1
            for _ in 0..<2 { store.put(random.below(pauses % 10 == 0 ? 300 : 30), value) }
            if pauses % 20 == 0 {
                try store.keyspace.compact(at: mark)
                mark = store.keyspace.currentRevision
            }
            try store.flush(flushesMax: 2)
            sizes.append(environment.sizeOnDisk.bytes)
        }
        for key in 0..<300 { store.put(key, value) }
        try store.flush()
        var appended = 0
        while pauses < 1200 {
            for _ in 0..<40 { try write() }
            let expected = try store.records
            let index = store.index
            let summary = try rig.snapshot(of: store) {
                #expect(environment.openReads == 0)
                return (try? write()) != nil
            }
            // One that has begun again has a later state.
            guard summary.metadata.id.index.rawValue == index else { continue }
            #expect(try rig.records(in: summary.path) == expected)
            if rig.cost.isAppended { appended += 1 }
        }
        #expect(appended >= 2)
        // 3 MB are live, and 27 MB were written.
        #expect(environment.sizeOnDisk.bytes < 9 << 20)
        #expect(environment.sizeOnDisk.bytes * 100 <= sizes[sizes.count * 2 / 3] * 115)
    }
}
