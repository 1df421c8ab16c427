import Journal
import Logging
import Raft
import Store

/// Replaces the log of a member that has lost part of its state (`Node+Healing`).
///
/// 1. The log gets a second name, `wal.broken`. 2. The mark `member/healing` says so. 3. A new log is made in
/// the place of the old one. 4. The mark says that. A start after a crash between 2 and 4 surveys
/// `wal.broken`, and so comes to the same plan.
extension DirectoryRecovery {
    var healingMark: PromiseFile { PromiseFile(.healing, in: directory, on: disk) }
    var stopMark: PromiseFile { PromiseFile(.stopped, in: directory, on: disk) }

    /// Has the WAL of a member that knows of its own removal written again under a new id, for a forced
    /// start. No program admits a removed id again, so a member that joins later could not apply that.
    func renewRemovedID() throws(BootError) {
        let survey = try survey()
        guard let old = survey.identity, survey.holding != nil, !survey.isOfEtcd else { return }
        var removed = survey.newestState?.removed ?? []
        for entry in survey.unappliedChanges {
            // The span does not outlive the entry's data.
            let decoded = try? unsafe MembershipChange.decode(entry.data.span.bytes)
            if case .remove(let id) = decoded?.change { removed.append(id) }
        }
        guard let id = MemberID(ticket: old.memberID.rawValue, avoiding: removed), id != old.memberID else {
            return
        }
        let identity = LogMetadata(memberID: id, clusterID: old.clusterID)
        try PromiseFile.markLog(in: directory, of: identity, promises: nil, on: disk)
    }

    /// Leaves log and mark as the plan has them.
    func prepareLog(_ plan: StartPlan, _ survey: DirectorySurvey) throws(BootError) {
        if let loss = plan.loss {
            let remedy = plan.isUnaided ? "goes on with what is left" : "heals from the others"
            logger.error("the member has lost data, and \(remedy)", metadata: ["error": "\(loss.text)"])
        }
        guard case .replace(let identity, let base, let state, let salvage) = plan.log, let mark = plan.mark
        else { return try keepLog(plan.mark, in: survey) }
        if survey.hasLog, survey.healing?.isLogKeptAside != true {
            // The log of a healing that has not ended, or has lost writes, may have their only copy.
            if survey.mark?.remains.isExhaustive == false || (try? disk.identity(directory.lostWrites)) != nil
            {
                try journal(DurableLog.preserveBroken(of: directory.wal, disk: disk))
            }
            try journal(DurableLog.keepAside(directory.wal, disk: disk))
        }
        var begun = mark
        (begun.identity, begun.isLogKeptAside) = (identity, survey.hasLog)
        begun.discardsState = survey.mark?.discardsState == true
        try healingMark.write(begun)
        if begun.discardsState { try discardState() }
        if survey.hasLog || survey.healing?.isLogKeptAside == true {
            try journal(DurableLog.remove(in: directory.wal, disk: disk))
        }
        try writeLog(of: identity, from: base, state, salvage)
        try stopMark.remove()
        try healingMark.write(mark)
        if begun.discardsState, !survey.hasLog { return }
        let rest = plan.isUnaided ? "" : "; what it lacks will come from the other members"
        logger.warning(
            "replaced the log\(rest)",
            metadata: [
                "local-member-id": "\(identity.memberID.hex)",
                "kept-index": .stringConvertible(salvage?.kept.index.rawValue ?? 0),
                "vote-is-known": .stringConvertible(mark.promises != nil),
                "old-log": "\(DurableLog.brokenPath(of: directory.wal, disk: disk))",
            ])
    }

    private func writeLog(
        of identity: LogMetadata, from base: SnapshotMetadata?, _ state: HardState, _ salvage: LogSalvage?
    ) throws(BootError) {
        let old = DurableLog.brokenPath(of: directory.wal, disk: disk)
        var log = try journal(
            DurableLog.create(in: directory.wal, metadata: identity, options: logOptions, disk: disk))
        try journal(log.save([], hardState: HardState(term: state.term, vote: state.vote), mustSync: true))
        if let base { try journal(log.saveSnapshot(base)) }
        let isWhole = try salvage?.forEachPortion(in: old, disk: disk) { entries throws(BootError) in
            // A start keeps each entry in memory until it has read that it is committed.
            var reached = state
            reached.commit = min(state.commit, entries[entries.count - 1].index)
            try journal(log.save(entries, hardState: reached, mustSync: true))
        }
        guard isWhole != false else {
            throw .database(
                "the WAL in \(old) has changed while it was read. Check the disk, and start again")
        }
        try journal(log.save([], hardState: state, mustSync: true))
        do throws(JournalError) { try log.close() } catch { throw BootError(error) }
    }

    private func keepLog(_ mark: PromiseFile.Content?, in survey: DirectorySurvey) throws(BootError) {
        guard mark != survey.healing else { return }
        if survey.mark != survey.healing {
            logger.info("the log that was missing is back", metadata: ["path": "\(directory.wal)"])
        }
        if let mark { try healingMark.write(mark) } else { try healingMark.remove() }
    }

    /// Gives every file with a state a name under which no start reads it.
    func discardState() throws(BootError) {
        _ = try DatabaseRebuilder.setAside(directory.database, isCovered: false)
        let folder = directory.snapshots
        for name in try onDisk(disk.list(folder)) ?? [] where name.hasPrefix("db.etcd") || name.hasPrefix("0")
        {
            try onDisk(disk.rename("\(folder)/\(name)", to: "\(folder)/foreign-\(name)"))
        }
        try onDisk(disk.syncDirectory(folder))
    }
}
