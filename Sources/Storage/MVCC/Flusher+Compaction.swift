import Backend
import CPlatform
import Synchronization

/// Counts the pages on which some records lie. Ten thousand may lie on 400 pages or on 10,000.
struct PageCount {
    private(set) var count = 0
    private var last: UInt?

    /// Counts the block of the key at this address of the map, as one page and one more for each 32 KiB of
    /// its record. The keys have to come in order.
    mutating func add(at address: UInt, size: Int) {
        let page = address >> 12
        if page != last { count += 1 + size >> 15 }
        last = page
    }
}

/// The progress of one compaction.
struct CompactionScan {
    let compaction: Compaction
    /// The superseded records in pieces, in reverse order, so that the next piece is at the end.
    private var due: [[SupersededRecords.Item]]
    /// The records of the present piece in the order of revisions.
    private var run: ArraySlice<SupersededRecords.Item> = []
    /// The records that were found and that no flush has deleted yet.
    private(set) var doomed: [RevisionKey] = []
    /// The pages of the database that they lie on.
    var pages = PageCount()
    /// On the monotonic clock.
    let began: Int64

    init(_ compaction: Compaction, _ due: [[SupersededRecords.Item]], began: Int64) {
        self.compaction = compaction
        self.due = due.reversed()
        self.began = began
    }

    /// True when the compaction has found every record that it deletes.
    var isAtEnd: Bool { due.isEmpty && run.isEmpty }

    /// True when the compaction goes on only after a flush.
    func isFull(pagesMax: Int) -> Bool {
        isAtEnd || pages.count >= pagesMax || doomed.count >= Limits.compactionDoomedMax
    }

    /// The next records in the order of revisions, at most `limit`. They stay the next until `doom`.
    mutating func next(_ limit: Int) -> ArraySlice<SupersededRecords.Item> {
        if run.isEmpty { run = takeRun()[...] }
        return run.prefix(limit)
    }

    /// Sorts the next pieces. That takes up to 20 ms, during which other threads must get the processor.
    private mutating func takeRun() -> [SupersededRecords.Item] {
        var items: [SupersededRecords.Item] = []
        items.reserveCapacity(min(due.reduce(0) { $0 + $1.count }, 2 * Limits.compactionRunMax))
        while items.count < Limits.compactionRunMax, let piece = due.popLast() {
            items += piece
            platform_thread_yield()
        }
        var comparisons = 0
        items.sort {
            comparisons += 1
            if comparisons % Limits.yieldComparisons == 0 { platform_thread_yield() }
            return $0.revision < $1.revision
        }
        return items
    }

    /// Gives the next `count` records to the next flush.
    mutating func doom(_ count: Int) {
        doomed += run.prefix(count).lazy.map(\.key)
        run = run.dropFirst(count)
    }

    /// Has to be called when a flush has deleted what was found.
    mutating func flushed() {
        doomed.removeAll(keepingCapacity: true)
        pages = PageCount()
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
        guard let compaction = compactions.first, mayDelete(compaction) else { return }
        let began = clock()
        if scan == nil { scan = begin(compaction) }
        guard var scan, !scan.isFull(pagesMax: compactionPagesMax) else { return }
        let items = scan.next(compactionBatch)
        let (keys, count) = try look(at: items, within: &scan.pages)
        prune(keys, through: compaction.revision, &report)
        scan.doom(count)
        report.sliceShare = Double(count) / Double(compactionBatch)
        self.scan = scan
        report.compactionTime = clock() - began
    }

    /// The records that the next transaction deletes.
    var dueDeletions: CompactionScan? {
        // This is checked again, because a watch may have fallen behind since the slice.
        guard let scan, scan.isAtEnd || !scan.doomed.isEmpty, mayDelete(scan.compaction) else { return nil }
        return scan
    }

    /// Whether nobody needs the records that the compaction would delete.
    func mayDelete(_ compaction: Compaction) -> Bool {
        !isHeld && keyspace.needed.allowsCompaction(at: compaction.revision, now: clock())
    }

    /// The deletions have become durable.
    mutating func deleted(_ deletions: CompactionScan, _ report: inout FlushReport) {
        report.deleted = deletions.doomed.count
        report.compactedPages = deletions.pages.count
        scan?.flushed()
        guard deletions.isAtEnd else { return }
        scan = nil
        report.endedCompaction = clock() - deletions.began
        let compaction = compactions.removeFirst()
        keyspace.hashes.withLock { $0.finish() }
        compaction.completion?()
    }

    private func begin(_ compaction: Compaction) -> CompactionScan {
        let (index, blank, due) = keyspace.lock.write {
            (
                keyspace.index, keyspace.blankRevision,
                keyspace.index.takeSuperseded(through: compaction.revision)
            )
        }
        let rule = keyspace.hashRule(
            at: compaction.revision, compacted: compaction.previous, index, blank: blank)
        keyspace.hashes.withLock { if compaction.isWhole { $0.begin(rule) } else { $0.forgetAll() } }
        return CompactionScan(compaction, due, began: clock())
    }

    /// Reads the keys of the records, and notes the records for the hashes before they are deleted.
    /// It stops at `compactionPagesMax`; `count` says how many of the items it has read.
    private func look(at items: ArraySlice<SupersededRecords.Item>, within pages: inout PageCount)
        throws(BackendError) -> (keys: [[UInt8]], count: Int)
    {
        let transaction = try keyspace.environment.read(.vital)
        var cursor = try Cursor(transaction, .key)
        var keys: [[UInt8]] = []
        keys.reserveCapacity(items.count)
        var deleted: [DeletedRecord] = []
        var count = 0
        for item in items where pages.count < compactionPagesMax {
            if count % Limits.yieldRecords == 0 { platform_thread_yield() }
            count += 1
            let key = item.key
            let found = unsafe try key.withBytes { (key) throws(BackendError) in try unsafe cursor.seek(key) }
            // A record that does not exist need not be deleted.
            guard let record = unsafe found, unsafe RevisionKey(record.key)?.revision == key.revision,
                let head = unsafe RecordHead(record.value)
            else { continue }
            pages.add(at: unsafe UInt(bitPattern: record.key.baseAddress), size: unsafe record.value.count)
            // One pruning removes all superseded revisions of a key.
            if unsafe keys.last?.elementsEqual(head.key) != true { unsafe keys.append(Array(head.key)) }
            unsafe deleted.append(DeletedRecord(key, record.value))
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
