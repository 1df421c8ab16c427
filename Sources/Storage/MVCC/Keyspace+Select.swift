import Backend
import Invariants

extension Keyspace {
    /// The number of keys that a walk visits before it releases the lock and takes it again, after some 50
    /// us.
    private static let walkKeysMax = 4096

    /// Selects for a reader (`visible` nil) or inside a write, which sees up to its own revision.
    func select(
        _ range: KeyRange, revision: Int64, visible: Int64?, options: SelectionOptions
    ) throws(MVCCError) -> Selection {
        invariant(!range.start.isEmpty, "A range was asked for without a first key.")
        var walk: RangeWalk? = nil
        var top: Int64 = 0
        var walked: (index: KeyIndex, hold: NeededRevisions.Ticket)? = nil
        let view = try lock.read { () throws(MVCCError) -> View in
            top = visible ?? currentRevision
            if revision > top { throw .futureRevision }
            if revision > 0, revision < compactedRevision { throw .compacted(compactedRevision) }
            var started = RangeWalk(range: range, revision: revision > 0 ? revision : top, options: options)
            index.step(&started, range, keysMax: options.keysMax > 0 ? options.keysMax : Keyspace.walkKeysMax)
            // Within a write the apply thread asks. It gets one of the views that are kept for threads which
            // must go on.
            let view = try View(self, isStored: needsDatabase(started), visible == nil ? .ordinary : .vital)
            if !started.isDone, options.keysMax == 0 { walked = (index, needed.hold(started.revision)) }
            walk = started
            return view
        }
        guard var walk = walk.take() else {
            fatalError("The walk of a range was not begun while the keyspace was locked.")
        }
        // The walk goes on in the index that it began with, even if that was replaced meanwhile.
        if let (index, hold) = walked {
            defer { needed.release(hold) }
            let total = lock.read { index.keyCount }
            while !walk.isDone {
                walk.makeRoom(for: Keyspace.walkKeysMax, of: total)
                lock.read { index.advance(&walk, keysMax: Keyspace.walkKeysMax) }
            }
        }
        var records = RecordCursor(self)
        records.open(view)
        return Selection(walk, currentRevision: top, records)
    }

    /// Whether the caller may ask for a record that only the database has. A key that is missing or was
    /// written recently is read without a transaction. Called under the lock.
    private func needsDatabase(_ walk: borrowing RangeWalk) -> Bool {
        if walk.options.isCountOnly || !walk.options.wantsRecords { return false }
        guard walk.isDone, walk.matches.count <= 1 else { return true }
        if walk.matches.isEmpty { return false }
        guard let first = tail.first else { return true }
        return walk.matches[0].revision < first
    }

    /// Whether any key of `index` lives at `revision`. Millions of deleted or newer keys may come before the
    /// first one, so this takes the lock step by step. No later compaction may prune the index meanwhile.
    func hasLive(in index: KeyIndex, at revision: Int64) -> Bool {
        var walk = RangeWalk(range: .all, revision: revision, options: SelectionOptions())
        walk.options.limit = 1
        walk.options.wantsTotal = false
        while !walk.isDone { lock.read { index.advance(&walk, keysMax: Keyspace.walkKeysMax) } }
        return walk.count > 0
    }

    /// With a `floor` at or below `from`, that keeps the records, whatever is compacted; false and nothing
    /// more when the state was replaced since the floor joined it.
    ///
    /// A damaged record is an error, unless `isUnseen` says that `body` shows that key to nobody.
    @discardableResult
    func changes(
        from: Revision, through: Int64, floor: WatchFloor?, isUnseen: ([UInt8]) -> Bool = { _ in false },
        _ body: (Revision, Bool, borrowing RawSpan) -> Bool
    ) throws(MVCCError) -> Bool {
        var last: Int64 = 0
        let view = try lock.read { () throws(MVCCError) -> View? in
            last = min(through, currentRevision)
            if let floor {
                if floor.succession != succession.number { return nil }
            } else if from.main < compactedRevision {
                throw .compacted(compactedRevision)
            }
            let isInTail = tail.first.map { $0 <= from } ?? false
            return try View(self, isStored: !isInTail)
        }
        guard let view = consume view else { return false }
        guard from.main <= last else { return true }
        try log(view, from: from, through: last, isUnseen: isUnseen) { revision, isTombstone, record in
            // A record without a key (`LoadedKeys.blanks`) is no change.
            record.byteCount == 0 || body(revision, isTombstone, record)
        }
        return true
    }

    /// Calls `body` with the records of a view in the order of revisions: those of LMDB below the tail,
    /// then the tail.
    func log(
        _ view: consuming View, from: Revision, through: Int64, isUnseen: ([UInt8]) -> Bool = { _ in false },
        _ body: (Revision, Bool, borrowing RawSpan) -> Bool
    ) throws(MVCCError) {
        let start = max(from, Revision(main: 0))
        var isGoing = true
        if let transaction = view.takeTransaction() {
            let bound = min(view.tail.first ?? Revision(main: .max), Revision(main: through, sub: .max))
            isGoing = try stored(transaction, from: start, through: bound, isUnseen: isUnseen, body)
        }
        guard isGoing else { return }
        unsafe view.tail.forEach(from: start) { entry, record in
            guard entry.main <= through else { return false }
            // The span ends with the call; `view` holds the chunk.
            return body(entry.revision, entry.isTombstone, unsafe RawSpan(_unsafeBytes: record))
        }
    }

    /// The part of `log` that is in LMDB, up to but not including `bound` where that is in the tail.
    /// Answers whether `body` wants more.
    private func stored(
        _ transaction: borrowing ReadTransaction, from: Revision, through bound: Revision,
        isUnseen: ([UInt8]) -> Bool, _ body: (Revision, Bool, borrowing RawSpan) -> Bool
    ) throws(MVCCError) -> Bool {
        var damage: MVCCError? = nil
        var last = from
        do throws(BackendError) {
            var cursor = try Cursor(transaction, .key)
            cursor.acceptsDamage = true
            var found = unsafe try RevisionKey(from).withBytes { (key) throws(BackendError) in
                try unsafe cursor.seek(key)
            }
            while let record = unsafe found {
                guard let key = unsafe RevisionKey(record.key) else {
                    damage = .damagedRecord(last)
                    break
                }
                last = key.revision
                if key.revision >= bound { return true }
                // The span ends with the call; the transaction lives longer.
                let bytes = unsafe RawSpan(_unsafeBytes: record.value)
                if let error = cursor.acceptedDamage {
                    guard let change = RecordChange(bytes), isUnseen(change.key) else { throw error }
                    cursor.acceptedDamage = nil
                }
                guard body(key.revision, key.isTombstone, bytes) else { return false }
                unsafe found = try unsafe cursor.next()
            }
        } catch {
            throw .backend(error)
        }
        if let damage { throw damage }
        return true
    }
}
