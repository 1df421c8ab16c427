import Backend
import CPlatform
import Pacing
import Synchronization

/// Counts the pages on which some records lie. Ten thousand may lie on 400 pages or on 10,000.
struct PageCount {
    private(set) var count = 0
    /// The bytes of the records.
    private(set) var bytes = 0
    /// About the memory that deleting them takes. The rest of each block is written again, and stays in
    /// memory until the commit: for a Lease between Pods that is a hundred times its own size.
    private var memory = 0
    private var last: UInt?

    /// What the lists of a transaction hold for each deletion.
    private static let memoryPerRecord = 160

    /// Whether one transaction may take no further record.
    func isFull(pagesMax: Int) -> Bool { count >= pagesMax || memory >= MemoryBudget.own[.compaction] }

    /// Counts the block of the key at this address of the map, as one page and one more for each 32 KiB of
    /// its record. The keys have to come in order.
    mutating func add(at address: UInt, size: Int, stored: (block: PackedSize, record: PackedSize)) {
        let page = address >> 12
        if page != last { count += 1 + size >> 15 }
        memory += (page == last ? 0 : stored.block.bytes) - stored.record.bytes + Self.memoryPerRecord
        last = page
        bytes += size
    }
}

/// The progress of one compaction.
struct CompactionScan {
    let compaction: Compaction
    private var due: DeletionOrder
    /// What is left of the last run of `due`.
    private var run: ArraySlice<SupersededRecords.Item> = []
    /// The records that were found and that no flush has deleted yet.
    private(set) var doomed: [RevisionKey] = []
    /// The lowest and the highest of them.
    private var bounds: (first: RevisionKey, last: RevisionKey)?
    /// The pages of the database that they lie on.
    var pages = PageCount()
    /// On the monotonic clock.
    let began: Int64

    init(_ compaction: Compaction, _ due: [[SupersededRecords.Item]], began: Int64) {
        self.compaction = compaction
        self.due = DeletionOrder(due)
        self.began = began
    }

    /// True when the compaction has found every record that it deletes.
    var isAtEnd: Bool { due.isEmpty && run.isEmpty }

    /// Nil while no record is found.
    var doomedKeys: RecordHolds.Keys? { bounds.map { ($0.first.storedBytes, $0.last.storedBytes) } }

    /// True when the compaction goes on only after a flush.
    func isFull(pagesMax: Int) -> Bool {
        isAtEnd || pages.isFull(pagesMax: pagesMax) || doomed.count >= Limits.compactionDoomedMax
    }

    /// The next records in the order of revisions, at most `limit`. They stay the next until `doom`.
    mutating func next(_ limit: Int) -> ArraySlice<SupersededRecords.Item> {
        if run.isEmpty { run = due.takeRun()[...] }
        return run.prefix(limit)
    }

    /// Gives the next `count` records to the next flush.
    mutating func doom(_ count: Int) {
        let items = run.prefix(count)
        guard let first = items.first?.key, let last = items.last?.key else { return }
        bounds = (bounds?.first ?? first, last)
        doomed += items.lazy.map(\.key)
        run = run.dropFirst(count)
    }

    /// Has to be called when a flush has deleted what was found.
    mutating func flushed() {
        doomed.removeAll(keepingCapacity: true)
        (bounds, pages) = (nil, PageCount())
    }

    /// Deletes what was found; the last time it also notes that the compaction is finished.
    func delete(from transaction: inout WriteTransaction) throws(BackendError) {
        var edits = RecordEdits()
        for key in doomed { unsafe key.withBytes { unsafe edits.delete($0) } }
        try transaction.apply(edits)
        if isAtEnd {
            let key = RevisionKey(Revision(main: compaction.revision))
            try transaction.put(.meta, MetaKey.finishedCompactRev, key.etcdBytes)
        }
    }
}

extension Flusher {
    /// Does one slice of work: prunes the keys of the next superseded records in the index, and notes the
    /// records, which the next flush deletes.
    mutating func lookForDeletions(_ report: inout FlushReport) throws(BackendError) {
        if scan == nil { joinWaitingCompactions() }
        guard let compaction = compactions.first, mayDelete(compaction) else { return }
        let began = clock()
        if scan == nil { scan = begin(compaction) }
        guard scan?.isFull(pagesMax: share.pages) == false, !isHeldBack else { return }
        try slice(of: compactionBatch, pagesMax: share.pages, since: began, &report)
    }

    /// Each compaction takes a transaction of its own, but only the last ones have to, for their hashes. So
    /// the earlier ones become one.
    private mutating func joinWaitingCompactions() {
        let earlier = compactions.dropLast(Limits.compactionHashesMax).prefix { mayDelete($0) }
        guard earlier.count > 1, var joined = earlier.last else { return }
        (joined.isWhole, joined.completions) = (false, earlier.flatMap(\.completions))
        compactions.replaceSubrange(earlier.indices, with: [joined])
    }

    /// Does further slices until the next transaction has the records of its `share`.
    mutating func fillShare(_ report: inout FlushReport) throws(BackendError) {
        guard share.records > 0, let compaction = scan?.compaction, mayDelete(compaction) else { return }
        let began = clock()
        while scan?.isAtEnd == false, let found = scan?.doomed.count, found < share.records,
            scan?.pages.isFull(pagesMax: share.pagesMax) == false, !isHeldBack
        {
            let count = min(compactionBatch, share.records - found)
            try slice(of: count, pagesMax: share.pagesMax, since: clock(), &report)
            let time = Duration.nanoseconds(clock() - began)
            if share.isOver(afterSearching: time, unflushedBytes: keyspace.unflushedBytes) { break }
        }
    }

