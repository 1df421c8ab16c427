import Journal
import MemberCore
import Raft

/// Gives a member a volume that its WAL and its snapshots can fill. The operator enlarges it when the member
/// has ended for that, and when the faults end. The database is a real file, and does not count.
extension Member {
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
        disk.limit(to: cluster.phase == .wild ? drawnVolumeSize.map { $0 << enlargements } : nil)
    }

    func watchVolume(_ running: Running) {
        limitVolume()
        guard cluster.now >= running.nextLook, let watch = running.snapshotWorker.watch else { return }
        running.nextLook = cluster.now + watch.interval.delay
        running.snapshotWorker.look(into: &running.outbox)
        if watch.timing != .byCount {
            cluster.note("the next snapshot of member \(place) is \(watch.timing)")
        }
        if watch.timing == .early { cluster.count(.snapshotIsTakenEarly) }
        if watch.overdue != nil { cluster.count(.snapshotIsDeferred) }
        deliver(running)
    }

    /// Has to be called when the WAL cannot be written. If the volume is full, the member must hold no file
    /// that its newest snapshot has made needless.
    func judgeFullVolume() {
        guard disk.hasRunFull, !disk.hasFailed else { return }
        cluster.note("the volume of member \(place) is full")
        cluster.count(.volumeIsFull)
        enlargements += 1
        guard let base = running?.snapshotWorker.base else { return }
        let segments = (disk.list(directory.wal) ?? []).compactMap(SegmentName.init)
        let all = (try? snapshots.snapshots()) ?? []
        func file(_ id: EntryID) -> UInt64? { try? disk.identity(snapshots.path(of: id)).node }
        let needless = Set(all.map(file)).subtracting(all.filter { $0.index >= base.index }.map(file))
        // A snapshot that is being written may be appended to an older file.
        let inUse = running?.isDrafting == true ? 1 : 0
        cluster.referee.expect(
            segments.count { $0.firstIndex < base.index } <= 1 && needless.count <= inUse,
            "member \(place) ends for lack of space, and holds files from before its snapshot")
    }
}
