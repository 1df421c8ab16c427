import Backend
import Journal
import Logging
import MVCC
import Raft
import Store

/// Reads the data directory of a member, or creates a new member.
///
/// The log is the truth. The database may lag behind it: then the missing entries are applied again. A lost
/// or damaged database is rebuilt (`DatabaseRebuilder`), and that of a real etcd is converted
/// (`EtcdTakeover`). The database must not be ahead of the log. If some file of the directory proves that
/// there was a later state than the one found, the member does not start, unless its caller lets it heal
/// (`beginHealing`).
package struct DirectoryRecovery {
    package typealias OutlineReading = @Sendable () throws(JournalError) -> LogOutline

    let directory: DataDirectory
    /// The disk of the log and the snapshots.
    let disk: any Disk
    let logger: Logger
    private let newcomer: () throws(BootError) -> Newcomer

    package var logOptions = LogOptions()
    package var databaseOptions = Environment.Options()
    /// The number of applied entries that are read into memory for members that lag behind.
    package var appliedMax = UInt64.max
    /// Whether the member founds a cluster if it has promised nothing yet (--initial-cluster-state=new).
    package var isFounder = true
    /// False leaves a sound database of an earlier format as it is, for a caller that only reads it.
    var isConverting = true
    /// False refuses a member that is healing, for a caller that would not keep it from voting.
    var isHealable = true
    /// True goes on with a log that has less than it had synced, in a cluster of one or two voters.
    package var acceptsShortLog = false
    /// Set for --force-new-cluster: the URL with which the member is added if it is no voter.
    package var forcedPeerURL: String?
    /// Begins to read the log beside the database, and returns what waits for the result. Without a second
    /// thread the log is read when it is waited for.
    package var meanwhile: (@escaping OutlineReading) -> OutlineReading = { $0 }
    /// Called when the records of the database begin to be read. Its result is told how far that is.
    package var loadProgress: () -> LoadProgress.Report = { { _, _ in } }

    /// The folders of `directory` must exist. `newcomer` is asked for the identity of a member without a log.
    package init(
        directory: DataDirectory, disk: any Disk, logger: Logger,
        newcomer: @escaping () throws(BootError) -> Newcomer
    ) {
        self.directory = directory
        self.disk = disk
        self.logger = logger
        self.newcomer = newcomer
    }

    var snapshots: SnapshotDirectory { SnapshotDirectory(directory.snapshots, disk: disk) }

    /// The directory stays locked as long as the database of the result is open.
    package func run() throws(BootError) -> Boot {
        let format = try DataFormat(of: directory, on: disk)
        // The lock comes before anything is read or removed, because another process may be using the
        // directory.
        let lock = try lock()
        let found = try DatabaseFile(at: directory.database)
        let claim = found == .etcd ? try EtcdClaim(directory.database) : nil
        defer { withExtendedLifetime(claim) {} }
        try journal { () throws(JournalError) in try snapshots.removeTemporaries() }
        try backend { () throws(BackendError) in try removeLeftovers(of: directory.database) }
        let opener = DatabaseOpener(
            path: directory.database, options: databaseOptions, lock: lock, progress: loadProgress)
        let amnesia = try continueHealing(opener, found)
        let isInitialised = try journal { () throws(JournalError) in
            try DurableLog.exists(in: directory.wal, disk: disk)
        }
        if amnesia != nil, !isInitialised { throw logMissing(beside: healingMark.path) }
        let boot = isInitialised ? try restart(opener, found, amnesia) : try self.found(opener, found)
        try stopMark.remove()
        // This comes last, so that a start which is refused leaves the files to the release that wrote them.
        switch boot.environment.format {
        case .checked: try format.declareNewest()
        case .plain: if isConverting { try format.convert(boot.environment, logger: logger) }
        }
        return boot
    }

    func lock() throws(BootError) -> ProcessLock {
        try backend { () throws(BackendError) in try ProcessLock(database: directory.database) }
    }

    // A new member.

    private func found(_ opener: DatabaseOpener, _ file: DatabaseFile) throws(BootError) -> Boot {
        try refuseTraces()
        if file == .etcd { try setEmptyDatabaseAside() }
        if file == .own { try refuseUsedDatabase(opener) }
        let newcomer = try newcomer()
        if file != .own { try directory.space.requireMinimum() }
        let database = try opener.openAsIs()
        let state = database.state
        let metadata = LogMetadata(memberID: newcomer.localID, clusterID: newcomer.clusterID)
        let log = try journal { () throws(JournalError) in
            try DurableLog.create(in: directory.wal, metadata: metadata, options: logOptions, disk: disk)
        }
        logger.info(
            "starting local member",
            metadata: [
                "local-member-id": "\(newcomer.localID.hex)",
                "cluster-id": "\(String(newcomer.clusterID, radix: 16))",
            ])
        return Boot(
            log: log, metadata: metadata, start: newcomer.start, lastSnapshot: LogIndex(0), newestFile: nil,
            environment: database.environment, keyspace: database.keyspace, state: state,
            founders: newcomer.others)
    }

    // A member that ran before.

    private func restart(
        _ opener: DatabaseOpener, _ file: DatabaseFile, _ amnesia: Amnesia?
    ) throws(BootError) -> Boot {
        let (database, outline) = try database(opener, file)
        let state = database.state
        try refuseLostEnd(outline, state)
        try refuseCut(outline, state)
        // The database contains everything up to its consistent index. So the log is read from the newest
        // snapshot record at or before it, even if the file of that snapshot is lost or damaged.
        let base = outline.snapshots.map(\.id).filter { $0.index <= state.consistentIndex }.max() ?? .zero
        let newest = try journal { () throws(JournalError) in
            try snapshots.newest(among: [base], scrutiny: .ends)
        }
        let recovery = try journal { () throws(JournalError) in
            try DurableLog.recover(
                in: directory.wal, from: base, applied: state.consistentIndex,
                appliedMax: appliedMax, options: logOptions,
                disk: disk)
        }
        report(recovery.report)
        // The commit index of the log may be old, because it is not synced by itself. Everything in the
        // database was committed.
        var hardState = recovery.hardState
        hardState.commit = max(hardState.commit, state.consistentIndex)
        let applied = state.applied
        let metadata = recovery.metadata
        try refuseIfRemoved(metadata.memberID, state)
        let compacted = recovery.compacted
        var entries = recovery.entries
        let isPristine = entries.isEmpty && recovery.hardState == HardState() && base == .zero
        var log = recovery.intoLog()
        if isPristine, isFounder, amnesia == nil {
            return try foundAgain(log, metadata, database)
        }
        if let forcedPeerURL {
            if amnesia != nil, hardState.commit == LogIndex(0) { throw .healing(directory) }
            let forced = try ForcedCluster(
                localID: metadata.memberID, peerURL: forcedPeerURL, base: compacted, entries: entries,
                hardState: hardState,
                configuration: applied.configuration, applied: state.consistentIndex)
            try force(forced, &entries, &hardState, &log)
            if amnesia != nil { try healingMark.remove() }
        }
        var start = Node.Restart(
            hardState: hardState, compacted: compacted, entries: entries, applied: applied)
        if forcedPeerURL == nil { start.amnesia = amnesia }
        announce(metadata, hardState, state)
        return Boot(
            log: log, metadata: metadata, start: .restart(start), lastSnapshot: base.index,
            newestFile: newest.snapshot?.metadata, environment: database.environment,
            keyspace: database.keyspace, state: state, founders: [])
    }

    private func force(
        _ forced: ForcedCluster, _ entries: inout [Entry], _ hardState: inout HardState,
        _ log: inout DurableLog
    ) throws(BootError) {
        entries = entries.prefix { $0.index <= forced.kept.index } + forced.added
        hardState = forced.hardState
        do throws(JournalError) {
            try log.save(forced.added, hardState: hardState, mustSync: true)
        } catch {
            throw BootError(error)
        }
        logger.warning(
            "forcing a cluster of one member",
            metadata: ["removed-members": .stringConvertible(forced.added.count)])
    }

    private func announce(_ metadata: LogMetadata, _ hardState: HardState, _ state: StoredState) {
        logger.info(
            "restarting local member",
            metadata: [
                "local-member-id": "\(metadata.memberID.hex)",
                "cluster-id": "\(String(metadata.clusterID, radix: 16))",
                "commit-index": .stringConvertible(hardState.commit.rawValue),
                "consistent-index": .stringConvertible(state.consistentIndex.rawValue),
            ])
    }

    /// 1. A founder has made its log. 2. It is killed before the first write, which carries the founding
    /// entries. 3. Started from that log it would have no configuration, and never elect or be elected.
    /// It has promised nothing yet, so it founds again.
    private func foundAgain(
        _ log: consuming DurableLog, _ metadata: LogMetadata, _ database: OpenDatabase
    ) throws(BootError) -> Boot {
        let newcomer = try newcomer()
        guard newcomer.localID == metadata.memberID, newcomer.clusterID == metadata.clusterID else {
            throw .logOfAnother(metadata.memberID, directory)
        }
        return Boot(
            log: log, metadata: metadata, start: newcomer.start, lastSnapshot: LogIndex(0), newestFile: nil,
            environment: database.environment, keyspace: database.keyspace, state: database.state,
            founders: newcomer.others)
    }

    /// Refuses the start of a member that was removed from its cluster.
    private func refuseIfRemoved(_ id: MemberID, _ state: StoredState) throws(BootError) {
        guard state.removed.contains(id), forcedPeerURL == nil else { return }
        throw .removed(directory)
    }

    private func report(_ report: RecoveryReport) {
        guard let repair = report.repair else { return }
        logger.warning(
            "repaired WAL: its last record was torn by a crash",
            metadata: [
                "path": "\(repair.path)", "offset": .stringConvertible(repair.offset),
                "copy": "\(repair.copyPath ?? "none: the disk is nearly full")",
            ])
    }

    /// Opens the database and reads it, while the log is read. A lost or damaged database is rebuilt before,
    /// and that of an etcd converted.
    private func database(
        _ opener: DatabaseOpener, _ file: DatabaseFile
    ) throws(BootError) -> (OpenDatabase, LogOutline) {
        let outline = { @Sendable [directory, disk] () throws(JournalError) in
            try LogOutline(of: directory.wal, disk: disk)
        }
        var reading: OutlineReading = outline
        let mark = DamageMark(in: directory)
        let marked = mark.reason
        var (opened, damage): (OpenDatabase?, String?) = (nil, marked)
        if file == .own, marked == nil {
            do throws(DatabaseOpener.Failure) {
                // The database has the disk first. The log is read while the processors build the index.
                opened = try opener.open(checked: { reading = meanwhile(outline) })
            } catch .damaged(let reason) {
                damage = reason
            } catch {
                throw error.bootError
            }
        }
        let log = try journal(reading)
        let rebuilder = DatabaseRebuilder(directory: directory, disk: disk, log: log, logger: logger)
        if let marked, file != .own || (try? rebuilder.origin(marked)) == nil {
            // Nothing can replace the file. It is used if all of it is found sound now.
            try mark.remove()
            return try database(opener, file)
        }
        switch file {
        case .missing: try rebuilder.rebuild(reason: "it is missing")
        case .etcd: try EtcdTakeover(directory: directory, disk: disk, log: log, logger: logger).run()
        case .own:
            if let damage { try rebuilder.rebuild(reason: damage) }
            if marked != nil { try mark.remove() }
            guard let index = opened?.state.consistentIndex else { break }
            // A member makes its own snapshots from the database, which therefore is never older than they
            // are.
            if log.completes(index), log.snapshots.allSatisfy({ $0.id.index <= index }), let opened {
                return (opened, log)
            }
            // Nobody has the file open when it is replaced.
            opened = nil
            try rebuilder.catchUp(from: index, of: file)
        }
        return (try opener.openAsIs(), log)
    }

    private func backend<R>(_ body: () throws(BackendError) -> R) throws(BootError) -> R {
        do throws(BackendError) { return try body() } catch { throw BootError(error) }
    }
}
