import Pacing
import Synchronization

/// The records that commits have removed from bucket `key` since the last snapshot began.
///
/// They spare the next snapshot a walk of the whole database, which reads a page of each block. They are only
/// a hint: some are missing after a restart, after a snapshot that failed, and when there were too many.
/// After `Environment.replace` some may be of the database before. Whoever uses them has to compare the
/// result with the totals of the bucket.
package final class RemovedRecords: Sendable {
    package struct Record: Sendable {
        package let key: [UInt8]
        package let valueSize: Int
        package let checksum: UInt32
    }

    /// Each takes about 72 bytes.
    package static let countMax = MemoryBudget.own[.removedRecords] / 72

    private let records = Mutex<[Record]>([])

    /// Returns the records in the order of their keys, and forgets them. The caller should hold all records
    /// of its commit (`HeldRecords`), so that it gets no removals of a later one.
    package func take() -> [Record] {
        let taken = records.withLock { exchange(&$0, with: []) }
        return taken.sorted { $0.key.lexicographicallyPrecedes($1.key) }
    }

    func add(_ removed: [Record]) {
        records.withLock { if $0.count + removed.count <= Self.countMax { $0 += removed } }
    }
}
