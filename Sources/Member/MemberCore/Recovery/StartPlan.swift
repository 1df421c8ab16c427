import Journal
import Raft
import Store
import Transfer

/// What a start does with a data directory. It is a pure function of the survey, the flags, and what the
/// other members say, so `etcd --check` can tell it without doing it.
package struct StartPlan {
    private(set) var log = LogStep.keep
    private(set) var database = DatabaseStep.keep
    /// What `member/healing` says afterwards; nil if the member is whole.
    private(set) var mark: PromiseFile.Content?
    /// What this start has found to be lost.
    package private(set) var loss: BootError.Loss?
    private let isForced: Bool

    enum LogStep {
        /// The member is new.
        case create
        case keep
        /// The log is kept aside. The new one begins at `base`, and has the entries of the salvage.
        case replace(LogMetadata, base: SnapshotMetadata?, HardState, [Entry])
    }

    enum DatabaseStep {
        case keep
        case takeOver(EtcdDatabase)
        case rebuild(DatabaseRebuilder.Origin, reason: String)
        /// The member has received the snapshot, and stopped before it replaced the database.
        case catchUp(DirectorySurvey.Snapshot, from: LogIndex)
        /// Database and snapshots are of another history than the cluster's.
        case discard
    }

    /// What may be done about a loss.
    package enum Remedy {
        case refuse
        /// The member gets back from the others what it lacks, if they can do without it meanwhile.
        case heal
        /// --force-new-cluster: it goes on alone with what is left.
        case force
    }

    /// Throws why there can be no start.
    ///
    /// `granted` is needed if there is a loss. It has the ids under which the member may apply the remedy,
    /// and is nil if these are unknown, or if the others cannot do without it.
    package init(_ survey: DirectorySurvey, remedy: Remedy, granted: LogMetadata?) throws(BootError) {
        if let mismatch = survey.mismatch { throw mismatch }
        (mark, isForced) = (survey.mark, remedy == .force)
        if let log = survey.outline, case .success(let step) = survey.databaseStep(beside: log) {
            database = step
        }
        if let mark, let identity = mark.identity {
            replaceLog(survey, of: identity, mark)
        } else if let loss = survey.loss {
            try choose(for: loss, survey, remedy, granted)
        } else if !survey.hasLog {
            log = .create
        }
        if isForced {
            guard mark == nil || survey.holding != nil else {
                throw loss.map { .lost($0) } ?? .healing(survey.directory)
            }
        } else if let id = survey.localID, survey.state(after: database).removed.contains(id) {
            throw .removed(survey.directory)
        }
    }

    private mutating func choose(
        for loss: BootError.Loss, _ survey: DirectorySurvey, _ remedy: Remedy, _ granted: LogMetadata?
    ) throws(BootError) {
        self.loss = loss
        // A takeover that fails must leave the directory as it was.
        guard remedy != .refuse, !survey.isOfEtcd else { throw .lost(loss) }
        let found = Self.mark(for: survey)
        if let granted { return replaceLog(survey, of: granted, found) }
        let voters = survey.newestState?.configuration?.voters.count ?? 0
        // A member that has lost nothing needs no other one to heal from. A sole voter that has a sign of
        // more, such as a later snapshot, has nobody to give that back.
        let isHoleInWAL = if case .logDamaged = loss { true } else { false }
        if voters == 2 || (voters == 1 && isHoleInWAL), let identity = survey.identity, survey.hasLog,
            let promises = found.promises,
            promises.last == survey.salvage?.kept
        {
            return replaceLog(survey, of: identity, found)
        }
        guard case .logShort = loss, let log = survey.outline else { throw .lost(loss) }
        // Each change that is not applied yet may add a voter.
        let state = survey.state(after: database)
        let votersMax =
            (state.configuration?.voters.count ?? 0) + log.changes.count { $0.index > state.consistentIndex }
        // As in etcd, the member goes on. Of two voters the other has every committed entry, and wins the
        // election. A sole voter has nothing better than what is left, unless entries lie behind a hole.
        let isAllRead = survey.salvage.map { $0.last <= log.last } ?? false
        guard votersMax <= 2, isAllRead || voters == 2 else { throw .lost(loss) }
    }

    /// What is known of the promises of a member whose loss has just been found.
    private static func mark(for survey: DirectorySurvey) -> PromiseFile.Content {
        var mark = PromiseFile.Content(promises: survey.stopped?.promises ?? survey.salvage?.promises)
        mark.remains.isExhaustive = true
        if !survey.hasLog {
            mark.remains.isProven = false
            mark.missedThrough = survey.newestState?.consistentIndex
        }
        return mark.adding(survey.mark)
    }

    private mutating func replaceLog(
        _ survey: DirectorySurvey, of identity: LogMetadata, _ found: PromiseFile.Content
    ) {
        guard !found.discardsState, let salvage = survey.salvage else {
            mark = PromiseFile.Content(promises: found.discardsState ? found.promises : nil)
            mark?.hasDiscarded = true
            (log, database) = (.replace(identity, base: nil, HardState(term: Term(1)), []), .discard)
            return
        }
        var mark = found
        (mark.identity, mark.isLogKeptAside) = (nil, false)
        let (base, kept) = (survey.newestState?.applied, salvage.kept)
        // Files that go further than the promises show that there were later ones.
        if let known = mark.promises,
            kept > known.last || kept.index > known.last.index || salvage.state.term > known.term
        {
            mark.promises = nil
        }
        if !salvage.isExhaustive, mark.promises?.last != kept { mark.remains.isExhaustive = false }
        self.mark = mark
        let term = max(mark.promises?.term ?? Term(1), salvage.state.term, kept.term)
        let vote = term == mark.promises?.term ? mark.promises?.vote : nil
        let state = HardState(term: term, vote: vote, commit: salvage.commit)
        log = .replace(identity, base: base, state, salvage.entries)
        database =
            switch (survey.spares.snapshots.first, survey.databaseFault) {
            case (let snapshot?, let reason?): .rebuild(.snapshot(snapshot), reason: reason)
            case (let snapshot?, nil): .catchUp(snapshot, from: survey.databaseIndex)
            case (nil, let reason?): .rebuild(.log, reason: reason)
            case (nil, nil): .keep
            }
    }
}

extension StartPlan {
    /// What a start does besides reading its files, in its order. Each completes "A start …".
    package var steps: [String] {
        var steps: [String] = []
        if case .replace(_, let base, _, let entries) = log {
            let last = entries.last?.index ?? base?.id.index ?? LogIndex(0)
            steps.append(
                "begins a new log with all up to index \(last.rawValue), and keeps any old one aside")
        } else if loss != nil {
            steps.append("goes on with what is left of the log")
        }
        switch database {
        case .keep: break
        case .takeOver: steps.append("takes it over")
        case .rebuild(let origin, let reason):
            steps.append("rebuilds the database from \(origin.path ?? "the log") (\(reason))")
        case .catchUp(let snapshot, _): steps.append("replaces the database by \(snapshot.summary.path)")
        case .discard: steps.append("sets database and snapshots aside, which are not those of the cluster")
        }
        if isForced {
            steps.append("removes all other members")
        } else if mark != nil {
            steps.append("heals from the other members")
        }
        return steps
    }
}
