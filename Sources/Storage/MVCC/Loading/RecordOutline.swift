import Backend

/// Divides the work of loading, by a sample of the records.
struct RecordOutline {
    /// The number of records.
    let count: Int
    let cuts: KeyCuts
    /// Consecutive spans of main revisions, with about as many records each.
    let spans: [ClosedRange<Int64>]

    /// `partRecords`: how many records a part of the keys shall have.
    init(_ transaction: borrowing ReadTransaction, partRecords: Int) throws(BackendError) {
        count = try transaction.count(.key)
        let parts = min(max(1, count / partRecords), Limits.loadPartsMax)
        guard parts > 1, let (first, last) = try RecordOutline.ends(transaction), first < last else {
            cuts = KeyCuts([], parts: 1)
            spans = [0...Int64.max]
            return
        }
        var samples: [(main: Int64, key: [UInt8])] = []
        var cursor = try Cursor(transaction, .key)
        cursor.acceptsDamage = true
        let wanted = parts * Limits.loadSamplesPerPart
        for number in 0..<wanted {
            // Products would overflow where revisions are large; shares of the way are exact enough.
            let main = first + Int64(Double(last - first) * Double(number) / Double(wanted))
            let found = unsafe try RevisionKey(Revision(main: main)).withBytes {
                (key) throws(BackendError) in try unsafe cursor.seek(key)
            }
            // Damaged records are skipped here. The scan reports them.
            guard let record = unsafe found, let key = unsafe RevisionKey(record.key),
                let head = unsafe RecordHead(record.value)
            else { continue }
            unsafe samples.append((key.revision.main, Array(head.key)))
        }
        cuts = KeyCuts(samples.map(\.key), parts: parts)
        spans = RecordOutline.spans(samples.map(\.main), count: Limits.loadSpans)
    }

    private static func ends(
        _ transaction: borrowing ReadTransaction
    ) throws(BackendError) -> (Int64, Int64)? {
        var cursor = try Cursor(transaction, .key)
        cursor.acceptsDamage = true
        guard let first = try unsafe cursor.first(), let start = unsafe RevisionKey(first.key),
            let last = try unsafe cursor.last(), let end = unsafe RevisionKey(last.key)
        else { return nil }
        return (start.revision.main, end.revision.main)
    }

    /// Cuts all revisions at some of `mains`, which are in order.
    private static func spans(_ mains: [Int64], count: Int) -> [ClosedRange<Int64>] {
        var starts: [Int64] = [0]
        for number in 1..<max(count, 1) where !mains.isEmpty {
            let start = mains[number * mains.count / count]
            if start > starts[starts.count - 1] { starts.append(start) }
        }
        return zip(starts, starts.dropFirst().map { $0 - 1 } + [.max]).map { $0...$1 }
    }
}
