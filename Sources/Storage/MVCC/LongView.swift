import Backend

/// A `View` for one walk over all records, which keeps no transaction open.
struct LongView {
    private let tail: PendingTail
    private let records: HeldRecords

    /// Has to be called under the lock of the keyspace, with `records` that are not open yet.
    init(_ keyspace: Keyspace, _ records: HeldRecords) throws(MVCCError) {
        tail = keyspace.tail
        self.records = records
        do throws(BackendError) { try records.open() } catch { throw .backend(error) }
    }

    /// Calls `body` with each revision up to `last`, whether it is a tombstone, and its record, until it
    /// returns false.
    func forEach(through last: Int64, _ body: (Revision, Bool, borrowing RawSpan) -> Bool) throws(MVCCError) {
        let bound = min(tail.first ?? Revision(main: .max), Revision(main: last, sub: .max))
        var (reached, isGoing, isDamaged) = (Revision(main: 0), true, false)
        do throws(BackendError) {
            try records.forEach(releasing: .all) { key, record, _, _ in
                // The buffer does not leave the closure.
                guard let key = unsafe key.withUnsafeBytes({ unsafe RevisionKey($0) }) else {
                    isDamaged = true
                    return false
                }
                reached = key.revision
                guard reached < bound else { return false }
                isGoing = body(reached, key.isTombstone, record)
                return isGoing
            }
        } catch {
            throw .backend(error)
        }
        if isDamaged { throw .damagedRecord(reached) }
        guard isGoing else { return }
        unsafe tail.forEach(from: Revision(main: 0)) { entry, record in
            guard entry.main <= last else { return false }
            // The span ends with the call, and the tail holds the chunk.
            return body(entry.revision, entry.isTombstone, unsafe RawSpan(_unsafeBytes: record))
        }
    }
}
