import Backend
import Journal
import Logging
import MVCC
import Pacing
import Raft
import Replication
import Simulation
import TestSupport
import Testing

@testable import MemberCore

private let unit = 1 << 10

/// A member whose MiB is a KiB. Entries have 4 KiB, and the first 50 fill its database.
private final class SmallMember {
    let clock = ManualClock()
    let status = MemberStatus()
    let store: ChangingStore
    let rig: SnapshotRig
    let pacer: Pacer
    let volume: Volume
    let options = LogOptions(segmentSize: UInt64(64 * unit), preparation: .onTheSpot)
    var log: DurableLog
    var taken: [UInt64] = []
    var segmentsPeak = 0

    init(capacity: Int? = nil) throws {
        (store, rig) = (try ChangingStore(), try SnapshotRig(partSizes: 4096...16_384, snapshotsMax: 3))
        pacer = clock.makePacer(PacingLimits(unit: unit))
        volume = Volume(
            DataDirectory(root: "", wal: ""), on: rig.disk, Volume.Limits(snapshotsMax: 3, walsMax: 4),
            segmentSize: options.segmentSize, logger: rig.worker.logger)
        log = try DurableLog.create(
            in: "/member/wal", metadata: LogMetadata(memberID: MemberID(1), clusterID: 1), options: options,
            disk: rig.disk)
        let backlogs = Backlogs(pacer, keyspace: store.keyspace, status: status)
        rig.worker.watch = VolumeWatch(volume, backlogs: backlogs, snapshotCount: 20)
        rig.disk.limit(to: capacity.map { $0 * unit })
    }

    var segmentCount: Int { (rig.disk.list("/member/wal") ?? []).count }

    /// `rate` is in units a second.
    func write(_ count: Int, at rate: Int) throws {
        for _ in 0..<count {
            var chance = Seeded(seed: store.index)
            let value = (0..<512).map { _ in chance.next() }.withUnsafeBytes { [UInt8]($0) }
            if store.index < 50 { store.put(Int(store.index), value) }
            try store.flush()
            let id = EntryID(term: Term(1), index: LogIndex(store.index))
            try log.save(
                [Entry(id: id, data: value)], hardState: HardState(term: id.term, commit: id.index),
                mustSync: true)
            status.publishApplied(id.index)
            pacer.applied(bytes: value.count)
            segmentsPeak = max(segmentsPeak, segmentCount)
            try pass(.seconds(4) / rate)
        }
    }

    func pass(_ time: Duration) throws {
        clock.now += time
        var outbox = Outbox()
        rig.worker.look(into: &outbox)
        let isDue = store.index - (taken.last ?? 0) > 20 && !status.postponesSnapshots
        guard isDue || !outbox.letters.isEmpty else { return }
        let metadata = try rig.snapshot(of: store).metadata
        try log.saveSnapshot(metadata)
        log.release(upTo: metadata.id.index)
        _ = try log.purge(maxWALs: 4)
        taken.append(store.index)
    }
}

@Suite struct VolumeTests {
    @Test func `at an ordinary load the three flags decide alone`() throws {
        let member = try SmallMember()
        try member.write(126, at: 8)
        #expect(member.taken == [21, 42, 63, 84, 105, 126])
        #expect(try member.rig.worker.directory.snapshots().count == 3 && member.segmentCount == 4)
    }

    @Test func `under a heavy load a snapshot waits until the WAL has four times the database`() throws {
        let member = try SmallMember()
        try member.write(400, at: 100)
        let segments = 4 * member.store.keyspace.environment.packedSizeInUse.bytes / (64 * unit)
        #expect(member.taken.count == 1 && (segments...segments + 1).contains(member.segmentsPeak))
        for _ in 1...2 { try member.pass(.seconds(2)) }
        #expect(member.taken.last == 400 && member.segmentCount == 4)
    }

    @Test func `a lower rate is heavy for a member that slows its writes`() {
        for isStrained in [false, true] {
            var load = WriteLoad(PacingLimits(), at: .zero)
            load.note(appliedBytes: 16 << 20, isStrained: isStrained, at: .seconds(2))
            #expect(load.isHeavy == isStrained)
        }
    }

    @Test func `a member that needs a snapshot gets none from before a deferred one`() throws {
        let member = try SmallMember()
        try member.write(63, at: 8)
        let configuration = ConfigurationState(voters: [MemberID(2)])
        member.rig.tell(
            .recorded(
                SnapshotMetadata(id: try #require(member.rig.worker.base), configuration: configuration)))
        let want = PeerSnapshots.Want(member: MemberID(2), reaching: LogIndex(63), named: LogIndex(63))
        for (count, waits) in [(20, false), (1, true)] {
            try member.write(count, at: 100)
            member.rig.tell(.wantedForPeer(want))
            #expect(member.rig.worker.isAwaited == waits)
        }
    }

    @Test(arguments: [600, 900])
    func `a short volume ends the wait`(capacity: Int) throws {
        let member = try SmallMember(capacity: capacity)
        try member.write(300, at: 100)
        #expect(member.taken.count > 3)
    }

    @Test func `a write that finds no space takes that of older files`() throws {
        let member = try SmallMember()
        try member.write(126, at: 8)
        member.rig.disk.limit(to: 1 << 30)
        member.rig.disk.limit(to: 1 << 30 - Int(try #require(member.rig.disk.freeBytes(at: "/"))))
        member.log.makeRoom = { [volume = member.volume] in volume.removeAll(before: $0) }
        let entry = Entry(
            id: EntryID(term: Term(1), index: LogIndex(127)), data: .init(repeating: 1, count: 70_000))
        try member.log.save([entry], hardState: nil, mustSync: true)
        #expect(member.segmentCount == 2 && member.volume.snapshot(at: LogIndex(126)) != nil)
    }

    @Test func `nothing is removed when the newest snapshot is lost`() throws {
        let member = try SmallMember()
        try member.write(84, at: 8)
        try member.rig.disk.remove(try #require(member.volume.snapshot(at: LogIndex(84))).path)
        member.rig.disk.limit(to: 0)
        var outbox = Outbox()
        member.rig.worker.look(into: &outbox)
        #expect(!member.volume.removeAll(before: LogIndex(84)) && member.segmentCount == 4)
    }

    @Test(arguments: [100, 190])
    func `a start reads one segment however long a snapshot has waited`(count: Int) throws {
        let member = try SmallMember()
        try member.write(63, at: 8)
        try member.write(count, at: 100)
        let (disk, base) = (member.rig.disk.afterExit(), try #require(member.rig.worker.base))
        let last = try #require(
            try LogOutline(of: "/member/wal", noting: base.index + UInt64(count), disk: disk).noted)
        let outline = try #require(
            try LogOutline.abridged("/member/wal", from: base.index, to: last, disk: disk))
        #expect(outline.completes(last.id.index) && outline.snapshots.map(\.id) == [base])
        let report = try DurableLog.recover(
            in: "/member/wal", from: base, shortcut: outline.shortcut, options: member.options, disk: disk
        ).report
        #expect(report.segmentCount == 1)
        #expect(try LogOutline.abridged("/member/wal", from: base.index + 1, to: last, disk: disk) == nil)
    }

    @Test func `the volume of the manual is just enough`() {
        var budget = VolumeBudget(free: 2500 + 256, segment: 64)
        budget.snapshot = 1000
        #expect(budget.missing == 0)
        budget.free -= 1
        #expect(budget.missing == 1)
    }
}
