import Backend
import MVCC
import Pacing
import Services
import Synchronization

/// Sizes of the database file as of the last flush, plus the pages that the next one needs at least.
package final class BackendSizes: Sendable {
    private static let pageSize = 4096

    private let backlogs: Backlogs
    private let total = Atomic<Int64>(0)
    private let inUse = Atomic<Int64>(0)
    private let capacity = Atomic<Int64>(.max)
    private let deletedRevision = Atomic<Int64>(.min)

    package init(_ backlogs: Backlogs) { self.backlogs = backlogs }

    package var current: BackendSize {
        let isOutdated = backlogs.isCatchingUp(deletedRevision: deletedRevision.load(ordering: .acquiring))
        // In this order no record counts twice, because a flush lowers the second number first.
        let flushed = inUse.load(ordering: .acquiring)
        let used = flushed + Int64(backlogs.keyspace.unflushedBytes / Self.pageSize * Self.pageSize)
        var size = BackendSize(
            total: max(total.load(ordering: .relaxed), used), inUse: used,
            capacity: capacity.load(ordering: .relaxed))
        size.isOutdated = isOutdated
        return size
    }

    /// The file as it is, and as a defragmentation would write it. Unflushed values may not shrink.
    package var packed: (file: PackedSize, copy: PackedSize) {
        let (environment, unflushed) = (backlogs.keyspace.environment, backlogs.keyspace.unflushedBytes)
        return (environment.sizeOnDisk, environment.defragmentedSize + PackedSize(unflushed))
    }

    package func publish(_ size: BackendSize) {
        total.store(size.total, ordering: .relaxed)
        inUse.store(size.inUse, ordering: .releasing)
        capacity.store(size.capacity, ordering: .relaxed)
        deletedRevision.store(backlogs.keyspace.deletedRevision, ordering: .releasing)
    }
}
