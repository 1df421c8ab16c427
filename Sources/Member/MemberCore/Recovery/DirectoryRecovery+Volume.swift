import Journal
import Pacing
import Raft

/// The `VolumeBudget` of a member that does not run yet.
extension DirectoryRecovery {
    package var volume: Volume {
        Volume(directory, on: disk, limits, segmentSize: logOptions.segmentSize, logger: logger)
    }

    /// `growth` is the size of the database that a start is going to make, if it makes one.
    package func budgets(of survey: DirectorySurvey?, growth: PackedSize = 0) -> Volume.Survey {
        let recorded = survey?.outline?.snapshots.last?.id.index
        let database =
            growth > 0 ? growth : PackedSize((try? SystemDisk().identity(directory.database).size) ?? 0)
        return volume.survey(newest: volume.snapshot(at: recorded), database: database, growth: growth)
    }

    /// Lets older files yield to the start. A member that has lost something may still need any of them.
    func makeRoom(for plan: StartPlan, _ survey: DirectorySurvey) {
        guard case .keep = plan.log, plan.mark == nil, plan.loss == nil else { return }
        let (newest, growth): (SnapshotSummary?, PackedSize)
        switch plan.database {
        case .keep:
            let recorded = survey.outline?.snapshots.map(\.id.index).filter { $0 <= survey.databaseIndex }
            (newest, growth) = (volume.snapshot(at: recorded?.max()), 0)
        case .rebuild(.snapshot(let snapshot), _), .catchUp(let snapshot, _):
            (newest, growth) = (snapshot.summary, PackedSize(snapshot.summary.rawSize))
        case .rebuild, .takeOver, .discard: return
        }
        // The running member makes the room for its next snapshot.
        volume.makeRoom(by: volume.survey(newest: newest, database: 0), growth: growth)
    }
}
