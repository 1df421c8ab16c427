import Backend
import Journal
import Logging
import MVCC
import Pacing
import Raft

/// Keeps a running member within its `VolumeBudget`, and moves snapshots away from the time that
/// --snapshot-count gives them: forward if the volume is short, and back under a heavy load.
package struct VolumeWatch {
    package enum Timing {
        case byCount
        /// The WAL has to shrink.
        case early
        /// Values that die meanwhile are never compressed (Raft thesis §5.1.2).
        case deferred
    }

    /// A snapshot waits until the WAL has this many times the size of the database.
    private static let walFactor = 4
    private static let busyInterval = Duration.milliseconds(100)
    private static let quietInterval = Duration.milliseconds(500)

    let volume: Volume
    private let backlogs: Backlogs
    private let snapshotCount: UInt64
    private var load: WriteLoad
    private var newest: SnapshotSummary?
    private var appliedBytes = 0
    private var hasWarned = false
    package private(set) var timing = Timing.byCount
    /// The index at which a snapshot was due and has waited, until a later one is recorded.
    package private(set) var overdue: LogIndex?
    package private(set) var survey: Volume.Survey?
    /// The time after which the driver has to call `SnapshotWorker.look` again.
    package private(set) var interval = quietInterval

    package init(_ volume: Volume, backlogs: Backlogs, snapshotCount: UInt64) {
        (self.volume, self.backlogs, self.snapshotCount) = (volume, backlogs, snapshotCount)
        load = WriteLoad(backlogs.pacer.limits, at: backlogs.pacer.now)
    }

    /// `base` is the newest recorded snapshot that has a file.
    mutating func look(base: EntryID?, held: Set<EntryID>, isWriting: Bool) {
        measureLoad()
        if newest?.metadata.id != base { newest = volume.snapshot(at: base?.index) }
        let (status, database) = (backlogs.status, backlogs.keyspace.environment.packedSizeInUse)
        var found = volume.survey(newest: newest, database: database, held: held)
        if volume.makeRoom(by: found) {
            found = volume.survey(newest: newest, database: database, held: held)
        }
        let (applied, last) = (status.appliedIndex, base?.index ?? LogIndex(0))
        if found.wal.isSnapshotUrgent {
            timing = found.releasingIndex.map { $0 < applied } == true ? .early : .byCount
        } else {
            timing = load.isHeavy && found.neededWAL < database * Self.walFactor ? .deferred : .byCount
        }
        (survey, status.volume, status.defersSnapshots) = (found, found, timing == .deferred)
        if let index = overdue, index <= last { overdue = nil }
        let isDue = !isWriting && applied > last && applied - last > snapshotCount
        if isDue, timing == .deferred, overdue == nil {
            overdue = applied
            volume.logger.info(
                "a snapshot is due, and waits for the heavy load to ease",
                metadata: ["wal-bytes-max": .stringConvertible(database.bytes * Self.walFactor)])
        }
        warn(of: found)
    }

    private mutating func measureLoad() {
        let pacer = backlogs.pacer
        let before = exchange(&appliedBytes, with: pacer.appliedBytes)
        load.note(appliedBytes: appliedBytes, isStrained: pacer.isStrained, at: pacer.now)
        interval = appliedBytes - before >= pacer.limits.unit ? Self.busyInterval : Self.quietInterval
    }

    /// A volume near its limit gets one line, and not one for each snapshot.
    private mutating func warn(of survey: Volume.Survey) {
        if survey.data.nextFile == .any, survey.wal.nextFile == .any, survey.missing == 0 {
            hasWarned = false
        }
        guard survey.missing > 0, !exchange(&hasWarned, with: true) else { return }
        volume.logger.warning(
            "the volume is too small for the database, its snapshots and the WAL",
            metadata: ["missing-bytes": .stringConvertible(survey.missing.bytes)])
    }
}
