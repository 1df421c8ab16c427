import Backend
import Journal
import MVCC
import Net
import Pacing
import Raft
import Recovery
import RunningMember
import Store

/// Gives a member a volume that its files can fill. The operator enlarges it when the member
/// has ended for that, and when the faults end. The database is a real file, whose size is taken from
/// that of the volume.
extension Member {
    private static let emptyDatabaseSize = 48 << 10

    /// Nil if the volume has no limit. Runs that expect progress or damage files have none.
    var drawnVolumeSize: Int? {
        let scenario = cluster.scenario
        var chance = Chance(seed: scenario.seed &* 1_000_033 &+ UInt64(place))
        guard !scenario.isOrderly, !scenario.isDrill, scenario.liveness == nil, scenario.damageInterval == 0,
            chance.happens(500)
        else { return nil }
        return Int(chance.between(1, 6) * scenario.segmentSize + chance.skewed(2 << 10, 256 << 10))
    }

    func limitVolume() {
        if cluster.scenario.isDrill { return disk.report(freeBytes: reportedRoom) }
        let size = cluster.phase == .wild ? drawnVolumeSize : nil
        let database = running?.keyspace.environment.packedSizeInUse.bytes ?? Self.emptyDatabaseSize
        disk.limit(to: size.map { max(($0 + Self.emptyDatabaseSize) << enlargements - database, 0) })
    }

    func watchVolume(_ running: Running) {
        limitVolume()
        if isOverloaded { running.links.backlogs.pacer.applied(bytes: 24 * cluster.scenario.pacing.unit) }
        minister(running)
    }

    /// The record of a checkpoint releases the segments before it, so the database must have them already.
    func judge(checkpoint: LogIndex, _ running: Running) {
        guard let stored = try? StoredState.position(in: running.keyspace.environment.read()) else { return }
        cluster.referee.expect(
            checkpoint <= stored.id.index, "member \(place) releases entries that its database lacks")
    }

    /// Has to be called when the member has just looked at its volume.
    func judgeLowSpace(_ running: Running) {
        if running.snapshots.worker.watch?.wantsCheckpoint == true { cluster.count(.snapshotIsTakenEarly) }
        guard let checkpoint = running.status.checkpoint, cluster.scenario.walsMax > 0, !disk.hasFailed,
            let free = disk.freeBytes(at: directory.wal), free < cluster.scenario.segmentSize
        else { return }
        cluster.referee.expect(
            !holdsSegments(before: checkpoint), "member \(place) keeps old segments on a nearly full volume")
    }

    private func holdsSegments(before checkpoint: LogIndex) -> Bool {
        let segments = (disk.list(directory.wal) ?? []).compactMap(SegmentName.init)
        return segments.count { $0.firstIndex < checkpoint } > 1
    }

    /// Has to be called when the WAL cannot be written. If the volume is full, the member must hold no file
    /// that its last checkpoint has made needless.
    func judgeFullVolume() {
        guard disk.hasRunFull, !disk.hasFailed else { return }
        cluster.note("the volume of member \(place) is full")
        cluster.count(.volumeIsFull)
        enlargements += 1
        guard let running, let checkpoint = running.status.checkpoint else { return }
        let all = (try? snapshots.snapshots()) ?? []
        func file(_ id: EntryID) -> UInt64? { try? disk.identity(snapshots.path(of: id)).node }
        let needless = Set(all.map(file)).subtracting(all.filter { $0.index >= checkpoint }.map(file))
        // A snapshot that is being written may be appended to an older file, and the newest one stays if the
        // others have freed a segment.
        cluster.referee.expect(
            !holdsSegments(before: checkpoint) && needless.count <= (running.isDrafting ? 2 : 1),
            "member \(place) ends for lack of space, and holds files from before its checkpoint")
    }
}
