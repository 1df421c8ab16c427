import Backend
import Journal
import MVCC
import Pacing
import Raft
import Telemetry

/// The log, and the rules by which it is written.
///
/// A failed write ends the member: it is then unknown what is on the disk, and nothing may be acknowledged
/// any more.
package struct Journaler: ~Copyable, Sendable {
    private var log: DurableLog
    /// Counts the bytes of records. The disk only sees whole blocks.
    private let written: Gauge
    private var counted: UInt64 = 0
    /// The end of the log, once something was added to it.
    private var last: EntryID?
    /// Whether a snapshot was recorded since the start. No segment is removed before that.
    private var hasReleased = false
    /// Whether other members may claim only as much as the database is large.
    private var areClaimsBounded = true
    private var databaseSize: @Sendable () -> UInt64 = { .max }
    /// Returns the indexes from which the archive needs the WAL. Only the free space bounds them.
    package var archiveClaims: @Sendable () -> [LogIndex] = { [] }
    /// Is told what the log has when it is closed.
    package var closed: (@Sendable (LogMetadata, Promises) -> Void)?

    /// `walsMax` is the number of segments that are kept; 0 keeps all.
    package init(log: consuming DurableLog, walsMax: Int, written: Gauge) {
        log.segmentsMax = walsMax
        self.log = log
        self.written = written
    }

    /// Lets spares go before a write fails for lack of space, and bounds the claims of other members.
    package mutating func keep(within volume: Volume, _ backlogs: Backlogs) {
        log.makeRoom = {
            guard let checkpoint = backlogs.status.checkpoint else { return false }
            return volume.makeRoomForWAL(checkpoint: checkpoint, verify: backlogs.keyspace.environment.verify)
        }
        databaseSize = { UInt64(backlogs.keyspace.environment.sizeOnDisk.bytes) }
    }

    /// Writes everything of `write` at once, and returns when what must be durable is. A received snapshot is
    /// recorded before, by a write of its own, and older segments are released after it.
    mutating func save(_ write: Write) throws(MemberFailure) {
        do throws(JournalError) {
            if let snapshot = write.snapshot { try log.saveSnapshot(snapshot) }
            try log.save(write.entries, hardState: write.hardState, mustSync: write.mustSync)
            if let snapshot = write.snapshot { try release(snapshot) }
        } catch {
            throw .logNotWritten(error)
        }
        last = write.entries.last?.id ?? write.snapshot?.id ?? last
        count()
    }

    /// Records a checkpoint. From then on its file counts, and older segments may be removed.
    mutating func record(_ metadata: SnapshotMetadata, into outbox: inout Outbox) throws(MemberFailure) {
        do throws(JournalError) {
            // A snapshot received in the meantime is newer: then this file is not recorded.
            if metadata.id.index >= log.snapshotted {
                try log.saveSnapshot(metadata)
                try release(metadata)
            }
        } catch {
            throw .logNotWritten(error)
        }
        count()
        outbox.send(.snapshot(.recorded(metadata)))
    }

    /// Keeps the segments with the entries from these indexes on, and removes those that nobody needs now.
    mutating func keep(_ claims: [LogIndex], areBounded: Bool) throws(MemberFailure) {
        (log.memberClaims.indexes, areClaimsBounded) = (claims, areBounded)
        guard hasReleased else { return }
        do throws(JournalError) { try purge() } catch { throw .logNotWritten(error) }
    }

    private mutating func count() {
        written.add(Int(log.bytesWritten - counted))
        counted = log.bytesWritten
    }

    private mutating func release(_ snapshot: SnapshotMetadata) throws(JournalError) {
        log.release(upTo: snapshot.id.index)
        hasReleased = true
        try purge()
    }

    private mutating func purge() throws(JournalError) {
        (log.claims, log.memberClaims.sizeMax) = (archiveClaims(), areClaimsBounded ? databaseSize() : .max)
        _ = try log.purge(maxWALs: log.segmentsMax)
    }

    /// Syncs the log and closes its segments.
    consuming func close() throws(MemberFailure) {
        let (identity, state, closed) = (log.metadata, log.hardState, closed)
        let last = log.failure == nil ? last : nil
        do throws(JournalError) { try log.close() } catch { throw .logNotClosed(error) }
        if let last { closed?(identity, Promises(term: state.term, vote: state.vote, last: last)) }
    }
}
