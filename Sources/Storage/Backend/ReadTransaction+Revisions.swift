/// Walks over the end of bucket `key`, for a caller that has the records before it from an earlier view.
///
/// The chain of blocks shows a missing record in any walk. A walk from the beginning is also compared with
/// the totals of the bucket; after another the caller does that, with `count` and `checksumSum`.
extension ReadTransaction {
    /// The sum of the checksums of all records of the bucket; 0 in format 1.
    package borrowing func checksumSum(_ bucket: Bucket) throws(BackendError) -> UInt64 {
        generation.format == .checked ? try ledger()[bucket].sum : 0
    }

    /// Calls `body` with each record whose key is above `floor`; the spans end with the call.
    package borrowing func forEachRevision(
        above floor: [UInt8]?,
        _ body: (_ key: borrowing RawSpan, _ value: borrowing RawSpan, _ checksum: UInt32) throws -> Void
    ) throws {
        try unsafe walk(above: floor, step: { try unsafe $0.next() }) {
            try unsafe body(RawSpan(_unsafeBytes: $0.key), RawSpan(_unsafeBytes: $0.value), $0.checksum)
        }
    }

    /// The same without the values, of which at most the first is read.
    package borrowing func skimRevisions(
        above floor: [UInt8]?,
        _ body: (_ key: borrowing RawSpan, _ valueSize: Int, _ checksum: UInt32) throws -> Void
    ) throws {
        try unsafe walk(above: floor, step: { try unsafe $0.skim() }) {
            try unsafe body(RawSpan(_unsafeBytes: $0.key), $0.value.count, $0.checksum)
        }
    }

    private borrowing func walk(
        above floor: [UInt8]?, step: (inout Cursor) throws -> StoredRecord?,
        _ body: (StoredRecord) throws -> Void
    ) throws {
        var cursor = try Cursor(self, .key)
        // No key lies between the floor and this one.
        let start = (floor ?? []) + [0]
        var record = try unsafe start.withBuffer { (key) throws(BackendError) in try unsafe cursor.seek(key) }
        var totals = Ledger.Totals()
        while let current = unsafe record {
            unsafe totals.add(current.checksum)
            try unsafe body(current)
            unsafe record = try unsafe step(&cursor)
        }
        if floor == nil { try verify(totals, of: .key) }
    }
}
