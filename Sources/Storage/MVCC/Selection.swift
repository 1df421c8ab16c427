import Backend
import Wire

/// The result of a walk over the index. It belongs to the thread of its reader.
///
/// One of a reader or a write has its own view until `release`, so its records stay readable whatever is
/// flushed, compacted or defragmented meanwhile. Freed pages of the database are not reused for that long.
/// One of a `ReadPin` shares the view of its reader, and may therefore wait for a slow client.
package final class Selection {
    /// The current revision when the selection was made (for headers); inside a write, the write's.
    package let currentRevision: Int64
    /// Keys that live in the range at the revision, whatever limit and filters say (see `wantsTotal`).
    package let count: Int
    /// In key order.
    package let matches: MatchList
    /// The sum of their `Match.fieldSize`.
    package let fieldBytes: Int
    /// The part of the range that a portion (`SelectionOptions.keysMax`) has left, if any.
    package let rest: KeyRange?
    /// The keys and pages of the index that were looked at.
    package let visited: Int
    private let keys: [UInt8]
    private let keyEnds: [Int]
    private let revision: Int64
    private var ownRecords: RecordCursor
    /// Set for a selection of a `ReadPin`.
    private let reader: KeyspaceReader?
    /// What `hold` has had to copy.
    private var copies: Arena?

    init(
        _ walk: consuming RangeWalk, currentRevision: Int64, _ records: consuming RecordCursor,
        sharing reader: KeyspaceReader? = nil
    ) {
        ownRecords = records
        self.reader = reader
        revision = walk.revision
        self.currentRevision = currentRevision
        count = walk.count
        matches = walk.matches
        fieldBytes = walk.fieldBytes
        rest = walk.rest
        visited = walk.visited
        keys = walk.keys
        keyEnds = walk.keyEnds
    }

    deinit { ownRecords.close() }

    /// Releases its own view. The matches stay, but their records can no longer be read.
    package func release() { ownRecords.close() }

    /// The bytes of its matches and keys in memory.
    package var footprint: Int { matches.footprint + keys.count + 8 * keyEnds.count }

    /// The key of a match; only with `SelectionOptions.wantsKeys`.
    package func key(_ index: Int) -> [UInt8] { Array(keys[keyRange(index)]) }

    /// Calls `body` with the key of a match, without a copy; only with `SelectionOptions.wantsKeys`.
    package func withKey<R>(_ index: Int, _ body: (borrowing RawSpan) -> R) -> R {
        let range = keyRange(index)
        // The buffer does not leave the closure.
        return unsafe keys.withUnsafeBytes { keys in
            let key = unsafe RawSpan(_unsafeBytes: UnsafeRawBufferPointer(rebasing: keys[range]))
            return body(key)
        }
    }

    package func keySize(_ index: Int) -> Int { keyRange(index).count }

    package func appendKey(_ index: Int, to bytes: inout [UInt8]) { withKey(index) { bytes.appendSpan($0) } }

    private func keyRange(_ index: Int) -> Range<Int> {
        (index == 0 ? 0 : keyEnds[index - 1])..<keyEnds[index]
    }

    /// Whether the records at these positions can be read at once. It is for a selection of a `ReadPin` that
    /// is read later than it is made. After false, throwing `notInMemory` has the missing ones read.
    package func isInMemory(_ positions: Range<Int>) -> Bool {
        do { try reader?.require(.all, of: matches[positions]) } catch { return false }
        return true
    }

    /// Calls `body` with the stored KeyValue of a match: `Match.size` bytes, which may be spliced into an
    /// answer as they are. The bytes are the database's own and must not be kept.
    package func withRecord<R>(_ index: Int, _ body: (borrowing RawSpan) -> R) throws(MVCCError) -> R {
        let record = try unsafe find(matches[index])
        // The span ends with the call; tail and transaction live at least as long.
        return body(unsafe RawSpan(_unsafeBytes: record))
    }

    /// The stored KeyValue of one of its matches, or of any that the same `ReadPin` has found. It is valid
    /// until the next record is read.
    package func find(_ match: Match) throws(MVCCError) -> UnsafeRawBufferPointer {
        try unsafe withCursor { (records) throws(MVCCError) in try unsafe records.find(match) }
    }

    /// As `find`, but the bytes are valid until the selection is released or ends, or until the reader closes
    /// its view or serves another pin.
    package func hold(_ match: Match) throws(MVCCError) -> UnsafeRawBufferPointer {
        let record = try unsafe find(match)
        guard try withCursor({ (records) throws(MVCCError) in records.hasExpanded }) else {
            return unsafe record
        }
        let arena = copies ?? Arena()
        copies = arena
        return unsafe arena.copy(record)
    }

    /// Appends the stored KeyValue of a match.
    package func appendRecord(_ index: Int, to bytes: inout [UInt8]) throws(MVCCError) {
        unsafe bytes.append(contentsOf: try find(matches[index]))
    }

    /// Copies the stored KeyValues of the matches of `range` to the start of `buffer`, each as a field of a
    /// message (`tag`, length, record), as many as fit whole. Says how many those are, and their bytes.
    package func copyFields(
        _ range: Range<Int>, tag: UInt8, into buffer: UnsafeMutableRawBufferPointer
    ) throws(MVCCError) -> (count: Int, bytes: Int) {
        try withCursor { (records) throws(MVCCError) in
            var written = 0
            for index in range {
                let match = matches[index]
                let size = Int(match.size)
                let start = written + 1 + varintSize(UInt64(size))
                guard start + size <= buffer.count else { return (index - range.lowerBound, written) }
                let record = try unsafe records.find(match)
                // All up to start + size lies in the buffer, and the record has `size` bytes.
                unsafe buffer[written] = tag
                unsafe writeVarint(UInt64(size), into: .init(rebasing: buffer[written + 1..<start]))
                unsafe UnsafeMutableRawBufferPointer(rebasing: buffer[start...]).copyMemory(from: record)
                written = start + size
            }
            return (range.count, written)
        }
    }

    /// A copy of the stored KeyValue of a match.
    package func record(_ index: Int) throws(MVCCError) -> [UInt8] {
        try unsafe [UInt8](find(matches[index]))
    }

    @inline(__always) private func withCursor<R>(
        _ body: (inout RecordCursor) throws(MVCCError) -> R
    ) throws(MVCCError) -> R {
        guard let reader else { return try body(&ownRecords) }
        try reader.openView(for: revision...currentRevision)
        return try body(&reader.records)
    }
}
