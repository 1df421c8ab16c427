import Backend
import Journal
import Logging
import MVCC
import Pacing
import Raft
import Replication
import Simulation
import Store
import TestSupport
import Testing

@testable import Recovery
@testable import RunningMember
@testable import Supervision

private let unit = 1 << 10

/// A member whose MiB is a KiB. Entries have 4 KiB, and overwrite 50 keys. A checkpoint is due after 20.
private final class SmallMember {
    let clock = ManualClock()
    let status = MemberStatus()
    let store: ChangingStore
    let rig: SnapshotRig
    let backlogs: Backlogs
    let volume: Volume
    var log: DurableLog
    var checkpoints: [UInt64] = []
    var files: [UInt64] = []
    var segmentsPeak = 0
    var snapshotsPeak = 0

    init(capacity: Int? = nil, snapshotsMax: Int = 3, walsMax: Int = 4) throws {
        let (disk, store) = (SimulatedDisk(), try ChangingStore())
        let options = LogOptions(segmentSize: UInt64(64 * unit), preparation: .onTheSpot)
        let replica = Replica.Settings(
            node: Node.Settings(id: MemberID(1), seed: 1), snapshotCount: 20, lastSnapshot: LogIndex(0))
        let settings = MemberSettings(
            replica: replica, heartbeatInterval: .milliseconds(100), electionTimeout: .seconds(1))
        self.store = store
        backlogs = Backlogs(
            clock.makePacer(PacingLimits(unit: unit)), keyspace: store.keyspace, status: status)
        volume = Volume(
            DataDirectory(root: "", wal: ""), on: disk,
            Volume.Limits(snapshotsMax: snapshotsMax, walsMax: walsMax),
            segmentSize: options.segmentSize, logger: LoggedLines().logger)
        rig = try SnapshotRig(
            partSizes: 4096...16_384, snapshotsMax: snapshotsMax, disk: disk,
            watch: VolumeWatch(volume, backlogs: backlogs, settings, foundation: LogIndex(0)))
        log = try DurableLog.create(
            in: "/member/wal", metadata: LogMetadata(memberID: MemberID(1), clusterID: 1), options: options,
            disk: disk)
        disk.limit(to: capacity.map { $0 * unit })
    }

    var segmentCount: Int { (rig.disk.list("/member/wal") ?? []).count }
    var canRebuild: Bool { status.volume?.canRebuild == true }
    var snapshotCount: Int { get throws { try rig.worker.directory.snapshots().count } }

    /// `rate` is in units a second.
    func write(_ count: Int, at rate: Int) throws {
        for _ in 0..<count {
            var chance = Seeded(seed: store.index)
            let value = (0..<512).map { _ in chance.next() }.withUnsafeBytes { [UInt8]($0) }
            store.put(Int(store.index % 50), value)
            try store.compact()
            try store.flush()
            let id = EntryID(term: Term(1), index: LogIndex(store.index))
            try log.save(
                [Entry(id: id, data: value)], hardState: HardState(term: id.term, commit: id.index),
                mustSync: true)
            status.publishApplied(id.index)
            backlogs.pacer.applied(bytes: value.count)
            segmentsPeak = max(segmentsPeak, segmentCount)
            try pass(.seconds(4) / rate)
        }
    }

    func pass(_ time: Duration) throws {
        clock.now += time
        rig.worker.look(into: &rig.outbox)
        let isDemanded = rig.outbox.letters.contains {
            if case .replica(.event(.snapshotDemanded)) = $0 { true } else { false }
        }
        rig.outbox.removeAll()
        guard isDemanded || store.index - (checkpoints.last ?? 0) > 20 else { return }
        let position = try #require(try StoredState.position(in: store.keyspace.environment.read()))
        checkpoints.append(store.index)
        try log.saveSnapshot(position)
        log.release(upTo: position.id.index)
        _ = try log.purge(maxWALs: volume.limits.walsMax)
        guard rig.worker.wantsFile else {
            rig.tell(.flushed)
            rig.worker.leaveOut(into: &rig.outbox)
            return rig.tell(.recorded(position))
        }
        try rig.snapshot(of: store)
        files.append(store.index)
        snapshotsPeak = max(snapshotsPeak, try rig.room.size)
    }

