/// Measures how far compactions are behind the writes.
///
/// The database stays level while a compaction deletes as many records as are written. The backlog is what
/// was written beyond that. It goes by numbers of records, as `Flusher.keepPace` does, and grows when that
/// stops at its limit of pages or of time.
struct CompactionBacklog {
    private var records = 0
    /// The bytes of those records.
    private(set) var size = 0

    /// Has to be called after each flush. What is written while a reader or a long walk holds the compaction
    /// back does not count, because slower writes would not release it. While a later compaction waits,
    /// deletions count half, so that the first gains on the writes.
    mutating func add(_ flush: FlushReport, wasHeldBack: Bool, isLate: Bool) {
        if !wasHeldBack { (records, size) = (records + flush.records, size + flush.bytes) }
        let left = max(0, records - flush.deleted / (isLate ? 2 : 1))
        size = Int(Double(size) * Double(left) / Double(max(records, 1)))
        records = left
    }
}
