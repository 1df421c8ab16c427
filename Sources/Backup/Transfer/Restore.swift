import Archive
import Backend
import FileOwner
import Glibc
import Invariants
import Journal
import MVCC
import Pacing
import Raft
import Store

/// What a restore makes a member of.
package struct RestorePlan: Sendable {
    /// A snapshot or database file, a data directory, or an archive.
    package var source: String
    /// Which moment of an archive.
    package var target = Target.newest
    package var dataDirectory: String
    /// Nil: `<data-dir>/member/wal`.
    package var walDirectory: String?
    package var logOptions = LogOptions()
    /// Nil writes plain values.
    package var compression: ValueCompression? = ValueCompression()
    /// The members of the new cluster, with ids.
    package var members: [ClusterMember]
    /// Which of them this is.
    package var localID: MemberID
    /// Accepts a snapshot without a digest behind it, and one whose digest is wrong.
    package var skipsHashCheck = false
    /// --bump-revision. It is added to the revision at once, as by etcd, and the first leader raises that
    /// further (`RevisionBump`). Only with 0 the cluster keeps its revisions, history and leases.
    package var bumpRevision: Int64?
    /// Tells the log of this restore from that of any other, even of the same backup.
    package var nonce = UInt64.random(in: 1 << 63 ... .max)

    package init(source: String, dataDirectory: String, members: [ClusterMember], localID: MemberID) {
        self.source = source
        self.dataDirectory = dataDirectory
        self.members = members.sorted { $0.id < $1.id }
        self.localID = localID
    }

    package var keepsRevisions: Bool { bumpRevision == 0 }
    var member: String { dataDirectory + "/member" }
    var wal: String { walDirectory ?? dataDirectory + "/member/wal" }
    var snapshots: String { dataDirectory + "/member/snap" }
    var database: String { snapshots + "/db" }

    /// The entries with which the log begins. They are never applied or sent.
    var entries: [Entry] {
        members.enumerated().map { offset, member in
            let change = ConfigurationEntry(
                id: nonce, change: ConfigurationChange(.addNode, member.id), context: Array(member.json.utf8))
            return Entry(
                id: EntryID(term: Term(1), index: LogIndex(UInt64(offset + 1))), kind: .configurationChange,
                data: change.data(kind: .configurationChange))
        }
    }
}

/// What a restore did.
package struct RestoreReport: Sendable {
    package var revision: Int64 = 1
    package var compactedRevision: Int64 = -1
    /// Entries of a data directory's log that its database did not hold yet.
    package var caughtUp = 0
    package var clusterID: UInt64 = 0
    /// Of an archive: the folder that was read, and the time of the last entry that was taken from it.
    package var archived: (folder: String, time: Timestamp)?
    /// The faults of an archive that were met, and did not stand in the way.
    package var damage: [Damage] = []
}

