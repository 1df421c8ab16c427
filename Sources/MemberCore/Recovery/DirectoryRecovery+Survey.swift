import Journal
import Raft
import Store
import Transfer

/// What a start would find in a data directory.
package struct DirectorySurvey {
    package enum Content {
        /// There is no log, so a start founds or joins a cluster.
        case nothing
        case own
        /// The database that a start takes over.
        case etcd(path: String, clusterVersion: ClusterVersion?)
    }

    package var content = Content.nothing
    package var localID: MemberID?
    /// The members at the end of an etcd's log. Empty for other contents.
    package var members: [ClusterMember] = []
}

extension DirectoryRecovery {
    /// Whether the file at the place of the database is an etcd's.
    package var findsEtcd: Bool { (try? DatabaseFile(at: directory.database)) == .etcd }

    /// Throws what would end `run`, as far as it shows without the records of the database. Nothing is
    /// written or locked, so another process may be serving from the directory.
    package func survey() throws(BootError) -> DirectorySurvey {
        _ = try DataFormat(of: directory, on: disk)
        let file = try DatabaseFile(at: directory.database)
        guard try journal({ () throws(JournalError) in try DurableLog.exists(in: directory.wal, disk: disk) })
        else {
            try refuseTraces()
            return DirectorySurvey()
        }
        // The database is opened first, because that of a running etcd would get ahead of the log.
        var database: EtcdDatabase?
        do throws(TransferError) {
            if file == .etcd { database = try EtcdDatabase(path: directory.database) }
        } catch {}  // A kept database or a snapshot may replace it.
        let log = try journal { () throws(JournalError) in try LogOutline(of: directory.wal, disk: disk) }
        let rebuilder = DatabaseRebuilder(directory: directory, disk: disk, log: log, logger: logger)
        let takeover = EtcdTakeover(directory: directory, disk: disk, log: log, logger: logger)
        switch file {
        case .own: break
        case .missing: _ = try rebuilder.origin("it is missing")
        case .etcd:
            if let database, log.completes(database.consistentIndex) { return try survey(database, log) }
            if let other = try takeover.candidates().first { return try survey(other, log) }
            _ = try rebuilder.snapshot(toCatchUpFrom: takeover.unfinished().consistentIndex)
        }
        return DirectorySurvey(content: .own, localID: log.memberID)
    }

    private func survey(_ database: EtcdDatabase, _ log: LogOutline) throws(BootError) -> DirectorySurvey {
        let membership: RecoveredMembership
        do throws(TransferError) {
            membership = try Takeover(of: database, log: log, in: snapshots).rehearse()
        } catch {
            throw .database("\(EtcdTakeover.failure): \(error)")
        }
        if let id = log.memberID, membership.removed.contains(id), forcedPeerURL == nil {
            throw .removed(directory)
        }
        return DirectorySurvey(
            content: .etcd(path: database.source.path, clusterVersion: database.clusterVersion),
            localID: log.memberID, members: membership.members)
    }
}
