import Backend
import Synchronization
import Wire

/// The result of a walk over the index. It keeps a view of LMDB and the chunks of the tail until `release`,
/// so that its records stay readable whatever is written, flushed, compacted or defragmented meanwhile.
///
/// It belongs to the thread of its reader. Until then freed pages of the database are not reused, and the
/// chunks stay in memory. So a caller that waits for a slow client calls `park` first.
package final class Selection {
    /// The current revision when the selection was made (for headers); inside a write, the write's.
    package let currentRevision: Int64
    /// Keys that live in the range at the revision, whatever limit and filters say (see `wantsTotal`).
    package let count: Int
    /// In key order.
    package let matches: MatchList
    /// The sum of their `Match.fieldSize`.
    package let fieldBytes: Int
    /// The part of the range that a portion (`SelectionOptions.keysMax`) has left, if any.
    package let rest: KeyRange?
    /// The keys and pages of the index that were looked at.
    package let visited: Int
    private let keys: [UInt8]
    private let keyEnds: [Int]
    private var tail: PendingTail
    private var tailFirst: Revision?
    private var transaction: ReadTransaction?
    /// Where the last record was found; only for selections of several.
    private var cursor: Cursor?
    private var cursorRevision = Revision(main: -1)
    private let keyspace: Keyspace
    private let revision: Int64
    /// Set while the views are released, and from then on.
    private var ticket: ParkedReads.Ticket?
    private var isParked = false
    /// True if a `ReadPin` keeps its records, so that it needs no ticket.
    private var isPinned = false

    init(
        _ walk: consuming RangeWalk, currentRevision: Int64, view: consuming View, of keyspace: Keyspace
    ) {
        self.keyspace = keyspace
        revision = walk.revision
        self.currentRevision = currentRevision
        count = walk.count
        matches = walk.matches
        fieldBytes = walk.fieldBytes
        rest = walk.rest
        visited = walk.visited
        keys = walk.keys
        keyEnds = walk.keyEnds
        tail = view.tail
        tailFirst = view.tail.first
        transaction = view.takeTransaction()
    }

    /// A selection of a `ReadPin`. It takes its views when the first record is read.
    convenience init(pinned walk: RangeWalk, currentRevision: Int64, of keyspace: Keyspace) {
        self.init(walk, currentRevision: currentRevision, view: View(), of: keyspace)
        (isParked, isPinned) = (true, true)
    }

    deinit {
        // Nearly always `release` was called, and there is nothing left.
        _ = cursor.take()
        giveBackTicket()
    }

    /// Releases the views. The matches stay, but their records can no longer be read.
    package func release() {
        letGo()
        isParked = false
        giveBackTicket()
    }

    private func giveBackTicket() {
        if let ticket = ticket.take() { keyspace.parked.withLock { $0.remove(ticket) } }
    }

    private func letGo() {
        // The cursor ends before its transaction.
        _ = cursor.take()
        _ = transaction.take()
        tail = PendingTail()
        cursorRevision = Revision(main: -1)
    }

    /// Releases the views until the next record is read, for which new ones are taken. A record never
    /// changes, even if it was moved from the tail to the database meanwhile.
    ///
    /// Compaction leaves the records to it for 30 s (`Limits.parkedTime`); later a read may throw
    /// `compacted`.
    package func park() {
        guard transaction != nil || !tail.chunks.isEmpty else { return }
        letGo()
        isParked = true
        if let ticket { return keyspace.parked.withLock { $0.renew(ticket) } }
        if !isPinned { ticket = keyspace.parked.withLock { $0.add(revision: revision) } }
    }

    private func resume() throws(MVCCError) {
        var view = try keyspace.lock.read { () throws(MVCCError) -> View in try View(keyspace) }
        tail = view.tail
        tailFirst = view.tail.first
        transaction = view.takeTransaction()
        isParked = false
    }

    /// The key of a match; only with `SelectionOptions.wantsKeys`.
    package func key(_ index: Int) -> [UInt8] { Array(keys[keyRange(index)]) }

    /// Calls `body` with the key of a match, without a copy; only with `SelectionOptions.wantsKeys`.
    package func withKey<R>(_ index: Int, _ body: (borrowing RawSpan) -> R) -> R {
        let range = keyRange(index)
        // The buffer does not leave the closure.
        return unsafe keys.withUnsafeBytes { keys in
            let key = unsafe RawSpan(_unsafeBytes: UnsafeRawBufferPointer(rebasing: keys[range]))
            return body(key)
        }
    }

    private func keyRange(_ index: Int) -> Range<Int> {
        (index == 0 ? 0 : keyEnds[index - 1])..<keyEnds[index]
    }

    /// Calls `body` with the stored KeyValue of a match: `Match.size` bytes, which may be spliced into an
    /// answer as they are. The bytes are the database's own and must not be kept.
    package func withRecord<R>(_ index: Int, _ body: (borrowing RawSpan) -> R) throws(MVCCError) -> R {
        let record = try unsafe find(matches[index])
        // The span ends with the call; tail and transaction live at least as long.
        return body(unsafe RawSpan(_unsafeBytes: record))
    }

    /// The stored KeyValue of a match, valid until `park` or `release`.
    package func find(at index: Int) throws(MVCCError) -> UnsafeRawBufferPointer {
        try unsafe find(matches[index])
    }

    /// The same for a match that another selection of the same `ReadPin` has found.
    package func find(other match: Match) throws(MVCCError) -> UnsafeRawBufferPointer {
        try unsafe find(match)
    }

    /// Appends the stored KeyValue of a match.
    package func appendRecord(_ index: Int, to bytes: inout [UInt8]) throws(MVCCError) {
        unsafe bytes.append(contentsOf: try find(matches[index]))
    }

    /// Copies the stored KeyValues of the matches of `range` to the start of `buffer`, each as a field of a
    /// message (`tag`, length, record), as many as fit whole. Says how many those are, and their bytes.
    package func copyFields(
        _ range: Range<Int>, tag: UInt8, into buffer: UnsafeMutableRawBufferPointer
    ) throws(MVCCError) -> (count: Int, bytes: Int) {
        var written = 0
        for index in range {
            let match = matches[index]
            let size = Int(match.size)
            let start = written + 1 + varintSize(UInt64(size))
            guard start + size <= buffer.count else { return (index - range.lowerBound, written) }
            let record = try unsafe find(match)
            // All up to start + size lies in the buffer, and the record has `size` bytes.
            unsafe buffer[written] = tag
            unsafe writeVarint(
                UInt64(size), into: UnsafeMutableRawBufferPointer(rebasing: buffer[written + 1..<start]))
            unsafe UnsafeMutableRawBufferPointer(rebasing: buffer[start...]).copyMemory(from: record)
            written = start + size
        }
        return (range.count, written)
    }

    /// A copy of the stored KeyValue of a match.
    package func record(_ index: Int) throws(MVCCError) -> [UInt8] {
        try unsafe [UInt8](find(matches[index]))
    }

    @inline(__always) private func find(_ match: Match) throws(MVCCError) -> UnsafeRawBufferPointer {
        if let record = unsafe try step(to: match.revision), record.count == match.size {
            return unsafe record
        }
        return try unsafe search(match)
    }

    @inline(never) private func search(_ match: Match) throws(MVCCError) -> UnsafeRawBufferPointer {
        let revision = match.revision
        if isParked { try resume() }
        if let tailFirst, tailFirst <= revision, let record = unsafe tail.find(revision),
            record.count == match.size
        {
            return unsafe record
        }
        guard transaction != nil else { throw .damagedRecord(revision) }
        let record: UnsafeRawBufferPointer?
        do throws(BackendError) {
            unsafe record = matches.count > 1 ? try seek(revision) : try get(revision)
        } catch {
            throw .backend(error)
        }
        guard let record = unsafe record, record.count == match.size else {
            // A compaction may have deleted the record while there was no view.
            let compacted = keyspace.compactedRevision
            let mayBeGone = isPinned ? compacted > self.revision : ticket != nil
            if mayBeGone { throw .compacted(compacted) }
            keyspace.environment.reportDamage()
            throw .damagedRecord(revision)
        }
        return unsafe record
    }

    /// A step of the cursor, when the record is likely the next one in the database: keys written in order
    /// have their records in order.
    @inline(__always) private func step(to revision: Revision) throws(MVCCError) -> UnsafeRawBufferPointer? {
        let last = cursorRevision
        guard
            revision.main == last.main + 1 && revision.sub == 0
                || revision.main == last.main && revision.sub == last.sub + 1
        else { return nil }
        do throws(BackendError) {
            guard let record = try unsafe cursor?.next(),
                unsafe RevisionKey(record.key)?.revision == revision
            else { return nil }
            cursorRevision = revision
            return unsafe record.value
        } catch {
            throw .backend(error)
        }
    }

    private func get(_ revision: Revision) throws(BackendError) -> UnsafeRawBufferPointer? {
        unsafe try RevisionKey(revision).withBytes { (key) throws(BackendError) in
            try unsafe transaction?.find(.key, key)
        }
    }

    /// Through the cursor: a search, which is short on the page where it stands.
    private func seek(_ revision: Revision) throws(BackendError) -> UnsafeRawBufferPointer? {
        if cursor == nil { cursor = try transaction?.cursor(.key) }
        cursorRevision = revision
        return unsafe try RevisionKey(revision).withBytes { (key) throws(BackendError) in
            try unsafe cursor?.find(key)?.value
        }
    }
}
