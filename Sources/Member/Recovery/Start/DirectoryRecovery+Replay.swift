import Journal
import Logging
import Pacing
import Raft
import Store
import Transfer

/// Applies a long WAL in portions before the member starts.
///
/// Raft begins with all entries in memory that the database lacks. After a rebuild those are all since the
/// newest snapshot, which may be gigabytes.
extension DirectoryRecovery {
    /// Whether the database that the survey has opened is the one with which the member starts.
    func keepsDatabaseAsItIs(_ plan: StartPlan, _ survey: DirectorySurvey) -> Bool {
        guard case .keep = plan.database else { return false }
        if case .replace = plan.log { return false }
        return survey.outline.flatMap { endOfReplay(of: $0, for: plan, survey) } == nil
    }

    /// That of the log which `prepareLog` has left.
    func outline(after plan: StartPlan, _ survey: DirectorySurvey) throws(BootError) -> LogOutline? {
        guard case .replace = plan.log else { return survey.outline }
        return try journal(LogOutline(of: directory.wal, disk: disk))
    }

    /// The entry up to which the WAL is applied beforehand. Nil if the database is not far behind.
    ///
    /// The plain bytes of two segments are left to Raft, if its memory allows. A crash seldom leaves the
    /// database further behind.
    func endOfReplay(of log: LogOutline, for plan: StartPlan, _ survey: DirectorySurvey) -> EntryID? {
        let left = MemoryBudget.own[.entries] < logOptions.segmentSize ? 0 : 2 * Int(logOptions.segmentSize)
        guard skipsOldSegments, let index = log.index(followedBy: left) else { return nil }
        let (applied, end) = (
            survey.state(after: plan.database).consistentIndex, min(log.state.commit, index)
        )
        return log.term(at: end).flatMap { end > applied + 1 ? EntryID(term: $0, index: end) : nil }
    }

    /// The database has to be opened anew afterwards.
    func replay(_ log: LogOutline, through end: EntryID, into database: OpenDatabase) throws(BootError) {
        guard let metadata = log.metadata else { return }
        logger.info(
            "applying the WAL to the database", metadata: ["index": .stringConvertible(end.index.rawValue)])
        var request = LogRead(
            member: metadata.memberID, term: end.term, after: database.state.consistentIndex, through: end,
            bytesMax: min(Int(logOptions.segmentSize), MemoryBudget.own[.filePart]))
        do {
            var machine = try CatchUpMachine(database.keyspace, database.state)
            // Entries are read behind another one. The first of all adds a member.
            if request.after == LogIndex(0) {
                guard let first = log.changes.first, first.index == LogIndex(1) else { return }
                try machine.apply([first])
                request.after = first.index
            }
            var reader = try CommittedEntries(
                in: directory.wal, of: metadata, from: request.after, disk: disk)
            while request.after < end.index, case .entries(let entries, _) = try reader.read(request) {
                try machine.apply(entries)
                request.after = request.after + UInt64(entries.count)
            }
        } catch let error as JournalError {
            throw BootError(error)
        } catch {
            throw .database("cannot apply the WAL to the database: \(error)")
        }
    }
}
