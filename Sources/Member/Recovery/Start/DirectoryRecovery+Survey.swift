import Backend
import Journal
import MVCC
import Raft
import Store
import Transfer
import Wire

/// Reads a data directory into a `DirectorySurvey`, and changes nothing. Damage is a result here; only a
/// failure of the system is thrown.
extension DirectoryRecovery {
    /// Reads the database of this server. It calls its argument once the state beside the keys is known.
    typealias DatabaseReading =
        ((StoredState) -> Void) throws(DatabaseOpener.Failure) -> (state: StoredState, damage: String?)

    /// Whether the file at the place of the database is an etcd's.
    package var findsEtcd: Bool { (try? DatabaseFile(at: directory.database)) == .etcd }

    /// Takes no lock, so another process may be serving from the directory.
    package func survey() throws(BootError) -> DirectorySurvey {
        _ = try DataFormat(of: directory, on: disk)
        return try survey { _ throws(DatabaseOpener.Failure) in
            try DatabaseOpener.inspect(directory.database)
        }
    }

    /// Whether snapshots and WAL have all that the database has. A running member may ask.
    package var canRebuild: Bool { (try? surveyWithoutDatabase("it is damaged"))?.needsNewLog == false }

    /// A damaged database counts as lost only if the other files give all of it back.
    func survey(skipsOldSegments: Bool = false, _ read: DatabaseReading) throws(BootError) -> DirectorySurvey
    {
        // Reading a marked database may end the process, so that is the last resort.
        let mark = DamageMark(in: directory)
        if let marked = mark.reason, case let rest = try surveyWithoutDatabase(marked),
            !rest.needsNewLog || !mark.isUsable
        {
            return rest
        }
        let found = try findings(skipsOldSegments: skipsOldSegments, read)
        guard let damage = found.damage, !found.needsNewLog, found.mismatch == nil else { return found }
        let rest = try surveyWithoutDatabase(damage)
        return rest.needsNewLog ? found : rest
    }

    func surveyWithoutDatabase(_ damage: String) throws(BootError) -> DirectorySurvey {
        try findings(skipsOldSegments: false) { _ throws(DatabaseOpener.Failure) in throw .damaged(damage) }
    }

    private func findings(skipsOldSegments: Bool, _ read: DatabaseReading) throws(BootError)
        -> DirectorySurvey
    {
        var survey = DirectorySurvey(directory: directory)
        survey.healing = try healingMark.read()
        survey.stopped = try stopMark.read()
        survey.snapshotFiles = try journal(snapshots.snapshots())
        // What is in the place of a log that was being replaced is the unfinished new one.
        let isKeptAside = survey.healing?.isLogKeptAside == true
        let folder = isKeptAside ? DurableLog.brokenPath(of: directory.wal, disk: disk) : directory.wal
        let starts =
            skipsOldSegments && survey.healing == nil ? survey.snapshotFiles.map(\.index) + [LogIndex(0)] : []
        var (outline, damage) = (OutlineReading?.none, String?.none)
        // The database comes first, because that of a running member would get ahead of the log.
        survey.database = try readDatabase { () throws(DatabaseOpener.Failure) in
            // The log is read while the processors build the index.
            let found = try read {
                outline = meanwhile(outlineReading(folder, beside: $0, fromOneOf: starts))
            }
            damage = found.damage
            return found.state
        }
        survey.damage = damage
        survey.log = try readLog(outline ?? outlineReading(folder, beside: survey.ownState))
        if !starts.isEmpty, survey.outline?.isWhole != true, !survey.isInOrder {
            survey.log = try readLog(outlineReading(folder, beside: survey.ownState))
        }
        try readUsualLog(&survey)
        if !survey.isInOrder {
            try readSnapshots(&survey, log: folder)
            try readEtcd(&survey)
        }
        guard survey.needsNewLog else { return survey }
        survey.salvage = LogSalvage(
            of: folder, after: survey.newestState?.applied.id ?? .zero,
            noting: survey.ownState?.lastRequest?.id.index, disk: disk)
        return survey
    }

    private func readDatabase(
        _ read: () throws(DatabaseOpener.Failure) -> StoredState
    ) throws(BootError) -> DirectorySurvey.Database {
        switch try DatabaseFile(at: directory.database) {
        case .missing: return .missing
        case .etcd: return .etcd(Result { () throws(TransferError) in try .init(path: directory.database) })
        case .own:
            do throws(DatabaseOpener.Failure) { return .own(try read()) } catch {
                guard case .damaged(let reason) = error else { throw error.bootError }
                return .damaged(reason)
            }
        }
    }

    /// It begins at the newest of `starts` that the state contains, or else with the oldest segment.
    private func outlineReading(
        _ folder: String, beside state: StoredState?, fromOneOf starts: [LogIndex] = []
    ) -> OutlineReading {
        let noted = state?.lastRequest?.id.index
        let newest = starts.filter { $0 <= state?.consistentIndex ?? LogIndex(0) }.max() ?? LogIndex(0)
        return { [disk] () throws(JournalError) in
            // The WAL may have gone on without that file, or without any.
            let (start, names) = (
                min(newest, noted ?? newest), try DurableLog.segmentNames(in: folder, disk: disk)
            )
            let isPurged = names.first.map { $0.firstIndex > start } ?? true
            return try LogOutline(of: folder, from: isPurged ? LogIndex(0) : start, noting: noted, disk: disk)
        }
    }