/// Makes the data directory of a member of a new cluster from any state: keys with their
/// revisions, leases, users, roles and alarms as they are; members, log and raft position new.
///
/// Order: database written, synced and named; then the log, which appears whole or not at all. The member
/// makes the `.snap` file up when it runs. A restore that was interrupted leaves no log, and is begun again
/// on an empty directory.
package struct Restore {
    private let plan: RestorePlan
    private let progress: (UInt64) -> Void

    package init(_ plan: RestorePlan, progress: @escaping (UInt64) -> Void = { _ in }) {
        invariant(
            plan.members.contains { $0.id == plan.localID },
            "The list of members for the restore does not contain the member to restore.")
        self.plan = plan
        self.progress = progress
    }

    package func run() throws(TransferError) -> RestoreReport {
        guard isEmptyOrAbsent(plan.dataDirectory) else { throw .directoryNotEmpty(plan.dataDirectory) }
        if unsafe access(plan.wal, F_OK) == 0 { throw .logDirectoryExists(plan.wal) }
        return try runInPreparedDirectory()
    }

    /// The directory may have other files, but no log and no state.
    package func runInPreparedDirectory() throws(TransferError) -> RestoreReport {
        var report = RestoreReport()
        let environment = try writeDatabase(&report)
        if isDirectory(plan.source), Catalog.of(plan.source) == nil {
            report.caughtUp = try LogCatchUp.run(environment, wal: plan.source + "/member/wal")
        }
        try finish(environment, &report)
        return report
    }

    /// Restores a moment of an archive that is chosen already. The directory must have no log and no state.
    package func run(along route: Route) throws(TransferError) -> RestoreReport {
        var report = RestoreReport()
        let environment = try replay(route, &report)
        try finish(environment, &report)
        return report
    }

    private func finish(_ environment: Environment, _ report: inout RestoreReport) throws(TransferError) {
        // The entries keep term 1, so that they are those of etcd's restore.
        let term = plan.keepsRevisions ? Term(1) : max(Term(1), try storedState(environment).consistentTerm)
        let position = try writeIdentity(environment)
        (report.revision, report.compactedRevision) = try revisions(of: environment)
        report.clusterID = clusterID(of: plan.members.map(\.id))
        try writeMarks()
        try writeLog(position, in: term, clusterID: report.clusterID)
    }

    private func writeMarks() throws(TransferError) {
        do throws(DiskError) {
            let format = plan.compression == nil ? FormatFile.plain : FormatFile.compressed
            try FormatFile.write(
                plan.keepsRevisions ? format : FormatFile.bumped, inMember: plan.member, on: SystemDisk())
            guard !plan.keepsRevisions else { return }
            try BumpMark(.restore, bumpedBefore: plan.bumpRevision ?? 0)
                .write(inMember: plan.member, on: SystemDisk())
        } catch {
            throw .journal(.disk(error))
        }
    }

    /// Nothing is made before the source is verified.
    private func writeDatabase(_ report: inout RestoreReport) throws(TransferError) -> Environment {
        guard let catalog = Catalog.of(plan.source) else {
            guard plan.target == .newest else { throw .archive(.noArchive(plan.source)) }
            let source = try openSource()
            try makeDirectories()
            try DatabaseLoad.run(source, to: plan.database, compression: plan.compression, progress: progress)
            return try backend { () throws(BackendError) in
                try Environment(path: plan.database, options: .init(compression: plan.compression))
            }
        }
        let route = try archive { () throws(ArchiveError) in try catalog.route(to: plan.target) }
        defer { report.damage = catalog.damage }
        return try replay(route, &report)
    }

    private func replay(_ route: Route, _ report: inout RestoreReport) throws(TransferError) -> Environment {
        try makeDirectories()
        let (environment, time) = try ArchiveReplay.run(
            route, to: plan.target, path: plan.database, compression: plan.compression, progress: progress)
        report.archived = (route.folder, time)
        do throws(DiskError) {
            try route.writeTag(at: plan.member + "/archive", random: plan.nonce, on: SystemDisk())
        } catch {
            throw .journal(.disk(error))
        }
        return environment
    }

    private func makeDirectories() throws(TransferError) {
        for path in [plan.dataDirectory, plan.member, plan.snapshots, parentDirectory(of: plan.wal)] {
            try makeDirectory(path)
        }
    }

    private func openSource() throws(TransferError) -> StateSource {
        guard isDirectory(plan.source) else {
            let source = try StateSource(path: plan.source)
            if source.kind == .bbolt, !plan.skipsHashCheck {
                try SnapshotTrailer.verify(plan.source, progress: progress)
            }
            if source.kind == .bbolt { try EtcdDatabase(path: plan.source).refuseLaterBackup() }
            if source.kind == .snapshot { try source.verify(progress: progress) }
            return source
        }
        let (source, wal) = (
            try StateSource(path: plan.source + "/member/snap/db"), plan.source + "/member/wal"
        )
        if source.kind == .bbolt { try EtcdDatabase(path: source.path).refuseLaterBackup() }
        try LogCatchUp.requireLog(in: wal, of: plan.source)
        if let state = try source.environment.map(storedState),
            let log = try? LogOutline(of: wal, noting: state.lastRequest?.id.index),
            state.contradicts(log.noted, commit: log.state.commit)
        {
            throw .logDoesNotReach(directory: wal, index: state.consistentIndex.rawValue)
        }
        return source
    }

    /// Replaces members and raft position by those of the new cluster, and bumps the revision.
    private func writeIdentity(_ environment: Environment) throws(TransferError) -> SnapshotMetadata {
        let position = SnapshotMetadata(
            id: EntryID(term: Term(1), index: LogIndex(UInt64(plan.members.count))),
            configuration: ConfigurationState(voters: plan.members.map(\.id)))
        let (current, amount) = (try revisions(of: environment).current, plan.bumpRevision ?? 0)
        var stale: [(Bucket, [UInt8])] = [(.cluster, BumpRecord.key)]
        do throws(BackendError) {
            let reading = try environment.read()
            for bucket in [Bucket.members, .membersRemoved] {
                try reading.forEach(bucket) { key, _ in
                    stale.append((bucket, copy(of: key)))
                    return true
                }
            }
        } catch {
            throw .backend(error)
        }
        do throws(BackendError) {
            var transaction = try environment.write()
            for (bucket, key) in stale { try transaction.delete(bucket, key: key) }
            for member in plan.members {
                try transaction.put(.members, Array(member.id.hex.utf8), Array(member.json.utf8))
            }
            for change in StoredState.changes(toPosition: position) {
                if let value = change.value { try transaction.put(change.bucket, change.key, value) }
            }
            let index = position.id.index.rawValue
            let stamp = HistoryStamp(
                index: index, term: 1, data: plan.entries[plan.members.count - 1].data, lineage: .restored)
            try transaction.put(.meta, MetaKey.stamp, stamp.record(at: index))
            if amount > 0 {
                // Without key or value, as etcd leaves it there: HashKV includes it.
                try transaction.put(.key, EtcdRevisionKey(main: current + amount).storedBytes, [])
                try transaction.scheduleCompaction(at: current + amount)
            }
            try transaction.commit()
        } catch {
            throw .backend(error)
        }
        return position
    }

    private func revisions(of environment: Environment) throws(TransferError) -> (
        current: Int64, compacted: Int64
    ) {
        try onKeyspace { () throws(MVCCError) in try Keyspace.revisions(in: environment) }
    }

    private func writeLog(
        _ position: SnapshotMetadata, in term: Term, clusterID: UInt64
    ) throws(TransferError) {
        let metadata = LogMetadata(memberID: plan.localID, clusterID: clusterID)
        let state = HardState(term: term, vote: plan.members[0].id, commit: position.id.index)
        do throws(JournalError) {
            var log = try DurableLog.create(in: plan.wal, metadata: metadata, options: plan.logOptions)
            try log.save(plan.entries, hardState: state, mustSync: true)
            try log.saveSnapshot(position)
            try log.close()
        } catch {
            throw .journal(error)
        }
    }
}

