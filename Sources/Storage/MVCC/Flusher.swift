import Backend
import Invariants
import Pacing
import Synchronization

/// What one flush did.
package struct FlushReport: Sendable, Equatable {
    /// Records of changes written.
    package var records = 0
    /// Their bytes.
    package var bytes = 0
    /// The position of the last enqueued batch that is durable now; nil when none was ever flushed.
    package var position: UInt64? = nil
    /// Records of compactions it deleted.
    package var deleted = 0
    /// Their bytes, and the pages on which they lay.
    package var deletedBytes = 0
    package var compactedPages = 0
    /// Whether a compaction can go on only after a flush has deleted what it found.
    package var isFlushDue = false
    /// Whether a compaction has more to do, so that another flush should follow soon.
    package var hasMore = false
    /// Whether a reader or a long walk has kept the compaction from deleting.
    package var wasHeldBack = false
    /// Nanoseconds of the transaction that wrote; nil when there was nothing to write.
    package var writeTime: Int64? = nil
    /// Nanoseconds of the slice of compaction; nil when there was none.
    package var compactionTime: Int64? = nil
    /// The records of that slice as a share of the most that one may have; nil when there was none.
    package var sliceShare: Double? = nil
    /// The longest time in nanoseconds for which pruning locked the index, and so kept all writes waiting;
    /// nil when nothing was pruned.
    package var pruneHold: Int64? = nil
    /// Nanoseconds from the first slice to the last of a compaction that this flush ended.
    package var endedCompaction: Int64? = nil
}