    private func readLog(_ reading: OutlineReading) throws(BootError) -> DirectorySurvey.Log {
        do throws(JournalError) { return .sound(try reading()) } catch {
            switch error {
            case .noSegment: return .missing
            case .disk(let failure): throw .disk(failure)
            default: return .damaged(error)
            }
        }
    }

    /// A restore without --wal-dir writes its log there, with an entry for each member.
    private func readUsualLog(_ survey: inout DirectorySurvey) throws(BootError) {
        let (usual, membersMax) = (DataDirectory(root: directory.root, wal: "").wal, UInt64(64))
        guard usual != directory.wal,
            !survey.hasLog || (1...membersMax).contains(survey.databaseIndex.rawValue)
        else { return }
        survey.usualLog = try readLog(outlineReading(usual, beside: nil))
    }

    private func readSnapshots(_ survey: inout DirectorySurvey, log folder: String) throws(BootError) {
        for id in survey.snapshotFiles where id.index > survey.databaseIndex {
            let snapshot: DirectorySurvey.Snapshot
            do throws(JournalError) { snapshot = try readSnapshot(id) } catch {
                switch error {
                case .etcdSnapshot: break  // It has no keys.
                case .snapshotCorrupt: survey.spares.rejected.append((id, "\(error)"))
                default: throw BootError(error)
                }
                continue
            }
            let logged = snapshot.state.lastRequest.flatMap {
                LogSalvage(of: folder, after: id, noting: $0.id.index, disk: disk).noted
            }
            if snapshot.state.contradicts(logged) || logged == nil && survey.disowns(snapshot.state) {
                survey.spares.rejected.append((id, "it is of another history than the WAL"))
                survey.snapshotFiles.removeAll { $0 == id }
                continue
            }
            survey.spares.snapshots.append(snapshot)
            if survey.outline?.snapshots.contains(where: { $0.id == id }) != false { return }
        }
    }

    /// Verifies all of it.
    private func readSnapshot(_ id: EntryID) throws(JournalError) -> DirectorySurvey.Snapshot {
        var reader = try SnapshotReader(path: snapshots.path(of: id), disk: disk)
        guard reader.metadata.id == id else { throw .snapshotCorrupt(path: reader.path, offset: 0, .name) }
        var state = StoredState()
        while try reader.next() {
            guard reader.bucket != Bucket.key.name, let bucket = Bucket(name: reader.bucket) else { continue }
            _ = reader.withRecord { state.take(bucket, $0.copied(), $1.copied()) }
        }
        (state.consistentIndex, state.consistentTerm) = (id.index, id.term)
        state.configuration = reader.metadata.configuration
        return DirectorySurvey.Snapshot(summary: reader.summary, state: state)
    }

    private func readEtcd(_ survey: inout DirectorySurvey) throws(BootError) {
        guard let log = survey.outline else {
            let kept = try? EtcdDatabase(path: directory.database + ".etcd")
            if let kept, kept.consistentIndex > LogIndex(0) { survey.spares.etcd = kept }
            return
        }
        if case .etcd(.success(let found)) = survey.database, log.completes(found.consistentIndex) {
            survey.spares.etcd = found
        } else if survey.ownState == nil {
            survey.spares.etcd = try EtcdTakeover(directory: directory, disk: disk, log: log, logger: logger)
                .candidates().first
        }
        switch survey.databaseStep(beside: log) {
        case .success(.takeOver(let etcd)), .success(.rebuild(.etcd(let etcd), _)):
            do throws(TransferError) {
                survey.membersOfEtcd = try Takeover(of: etcd, log: log, in: snapshots).rehearse()
            } catch {
                throw .database("\(EtcdTakeover.failure): \(error)")
            }
        default: break
        }
    }
}

extension DirectorySurvey {
    /// Whether database and WAL belong together, and a later state cannot have come of them.
    fileprivate func disowns(_ later: StoredState) -> Bool {
        guard let state = ownState, let outline, outline.noted != nil, outline.noted == state.lastRequest
        else { return false }
        // A restore writes no snapshot, and its history has no name yet to compare.
        let isUntouchedRestore = state.history.lineage == .restored && outline.last.index == databaseIndex
        let (own, other) = (state.history.lineage, later.history.lineage)
        return isUntouchedRestore || own.isKnown && other.isKnown && own != other
    }

    /// Whether the member can go on with its database and its log as they are.
    fileprivate var isInOrder: Bool {
        let isOvertaken = outline?.snapshots.contains { $0.id.index > databaseIndex } ?? true
        return ownState != nil && !isOvertaken && !needsNewLog
    }
}
