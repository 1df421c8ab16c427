import Journal
import Raft
import Store
import Transfer

/// Refuses a start when files of the data directory prove that there was a later state, which is lost.
extension DirectoryRecovery {
    /// Throws when there is no log, but a file that only a member with a log leaves.
    func refuseTraces() throws(BootError) {
        let usual = DataDirectory(root: directory.root, wal: "").wal
        let hasUsualLog = try journal { () throws(JournalError) in
            usual == directory.wal ? false : try DurableLog.exists(in: usual, disk: disk)
        }
        if hasUsualLog { throw .logElsewhere(named: directory.wal, found: usual) }
        let newest = try journal { () throws(JournalError) in try snapshots.snapshots().first }
        if let newest { throw logMissing(beside: snapshots.path(of: newest)) }
        for path in [directory.database, directory.database + ".etcd"] {
            guard (try? StateSource.kind(of: path)) == .bbolt else { continue }
            let database: EtcdDatabase
            do throws(TransferError) { database = try EtcdDatabase(path: path) } catch {
                throw .database("\(error)")
            }
            guard database.consistentIndex == LogIndex(0) else { throw logMissing(beside: path) }
        }
    }

    /// Throws when there is no log, but a database to which entries were applied, or may have been.
    func refuseUsedDatabase(_ opener: DatabaseOpener) throws(BootError) {
        do throws(DatabaseOpener.Failure) {
            if try opener.open().state.consistentIndex == LogIndex(0) { return }
        } catch {
            if case .other = error { throw error.bootError }
        }
        throw logMissing(beside: directory.database)
    }

    /// Moves the empty database of an etcd that was stopped before it created its log out of the way.
    func setEmptyDatabaseAside() throws(BootError) {
        do throws(DiskError) {
            try SystemDisk().rename(directory.database, to: directory.database + ".etcd")
        } catch {
            throw .disk(error)
        }
    }

    func logMissing(beside path: String) -> BootError { .lost(.logMissing(directory, trace: path)) }

    /// Throws when the log has lost its end. A sole voter makes snapshots of applied entries only, so its log
    /// must reach at least as far as they do.
    ///
    /// Every other member may have received a snapshot that its log has not recorded yet. That includes the
    /// learner of a sole voter, and a member whose database is from before its cluster grew.
    func refuseLostEnd(_ log: LogOutline, _ state: StoredState) throws(BootError) {
        let files = try journal { () throws(JournalError) in try snapshots.snapshots() }
        guard let newest = files.max(by: { $0.index < $1.index }), newest.index > log.last.index else {
            return
        }
        let isSoleVoter = state.configuration?.voters == log.memberID.map { [$0] }
        guard isSoleVoter, log.changes.allSatisfy({ $0.index <= state.consistentIndex }) else { return }
        throw .lost(.logBehindSnapshot(directory, last: log.last.index, snapshot: newest))
    }
}
