import Journal
import Logging
import MVCC
import Raft
import Store
import Transfer

/// Keeps a sole voter that has lost entries from giving their revisions out again.
///
/// 1. The database takes all entries that are left. 2. Its revision is raised at a new index, in a new term.
/// 3. The WAL records that position like a snapshot from a leader, so no member and no rebuild can get past
/// it by entries alone. 4. The mark of the healing goes. After a crash before that, all is done once more.
extension DirectoryRecovery {
    func raiseRevision(
        of database: OpenDatabase, after entries: [Entry], _ log: consuming DurableLog
    ) throws(BootError) -> Boot {
        let environment = database.environment
        let raised: OpenDatabase
        let term = RevisionBump.term(after: max(log.hardState.term, database.state.consistentTerm))
        do {
            var machine = try CatchUpMachine(database.keyspace, database.state)
            try machine.apply(entries)
            try RevisionBump.run(environment, above: database.keyspace.currentRevision, in: term)
            raised = try OpenDatabase(
                environment: environment, keyspace: Keyspace(environment: environment),
                state: StoredState.load(from: environment))
        } catch {
            throw .database("cannot raise the revision above the writes that are lost: \(error)")
        }
        let position = raised.state.applied
        try journal(
            log.save([], hardState: HardState(term: term, commit: log.hardState.commit), mustSync: true))
        try journal(log.saveSnapshot(position))
        let text =
            "writes behind revision \(database.keyspace.currentRevision) may be lost; revisions go on from "
            + "\(raised.keyspace.currentRevision), and the history before that is compacted"
        logger.error("\(text)")
        try directory.noteLostWrites(text, on: disk)
        try healingMark.remove()
        log.release(upTo: position.id.index)
        announce(log.metadata, log.hardState, raised.state)
        let start = Node.Restart(
            hardState: log.hardState, compacted: position.id, entries: [], applied: position)
        var boot = Boot(log, raised, .restart(start), founders: [])
        (boot.lastSnapshot, boot.foundation) = (position.id.index, position.id.index)
        return boot
    }
}

extension DataDirectory {
    /// A file that says which writes are lost. Doctor warns until the operator deletes it.
    package var lostWrites: String { member + "/lost-writes" }

    package func noteLostWrites(_ text: String, on disk: any Disk) throws(BootError) {
        try onDisk(disk.replace(lostWrites, by: Array((text + "\n").utf8)))
    }
}
