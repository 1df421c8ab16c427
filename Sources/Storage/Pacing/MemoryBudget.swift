import Synchronization

/// The table from which the buffers of a member take their bounds, in bytes.
///
/// A buffer gets a share of the cgroup's limit, up to the size beyond which the member would be no faster.
/// Full buffers and their copies take about half of the limit. The rest is for the program, the index of
/// keys, sockets and the page cache. docs/operating/sizing.md has the sum for operators.
package struct MemoryBudget: Sendable {
    package enum Buffer: CaseIterable, Sendable {
        /// Requests in progress and unread responses, unless --max-inflight-bytes is set.
        case calls
        /// What a client that ignores flow control may hold besides, before it is refused.
        case clientExcess
        /// Raft's entries, be they unapplied, applied ahead of the WAL, or kept for other members. A follower
        /// takes one and a half times as many, and a write of the WAL copies them.
        case entries
        /// The part of them up to which applied ones stay. Members that lag further are served from the WAL.
        case appliedEntries
        /// The tail: changes that are applied and not in the database, also while they wait for the WAL. A
        /// flush copies them into its transaction.
        case unflushed
        /// What a compaction adds to one transaction.
        case compaction
        /// The writes by which compactions or a snapshot may fall behind. Only their revisions are in memory.
        case history
        /// What is noted of deleted records for HashKV.
        case deletedRecords
        /// The same for the next snapshot.
        case removedRecords
        /// The part of a snapshot, of the archive, of a new database or of a spool file that is being
        /// written.
        case filePart
        /// The times of batches for an archive that is behind.
        case archiveMarks
        /// Lines of the audit log that wait for its file.
        case auditLines

        /// The buffer gets the limit divided by `divisor`, within `mebibytes`.
        fileprivate var row: (divisor: Int, mebibytes: ClosedRange<Int>) {
            switch self {
            case .calls: (16, 1...64)
            case .clientExcess: (8, 16...64)
            case .entries: (16, 4...64)
            case .appliedEntries: (32, 2...16)
            case .unflushed: (16, 4...64)
            case .compaction: (32, 1...64)
            case .history: (2, 32...512)
            case .deletedRecords: (64, 1...24)
            case .removedRecords: (128, 1...9)
            case .filePart: (64, 2...8)
            case .archiveMarks: (64, 1...16)
            case .auditLines: (32, 1...64)
            }
        }
    }

    private static let ownLimit = Atomic(Int.max)

    /// The budget of this process. The daemon sets it before it opens anything. Tools, tests and the
    /// simulation do not, so that they work alike everywhere.
    package static var own: MemoryBudget {
        get { MemoryBudget(limit: ownLimit.load(ordering: .relaxed)) }
        set { ownLimit.store(newValue.limit, ordering: .relaxed) }
    }

    private let limit: Int

    /// `limit` is that of the cgroup, if it has one.
    package init(limit: Int? = nil) { self.limit = limit ?? .max }

    package subscript(buffer: Buffer) -> Int {
        let (divisor, mebibytes) = buffer.row
        return min(max(limit / divisor, mebibytes.lowerBound << 20), mebibytes.upperBound << 20)
    }

    /// What a burst of load can add to the process at once. Locked pages have to leave room for it.
    package var burstSize: Int {
        2 * self[.calls] + 3 * self[.entries] + 2 * self[.unflushed] + 2 * self[.compaction]
    }
}
