import Backend
import Journal
import Logging
import MVCC
import Pacing
import Raft
import Store
import Transfer

/// Reads the data directory of a member, or creates a new member.
///
/// A start first reads everything (`DirectorySurvey`), then decides (`StartPlan`), and only then writes. So
/// one that is refused leaves the files as they were.
package struct DirectoryRecovery {
    package typealias OutlineReading = @Sendable () throws(JournalError) -> LogOutline

    /// Whether a member that has lost something may heal, or be forced.
    package enum Consent {
        case granted(StartPlan.Grant)
        case denied
        /// A log has appeared in the meantime.
        case surveyAgain
    }

    let directory: DataDirectory
    /// The disk of the log and the snapshots.
    let disk: any Disk
    let logger: Logger
    private let newcomer: () throws(BootError) -> Newcomer

    package var logOptions = LogOptions()
    package var databaseOptions = Environment.Options()
    /// A tool removes no file to make room.
    package var limits = Volume.Limits(snapshotsMax: 0, walsMax: 0)
    /// The number of applied entries that are read into memory for members that lag behind.
    package var appliedMax = UInt64.max
    /// Whether the member founds a cluster if it has promised nothing yet (--initial-cluster-state=new).
    package var isFounder = true
    /// The other members, for a member that returns without any data.
    var knownPeers: [ClusterMember] = []
    /// False leaves a sound database of an earlier format as it is, for a caller that only reads it.
    var isConverting = true
    /// False refuses a member that is healing, for a caller that would not keep it from voting.
    var isHealable = true
    /// Whether `run` leaves the segments unread whose entries the database has, as long as all else is in
    /// order. The `Scrubber` finds their damage later.
    package var skipsOldSegments = false
    /// Whether a member that has lost a part of its state may get it back from the others.
    package var mayHeal = false
    /// Is asked when there is such a loss or damage, and a remedy. It may wait for other members.
    package var consent: (DirectorySurvey) -> Consent = { $0.identity.map { .granted(.init($0)) } ?? .denied }
    /// Which of the stored members the flags describe, if they leave no doubt.
    package var intended: ([ClusterMember]) -> MemberID? = { _ in nil }
    /// Set for --force-new-cluster: the URLs with which the member is added if it is none.
    private var forcedPeerURLs: [String]?
    /// Whether the flag is given, even if it has acted before.
    private var hasForceFlag = false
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

    /// For a tool, which founds no member.
    package init(existing directory: DataDirectory, logger: Logger) {
        self.init(directory: directory, disk: SystemDisk(), logger: logger) { () throws(BootError) in
            throw .configuration("the member has never been part of a cluster")
        }
        isFounder = false
    }

    private var isCompressing: Bool {
        databaseOptions.compression != nil || logOptions.compressedSizeMin != nil
    }

    /// Takes --force-new-cluster, which acts once until a start without it.
    package mutating func force(peerURLs: [String]) {
        hasForceFlag = true
        forcedPeerURLs = directory.wasForced(on: disk) ? nil : peerURLs
    }

    package var isForced: Bool { forcedPeerURLs != nil }
    var snapshots: SnapshotDirectory { SnapshotDirectory(directory.snapshots, disk: disk) }

    /// The directory stays locked as long as the database of the result is open.
    package func run() throws(BootError) -> Boot {
        var format = try DataFormat(of: directory, on: disk)
        // The lock comes before anything is read or removed, because another process may be using the
        // directory.
        let lock = try lock()
        // Even a start that is refused counts, because its advice may be to force the member.
        if !hasForceFlag { try directory.remove(directory.forceMark, on: disk) }
        let found = try DatabaseFile(at: directory.database)
        let claim = found == .etcd ? try EtcdClaim(directory.database) : nil
        defer { withExtendedLifetime(claim) {} }
        let opener = DatabaseOpener(
            path: directory.database, options: databaseOptions, lock: lock, progress: loadProgress)
        if isForced { try renewRemovedID() }
        var opened: OpenDatabase?
        let (survey, plan) = try plan { () throws(BootError) in
            try self.survey(skipsOldSegments: skipsOldSegments && !isForced) {
                known throws(DatabaseOpener.Failure) in
                opened = nil
                let database = try opener.open(known: known)
                opened = database
                return (database.state, try DatabaseOpener.damage(of: database.environment))
            }
        }
        // Nobody has the file open when it is replaced.
        if !keepsDatabaseAsItIs(plan, survey) { opened = nil }
        // A database of format 1 gets the number when it is converted.
        if isCompressing, opened?.environment.format != .plain { try format.declare(FormatFile.compressed) }
        var boot = try carryOut(plan, survey) { () throws(BootError) in
            if let opened { opened } else { try opener.openAsIs() }
        }
        try stopMark.remove()
        try spendTicket()
        // This comes last, so that a start which is refused leaves the files to the release that wrote them.
        switch boot.environment.format {
        case .checked where isCompressing: break
        case .checked: try format.declarePlain(&boot, walsMax: limits.walsMax, logger: logger)
        case .plain: if isConverting { try format.convert(boot.environment, logger: logger) }
        }
        if boot.bumpMark != nil { try format.declare(FormatFile.bumped) }
        if isForced { try onDisk(disk.replace(directory.forceMark, by: [])) }
        boot.isForced = isForced
        return boot
    }

    /// What `run` would do with what `read` finds. Throws why it would be refused.
    package func plan(
        _ read: () throws(BootError) -> DirectorySurvey
    ) throws(BootError) -> (survey: DirectorySurvey, plan: StartPlan) {
        let remedy: StartPlan.Remedy = isForced ? .force : mayHeal ? .heal : .refuse
        while true {
            var survey = try read()
            guard isHealable || survey.mark == nil else { throw .healing(directory) }
            if remedy != .force, let found = survey.localID, let wanted = intended(survey.members),
                found != wanted, survey.members.contains(where: { $0.id == found })
            {
                throw .logOfPeer(found, intended: wanted, directory)
            }
            var granted: StartPlan.Grant?
            // A database with damaged values is given up only for a copy that peers have promised.
            let mayAsk = remedy == .heal && survey.mark == nil && (survey.loss == nil || survey.hasNewLoss)
            let damage = mayAsk ? survey.damage : nil
            if remedy != .refuse, survey.hasNewLoss || damage != nil {
                switch consent(survey) {
                case .granted(let grant): granted = grant
                case .denied: break
                case .surveyAgain: continue
                }
            }
            if let damage, granted?.isCovered == true { survey = try surveyWithoutDatabase(damage) }
            return (survey, try StartPlan(survey, remedy: remedy, granted: granted))
        }
    }

    private func carryOut(
        _ plan: StartPlan, _ survey: DirectorySurvey, open: () throws(BootError) -> OpenDatabase
    ) throws(BootError) -> Boot {
        try journal(snapshots.removeTemporaries())
        try backend(removeLeftovers(of: directory.database))
        if case .create = plan.log { return try found(survey, open) }
        let rebuilder = DatabaseRebuilder(
            plan: plan, survey: survey, disk: disk, logger: logger, compression: databaseOptions.compression)
        try rebuilder.requireRoom()
        try rebuilder.setRejectedAside()
        makeRoom(for: plan, survey) { (try? open())?.environment.verify() == true }
        if let cause = plan.bumpCause { try markBump(cause) }
        try prepareLog(plan, survey)
        try rebuilder.run()
        if let log = try outline(after: plan, survey), let end = endOfReplay(of: log, for: plan, survey) {
            try replay(log, through: end, into: open())
        }
        let database = try open()
        if case .replace(_, let base, _, _) = plan.log {
            return try restart(database, from: base?.id ?? .zero, base?.id.index, plan.mark)
        }
        // The database contains everything up to its consistent index. So the log is read from the newest
        // snapshot record at or before it, even if the file of that snapshot is lost or damaged.
        let recorded = survey.outline?.snapshots.map(\.id) ?? []
        let base = recorded.filter { $0.index <= database.state.consistentIndex }.max()
        return try restart(
            database, from: base ?? .zero, earlier: recorded, survey.outline?.foundation, plan.mark)
    }

    /// The cause that was found first stays.
    private func markBump(_ cause: RevisionBump.Cause) throws(BootError) {
        guard try directory.readBumpMark(on: disk) == nil else { return }
        try onDisk(BumpMark(cause).write(inMember: directory.member, on: disk))
    }

    func lock() throws(BootError) -> ProcessLock {
        try backend(ProcessLock(database: directory.database))
    }

    // A new member.

    private func found(
        _ survey: DirectorySurvey, _ open: () throws(BootError) -> OpenDatabase
    ) throws(BootError) -> Boot {
        let newcomer = try newcomer()
        // That etcd was stopped before it created its log, so its database is empty.
        let path = directory.database
        if survey.isOfEtcd {
            try onDisk(SystemDisk().rename(path, to: path + ".etcd"))
        }
        if survey.ownState == nil { try directory.space.requireMinimum() }
        let database = try open()
        let log = try journal(
            DurableLog.create(
                in: directory.wal, metadata: newcomer.identity, options: logOptions, disk: disk))
        logger.info(
            "starting local member",
            metadata: [
                "local-member-id": "\(newcomer.identity.memberID.hex)",
                "cluster-id": "\(String(newcomer.identity.clusterID, radix: 16))",
            ])
        return Boot(log, database, newcomer.start, founders: newcomer.others)
    }

    // A member that ran before.

    private func restart(
        _ database: OpenDatabase, from base: EntryID, earlier: [EntryID] = [], _ foundation: LogIndex?,
        _ mark: PromiseFile.Content?
    ) throws(BootError) -> Boot {
        let state = database.state
        let newest = try journal(
            snapshots.newest(among: earlier.filter { $0 < base } + [base], scrutiny: .ends))
        let recovery = try journal(
            DurableLog.recover(
                in: directory.wal, from: base, applied: state.consistentIndex,
                appliedMax: appliedMax, options: logOptions, disk: disk))
        report(recovery.report)
        // The commit index of the log may be old, because it is not synced by itself. Everything in the
        // database was committed.
        var hardState = recovery.hardState
        hardState.commit = max(hardState.commit, state.consistentIndex)
        let applied = state.applied
        let metadata = recovery.metadata
        let compacted = recovery.compacted
        var entries = recovery.entries
        let isPristine = entries.isEmpty && recovery.hardState == HardState() && base == .zero
        var log = recovery.intoLog()
        // 1. A founder has made its log. 2. It is killed before the first write, which carries the founding
        // entries. 3. Started from that log it would have no configuration, and never elect or be elected.
        // It has promised nothing yet, so it founds again.
        if isPristine, isFounder, mark == nil {
            let newcomer = try newcomer()
            guard newcomer.identity == metadata else { throw .logOfAnother(metadata.memberID, directory) }
            return Boot(log, database, newcomer.start, founders: newcomer.others)
        }
        if let forcedPeerURLs {
            let forced = try ForcedCluster(
                localID: metadata.memberID, peerURLs: forcedPeerURLs, base: compacted, entries: entries,
                hardState: hardState, configuration: applied.configuration, applied: state.consistentIndex)
            entries = entries.prefix { $0.index <= forced.kept.index } + forced.added
            hardState = forced.hardState
            try journal(log.save(forced.added, hardState: hardState, mustSync: true))
            logger.warning(
                "forcing a cluster of one member",
                metadata: ["removed-members": .stringConvertible(forced.removedCount)])
        }
        let isAlone = isForced || mark?.hasLostEntries == true
        let bumpMark = try noteLoss(in: database, endingAt: entries.last?.id ?? compacted, mark)
        if mark != nil, isAlone { try healingMark.remove() }
        var start = Node.Restart(
            hardState: hardState, compacted: compacted, entries: entries, applied: applied)
        if let mark, !isAlone { (start.amnesia, start.remains) = (mark.amnesia, mark.remains) }
        start.remains.voters = knownPeers.filter { !$0.isLearner }.map(\.id)
        start.lossThrough = bumpMark?.lossThrough
        announce(metadata, hardState, state)
        var boot = Boot(log, database, .restart(start), founders: knownPeers)
        (boot.lastSnapshot, boot.newestFile) = (base.index, newest.snapshot?.metadata)
        (boot.foundation, boot.bumpMark) = (min(foundation ?? LogIndex(0), base.index), bumpMark)
        return boot
    }

    /// Leaves the files that tell of writes which may be lost. Returns nil if there can be none.
    private func noteLoss(
        in database: OpenDatabase, endingAt last: EntryID, _ mark: PromiseFile.Content?
    ) throws(BootError) -> BumpMark? {
        if mark?.hasLostEntries == true {
            try directory.noteLostWrites("writes behind index \(last.index.rawValue) may be lost", on: disk)
        }
        // A later term has had a leader, which has dealt with the restore.
        if mark == nil, last.term <= Term(1), database.state.isRestoredByEtcd(beside: database.keyspace) {
            try markBump(.restore)
        }
        return try directory.readBumpMark(on: disk)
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

    private func report(_ report: RecoveryReport) {
        guard let repair = report.repair else { return }
        logger.warning(
            "repaired WAL: its last record was torn by a crash",
            metadata: [
                "path": "\(repair.path)", "offset": .stringConvertible(repair.offset),
                "copy": "\(repair.copyPath ?? "none: the disk is nearly full")",
            ])
    }
}
