import EtcdAPI
import MVCC
import Wire

/// Selects in the state a request is evaluated on: a reader's, or a write's own.
typealias Selecting = (KeyRange, Int64, SelectionOptions) throws(MVCCError) -> Selection

/// Why a read gives no answer.
package enum ReadError: Error, Equatable {
    /// For the client: `compacted` or `futureRevision`.
    case refused(StoreError)
    /// The database failed.
    case failed(MVCCError)

    package init(_ error: MVCCError) {
        self = StoreError(error).map(ReadError.refused) ?? .failed(error)
    }
}

extension StoreError {
    /// Nil for errors that the request has not caused.
    package init?(_ error: MVCCError) {
        switch error {
        case .compacted: self = .compacted
        case .futureRevision: self = .futureRevision
        case .backend, .damagedRecord, .recordCount: return nil
        }
    }
}

/// The answer to a Range, as positions in a selection. Records are copied only when they are written.
///
/// It holds a view of the database until `release`.
package struct RangeAnswer {
    /// The revision for the response header: that of the store when the range was read, not the requested
    /// one.
    package let revision: Int64
    /// The number of keys in the range at the requested revision, without limit and filters.
    package let count: Int64
    /// Whether the limit has left out pairs.
    package let more: Bool
    /// How many pairs the answer lists.
    package let length: Int
    private let isKeysOnly: Bool
    /// Positions in the selection in the order of the answer; nil when that is the selection's own.
    private let order: [Int32]?
    let selection: Selection
    /// The first byte of the field of a pair.
    private let pairTag: UInt8

    /// Evaluates `query` (valid, see `RangeQuery.validate`) in the order of docs/protocol/requests.md.
    init(_ query: borrowing RangeQuery, select: Selecting) throws(MVCCError) {
        try self.init(query, select(query.range, query.revision, query.options))
    }

    /// `selection` is the whole one of the query's range and options.
    init(_ query: borrowing RangeQuery, _ selection: Selection) throws(MVCCError) {
        self.selection = selection
        revision = selection.currentRevision
        count = Int64(selection.count)
        isKeysOnly = query.keysOnly
        pairTag = UInt8(RangeResponse.Field.kvs << 3 | 2)
        let found = selection.matches.count
        more = query.limit > 0 && Int64(found) > query.limit
        length = more ? Int(query.limit) : found
        if found > 1, let sorting = Sorting(query) {
            order = try sorting.first(length, of: 0..<found, in: selection).map { Int32($0.ordinal) }
        } else {
            order = nil
        }
    }

    /// The first pairs of a selection as a portion of a listing. It has no `count` and no `more`.
    init(portion selection: Selection, length: Int, of listing: Listing) {
        self.selection = selection
        self.length = length
        revision = selection.currentRevision
        isKeysOnly = listing.query.keysOnly
        pairTag = UInt8(listing.field << 3 | 2)
        (count, more, order) = (0, false, nil)
    }

    /// Evaluates `query` on the newest state `reader` sees. Refuses with `compacted`, `futureRevision`.
    package static func select(
        _ query: RangeQuery, from reader: KeyspaceReader
    ) throws(ReadError) -> RangeAnswer {
        do {
            return try RangeAnswer(query) { (range, revision, options) throws(MVCCError) in
                try reader.select(range, revision: revision, options: options)
            }
        } catch {
            throw ReadError(error)
        }
    }

    /// Releases the view of the database. The answer cannot be written afterwards.
    package func release() { selection.release() }

    /// Releases the view of the database until more is written (`Selection.park`).
    package func park() { selection.park() }

    /// Bytes of the RangeResponse's fields 2, 3 and 4, which `append` writes. For keys_only without the
    /// records, else from their known sizes: no value is read.
    package func bodySize() throws(MVCCError) -> Int {
        var size = (more ? 2 : 0) + (count == 0 ? 0 : 1 + varintSize(UInt64(count)))
        if !isKeysOnly, order == nil {
            // What the limit cut off is at the end, and hardly ever more than one.
            return size + selection.fieldBytes - selection.matches.fieldBytes(from: length)
        }
        for position in 0..<length { size += fieldSize(try pairSize(at: position)) }
        return size
    }

    /// Appends the RangeResponse's fields 2, 3 and 4; the header (field 1) is the caller's.
    package func append(to bytes: inout [UInt8]) throws(MVCCError) {
        for position in 0..<length { try appendPair(at: position, to: &bytes) }
        appendTail(to: &bytes)
    }

    /// Calls `body` with the stored KeyValue of the pair at `position` (below `length`), values and all.
    package func withRecord<R>(
        _ position: Int, _ body: (borrowing RawSpan) -> R
    ) throws(MVCCError) -> R {
        try selection.withRecord(place(position), body)
    }

    /// Appends the pair at `position` as field 2.
    package func appendPair(at position: Int, to bytes: inout [UInt8]) throws(MVCCError) {
        bytes.append(pairTag)
        bytes.appendVarint(UInt64(try pairSize(at: position)))
        guard isKeysOnly else { return try selection.appendRecord(place(position), to: &bytes) }
        let match = selection.matches[place(position)]
        selection.withKey(place(position)) { bytes.appendField(KeyValue.Field.key, always: $0) }
        bytes.appendField(KeyValue.Field.createRevision, match.createRevision)
        bytes.appendField(KeyValue.Field.modRevision, match.modRevision)
        bytes.appendField(KeyValue.Field.version, match.version)
        bytes.appendField(KeyValue.Field.lease, try lease(at: position, match))
    }

    /// Writes the same of the pairs from `position` on to the start of `buffer`, without a copy in between,
    /// as many as fit whole, and says how many those are, and their bytes. None where they have to be
    /// composed (keys_only).
    func writePairs(
        from position: Int, into buffer: UnsafeMutableRawBufferPointer
    ) throws(MVCCError) -> (count: Int, bytes: Int) {
        guard !isKeysOnly else { return (0, 0) }
        guard let order else {
            return try unsafe selection.copyFields(position..<length, tag: pairTag, into: buffer)
        }
        var written = (count: 0, bytes: 0)
        for place in order[position..<length] {
            let copied = try unsafe selection.copyFields(
                Int(place)..<Int(place) + 1, tag: pairTag,
                into: UnsafeMutableRawBufferPointer(rebasing: buffer[written.bytes...]))
            if copied.count == 0 { break }
            written.count += 1
            written.bytes += copied.bytes
        }
        return written
    }

    /// Bytes of the pair at `position` where its stored record is sent as it is; nil where it has to be
    /// composed.
    func recordSize(at position: Int) -> Int? {
        isKeysOnly ? nil : Int(selection.matches[place(position)].size)
    }

    /// What comes before the record of such a pair.
    func appendHead(at position: Int, to bytes: inout [UInt8]) {
        bytes.append(pairTag)
        bytes.appendVarint(UInt64(selection.matches[place(position)].size))
    }

    /// Copies the record of such a pair from `offset` on to the start of `buffer`, and says how many bytes.
    func copyRecord(
        at position: Int, from offset: Int, into buffer: UnsafeMutableRawBufferPointer
    ) throws(MVCCError) -> Int {
        try selection.withRecord(place(position)) { record in
            let count = min(record.byteCount - offset, buffer.count)
            // Both ranges lie inside their buffers: count is bounded by what is left of each.
            unsafe record.withUnsafeBytes { record in
                unsafe UnsafeMutableRawBufferPointer(rebasing: buffer[..<count])
                    .copyMemory(from: UnsafeRawBufferPointer(rebasing: record[offset..<offset + count]))
            }
            return count
        }
    }

    func appendTail(to bytes: inout [UInt8]) {
        bytes.appendField(RangeResponse.Field.more, more)
        bytes.appendField(RangeResponse.Field.count, count)
    }

    private func place(_ position: Int) -> Int { order.map { Int($0[position]) } ?? position }

    /// Of a field that holds so many bytes.
    private func fieldSize(_ size: Int) -> Int { 1 + varintSize(UInt64(size)) + size }

    private func pairSize(at position: Int) throws(MVCCError) -> Int {
        let match = selection.matches[place(position)]
        guard isKeysOnly else { return Int(match.size) }
        let keySize = selection.withKey(place(position)) { $0.byteCount }
        return fieldSize(keySize) + numberSize(match.createRevision) + numberSize(match.modRevision)
            + numberSize(match.version) + numberSize(try lease(at: position, match))
    }

    /// Of a field with this number, which is left out if that is 0.
    private func numberSize(_ number: Int64) -> Int {
        number == 0 ? 0 : 1 + varintSize(UInt64(bitPattern: number))
    }

    /// Only the record knows the lease.
    private func lease(at position: Int, _ match: Match) throws(MVCCError) -> Int64 {
        guard match.hasLease else { return 0 }
        return try selection.withRecord(place(position)) { StoredPair($0)?.lease ?? 0 }
    }
}

