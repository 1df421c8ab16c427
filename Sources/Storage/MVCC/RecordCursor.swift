import Backend

/// Finds the records of matches in a `View`. The bytes that it returns are valid until the next `find` or
/// `close`. Its owner must call `close`: the cursor of LMDB has to end before its transaction.
@safe struct RecordCursor: ~Copyable {
    private let keyspace: Keyspace
    private var tail = PendingTail()
    private var tailFirst: Revision?
    private var cursor: Cursor?
    private var transaction: ReadTransaction?
    /// The record at which `cursor` stands. A large one is asked for part by part, and verified only once.
    private var lastRevision = Revision(main: -1)
    private var lastRecord = unsafe UnsafeRawBufferPointer(start: nil, count: 0)
    /// The revision of matches that are older than the view. A compaction above it may have deleted their
    /// records, which is no damage.
    var matchedAt = Int64.max

    init(_ keyspace: Keyspace) { self.keyspace = keyspace }

    /// False as long as all bytes that it has returned are valid until `close`.
    var hasExpanded: Bool {
        mutating get { cursor?.hasExpanded ?? false }
    }

    mutating func open(_ view: consuming View) {
        tail = view.tail
        tailFirst = view.tail.first
        transaction = view.takeTransaction()
    }

    mutating func close() {
        _ = cursor.take()
        _ = transaction.take()
        tail = PendingTail()
        lastRevision = Revision(main: -1)
    }

    @inline(__always) mutating func find(_ match: Match) throws(MVCCError) -> UnsafeRawBufferPointer {
        if step(to: match.revision), unsafe lastRecord.count == match.size { return unsafe lastRecord }
        return try unsafe search(match)
    }

    /// Moves the cursor if the record is likely the next one in the database: keys written in order have
    /// their records in order. Returns whether it stands at the record.
    @inline(__always) private mutating func step(to revision: Revision) -> Bool {
        let last = lastRevision
        guard
            revision.main == last.main + 1 && revision.sub == 0
                || revision.main == last.main && revision.sub == last.sub + 1
        else { return revision == last }
        lastRevision = Revision(main: -1)
        // The next record may be a damaged one that is not wanted. The search meets any error that matters.
        guard let record = try? unsafe cursor?.next(), unsafe RevisionKey(record.key)?.revision == revision
        else { return false }
        unsafe (lastRevision, lastRecord) = (revision, record.value)
        return true
    }

    @inline(never) private mutating func search(_ match: Match) throws(MVCCError) -> UnsafeRawBufferPointer {
        let revision = match.revision
        if let tailFirst, tailFirst <= revision, let record = unsafe tail.find(revision),
            record.count == match.size
        {
            return unsafe record
        }
        guard transaction != nil else { throw .damagedRecord(revision) }
        lastRevision = Revision(main: -1)
        let record: UnsafeRawBufferPointer?
        do throws(BackendError) { unsafe record = try stored(revision) } catch { throw .backend(error) }
        guard let record = unsafe record, record.count == match.size else {
            if keyspace.compactedRevision > matchedAt { throw .compacted(keyspace.compactedRevision) }
            keyspace.environment.reportDamage()
            throw .damagedRecord(revision)
        }
        unsafe (lastRevision, lastRecord) = (revision, record)
        return unsafe record
    }

    private mutating func stored(_ revision: Revision) throws(BackendError) -> UnsafeRawBufferPointer? {
        if cursor == nil { cursor = try transaction?.keptCursor() }
        return unsafe try RevisionKey(revision).withBytes { (key) throws(BackendError) in
            try unsafe cursor?.find(key)?.value
        }
    }
}
