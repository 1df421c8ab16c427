import Journal
import MVCC
import Pacing
import Simulation
import TestSupport
import Testing

@testable import Recovery
@testable import RunningMember
@testable import Supervision

@Suite struct `The work of a snapshot` {
    /// Gives 20 of 120 keys new values until a new file is begun. `damage` gets the first file.
    private func renew(damage: (inout [UInt8], SnapshotPart) -> Void = { _, _ in }) throws -> SnapshotCost {
        let (store, rig) = (try ChangingStore(), try SnapshotRig(partSizes: 2000...8000, snapshotsMax: 2))
        var random = Seeded(seed: 1)
        for key in 0..<120 { store.put(key, random.bytes(500)) }
        try store.flush()
        let first = try rig.snapshot(of: store)
        var bytes = try rig.bytes(of: first.path)
        damage(&bytes, first.parts[4])
        try rig.replace(first.path, by: bytes)
        var last = first
        for _ in 0..<20 where last == first || rig.cost.isAppended {
            for key in Array(0..<19) + [100] { store.put(key, random.bytes(500)) }
            try store.keyspace.compact(at: store.keyspace.currentRevision)
            try store.flush()
            last = try rig.snapshot(of: store)
        }
        #expect(try rig.disk.identity(last.path).nameCount == 1)
        #expect(try rig.records(in: last.path) == store.records)
        return rig.cost
    }

    @Test func `a new file takes the parts that are nearly whole without compressing them`() throws {
        let cost = try renew()
        #expect(cost.damage == nil && cost.writtenSize > 60_000 && cost.compressedSize < 22_000)
    }

    @Test func `a damaged part is not copied`() throws {
        let cost = try renew { bytes, part in bytes[part.offset + part.outlineSize + 20] ^= 1 }
        #expect(cost.damage != nil && cost.compressedSize > 60_000)
    }

    @Test func `sound blocks in each other's place are noticed`() throws {
        let (store, rig) = (try ChangingStore(), try SnapshotRig(partSizes: 2000...200_000))
        var random = Seeded(seed: 1)
        for key in 0..<2 { store.put(key, random.bytes(40_000)) }
        try store.flush()
        let summary = try rig.snapshot(of: store)
        var bytes = try rig.bytes(of: summary.path)
        let part = summary.parts[0]
        let (start, size) = (part.offset + part.outlineSize, part.storedSize / 2)
        for place in start..<start + size { bytes.swapAt(place, place + size) }
        try rig.replace(summary.path, by: bytes)
        #expect(
            throws: JournalError.snapshotCorrupt(
                path: summary.path, offset: UInt64(start + 2 * size), .digest)
        ) {
            try rig.records(in: summary.path)
        }
    }

    @Test func `16 processors write and send the same bytes as one`() throws {
        let store = try ChangingStore()
        var random = Seeded(seed: 1)
        let values = (0..<16).map { random.bytes(10_000, in: $0 < 8 ? 97...100 : 0...255) }
        for key in 0..<600 { store.put(key, values[key % 16]) }
        try store.flush()
        let rigs = try [1, 16].map { processors in
            let rig = try SnapshotRig(partSizes: SnapshotDirectory("/").partSizes)
            let pacer = ManualClock().makePacer(PacingLimits(processors: processors))
            pacer.report(.snapshot) { $0.size = 128 << 20 }
            rig.disk.pace(by: pacer)
            try rig.snapshot(of: store)
            return rig
        }
        for key in stride(from: 0, to: 600, by: 7) { store.put(key, [1]) }
        try store.keyspace.compact(at: store.keyspace.currentRevision)
        try store.flush()
        let files = try rigs.map { rig in
            let path = try rig.snapshot(of: store).path
            #expect(try rig.records(in: path) == store.records)
            var sent: [UInt8] = []
            try SnapshotContents(path: path, disk: rig.disk, isAwaited: true).join(pieceSize: 1) {
                sent += $0
            }
            return [try rig.bytes(of: path), sent]
        }
        #expect(Set(files).count == 1)
    }
}