    private mutating func slice(
        of countMax: Int, pagesMax: Int, since began: Int64, _ report: inout FlushReport
    ) throws(BackendError) {
        // It is taken out, so that its arrays are not copied.
        guard var scan = scan.take() else { return }
        defer { self.scan = scan }
        let items = scan.next(countMax)
        let (keys, count) = try look(at: items, for: &scan, pagesMax: pagesMax)
        prune(keys, through: scan.compaction.revision, &report)
        scan.doom(count)
        report.sliceShare = Double(count) / Double(compactionBatch)
        report.compactionTime = (report.compactionTime ?? 0) + clock() - began
    }

    /// Returns the records that the next transaction deletes. `RecordHolds.endDeleting` has to follow it.
    func beginDeletions() -> CompactionScan? {
        // This is checked again, because a watch may have fallen behind since the slice.
        guard let scan, scan.isAtEnd || !scan.doomed.isEmpty, mayDelete(scan.compaction) else { return nil }
        guard let keys = scan.doomedKeys else { return scan }
        return keyspace.environment.holds.beginDeleting(keys) ? scan : nil
    }

    /// Whether a long walk has still to read records that were found. No more are looked for then, because
    /// they are deleted together.
    var isHeldBack: Bool { scan?.doomedKeys.map { keyspace.environment.holds.holdsBack($0) } ?? false }

    /// Whether no read, hash or watch needs the revisions that the compaction would delete.
    func mayDelete(_ compaction: Compaction) -> Bool {
        keyspace.needed.allowsCompaction(at: compaction.revision, now: clock())
    }

    /// The deletions have become durable.
    mutating func deleted(_ deletions: CompactionScan, _ report: inout FlushReport) {
        report.deleted = deletions.doomed.count
        report.deletedBytes = deletions.pages.bytes
        report.compactedPages = deletions.pages.count
        scan?.flushed()
        // The hash of a compaction would include the likely value of a damaged record.
        if keyspace.environment.damage != nil { keyspace.hashes.withLock { $0.forgetAll() } }
        // After a failure the records stay listed until the next deletion.
        try? keyspace.environment.recheckDamage()
        guard deletions.isAtEnd else { return }
        scan = nil
        report.endedCompaction = clock() - deletions.began
        let compaction = compactions.removeFirst()
        keyspace.hashes.withLock { $0.finish() }
        keyspace.setDeleted(through: compaction.revision)
        for completion in compaction.completions { completion() }
    }

    private func begin(_ compaction: Compaction) -> CompactionScan {
        let (index, blank, due) = keyspace.lock.write {
            (
                keyspace.index, keyspace.lastBlank(through: compaction.revision),
                keyspace.index.takeSuperseded(through: compaction.revision)
            )
        }
        let rule = keyspace.hashRule(
            at: compaction.revision, compacted: compaction.previous, index, blank: blank)
        keyspace.hashes.withLock { if compaction.isWhole { $0.begin(rule) } else { $0.forgetAll() } }
        return CompactionScan(compaction, due, began: clock())
    }

    /// Reads the keys of the records, and notes the records for the hashes before they are deleted.
    /// It stops at `pagesMax`; `count` says how many of the items it has read.
    private func look(
        at items: ArraySlice<SupersededRecords.Item>, for scan: inout CompactionScan, pagesMax: Int
    ) throws(BackendError) -> (keys: [[UInt8]], count: Int) {
        let transaction = try keyspace.environment.read(.vital)
        var cursor = try Cursor(transaction, .key)
        cursor.acceptsDamage = true
        cursor.readsHeads = true
        var keys: [[UInt8]] = []
        keys.reserveCapacity(items.count)
        var deleted: [DeletedRecord] = []
        var count = 0
        for item in items where !scan.pages.isFull(pagesMax: pagesMax) {
            if count % Limits.yieldRecords == 0 { platform_thread_yield() }
            if count % Limits.prefetchedDeletions == 0 {
                transaction.load { probe in
                    for next in items.dropFirst(count).prefix(Limits.prefetchedDeletions) {
                        unsafe next.key.withBytes { unsafe probe.look(toDelete: $0) }
                    }
                }
            }
            count += 1
            let key = item.key
            let found = unsafe try key.withBytes { (key) throws(BackendError) in try unsafe cursor.seek(key) }
            // A record that does not exist need not be deleted.
            guard let stored = unsafe found, unsafe RevisionKey(stored.key)?.revision == key.revision else {
                continue
            }
            let record = unsafe HashedRecord(
                key: key, start: stored.value, size: cursor.valueSize(of: stored), checksum: stored.checksum)
            guard let head = unsafe record.head else { continue }
            unsafe scan.pages.add(
                at: UInt(bitPattern: stored.key.baseAddress), size: record.size, stored: cursor.storedSizes)
            // One pruning removes all superseded revisions of a key.
            if unsafe keys.last?.elementsEqual(head.key) != true { unsafe keys.append(Array(head.key)) }
            unsafe deleted.append(DeletedRecord(record))
        }
        keyspace.hashes.withLock { $0.add(deleted) }
        return (keys, count)
    }

    /// Prunes the index, some keys under one hold of its lock.
    private func prune(_ keys: [[UInt8]], through revision: Int64, _ report: inout FlushReport) {
        for first in stride(from: 0, to: keys.count, by: Limits.pruneKeysMax) {
            platform_thread_yield()
            let some = keys[first..<min(first + Limits.pruneKeysMax, keys.count)]
            let held = keyspace.lock.writeAfterOthers {
                let began = clock()
                keyspace.index.prune(some, through: revision)
                return clock() - began
            }
            report.pruneHold = max(report.pruneHold ?? 0, held)
        }
    }
}
