import Journal
import MVCC
import Recovery
import RunningMember
import Supervision
import TestSupport
import Testing

@testable import Backend

/// The loads are those of a cluster with 60,000 or 600,000 keys and 1000 Puts a second, a hundredth in size.
@Suite struct `The cost of a snapshot` {
    private static let partSizes = (8 << 10)...(256 << 10)

    private struct Bill {
        var sum = SnapshotCost()
        var newFileCount = 0
        /// The most bytes that all files had at once, and those of the first snapshot.
        var (roomMax, firstSize) = (0, 0)
    }

    /// What the snapshots after the first cost together. Between two of them 300 of `keys` are overwritten.
    /// `isCompacting`: each tenth time, the history from before the last such time is removed.
    private func cost(keys: Int, snapshots: Int, isCompacting: Bool) throws -> Bill {
        let (store, rig) = (try ChangingStore(), try SnapshotRig(partSizes: Self.partSizes))
        var random = Seeded(seed: 1)
        let values = (0..<64).map { _ in random.bytes(1000, in: 97...100) }
        for key in 0..<keys { store.put(key, values[key % 64]) }
        try store.flush()
        var bill = Bill()
        bill.firstSize = Int(try rig.snapshot(of: store).fileSize)
        var revision = store.keyspace.currentRevision
        for round in 1...snapshots {
            for number in 0..<300 { store.put(random.below(keys), values[number % 64]) }
            if isCompacting, round % 10 == 0 {
                try store.keyspace.compact(at: revision)
                revision = store.keyspace.currentRevision
            }
            try store.flush()
            try rig.snapshot(of: store)
            bill.sum.compressedSize += rig.cost.compressedSize
            bill.sum.writtenSize += rig.cost.writtenSize
            bill.sum.visitedCount += rig.cost.visitedCount
            bill.sum.readCount += rig.cost.readCount
            if !rig.cost.isAppended { bill.newFileCount += 1 }
            bill.roomMax = max(bill.roomMax, try rig.room.size)
        }
        return bill
    }

    @Test func `ten times the store costs at most a twentieth more, and is not looked at`() throws {
        let small = try cost(keys: 600, snapshots: 5, isCompacting: false).sum
        let large = try cost(keys: 6000, snapshots: 5, isCompacting: false).sum
        #expect(small.compressedSize < 5 * 300 * 1200)
        #expect(large.compressedSize * 20 <= small.compressedSize * 21)
        #expect(large.writtenSize * 20 <= small.writtenSize * 21)
        #expect(large.visitedCount * 20 <= small.visitedCount * 21)
    }

    @Test func `with compactions it costs at most a quarter more, and the room stays bounded`() throws {
        let small = try cost(keys: 600, snapshots: 145, isCompacting: true)
        let large = try cost(keys: 6000, snapshots: 145, isCompacting: true)
        // The time is long enough for the large store to be written anew.
        #expect(large.newFileCount == 1)
        #expect(large.sum.compressedSize * 4 <= small.sum.compressedSize * 5)
        #expect(large.sum.writtenSize * 4 <= small.sum.writtenSize * 5)
        #expect(large.sum.readCount * 4 <= small.sum.readCount * 5)
        #expect(large.sum.visitedCount * 4 <= small.sum.visitedCount * 5)
        // With its history the store has up to twice its first size, and five whole files would be kept.
        #expect(large.roomMax < 6 * 2 * large.firstSize)
    }

    /// Removals are unknown after a restart, or after a snapshot that has failed.
    @Test(arguments: [true, false])
    func `a compaction costs a walk of the store only if its removals are unknown`(areKnown: Bool) throws {
        let (store, rig) = (try ChangingStore(), try SnapshotRig(partSizes: Self.partSizes))
        let value = [UInt8](repeating: 97, count: 1000)
        for key in 0..<3000 { store.put(key, value) }
        try store.flush()
        try rig.snapshot(of: store)
        // The second compaction removes earlier records than the first.
        for first in [1500, 0] {
            for key in stride(from: first, to: first + 1500, by: 30) { store.put(key, value) }
            try store.keyspace.compact(at: store.keyspace.currentRevision)
            try store.flush()
            if !areKnown, first > 0 { #expect(store.keyspace.environment.removed.take().count == 50) }
        }
        let summary = try rig.snapshot(of: store)
        #expect(rig.cost.isAppended)
        #expect(areKnown ? rig.cost.visitedCount < 400 : rig.cost.visitedCount > 3000)
        #expect(try rig.records(in: summary.path) == store.records)
    }

    /// After a received snapshot, the noted removals may be of the database that it has replaced.
    @Test(arguments: [true, false])
    func `removals of another database change no snapshot`(areGoneAlready: Bool) throws {
        let (store, other) = (try ChangingStore(), try ChangingStore())
        let value = [UInt8](repeating: 97, count: 1000)
        for each in [store, other] {
            for key in Array(0..<3000) + stride(from: 0, to: 3000, by: 30) { each.put(key, value) }
            if each === other || areGoneAlready {
                try each.keyspace.compact(at: each.keyspace.currentRevision)
            }
            try each.flush()
        }
        let rig = try SnapshotRig(partSizes: Self.partSizes)
        try rig.snapshot(of: store)
        let foreign = other.keyspace.environment.removed.take()
        #expect(foreign.count == 100)
        store.keyspace.environment.removed.add(foreign)
        store.put(0, value)
        try store.flush()
        let summary = try rig.snapshot(of: store)
        #expect(rig.cost.isAppended)
        #expect(try rig.records(in: summary.path) == store.records)
    }

    @Test func `leases that stay or are revoked are not written again`() throws {
        let (store, rig) = (try ChangingStore(), try SnapshotRig(partSizes: Self.partSizes))
        // Each member counts its own ids upwards.
        let id = { (number: Int) in (number % 3) << 48 | number }
        try store.flush((0..<30_000).map { lease(id($0), ttl: 60) })
        try rig.snapshot(of: store)
        let whole = rig.cost.compressedSize
        let revoked = stride(from: 0, to: 30_000, by: 101).map { lease(id($0), ttl: nil) }
        try store.flush(revoked + (30_000..<30_300).map { lease(id($0), ttl: 60) })
        let summary = try rig.snapshot(of: store)
        #expect(rig.cost.compressedSize < whole / 8)
        #expect(try rig.records(in: summary.path) == store.records)
    }
}
