import Journal
import MVCC
import Raft
import Store
import Transfer

/// All that a start reads of a data directory before it decides anything (`StartPlan`).
package struct DirectorySurvey {
    package let directory: DataDirectory
    var database = Database.missing
    /// Set if the database can be used although some of its values are damaged.
    package internal(set) var damage: String?
    var log = Log.missing
    var healing: PromiseFile.Content?
    var stopped: PromiseFile.Content?
    /// The positions of which there are `.snap` files, the newest first.
    var snapshotFiles: [EntryID] = []
    /// The log in `member/wal` beside a --wal-dir. It is read only if it could be the right one.
    var usualLog = Log.missing
    /// What could stand in for the database. It is read only if that or the log is not in order.
    var spares = Spares()
    /// What the log has behind `newestState`. It is read only if the log may have to be replaced.
    var salvage: LogSalvage?
    /// The members at the end of an etcd's log.
    var membersOfEtcd: RecoveredMembership?

    enum Database {
        case missing
        /// The text is the reason, for the log.
        case damaged(String)
        case own(StoredState)
        case etcd(Result<EtcdDatabase, TransferError>)
    }

    enum Log {
        case missing
        case damaged(JournalError)
        case sound(LogOutline)
    }

    struct Spares {
        /// Sound snapshots that are newer than the database, down to the first that the log has recorded.
        var snapshots: [Snapshot] = []
        /// The files that were passed over on the way, and why.
        var rejected: [(id: EntryID, reason: String)] = []
        /// The best database of an etcd that the log completes. Without a log, any that was ever used.
        var etcd: EtcdDatabase?
    }

    struct Snapshot {
        var summary: SnapshotSummary
        var state: StoredState

        var id: EntryID { summary.metadata.id }
    }

    package enum Content {
        /// There is no log.
        case nothing
        case own
        /// The database that a start takes over.
        case etcd(path: String, clusterVersion: ClusterVersion?)
    }

    var outline: LogOutline? { if case .sound(let outline) = log { outline } else { nil } }
    var ownState: StoredState? { if case .own(let state) = database { state } else { nil } }
    package var isOfEtcd: Bool { if case .etcd = database { true } else { false } }
    package var hasLog: Bool { if case .missing = log { false } else { true } }

    /// The last entry whose effects are in the database; 0 if that cannot be read.
    package var databaseIndex: LogIndex {
        if case .etcd(.success(let etcd)) = database { return etcd.consistentIndex }
        return ownState?.consistentIndex ?? LogIndex(0)
    }

    /// That of the database or of a sound snapshot, whichever is newer. Both have only what was committed.
    var newestState: StoredState? {
        spares.snapshots.first?.state ?? (databaseIndex > LogIndex(0) ? ownState : nil)
    }

    package var content: Content {
        if isOfEtcd, hasLog, let etcd = spares.etcd {
            return .etcd(path: etcd.source.path, clusterVersion: etcd.clusterVersion)
        }
        return hasLog || healing != nil ? .own : .nothing
    }

    /// Nil if neither the log nor a mark tells whose the directory is.
    package var identity: LogMetadata? {
        outline?.metadata ?? salvage?.metadata ?? healing?.identity ?? stopped?.identity
    }

    package var localID: MemberID? { identity?.memberID }

    /// That of the newest sound state. Nil if there is none, or if only its keys or the log could tell.
    package var history: History? {
        newestState.flatMap { $0.stamp == nil && $0.consistentTerm.rawValue <= 1 ? nil : $0.history }
            .flatMap { $0.isSettled || $0 == History(lineage: .unknown, origin: 0) ? $0 : nil }
    }

    /// Whether the database is that of a restore, and has no request yet. Only its keys tell its history, so
    /// no peer can be told from one that has data from before the restore.
    package var isFreshRestore: Bool {
        if isOfEtcd { return outline.map { $0.last.term == Term(1) && $0.foundation > LogIndex(0) } ?? false }
        return history == nil && newestState.map { $0.history.lineage != .founded } == true
    }

    /// The committed changes of the members that only the WAL has.
    var unappliedChanges: [Entry] {
        guard let outline else { return [] }
        return outline.changes.filter { $0.index > databaseIndex && $0.index <= outline.state.commit }
    }

    /// Raft's configuration at the end of what can be read, or at the last entry that is known to be
    /// committed. The WAL knows it also where the only sound state is an old snapshot.
    package func configuration(committedOnly: Bool = false) -> ConfigurationState? {
        var base = newestState?.applied ?? SnapshotMetadata(id: .zero, configuration: ConfigurationState())
        if let recorded = outline?.snapshots.last, let known = recorded.configuration, recorded.id > base.id {
            base = SnapshotMetadata(id: recorded.id, configuration: known)
        }
        let end = committedOnly ? outline?.state.commit ?? salvage?.commit : nil
        let found = (outline?.changes ?? salvage?.changes ?? [])
            .filter { $0.kind != .normal && $0.index > base.id.index && $0.index <= end ?? $0.index }
            .reduce(base.configuration) { (try? ForcedCluster.applying($1, to: $0)) ?? $0 }
        return found.voters.isEmpty ? nil : found
    }

    /// Whether that member is the only voter, whatever becomes of changes that are not committed yet.
    package func isSoleVoter(_ member: MemberID?) -> Bool {
        let stored = members.filter { !$0.isLearner }.map(\.id)
        return [false, true].allSatisfy {
            configuration(committedOnly: $0)?.voters ?? stored == member.map { [$0] }
        }
    }

    /// Whether the others can have committed an entry without this member. One of two voters has them all.
    var couldBeOutvoted: Bool {
        let stored = members.filter { !$0.isLearner }.map(\.id)
        return [false, true].contains { isCommitted in
            let voters = configuration(committedOnly: isCommitted)?.voters ?? stored
            return voters.count > 2 || !voters.contains { $0 == localID }
        }
    }

    /// The members as the newest sound state knows them.
    package var members: [ClusterMember] {
        if membersOfEtcd == nil, !hasLog, case .etcd(.success(let etcd)) = database { return etcd.members }
        return membersOfEtcd?.members ?? newestState?.members ?? []
    }
}

extension StoredState {
    /// The last entry whose effects are in the database, and the configuration there.
    var applied: SnapshotMetadata {
        SnapshotMetadata(
            id: EntryID(term: consistentTerm, index: consistentIndex),
            configuration: configuration ?? ConfigurationState())
    }
}
