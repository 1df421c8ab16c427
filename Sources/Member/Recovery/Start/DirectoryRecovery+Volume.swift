import Backend
import Journal
import Pacing
import Raft

/// The volume of a member that does not run yet.
extension DirectoryRecovery {
    package var volume: Volume {
        Volume(directory, on: disk, limits, segmentSize: logOptions.segmentSize, logger: logger)
    }

    /// `growth` is the size of the database that a start is going to make, if it makes one.
    package func measureVolume(of survey: DirectorySurvey?, growth: PackedSize = 0) -> VolumeSurvey {
        let (checkpoint, expansion) = (survey?.outline?.snapshots.last?.id.index ?? LogIndex(0), expansion)
        return volume.survey(
            checkpoint: checkpoint, newest: volume.snapshot(through: checkpoint),
            database: growth > 0 ? growth : databaseSize + expansion, growth: growth + expansion)
    }

    /// What the database gains as its compressed values are replaced by plain ones.
    private var expansion: PackedSize {
        guard databaseOptions.compression == nil, !findsEtcd,
            let environment = try? Environment(reading: directory.database), environment.hasCompressedValues
        else { return 0 }
        return max(PackedSize(environment.sizeInUse.bytes) - databaseSize, 0)
    }

    private var databaseSize: PackedSize {
        PackedSize((try? SystemDisk().identity(directory.database).size) ?? 0)
    }

    /// Removes spares from a full volume, and writes nothing before. There a new file cannot be made, and
    /// LMDB's write to its table of readers may end the process with SIGBUS.
    package func makeRoomIfFull() {
        // The lock comes last: beside a locked database the survey would use that table.
        guard volume.leastFree < PackedSize(Space.minimum), let survey = try? survey(),
            let plan = try? StartPlan(survey, remedy: .refuse, granted: nil), let lock = try? lock()
        else { return }
        withExtendedLifetime(lock) { makeRoom(for: plan, survey) { survey.damage == nil } }
    }

    /// Lets spares yield to the start. A member that has lost something may still need any of them.
    func makeRoom(for plan: StartPlan, _ survey: DirectorySurvey, verify: () -> Bool) {
        guard case .keep = plan.log, plan.mark == nil, plan.loss == nil else { return }
        switch plan.database {
        case .keep:
            let recorded = survey.outline?.snapshots.map(\.id.index).filter { $0 <= survey.databaseIndex }
            guard let checkpoint = recorded?.max() else { return }
            let newest = volume.snapshot(through: checkpoint)
            volume.makeRoom(
                by: volume.survey(
                    checkpoint: checkpoint, newest: newest,
                    database: min(databaseSize, PackedSize(Space.minimum))), verify: verify)
        case .rebuild(.snapshot(let snapshot), _), .catchUp(let snapshot, _):
            volume.removeOlderFiles(
                by: volume.survey(checkpoint: snapshot.id.index, newest: snapshot.summary, database: 0),
                growth: PackedSize(snapshot.summary.rawSize))
        case .rebuild, .takeOver, .discard: break
        }
    }
}
