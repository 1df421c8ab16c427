import Backend
import Journal
import MVCC
import Raft
import Store

/// Makes a sound database of all that can still be read of a damaged member, and says what is lost.
///
/// 1. It takes the sound records of the database.
/// 2. If some are missing, it makes a *spare* of the newest sound snapshot and the WAL. That is the result if
///    it goes as far as the database. Otherwise it and the snapshots fill the holes (`SalvagedRecords`).
/// 3. It applies the WAL as far as that has no gap.
///
/// After a loss the history has holes, so it is compacted. The files of the member are only read.
struct Salvage {
    private let database: String
    /// Both are nil if only the file of a database was given.
    private let wal: String?
    private let snapshots: SnapshotDirectory?
    private var report = SalvageReport()

    /// An exact state of the member, and what its WAL has told.
    private struct Spare {
        let environment: Environment
        let index: LogIndex
        let log: LogSalvage?
    }

    init(of path: String, wal: String?) {
        database = StateSource.databasePath(path)
        self.wal = wal ?? (isDirectory(path) ? path + "/member/wal" : nil)
        snapshots = isDirectory(path) ? SnapshotDirectory(path + "/member/snap") : nil
    }

    var losses: [String] { report.lines }

    /// It also makes a file beside `path`.
    mutating func run(into path: String) throws(TransferError) -> Environment {
        var records = SalvagedRecords(
            into: try backend { () throws(BackendError) in try BulkLoad(replacing: path) })
        try records.read(database)
        // There may be no room for it, which must not cost the rest.
        let spare = records.isWhole ? nil : try? makeSpare(at: path + ".spare")
        if let spare, records.isSurpassed(at: spare.index, isEndOfLog: spare.log?.isExhaustive == true) {
            if let log = spare.log, let wal { report.noteEnd(of: log, in: wal) }
            let keyspace = try onKeyspace { () throws(MVCCError) in
                try Keyspace(environment: spare.environment)
            }
            return try compactedAfterLoss(spare.environment, at: keyspace.currentRevision)
        }
        guard records.lost != nil else { throw .nothingToSalvage(path: database) }
        try records.fill(from: spare.map { StateSource($0.environment) }, and: snapshotPaths)
        return try complete(records, at: path)
    }

    /// The newest first.
    private var snapshotPaths: [String] {
        snapshots.map { folder in ((try? folder.snapshots()) ?? []).map(folder.path) } ?? []
    }

    /// Nil if there is no sound snapshot, and the WAL does not begin with an empty store.
    private func makeSpare(at path: String) throws(TransferError) -> Spare? {
        let isLoaded = snapshotPaths.contains {
            (try? DatabaseLoad.run(StateSource(path: $0), to: path) { _ in }) != nil
        }
        guard isLoaded || wal.flatMap({ try? LogOutline(of: $0) })?.completes(LogIndex(0)) == true else {
            return nil
        }
        let environment = try backend { () throws(BackendError) in try Environment(path: path) }
        let state = try storedState(environment)
        var machine = try CatchUpMachine(environment, state)
        let log = try applyLog(to: &machine, after: state) { _ in }
        return Spare(environment: environment, index: log?.kept.index ?? state.consistentIndex, log: log)
    }

    private mutating func complete(_ records: consuming SalvagedRecords, at path: String)
        throws(TransferError)
        -> Environment
    {
        let (flipped, lost) = (records.flipped, try records.finish())
        let environment = try backend { () throws(BackendError) in try Environment(path: path) }
        // No loss may open the store.
        let auth = try storedState(environment).auth
        if !lost.isWhole(.auth), auth.hasRoot || !lost.isWhole(.authUsers) {
            try enableAuthentication(environment)
        }
        let state = try storedState(environment)
        var machine = try CatchUpMachine(environment, state)
        // Without a record, a write may have another outcome than it had, and shift all later revisions.
        var (doubtful, wasEnabled) = (Set<KeyRange>(), false)
        if !lost.isWhole(.meta) {
            report.add("the writes that only the WAL has, because the database has lost its position")
            if !state.auth.isEnabled, isAuthenticationOnInLog {
                try enableAuthentication(environment)
                let root = state.auth.hasRoot ? "" : ", and root is among them"
                report.add("the users that only the WAL has\(root). Authentication is on in the backup")
            }
        } else if let wal {
            let log = try applyLog(to: &machine, after: state) { entry in
                if !lost.isEmpty { doubtful.formUnion(entry.reach?.written ?? []) }
                wasEnabled = wasEnabled || entry.enablesAuthentication
            }
            if let log { report.noteEnd(of: log, in: wal) }
        } else if lost.mayLackLastCommit {
            report.add("perhaps the writes of the last commit")
        }
        if wasEnabled, !lost.isWhole(.authUsers) { try enableAuthentication(environment) }
        try report.describe(
            lost, flipped: flipped, doubtful: doubtful, storedState(environment), machine.keyspace)
        return try compactedAfterLoss(environment, at: machine.keyspace.currentRevision)
    }

    private func applyLog(
        to machine: inout CatchUpMachine, after state: StoredState, noting note: (Entry) -> Void
    ) throws(TransferError) -> LogSalvage? {
        guard let wal else { return nil }
        let log = LogSalvage(
            of: wal, after: EntryID(term: state.consistentTerm, index: state.consistentIndex))
        let isWhole = try log.forEachPortion(in: wal) { entries throws(TransferError) in
            entries.forEach(note)
            try machine.apply(entries.map { LogCatchUp.settled($0, commit: log.commit) })
        }
        guard isWhole else { throw .logDoesNotReach(directory: wal, index: state.consistentIndex.rawValue) }
        return log
    }

    /// Whether the last entry about authentication turns it on.
    private var isAuthenticationOnInLog: Bool {
        guard let wal else { return false }
        var isOn = false
        LogSalvage.forEachEntry(in: wal) {
            isOn = $0.enablesAuthentication || isOn && !$0.disablesAuthentication
        }
        return isOn
    }

    private func enableAuthentication(_ environment: Environment) throws(TransferError) {
        let change = StoredAuth.enabledChange(true)
        try backend { () throws(BackendError) in
            var transaction = try environment.write()
            try transaction.put(change.bucket, change.key, change.value ?? [])
            try transaction.commit()
        }
    }

    private func compactedAfterLoss(_ environment: Environment, at revision: Int64) throws(TransferError)
        -> Environment
    {
        guard !losses.isEmpty else { return environment }
        try backend { () throws(BackendError) in
            var transaction = try environment.write()
            try transaction.scheduleCompaction(at: revision)
            try transaction.commit()
        }
        return environment
    }
}