extension RangeQuery {
    var range: KeyRange { KeyRange(key: key, rangeEnd: rangeEnd) }

    /// What has to be selected for it.
    var options: SelectionOptions {
        var options = SelectionOptions()
        options.isCountOnly = countOnly
        if countOnly { return options }
        let sorting = Sorting(self)
        options.modRevisionMin = minModRevision
        options.modRevisionMax = maxModRevision
        options.createRevisionMin = minCreateRevision
        options.createRevisionMax = maxCreateRevision
        options.wantsKeys = keysOnly
        options.wantsVersions = keysOnly || sorting != nil
        // One more than asked for tells whether there is more. etcd looks at the order alone to decide
        // whether everything must be fetched first: a target without an order sorts only what the
        // limit left (etcd 3.4, by experiment).
        let isCutFirst = sorting == nil || (sortOrder == SortOrder.none && !isFiltered)
        if limit > 0, isCutFirst { options.limit = Int(min(limit, 1 << 40)) + 1 }
        return options
    }
}

/// Where the parts of a stored KeyValue lie in its bytes.
struct StoredPair {
    var key: Range<Int> = 0..<0
    var value: Range<Int> = 0..<0
    var lease: Int64 = 0

    /// Nil when the bytes are no KeyValue; the key space never stores such.
    init?(_ record: borrowing RawSpan) {
        var cursor = WireCursor()
        do {
            while let field = try cursor.next(in: record) {
                switch (field.number, field.value) {
                case (1, .bytes(let at)): key = at
                case (5, .bytes(let at)): value = at
                case (6, .varint(let number)): lease = Int64(bitPattern: number)
                default: break
                }
            }
        } catch { return nil }
    }
}
