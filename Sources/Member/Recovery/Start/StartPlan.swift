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
    /// Whether the files that stay, or running peers, have all that a replaced database has.
    private(set) var isCovered: Bool
    private(set) var footing: Footing
    /// Set if the member goes on although answered writes may be missing.
    private(set) var bumpCause: RevisionBump.Cause?

    /// The leave to apply a remedy under these ids.
    package struct Grant: Equatable {
        package let identity: LogMetadata
        /// Whether running peers have said that they hold everything (`HealingStart.isCovered`).
        package let isCovered: Bool

        package init(_ identity: LogMetadata, isCovered: Bool = false) {
            (self.identity, self.isCovered) = (identity, isCovered)
        }
    }

    enum LogStep {
        /// The member is new.
        case create
        case keep
        /// The log is kept aside. The new one begins at `base`, and has the entries of the salvage.
        case replace(LogMetadata, base: SnapshotMetadata?, HardState, LogSalvage?)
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

    /// What the member relies on for the data that it may lack.
    enum Footing {
        /// It lacks nothing, or the others give it back.
        case cluster
        /// It goes on with its `Remnant`.
        case remnant
        /// --force-new-cluster: it goes on alone.
        case forced
    }

    /// Where the newest writes are after this start.
    enum LastCopy: CaseIterable {
        /// The member has lost nothing, or other voters have them.
        case withCluster
        /// The member goes on alone, and its files have every entry.
        case complete
        /// The member goes on alone without some, so the revision has to be raised.
        case shortened
        /// Only the damaged database may have them. The start is refused, because it would replace that.
        case inDamagedDatabase
        /// No file has a state to go on from, so the start is refused.
        case gone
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
    /// `granted` is needed if there is a loss. It is nil if the ids of the member are unknown, or if the
    /// others cannot do without it.
    package init(_ survey: DirectorySurvey, remedy: Remedy, granted: Grant?) throws(BootError) {
        if let mismatch = survey.mismatch { throw mismatch }
        (mark, footing) = (survey.mark, remedy == .force ? .forced : .cluster)
        isCovered = survey.hasEveryEntry || granted?.isCovered == true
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
        switch lastCopy(survey) {
        case .withCluster, .complete: mark?.hasLostEntries = false
        case .shortened: mark?.hasLostEntries = true
        case .inDamagedDatabase, .gone: throw loss.map { .lost($0) } ?? .healing(survey.directory)
        }
        bumpCause = causeOfBump(survey)
        if footing != .forced, let id = survey.localID, survey.state(after: database).removed.contains(id) {
            throw .removed(survey.directory)
        }
    }

    /// Whether the member goes on with what is left, and does not heal from others.
    var isUnaided: Bool { footing != .cluster }

    func lastCopy(_ survey: DirectorySurvey) -> LastCopy {
        guard isAlone(survey) else { return .withCluster }
        if survey.needsSalvage { return .inDamagedDatabase }
        if mark != nil, survey.holding == nil { return .gone }
        return survey.hasEveryEntry ? .complete : .shortened
    }

    private func causeOfBump(_ survey: DirectorySurvey) -> RevisionBump.Cause? {
        if mark?.hasLostEntries == true { return .damage }
        switch footing {
        case .cluster: return nil
        // The other of two voters may have lost the same entries, which only the election shows.
        case .remnant: return survey.hasEveryEntry ? nil : .damage
        case .forced: return survey.hasLog && survey.couldBeOutvoted ? .force : nil
        }
    }

    /// Whether no other member will give back what this one lacks.
    private func isAlone(_ survey: DirectorySurvey) -> Bool {
        switch footing {
        case .forced: true
        case .remnant: survey.isSoleVoter(survey.localID)
        // An earlier start may have gone on alone, and ended before it had raised the revision.
        case .cluster: mark?.hasLostEntries == true && survey.isSoleVoter(survey.localID)
        }
    }

    private mutating func choose(
        for loss: BootError.Loss, _ survey: DirectorySurvey, _ remedy: Remedy, _ granted: Grant?
    ) throws(BootError) {
        self.loss = loss
        // A takeover that fails must leave the directory as it was.
        guard remedy != .refuse, !survey.isOfEtcd else { throw .lost(loss) }
        var found = Self.mark(for: survey)
        if let granted { return replaceLog(survey, of: granted.identity, found) }
        guard Remnant.of(survey, hasEveryEntry: isCovered).suffices else { throw .lost(loss) }
        guard let identity = survey.identity, let salvage = survey.salvage else {
            fatalError("A member goes on with what is left of a log that was not read.")
        }
        found.promises = salvage.promises(through: salvage.kept)
        if footing == .cluster { footing = .remnant }
        guard case .logShort = loss else { return replaceLog(survey, of: identity, found) }
        // What is left of the log continues the database. Only a raised revision needs a mark.
        if survey.isSoleVoter(identity.memberID), !survey.hasEveryEntry { mark = found }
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
            (log, database) = (.replace(identity, base: nil, HardState(term: Term(1)), nil), .discard)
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
        log = .replace(identity, base: base, state, salvage)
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
        if case .replace(_, _, _, let salvage) = log {
            let last = salvage?.kept.index ?? LogIndex(0)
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
        if footing == .forced {
            steps.append("removes all other members")
        } else if mark != nil, !isUnaided {
            steps.append("heals from the other members")
        }
        if bumpCause != nil, footing == .forced || mark?.hasLostEntries == true {
            steps.append("raises the revision above all that may be lost")
        }
        return steps
    }
}