/// Moves the pending tail into LMDB: one synced transaction per `flush`. Compactions go in slices, which
/// only look for what to delete; the next flush deletes it in its transaction, together with the
/// writes. Owned by the flush thread.
package struct Flusher: ~Copyable {
    /// The records that are given to a transaction at once. Each takes about 100 bytes meanwhile.
    private static let editsMax = 4096

    let keyspace: Keyspace
    let compactionBatch: Int
    let clock: @Sendable () -> Int64
    /// The tail may still have records up to this revision, which are in the database.
    private var flushedThrough: Int64 = 0
    private var position: UInt64? = nil
    /// The batch that `seal` has set aside.
    private var sealed: PendingFlush? = nil
    var compactions: [Compaction] = []
    var scan: CompactionScan? = nil
    /// What a compaction may add to the next transaction. A member asks its pacer for this.
    package var share = CompactionShare()
    /// Returns the last position that the WAL has. Nothing beyond it is written.
    package var durablePosition: @Sendable () -> UInt64 = { .max }

    /// There is one for each keyspace, which may have been written before. `compactionBatch` is the number of
    /// records that a slice may find. `clock` gives the time of `NeededRevisions`; without one no pin lapses.
    package init(
        _ keyspace: Keyspace, compactionBatch: Int = 1000, clock: @escaping @Sendable () -> Int64 = { 0 }
    ) {
        invariant(compactionBatch > 0, "a compaction moves on")
        self.keyspace = keyspace
        self.compactionBatch = compactionBatch
        self.clock = clock
        // Only the compaction that a start has found is on the disk. A later one waits for its batch.
        compactions = keyspace.pending.withLock { pending in
            pending.compactions.first?.isWhole == false ? [pending.compactions.removeFirst()] : []
        }
    }

    /// The compactions that flushes have taken, and that have still to delete.
    package var compactionCount: Int { compactions.count }

    /// Sets what was enqueued aside for the next flush, unless that was done before. Returns whether the WAL
    /// has all of it. A member that is always ahead of its WAL could otherwise never flush.
    package mutating func seal() -> Bool {
        keyspace.writerLock.lock()
        defer { keyspace.writerLock.unlock() }
        startOverIfReplaced()
        if sealed == nil { sealed = keyspace.pending.withLock { $0.through == nil ? nil : $0.takeBatch() } }
        return sealed?.position ?? 0 <= durablePosition()
    }

    /// Does one slice of compaction, or as many as its `share` asks for. Then it writes what was enqueued, as
    /// far as the WAL has it, and deletes the records that were found, in one durable transaction.
    ///
    /// After an error nothing of the batch is lost and nothing of it is in the database; the next
    /// flush tries again. (`full` may pass, for example after files were removed; what to do about other
    /// errors is the caller's decision.)
    package mutating func flush() throws(MVCCError) -> FlushReport {
        keyspace.writerLock.lock()
        defer { keyspace.writerLock.unlock() }
        return try flushInTurn()
    }

    private mutating func flushInTurn() throws(MVCCError) -> FlushReport {
        var report = FlushReport()
        startOverIfReplaced()
        do throws(BackendError) {
            try lookForDeletions(&report)
            try fillShare(&report)
            report.wasHeldBack = compactions.first.map { !mayDelete($0) || isHeldBack } ?? false
            try write(&report)
        } catch {
            throw .backend(error)
        }
        report.position = position
        finish(&report)
        return report
    }

    /// Does only one slice of compaction, between two flushes. The `position` of the report is nil.
    package mutating func compact() throws(MVCCError) -> FlushReport {
        keyspace.writerLock.lock()
        defer { keyspace.writerLock.unlock() }
        var report = FlushReport()
        startOverIfReplaced()
        do throws(BackendError) {
            try lookForDeletions(&report)
        } catch {
            throw .backend(error)
        }
        finish(&report)
        return report
    }

    /// Notes in the report what is left to do.
    private func finish(_ report: inout FlushReport) {
        // This holds also while the compaction has to wait, or a thread that waits for more writes might wait
        // for ever.
        report.hasMore = !compactions.isEmpty
        guard let scan else { return }
        report.isFlushDue =
            !isHeldBack && scan.isFull(pagesMax: share.pages) && mayDelete(scan.compaction)
    }

    /// Rewrites the database file without its free pages (`Environment.defragment`). Flush thread;
    /// applies go on until the tail is full, reads go on. With `finishesCompactions` it first deletes what
    /// compactions may delete by now.
    package mutating func defragment(finishesCompactions: Bool = false) throws(MVCCError) {
        keyspace.writerLock.lock()
        defer { keyspace.writerLock.unlock() }
        _ = try flushInTurn()
        let compacted = keyspace.compactedRevision
        while finishesCompactions, let next = compactions.first, next.revision <= compacted {
            let report = try flushInTurn()
            if report.deleted == 0, report.endedCompaction == nil { break }
        }
        do throws(BackendError) {
            try keyspace.environment.defragment()
        } catch {
            throw .backend(error)
        }
    }

    /// Takes everything that was enqueued if the WAL has it, or else the sealed batch, or nothing.
    private mutating func takeDurableBatch() -> PendingFlush {
        let durable = durablePosition()
        guard sealed?.position ?? 0 <= durable else { return PendingFlush() }
        let earlier = sealed.take()
        return keyspace.pending.withLock { pending in
            guard pending.through != nil, pending.position <= durable else {
                return earlier ?? PendingFlush()
            }
            if let earlier { pending.putBack(earlier) }
            return pending.takeBatch()
        }
    }

    private mutating func write(_ report: inout FlushReport) throws(BackendError) {
        let work = takeDurableBatch()
        let deletions = beginDeletions()
        defer { keyspace.environment.holds.endDeleting() }
        if work.through == nil, deletions == nil { return }
        let began = clock()
        do throws(BackendError) {
            try write(work, deletions, &report)
        } catch {
            keyspace.pending.withLock { $0.putBack(work) }
            throw error
        }
        report.writeTime = clock() - began
        if let through = work.through { flushed(work, through: through, report) }
        if let deletions { deleted(deletions, &report) }
    }

    /// The transaction of one flush.
    private func write(
        _ work: PendingFlush, _ deletions: CompactionScan?, _ report: inout FlushReport
    ) throws(BackendError) {
        var transaction = try keyspace.environment.write()
        var changes = work.changes
        if let through = work.through {
            try append(through: through, to: &transaction, &report)
            changes += work.positionChanges
        }
        for change in changes {
            if let value = change.value {
                try transaction.put(change.bucket, change.key, value)
            } else {
                try transaction.delete(change.bucket, key: change.key)
            }
        }
        if let deletions { try deletions.delete(from: &transaction) }
        try transaction.commit()
    }

    /// The tail up to `through` is in the database now, so its chunks are dropped.
    private mutating func flushed(_ work: PendingFlush, through: Int64, _ report: FlushReport) {
        flushedThrough = max(flushedThrough, through)
        position = work.position
        compactions += work.compactions
        let durable = Revision(main: through, sub: .max)
        let dropped = keyspace.lock.write { keyspace.tail.drop(through: durable) }
        withExtendedLifetime(dropped) {}
        keyspace.add(unflushedBytes: -report.bytes - work.leaseBytes, records: -report.records)
    }

    /// Drops what belongs to the database that was replaced, before a compaction of it removes anything from
    /// the new index.
    private mutating func startOverIfReplaced() {
        guard let replaced = keyspace.pending.withLock({ $0.replacement.take() }) else { return }
        let waiting =
            (compactions + (sealed.take()?.compactions ?? [])).flatMap(\.completions) + replaced.completions
        flushedThrough = replaced.through
        position = replaced.position
        compactions = replaced.unfinished.map { [$0] } ?? []
        scan = nil
        // The file with these records does not exist any more.
        for completion in waiting { completion() }
    }

    private func append(
        through: Int64, to transaction: inout WriteTransaction, _ report: inout FlushReport
    ) throws(BackendError) {
        let tail = keyspace.lock.read { keyspace.tail }
        // The edits point into the tail.
        defer { withExtendedLifetime(tail) {} }
        var rest: Revision? = Revision(main: flushedThrough + 1)
        while let first = rest.take() {
            var (edits, records, bytes) = (RecordEdits(), 0, 0)
            unsafe tail.forEach(from: first) { entry, record in
                guard entry.main <= through else { return false }
                guard records < Self.editsMax else {
                    rest = entry.revision
                    return false
                }
                let key = RevisionKey(entry.revision, isTombstone: entry.isTombstone)
                unsafe key.withBytes { unsafe edits.put($0, borrowing: record) }
                records += 1
                bytes += record.count
                return true
            }
            try transaction.apply(edits)
            report.records += records
            report.bytes += bytes
        }
    }
}
