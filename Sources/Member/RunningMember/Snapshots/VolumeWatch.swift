import Backend
import Journal
import Logging
import MVCC
import Pacing
import Raft
import Recovery
import Replication

/// Keeps a running member within its volume, and says whether it can afford a snapshot file now.
package struct VolumeWatch {
    /// All snapshots together take so many copies of the data, or so many segments if that is more. A
    /// --max-snapshots above its default lifts that.
    private static let copiesMax = 3
    private static let segmentsMin = 4
    private static let usualSnapshotsMax = 5
    private static let busyInterval = Duration.milliseconds(100)
    private static let quietInterval = Duration.milliseconds(500)

    let volume: Volume
    let backlogs: Backlogs
    private let retryTime: Duration
    private var load = WriteLoad.light
    private var newest: SnapshotSummary?

    private var hasWarned = false
    private var hasMetDamage = false
    private var restEnd = Duration.zero
    package private(set) var survey: VolumeSurvey?
    /// The time after which the driver has to call `SnapshotWorker.look` again.
    package var interval: Duration { load == .light ? Self.quietInterval : Self.busyInterval }

    /// `foundation` is that of the `Boot`.
    package init(_ volume: Volume, backlogs: Backlogs, _ settings: MemberSettings, foundation: LogIndex) {
        backlogs.status.beginRestore(to: foundation)
        (self.volume, self.backlogs) = (volume, backlogs)
        retryTime = settings.heartbeatInterval * settings.replica.limits.snapshotRetryTicks

    }

    private var status: MemberStatus { backlogs.status }

    /// Whether a file that no member waits for may be begun. Values that die during a heavy load are then
    /// never compressed.
    var allowsFile: Bool {
        load != .heavy && !status.isReplaying && survey?.hasRoomForSnapshot != false && !isFileInTheWay
    }

    /// Whether such a file has to be given up, because it has fallen far behind the writes, or the WAL or a
    /// defragmentation needs the space.
    var isFileInTheWay: Bool {
        let pacer = backlogs.pacer
        let slowingSize = Double(pacer.limits.bound(of: .snapshot)) * PacingLimits.slowingShare
        return Double(pacer.backlog(of: .snapshot)) > slowingSize * 3 / 4 || wouldRelease(belowSegments: 1)
            || status.isDefragmenting
    }

    /// Whether the WAL cannot wait for --snapshot-count to shrink.
    package var wantsCheckpoint: Bool { wouldRelease(belowSegments: 3) }

    private func wouldRelease(belowSegments count: Int) -> Bool {
        guard let survey, survey.walAvailable < survey.segment * count else { return false }
        return survey.releasingIndex.map { $0 < status.appliedIndex } == true
    }

    /// True for a while after a file has failed or was given up, or for as long as the damage stays that it
    /// has failed at.
    var isResting: Bool { backlogs.pacer.now < restEnd || hasMetDamage && isDamaged }

    var isDamaged: Bool { backlogs.keyspace.environment.damage != nil }

    mutating func rest() { (restEnd, hasMetDamage) = (backlogs.pacer.now + retryTime, isDamaged) }

    /// Whether the file of this snapshot is gone, perhaps for its space.
    func hasLost(_ snapshot: EntryID) -> Bool {
        newest.map { $0.metadata.id == snapshot && !volume.has($0) } ?? false
    }

    private var sizeMax: PackedSize? {
        guard let survey, (1...Self.usualSnapshotsMax).contains(volume.limits.snapshotsMax) else {
            return nil
        }
        let copy = newest.map { PackedSize($0.joinedSize) } ?? survey.copy
        return max(copy * Self.copiesMax, survey.segment * Self.segmentsMin)
    }

    /// The size that a file may reach, in copies of the data, so that a new one still fits beside it.
    var growthMax: Double? {
        guard let sizeMax, let newest else { return nil }
        return Double(sizeMax.bytes) / Double(max(newest.joinedSize, 1)) - 1
    }

    /// `base` is the newest recorded snapshot that has a file.
    mutating func look(base: EntryID?, held: Set<EntryID>) {
        load = backlogs.pacer.load
        if newest?.metadata.id != base { newest = base.flatMap { volume.snapshot(through: $0.index) } }
        let checkpoint = status.checkpoint
        var found = measure(checkpoint, held)
        survey = found
        if checkpoint != nil {
            if let sizeMax, volume.limitSnapshots(by: found, to: sizeMax) {
                found = measure(checkpoint, held)
            }
            if volume.makeRoom(by: found, verify: backlogs.keyspace.environment.verify) {
                found = measure(checkpoint, held)
            }
        }
        (survey, status.volume) = (found, found)
        warn(of: found)
    }

    private func measure(_ checkpoint: LogIndex?, _ held: Set<EntryID>) -> VolumeSurvey {
        var found = volume.survey(
            checkpoint: checkpoint ?? LogIndex(0), newest: newest,
            database: backlogs.keyspace.environment.packedSizeInUse, held: held, foundation: status.foundation
        )
        if checkpoint == nil { found.releasingIndex = nil }
        return found
    }

    /// A volume near its limit gets one line, and not one for each snapshot.
    private mutating func warn(of survey: VolumeSurvey) {
        if survey.missing == 0, survey.free > survey.copy * 2 + survey.reserve * 2 { hasWarned = false }
        guard survey.missing > 0, !exchange(&hasWarned, with: true) else { return }
        volume.logger.warning(
            "the volume is too small for the database, its snapshots and the WAL",
            metadata: ["missing-bytes": .stringConvertible(survey.missing.bytes)])
    }
}
