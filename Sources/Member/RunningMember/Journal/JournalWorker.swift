import Backend
import Journal
import MVCC
import Pacing
import Raft
import Recovery
import Store
import Telemetry
import Transfer

/// Writes the WAL, so that ticks and heartbeats never wait for a disk. It makes one write and one sync for
/// all that the replica has gathered during the one before.
///
/// A failed write ends the member: it is then unknown what is on the disk, and nothing may be acknowledged
/// any more.
struct JournalWorker: ~Copyable, Sendable {
    private var log: DurableLog
    private let links: MemberLinks
    private var counted: UInt64 = 0
    /// The end of the log, once something was added to it.
    private var last: EntryID?
    /// Whether a snapshot was recorded since the start. No segment is removed before that.
    private var hasReleased = false
    /// Whether other members may claim only as much as the database is large.
    private var areClaimsBounded = true
    private let archiveClaims: @Sendable () -> [LogIndex]

    init(
        _ log: consuming DurableLog, _ links: MemberLinks, archiveClaims: @escaping @Sendable () -> [LogIndex]
    ) {
        log.segmentsMax = links.volume.limits.walsMax
        // Spares go before a write fails for lack of space.
        log.makeRoom = { [volume = links.volume, backlogs = links.backlogs] in
            guard let checkpoint = backlogs.status.checkpoint else { return false }
            return volume.makeRoomForWAL(checkpoint: checkpoint, verify: backlogs.keyspace.environment.verify)
        }
        self.log = log
        (self.links, self.archiveClaims) = (links, archiveClaims)
    }

    /// Writes everything of `write` at once, and returns when what must be durable is. A received snapshot is
    /// recorded before, by a write of its own, and older segments are released after it.
    mutating func save(_ write: Write) throws(MemberFailure) {
        do throws(JournalError) {
            if write.entries.contains(where: { RevisionBump($0) != nil }) { try declareBump() }
            if let snapshot = write.snapshot { try log.saveSnapshot(snapshot) }
            try log.save(write.entries, hardState: write.hardState, mustSync: write.mustSync)
            if let snapshot = write.snapshot { try release(snapshot) }
        } catch {
            throw .logNotWritten(error)
        }
        last = write.entries.last?.id ?? write.snapshot?.id ?? last
        count()
    }

    private func declareBump() throws(JournalError) {
        let (folder, disk) = (links.volume.directory.member, links.volume.disk)
        guard FormatFile.read(inMember: folder, on: disk) != FormatFile.bumped else { return }
        do { try FormatFile.write(FormatFile.bumped, inMember: folder, on: disk) } catch {
            throw .disk(error)
        }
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
        // The disk only sees whole blocks, so the bytes of records are counted here.
        links.metrics.disk.walWriteBytes.add(Int(log.bytesWritten - counted))
        counted = log.bytesWritten
    }

    private mutating func release(_ snapshot: SnapshotMetadata) throws(JournalError) {
        log.release(upTo: snapshot.id.index)
        hasReleased = true
        try purge()
    }

    private mutating func purge() throws(JournalError) {
        let databaseSize = UInt64(links.store.keyspace.environment.sizeOnDisk.bytes)
        (log.claims, log.memberClaims.sizeMax) = (archiveClaims(), areClaimsBounded ? databaseSize : .max)
        _ = try log.purge(maxWALs: log.segmentsMax)
    }

    /// Syncs the log and closes its segments.
    consuming func close() throws(MemberFailure) {
        let (identity, state, links) = (log.metadata, log.hardState, links)
        let last = log.failure == nil ? last : nil
        do throws(JournalError) { try log.close() } catch { throw .logNotClosed(error) }
        guard let last, links.settings.mayHeal, links.store.membership.members.canSpare(identity.memberID)
        else { return }
        // Without the file the next start is like one after a crash.
        try? PromiseFile(.stopped, in: links.volume.directory, on: links.volume.disk)
            .write(identity, Promises(term: state.term, vote: state.vote, last: last))
    }
}
