import Synchronization

/// The records that commits have removed from bucket `key` since the last snapshot began.
///
/// They spare the next snapshot a walk of the whole database, which reads a page of each block. They are only
/// a hint: some are missing after a restart, after a snapshot that failed, and when there were too many.
package final class RemovedRecords: Sendable {
    package struct Record: Sendable {
        package let key: [UInt8]
        package let valueSize: Int
        package let checksum: UInt32
    }

    /// So many take 9 MiB.
    package static let countMax = 1 << 17

    private let records = Mutex<[Record]>([])

    /// Returns the records in the order of their keys, and forgets them. A caller that holds all records of a
    /// commit (`HeldRecords`) gets none that this commit still has.
    package func take() -> [Record] {
        let taken = records.withLock { exchange(&$0, with: []) }
        return taken.sorted { $0.key.lexicographicallyPrecedes($1.key) }
    }

    func add(_ removed: [Record]) {
        records.withLock { if $0.count + removed.count <= Self.countMax { $0 += removed } }
    }
}
