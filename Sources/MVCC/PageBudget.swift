/// Limits the pages that the deletions of a compaction add to one transaction.
///
/// Every block from which a record is deleted is written again, and a sync of the log waits while the disk
/// does that. Ten thousand records may lie on 400 pages or on 10,000, so their number is no limit for that
/// wait.
struct PageBudget {
    private static let pageShift: UInt = 12

    private var count = 0
    private var last: UInt?
    /// The records that this transaction writes in any case, and those that the one before has written.
    private var records = 0
    private var recordsBefore = 0

    var isSpent: Bool { count >= max(Limits.compactionPagesMax, min(records, 2 * recordsBefore)) }

    init(recordsBefore: Int = 0) { self.recordsBefore = recordsBefore }

    /// The budget of the next transaction.
    var next: PageBudget { PageBudget(recordsBefore: records) }

    /// Allows a page for each record that the transaction writes in any case. Each of them supersedes at most
    /// one other, so the limit does not make compactions fall behind the writes.
    ///
    /// Only up to twice the records of the transaction before count. Records that have piled up once, for
    /// example while the compaction sorted, would otherwise make one large transaction that Puts wait for.
    mutating func allow(_ records: Int) { self.records = max(self.records, records) }

    /// Counts the block of the key at this address of the map, as one page and one more for each 32 KiB of
    /// its record. The keys have to come in order.
    mutating func spend(at address: UInt, size: Int = 0) {
        let page = address >> Self.pageShift
        if page != last { count += 1 + size >> 15 }
        last = page
    }
}
