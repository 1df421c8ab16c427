/// Limits the pages that the deletions of a compaction add to one transaction.
///
/// LMDB rewrites every page from which a record is deleted, and a sync of the log waits while the disk writes
/// them. Ten thousand records may lie on 400 pages or on 10,000, so their number is no limit for that wait.
struct PageBudget {
    private static let pageShift: UInt = 12

    private var limit = Limits.compactionPagesMax
    private var count = 0
    private var last: UInt?

    var isSpent: Bool { count >= limit }

    /// Allows a page for each record that the transaction writes in any case. Each of them supersedes at most
    /// one other, so the limit does not make compactions fall behind the writes.
    mutating func allow(_ records: Int) { limit = max(limit, records) }

    /// Counts the page of the key at this address of the map. The keys have to come in order.
    mutating func spend(at address: UInt) {
        let page = address >> Self.pageShift
        if page != last { count += 1 }
        last = page
    }
}
