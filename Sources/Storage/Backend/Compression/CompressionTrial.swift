import Synchronization

/// Finds out what compression would save in a database that has none, by trying it on a few new records.
package final class CompressionTrial: Sendable {
    private struct Totals {
        var writes = 0
        /// In bytes. Each trial takes an eighth off the earlier ones.
        var (plain, saved) = (0, 0)
    }

    /// One block is tried for so many writes, which takes at most some 100 us.
    private static let writesPerTrial = 16
    private static let recordsMax = 16

    private let totals = Mutex(Totals())

    /// The share of the recent records' bytes that would be saved; 0 while none were tried.
    package var savedShare: Double { totals.withLock { Double($0.saved) / Double(max($0.plain, 1)) } }

    func note(_ edits: RecordEdits) {
        guard unsafe edits.edits.first?.value != nil else { return }
        let writes = totals.withLock { exchange(&$0.writes, with: $0.writes + 1) }
        guard writes.isMultiple(of: Self.writesPerTrial) else { return }
        let records = unsafe edits.edits.prefix(Self.recordsMax).map {
            unsafe StoredRecord(key: $0.key, value: $0.value ?? .empty, checksum: 0)
        }
        let compressor = BlockCompressor(ValueCompression())
        unsafe compressor.draft(records[...], floorSize: 0)
        let (plain, saved) = (compressor.plainSize, max(0, compressor.plainSize - compressor.size))
        totals.withLock { ($0.plain, $0.saved) = ($0.plain * 7 / 8 + plain, $0.saved * 7 / 8 + saved) }
    }
}
