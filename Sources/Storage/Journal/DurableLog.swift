import Invariants
import Pacing
import Raft

/// The write-ahead log of one member. A member acknowledges nothing that is not in it.
///
/// The log is a directory of segments `<seq>-<index>.wal` in etcd's format (docs/formats.md). Each segment
/// begins with a checksum record and a metadata record. The first segment continues with a snapshot record
/// {0, 0}, the others with the last hard state.
///
/// Invariants:
/// 1. When `save` with `mustSync` returns, its records are on the disk. The same holds for every
///    `saveSnapshot`.
/// 2. Each save makes one contiguous write of whole blocks, and then at most one sync. The save that fills a
///    segment to its nominal size also begins the next one: it truncates and syncs the old segment, writes
///    and syncs the head of the new one, gives it its name, and syncs the directory. The log can be recovered
///    after a crash between any two of these steps. A `SyncMark` follows each sync.
/// 3. This log has locked every segment that a recovery from the snapshot given to `release` needs. `purge`
///    removes only segments that are not locked.
/// 4. The log ends after a failed write or sync, because it is then unknown what is on the disk, and a later
///    sync that succeeds would prove nothing (the kernel has dropped the changed pages). Every later call
///    throws `.stopped`.
/// 5. In a reused segment every write ends with a length word of zero, at which the readers of etcd stop.
///
/// The log belongs to one thread. It is `Sendable`, so that another thread can create it.
package struct DurableLog: ~Copyable, Sendable {
    package let directory: String
    package let metadata: LogMetadata
    let disk: any Disk
    let options: LogOptions
    /// The size of the blocks in which the log is written.
    let writeUnit: Int
    /// The segments that this log has locked, the oldest first. Records are written to the last one.
    var segments: [HeldSegment]
    /// The end of the last segment, in memory.
    var buffer: RecordBuffer
    /// The hard state saved last.
    package internal(set) var hardState: HardState
    /// Index of the entry or snapshot saved last.
    package internal(set) var lastIndex: LogIndex
    /// The size of the records written since the log was opened. More bytes than that go to the disk, because
    /// it gets whole blocks.
    package internal(set) var bytesWritten: UInt64 = 0
    /// The index of the newest recorded snapshot. Only segments before it may be released.
    package internal(set) var snapshotted: LogIndex
    var preparation: SegmentPreparation?
    /// `--max-wals`. Once the log has so many segments, it uses released ones again; with 0 never.
    package var segmentsMax = 0
    /// The archive needs the entries from these indexes on. Their segments stay although they are released,
    /// as far as the disk can spare the space.
    package var claims: [LogIndex] = []
    /// The same for other members, each of which may claim so many bytes beyond `segmentsMax`. With more, a
    /// snapshot is cheaper.
    package var memberClaims: (indexes: [LogIndex], sizeMax: UInt64) = ([], .max)
    /// Is called when a write finds no space. If it has freed some, the write is made once more.
    /// Unlike a sync that is safe, because all its bytes are still in the buffer.
    package var makeRoom: (@Sendable () -> Bool)?
    var reuse = SegmentReuse()
    /// What was written last to `markFile`, which is nil if the log keeps no mark.
    var mark = SyncMark(sequence: 0, reserved: 0, end: 0)
    var markFile: OpenFile?
    /// The failure that ended the log.
    package internal(set) var failure: JournalError?

    init(
        directory: String, metadata: LogMetadata, disk: any Disk, options: LogOptions,
        segments: [HeldSegment], buffer: consuming RecordBuffer, hardState: HardState, lastIndex: LogIndex,
        snapshotted: LogIndex
    ) {
        invariant(!segments.isEmpty, "A log was opened without a segment to write to.")
        self.directory = directory
        self.metadata = metadata
        self.disk = disk
        self.options = options
        writeUnit = disk.writeUnit(of: segments[0].file)
        self.segments = segments
        self.buffer = buffer
        self.hardState = hardState
        self.lastIndex = lastIndex
        self.snapshotted = snapshotted
    }

    deinit {
        preparation?.cancel()
        if let markFile { disk.close(markFile) }
        for segment in segments { disk.close(segment.file) }
    }

    /// Writes the entries and then the hard state. With `mustSync` it returns when they are on the disk.
    ///
    /// - `entries` must not leave a gap: each index is at most the last one plus one. An entry with a lower
    ///   index replaces the saved entries from there on, which must not be committed.
    /// - `hardState` is nil if it has not changed.
    /// - `mustSync` is required for entries, a new term or a new vote. A new commit index alone may become
    ///   durable with a later save, because a member that has lost it gets it again.
    package mutating func save(
        _ entries: [Entry], hardState: HardState?, mustSync: Bool
    ) throws(JournalError) {
        if let failure { throw .stopped(first: failure) }
        guard !entries.isEmpty || hardState != nil else { return }
        invariant(
            mustSync || (entries.isEmpty && !changesVote(hardState)),
            "Entries, a term or a vote were to be saved without a sync, but must survive a crash.")
        for entry in entries {
            // Recovery would refuse a log with such entries (`Replay`).
            invariant(
                entry.index <= lastIndex + 1 && entry.index > self.hardState.commit,
                "Entry \(entry.index.rawValue) leaves a gap in the WAL or replaces a committed entry.")
            lastIndex = entry.index
        }
        buffer.append(entries, compressingFrom: options.compressedSizeMin ?? .max)
        if var hardState, hardState != HardState() {
            // A snapshot that was recorded meanwhile may have a higher commit index than this save.
            hardState.commit = max(hardState.commit, self.hardState.commit)
            invariant(
                hardState.mayFollow(self.hardState),
                "The new term, vote or commit index would go back behind what the WAL already has.")
            buffer.append(hardState)
            self.hardState = hardState
        }
        try write(synced: mustSync)
    }

    /// Records that the database, or a snapshot file, has this position on the disk. It returns when the
    /// record is on the disk, too.
    ///
    /// If the saved commit index is lower than the snapshot's index, the new commit index is saved in the
    /// same write:
    /// 1. A snapshot is taken at index 100. The commit index 100 is only in memory, because it needs no sync.
    /// 2. The record is on the disk, and older snapshots and segments are removed.
    /// 3. The power fails. Recovery ignores a snapshot above the commit index, and everything older is gone.
    package mutating func saveSnapshot(_ snapshot: SnapshotMetadata) throws(JournalError) {
        if let failure { throw .stopped(first: failure) }
        invariant(
            snapshot.id.index >= snapshotted,
            "A snapshot was recorded that is older than the one the WAL has.")
        var data: [UInt8] = []
        data.append(SnapshotRecord(id: snapshot.id, configuration: snapshot.configuration))
        unsafe buffer.append(.snapshot, data: data.span.bytes)
        lastIndex = max(lastIndex, snapshot.id.index)
        // A member without a term has saved nothing before that could be removed.
        if hardState.commit < snapshot.id.index, hardState.term.rawValue > 0 {
            hardState.commit = snapshot.id.index
            buffer.append(hardState)
        }
        try write(synced: true)
        snapshotted = snapshot.id.index
    }

    /// Syncs what was saved without a sync, and closes the segments.
    package consuming func close() throws(JournalError) {
        guard failure == nil else { return }
        try sync(tail)
    }

    private func changesVote(_ new: HardState?) -> Bool {
        guard let new else { return false }
        return new.term != hardState.term || new.vote != hardState.vote
    }

    /// Writes the buffer. The log ends if this fails.
    mutating func write(synced: Bool, endsSegment: Bool = false) throws(JournalError) {
        do throws(JournalError) {
            let hasItsSize = buffer.end >= min(options.segmentSize, reuse.staleEnd ?? .max)
            let isFull = hasItsSize || endsSegment || buffer.plainSize >= options.plainSegmentSizeMax
            if isFull {
                do throws(DiskError) {
                    if !hasItsSize { try prepareEarlyCut() }
                    try dropStaleSectors()
                } catch {
                    throw JournalError.disk(error)
                }
            }
            try writeBuffer(to: tail)
            if isFull {
                try cut()
                do throws(DiskError) { try markSegment() } catch { throw JournalError.disk(error) }
            } else {
                if synced {
                    try sync(tail)
                    do throws(DiskError) { try markSync() } catch { throw JournalError.disk(error) }
                }
                prepareNext()
            }
            buffer.settle()
        } catch {
            failure = error
            throw error
        }
    }
}

/// A segment that this log has opened and locked.
struct HeldSegment: Sendable {
    var name: SegmentName
    var file: OpenFile
}