    func leaveFree(_ units: Int) throws {
        rig.disk.limit(to: 1 << 30)
        rig.disk.limit(to: 1 << 30 - Int(try #require(rig.disk.freeBytes(at: "/"))) + units * unit)
    }
}

@Suite struct VolumeTests {
    @Test func `at an ordinary load the three flags decide alone`() throws {
        let member = try SmallMember()
        try member.write(126, at: 8)
        #expect(member.files == [21, 42, 63, 84, 105, 126] && member.checkpoints == member.files)
        #expect(try member.snapshotCount == 3 && member.segmentCount == 4 && member.canRebuild)
    }

    @Test func `under a heavy load the WAL follows its flag, and the file is made up afterwards`() throws {
        let member = try SmallMember()
        try member.write(400, at: 100)
        #expect(member.checkpoints.count == 19 && member.files.isEmpty && member.segmentsPeak <= 6)
        #expect(!member.canRebuild)
        for _ in 1...3 { try member.pass(.seconds(2)) }
        #expect(member.files == [400] && member.canRebuild)
    }

    @Test func `writes that outrun a snapshot never wait for it`() throws {
        let member = try SmallMember()
        let pacer = member.backlogs.pacer
        var pace = SnapshotPace(member.backlogs, for: member.rig.worker)
        for _ in 0..<1000 where !member.rig.worker.mustGiveUp {
            pacer.applied(bytes: 4 * unit)
            _ = pace.pause(afterReading: unit, processorTime: .milliseconds(1), isAwaited: false)
            try #require(pacer.workAtBound == nil && pacer.backlog == 0)
        }
        #expect(member.rig.worker.mustGiveUp)
    }

    @Test func `a WAL that is kept whole can rebuild the database under any load`() throws {
        let member = try SmallMember(walsMax: 0)
        try member.write(200, at: 100)
        #expect(member.files.isEmpty && member.canRebuild)
    }

    @Test func `a member that waits gets a file under any load`() throws {
        let member = try SmallMember()
        try member.write(50, at: 100)
        member.rig.tell(
            .wantedForPeer(.init(member: MemberID(2), reaching: LogIndex(42), named: LogIndex(42))))
        try member.write(1, at: 100)
        #expect(member.files == [51])
    }

    @Test(arguments: [(5, true), (6, false), (0, false)])
    func `snapshots take three copies, unless the flag asks for more`(snapshotsMax: Int, isCapped: Bool)
        throws
    {
        let member = try SmallMember(snapshotsMax: snapshotsMax)
        try member.write(600, at: 8)
        let copy = try #require(member.volume.snapshot(through: LogIndex(600))).joinedSize
        #expect((member.snapshotsPeak <= 3 * copy) == isCapped)
    }

    @Test(arguments: [8, 100])
    func `a volume of three segments holds the WAL, whatever the flags allow`(rate: Int) throws {
        let member = try SmallMember(capacity: 3 * 64 + 16)
        try member.write(300, at: rate)
        #expect(member.checkpoints.count > 300 / 21)
    }

    @Test func `the newest snapshot goes last, and comes back with the room`() throws {
        let member = try SmallMember()
        try member.write(126, at: 8)
        for _ in 0..<6 where try member.snapshotCount > 0 {
            try member.leaveFree(0)
            try member.pass(.seconds(1))
        }
        #expect(try member.snapshotCount == 0 && member.segmentCount <= 2 && !member.canRebuild)
        member.rig.disk.limit(to: nil)
        for _ in 1...2 { try member.pass(.seconds(1)) }
        #expect(try member.snapshotCount == 1 && member.canRebuild)
    }

    @Test(arguments: [false, true])
    func `a deleted snapshot is reported once, whoever finds that first`(isInspected: Bool) throws {
        let member = try SmallMember()
        try member.write(21, at: 8)
        try member.rig.disk.remove(member.rig.worker.directory.path(of: #require(member.rig.worker.base)))
        if isInspected { _ = member.rig.worker.inspect() }
        try member.pass(.seconds(1))
        _ = member.rig.worker.inspect()
        #expect(member.rig.lines.take().count { $0 == "snapshot is missing; a new one is made" } == 1)
        #expect(member.files == [21, 21])
    }

    @Test func `a write that finds no space takes that of the spares`() throws {
        let member = try SmallMember()
        try member.write(126, at: 8)
        try member.leaveFree(0)
        member.log.makeRoom = { [volume = member.volume] in
            volume.makeRoomForWAL(checkpoint: LogIndex(126)) { true }
        }
        let entry = Entry(
            id: EntryID(term: Term(1), index: LogIndex(127)), data: .init(repeating: 1, count: 70_000))
        try member.log.save([entry], hardState: nil, mustSync: true)
        #expect(try member.snapshotCount < 3 && member.canRebuild)
    }

    @Test(arguments: [false, true])
    func `nothing is removed while a snapshot is installed, or the state is unproved`(isInstalling: Bool)
        throws
    {
        let member = try SmallMember()
        try member.write(84, at: 8)
        if isInstalling {
            member.status.beginRestore(to: LogIndex(200))
        } else {
            member.status.isStateUnproved = true
        }
        let before = try (member.snapshotCount, member.segmentCount)
        try member.leaveFree(0)
        try member.pass(.seconds(1))
        #expect(try (member.snapshotCount, member.segmentCount) == before)
    }

    @Test(arguments: [(200, 7), (100, 4)])
    func `a member claims no more of the WAL than the database is large`(size: Int, expected: Int) throws {
        let member = try SmallMember()
        member.log.memberClaims = ([LogIndex(1)], UInt64(size * unit))
        try member.write(105, at: 8)
        #expect(member.segmentCount == expected)
    }

    @Test func `the volume of the manual is just enough`() {
        var survey = VolumeSurvey(segment: 64, free: 2000 + 256, walFree: 2000 + 256)
        survey.copy = 1000
        #expect(survey.missing == 0)
        survey.free -= 1
        #expect(survey.missing == 1)
    }
}