extension WriteTransaction {
    /// The next opening of the keys carries it out.
    mutating func scheduleCompaction(at revision: Int64) throws(BackendError) {
        try put(.meta, Array("scheduledCompactRev".utf8), EtcdRevisionKey(main: revision).etcdBytes)
    }
}

private func isEmptyOrAbsent(_ path: String) -> Bool {
    do throws(DiskError) { return try SystemDisk().list(path)?.isEmpty ?? true } catch { return false }
}

/// Makes a directory (0700) and those above it that are missing.
package func makeDirectory(_ path: String) throws(TransferError) {
    if isDirectory(path) { return }
    // This also bounds the recursion.
    guard path.utf8.count < PATH_MAX else { throw .system(call: "mkdir", path: path, errno: ENAMETOOLONG) }
    let above = parentDirectory(of: path)
    if above != path, above != "." { try makeDirectory(above) }
    guard unsafe mkdir(path, 0o700) == 0 || errno == EEXIST else {
        throw .system(call: "mkdir", path: path, errno: errno)
    }
    leaveToOwner(path)
    // One may be allowed to make names in a folder that one may not read.
    do throws(DiskError) { try SystemDisk().syncDirectory(above) } catch {
        if error.errno != EACCES { throw .journal(.disk(error)) }
    }
}
