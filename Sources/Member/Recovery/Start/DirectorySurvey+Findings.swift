import Journal
import Raft
import Store
import Transfer

/// What follows from a survey, whatever the flags and the other members say. Nothing here touches a disk.
extension DirectorySurvey {
    /// The mark of a healing, unless its reason has gone.
    ///
    /// 1. The disk of the log is not mounted, so the member begins a new log behind its database.
    /// 2. The disk is mounted. That log has earlier entries, so it is the old one, and nothing was lost.
    var mark: PromiseFile.Content? {
        guard var mark = healing, !mark.isLogKeptAside, let missed = mark.missedThrough,
            let first = outline?.firstEntry, first <= missed
        else { return healing }
        guard mark.promises != nil else { return nil }
        // It may have voted meanwhile, which only the other log and the mark of a stop can tell.
        mark = PromiseFile.Content(promises: stopped?.promises)
        mark.remains.isExhaustive = true
        return mark
    }

    /// Why no start is possible, not even a forced one: the files do not belong together.
    package var mismatch: BootError? {
        let usual = DataDirectory(root: directory.root, wal: "").wal
        switch (log, usualLog) {
        case (_, .missing): break
        case (.missing, _): return .logElsewhere(named: directory.wal, found: usual)
        case (_, .sound(let restored)):
            let isProven = outline?.noted != nil && outline?.noted == ownState?.lastRequest
            if !isProven, restored.last.index == databaseIndex, restored.foundation == databaseIndex,
                outline?.last != restored.last
            {
                return .restoredElsewhere(directory, found: usual)
            }
        case (_, .damaged): break
        }
        if let logged = outline?.metadata, let marked = stopped?.identity, marked != logged {
            return .otherHistory(path: PromiseFile.path(of: .stopped, in: directory), directory)
        }
        guard let state = ownState, mark?.discardsState != true else { return nil }
        let isForeign =
            outline.map { state.contradicts($0.noted, commit: $0.state.commit) }
            ?? state.contradicts(salvage?.noted)
        return isForeign ? .otherHistory(path: directory.database, directory) : nil
    }

    /// What the files prove to have existed, and cannot give back as they are.
    package var loss: BootError.Loss? {
        switch log {
        case .missing: return trace.map { .logMissing(directory, trace: $0) }
        case .damaged(let error): return .logDamaged(error)
        case .sound(let log):
            switch databaseStep(beside: log) {
            case .failure(let loss): return loss
            case .success(let step): return lostEnd(of: log, state(after: step)) ?? cut(of: log)
            }
        }
    }

    /// Whether the member cannot go on with the log that it has.
    var needsNewLog: Bool { mark?.identity != nil || loss != nil }

    /// Whether all that is lost, if anything is, is the database.
    var hasWholeLog: Bool {
        guard let outline, mark == nil, cut(of: outline) == nil else { return false }
        if case .database = loss { return true } else { return loss == nil }
    }

    /// Whether there is a loss for which a remedy has yet to be chosen.
    var hasNewLoss: Bool { mark?.identity == nil && !isOfEtcd && mismatch == nil && loss != nil }

    /// What the directory can still give. Every step that drops a file or entries, and every advice, goes by
    /// this. Nil if there is nothing to start from.
    package var holding: Holding? {
        guard mismatch == nil, mark?.discardsState != true else { return nil }
        let last = needsNewLog ? (isOfEtcd ? nil : salvage?.kept) : outline?.last
        guard let last, last != .zero else { return nil }
        return Holding(
            last: last, isWhole: mark == nil && loss == nil, hasEveryEntry: hasEveryEntry(through: last))
    }

    /// Whether a database that cannot be used may have more than the other files. Only running peers can make
    /// up for that, or else a salvage of what is readable.
    package var needsSalvage: Bool {
        guard case .damaged = database else { return false }
        return !hasEveryEntry
    }

    /// Whether there is a state for the log to continue. The log of a restored member begins with its first
    /// entry like any other, but lacks the restored keys.
    var hasState: Bool { newestState != nil || outline?.completes(LogIndex(0)) == true }

    /// `Holding.hasEveryEntry`, also where the member never had an entry.
    var hasEveryEntry: Bool { holding?.hasEveryEntry ?? (loss == nil && mark == nil) }

    private func hasEveryEntry(through last: EntryID) -> Bool {
        if let mark, mark.hasLostEntries || mark.promises.map({ $0.last > last }) != false { return false }
        switch loss {
        case nil: return true
        case .logBehindSnapshot, .database: return false
        default: break
        }
        guard let salvage, hasState else { return false }
        return (stopped?.promises ?? salvage.promises).map { $0.last == last }
            ?? (salvage.synced == last.index)
    }

