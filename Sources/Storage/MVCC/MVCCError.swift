import Backend

/// Why a read or a compaction is refused.
package enum MVCCError: Error, Equatable {
    /// The revision asked for is below the compacted one, given here (for a compaction: not above it).
    case compacted(Int64)
    /// The revision asked for is above the current one.
    case futureRevision
    /// A reader with a `RecordCache` would have to wait for the disk. `DiskWait` repeats the read later.
    case notInMemory
    /// The database failed.
    case backend(BackendError)
    /// A record of bucket `key` cannot be read: a key of wrong length or form, a value that is no KeyValue,
    /// or a revision the index names but the database lacks.
    case damagedRecord(Revision)
    /// Bucket `key` has another number of records than the database says.
    case recordCount(found: Int, expected: Int)

    /// Whether the file of the database is damaged.
    package var isDamage: Bool {
        switch self {
        case .backend(let error): error.isDamage
        case .damagedRecord, .recordCount: true
        case .compacted, .futureRevision, .notInMemory: false
        }
    }
}
