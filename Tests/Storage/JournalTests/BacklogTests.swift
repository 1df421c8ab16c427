import Net
import Pacing
import Raft
import Simulation
import TestSupport
import Testing

@testable import Journal

/// What is written in the background must not pile up in the drive while the log is not synced.
@Suite struct BacklogTests {
    private let disk = SimulatedDisk()

    init() { disk.pace(by: ManualClock().makePacer()) }

    @Test func `the zeros of the next segment are synced in small portions`() throws {
        let size: UInt64 = 8 << 20
        let options = LogOptions(segmentSize: size)
        let preparation = SegmentPreparation(disk: disk, path: "/0.tmp", options: options)
        for _ in 0..<size * 3 / 4 / 4096 { preparation.follow(saveOf: 4096) }
        #expect(try EventLoop(doorbell: try Doorbell()).run { disk.syncedBacklogs.reduce(0, +) == size })
        disk.close(try preparation.finish().file)
        #expect(disk.syncedBacklogs.allSatisfy { $0 < 2 << 20 })
    }

    @Test func `large saves get no zeros, and a segment that is needed waits for no more`() throws {
        let preparation = SegmentPreparation(disk: disk, path: "/0.tmp", options: LogOptions())
        for _ in 0..<8 { preparation.follow(saveOf: 6 << 20) }
        disk.close(try preparation.finish().file)
        #expect(disk.syncedBacklogs.reduce(0, +) <= Limits.fillChunkSize)
    }

    @Test(arguments: [false, true])
    func `a snapshot is synced in small portions unless the log is`(isLogSynced: Bool) throws {
        try disk.createDirectory("/snap")
        let metadata = SnapshotMetadata(id: entryID(1, 1), configuration: ConfigurationState(voters: []))
        var writer = try SnapshotWriter(in: SnapshotDirectory("/snap", disk: disk), metadata: metadata)
        var chance = Seeded(seed: 1)
        let value = (0..<256 << 10).map { _ in UInt8(truncatingIfNeeded: chance.next()) }
        for _ in 0..<24 {
            try unsafe writer.append(
                bucket: "key", key: value.span.bytes.extracting(first: 8), value: value.span.bytes)
            if isLogSynced { disk.pacer?.walSynced(bytes: 0, in: .zero) }
        }
        #expect(disk.syncedBacklogs.count == (isLogSynced ? 0 : 6))
    }
}