    /// A file that only a member with a log leaves.
    private var trace: String? {
        if let newest = snapshotFiles.first { return SnapshotDirectory(directory.snapshots).path(of: newest) }
        if let etcd = spares.etcd { return etcd.source.path }
        switch database {
        case .damaged, .etcd(.failure): return directory.database
        case _ where databaseIndex > LogIndex(0): return directory.database
        default: return healing.map { _ in PromiseFile.path(of: .healing, in: directory) }
        }
    }

    /// What makes a database that `log` completes.
    func databaseStep(beside log: LogOutline) -> Result<StartPlan.DatabaseStep, BootError.Loss> {
        let recorded = spares.snapshots.first { snapshot in
            log.snapshots.contains { $0.id == snapshot.id } && log.completes(snapshot.id.index)
        }
        func lost(_ reason: String) -> Result<StartPlan.DatabaseStep, BootError.Loss> {
            .failure(.database(directory, reason: reason, recorded: log.snapshots.last?.id))
        }
        if let reason = databaseFault {
            if let recorded { return .success(.rebuild(.snapshot(recorded), reason: reason)) }
            if let etcd = spares.etcd { return .success(.rebuild(.etcd(etcd), reason: reason)) }
            return log.completes(LogIndex(0)) ? .success(.rebuild(.log, reason: reason)) : lost(reason)
        }
        if isOfEtcd, let etcd = spares.etcd { return .success(.takeOver(etcd)) }
        if case .etcd(.failure(let error)) = database { return .failure(.etcdDatabase(reason: "\(error)")) }
        let index = databaseIndex
        // The log may also have lost the records by which a new leader has replaced its last entries.
        guard index <= log.last.index, log.noted == nil || log.noted == ownState?.lastRequest else {
            return .failure(.logBehindDatabase(directory, last: log.last.index, database: index))
        }
        if let recorded { return .success(.catchUp(recorded, from: index)) }
        return log.completes(index) ? .success(.keep) : lost("it ends at index \(index.rawValue)")
    }

    /// Why the database has to be made anew, if it has to.
    var databaseFault: String? {
        switch database {
        case .missing: "it is missing"
        case .damaged(let reason): reason
        case .own, .etcd: nil
        }
    }

    /// The state, as far as members and position go, with which the member starts after `step`.
    func state(after step: StartPlan.DatabaseStep) -> StoredState {
        var state = StoredState()
        switch step {
        case .keep: return ownState ?? state
        case .catchUp(let snapshot, _), .rebuild(.snapshot(let snapshot), _): return snapshot.state
        case .rebuild(.log, _), .discard: return state
        case .takeOver, .rebuild(.etcd, _):
            state.consistentIndex = outline?.state.commit ?? LogIndex(0)
            state.configuration = membersOfEtcd?.configuration
            state.removed = Array(membersOfEtcd?.removed ?? [])
            return state
        }
    }

    /// A sole voter makes snapshots of applied entries only, so its log must reach at least as far as they
    /// do. Every other member may have received a snapshot that its log has not recorded yet. That includes
    /// the learner of a sole voter, and a member whose database is from before its cluster grew.
    private func lostEnd(of log: LogOutline, _ state: StoredState) -> BootError.Loss? {
        guard let newest = snapshotFiles.max(by: { $0.index < $1.index }), newest.index > log.last.index,
            state.configuration?.voters == log.memberID.map({ [$0] }),
            log.changes.allSatisfy({ $0.index <= state.consistentIndex })
        else { return nil }
        return .logBehindSnapshot(directory, last: log.last.index, snapshot: newest)
    }

    /// Set if the log has less than it had when it was closed, or when it was last synced.
    private func cut(of log: LogOutline) -> BootError.Loss? {
        guard let closed = stopped?.promises else { return log.shortfall.map { .logShort($0) } }
        let hasVote =
            log.state.term > closed.term || (log.state.term, log.state.vote) == (closed.term, closed.vote)
        if log.last < closed.last || !hasVote { return .logCut(directory, last: log.last.index) }
        // A log that goes further was written after that stop.
        return log.last == closed.last ? nil : log.shortfall.map { .logShort($0) }
    }
}

/// How far the files of a member go. Of the members of one cluster, the one with the greatest has every
/// acknowledged write that any of them can give (Raft §5.4.1).
package struct Holding: Comparable, Sendable {
    package let last: EntryID
    /// False if the member has had more, or may have.
    package let isWhole: Bool
    /// Whether the files prove that the member never had an entry behind `last`, whatever else it has lost.
    package let hasEveryEntry: Bool

    package static func < (a: Holding, b: Holding) -> Bool {
        a.last == b.last ? b.isWhole && !a.isWhole : a.last < b.last
    }
}
