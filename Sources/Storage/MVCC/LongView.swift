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

    /// Calls `body` with each record up to the revision `last`, until it returns false. Its bytes end with
    /// the call.
    func forEach(through last: Int64, _ body: (HashedRecord) -> Bool) throws(MVCCError) {
        let bound = min(tail.first ?? Revision(main: .max), Revision(main: last, sub: .max))
        var (reached, isGoing, isDamaged) = (Revision(main: 0), true, false)
        do throws(BackendError) {
            try records.forEach(depth: .head, releasing: .all) { key, head, size, checksum in
                // The buffer does not leave the closure.
                guard let key = unsafe key.withUnsafeBytes({ unsafe RevisionKey($0) }) else {
                    isDamaged = true
                    return false
                }
                reached = key.revision
                guard reached < bound else { return false }
                isGoing = unsafe head.withUnsafeBytes {
                    unsafe body(HashedRecord(key: key, start: $0, size: size, checksum: checksum))
                }
                return isGoing
            }
        } catch {
            throw .backend(error)
        }
        if isDamaged { throw .damagedRecord(reached) }
        guard isGoing else { return }
        unsafe tail.forEach(from: Revision(main: 0)) { entry, record in
            guard entry.main <= last else { return false }
            let key = RevisionKey(entry.revision, isTombstone: entry.isTombstone)
            return unsafe body(HashedRecord(key: key, start: record, size: record.count, checksum: 0))
        }
    }
}
