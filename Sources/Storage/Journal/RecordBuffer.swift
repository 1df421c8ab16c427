import CPlatform
import Invariants
import Pacing
import Raft
import Wire

/// The kinds of records. The raw values are those of walpb.
package enum RecordKind: UInt64, Sendable {
    case metadata = 1
    case entry = 2
    case state = 3
    case checksum = 4
    case snapshot = 5
}

/// The end of a segment in memory: the last block, which is not full, and the records appended since.
///
/// Whole blocks are written to the disk, so that the writes can bypass the page cache. The last block is
/// written again together with the next records. Behind the records it is zero.
/// A record is encoded in one pass, without an allocation. It is padded to a multiple of 8 bytes, so that a
/// length word never lies in two sectors:
///
///     offset  size  field
///     0       8     length word, little-endian: n in the low 56 bits; top byte 0x80 | p, or 0 when p = 0
///     8       n     walpb.Record: 1 kind (varint), 2 checksum (varint), 3 data (bytes, absent when empty)
///     8+n     p     zero padding, p in 0...7
///
/// Invariant: the checksum of a record is the CRC-32C of its data and of the data of all earlier records in
/// all segments. A checksum record has no data, and repeats the value of the record before it.
struct RecordBuffer: ~Copyable, Sendable {
    /// The checksum after the last record.
    private(set) var checksum: UInt32
    /// The offset of the buffer in its segment: a multiple of `Limits.blockSize`.
    private var base: UInt64
    /// The size of the records from `base` on: a multiple of 8.
    private var count: Int
    /// How many of these bytes are on the disk already: less than a block.
    private var written: Int
    private var memory: BlockMemory
    /// About the bytes by which compression has made the segment smaller.
    var savedSize = 0

    /// Continues a segment whose last, unfinished block begins at `base` and contains `tail`. Without these
    /// arguments it begins a new segment.
    init(checksum: UInt32, base: UInt64 = 0, tail: [UInt8] = []) {
        invariant(
            base.isMultiple(of: UInt64(Limits.blockSize)) && tail.count < Limits.blockSize,
            "A segment must be continued at the start of a block, with less than a block of bytes.")
        invariant(
            tail.count.isMultiple(of: 8), "The last block of a segment does not end at the end of a record.")
        self.checksum = checksum
        self.base = base
        count = tail.count
        written = tail.count
        memory = BlockMemory(capacity: Limits.blockSize)
        unsafe memory.bytes.copyBytes(from: tail)
    }

    /// The offset of the next record in the segment.
    var end: UInt64 { base + UInt64(count) }

    /// The size that the segment would have without compression.
    var plainSize: PlainSize { PlainSize(Int(end) + savedSize) }

    /// The size of the records appended since `settle`.
    var newsSize: Int { count - written }

    /// Calls `body` with the blocks of `unit` bytes that contain the new records, and with their offset in
    /// the segment. `unit` divides `Limits.blockSize`. If `isTerminated`, a length word of zero is in them.
    mutating func withBlocks<E: Error>(
        of unit: Int = Limits.blockSize, isTerminated: Bool = false,
        _ body: (_ offset: UInt64, borrowing RawSpan) throws(E) -> Void
    ) throws(E) {
        let (start, size) = (written / unit * unit, (count + (isTerminated ? 8 : 0) + unit - 1) / unit * unit)
        memory.grow(to: size, keeping: count)
        unsafe memory.bytes[count..<size].initializeMemory(as: UInt8.self, repeating: 0)
        // Nothing is copied, and the pointer is used only during the call. The memory consists of whole
        // blocks and contains `count` bytes.
        let blocks = unsafe UnsafeRawBufferPointer(rebasing: memory.bytes[start..<size])
        try unsafe body(base + UInt64(start), RawSpan(_unsafeBytes: blocks))
    }

    /// Has to be called when the new records are on the disk. Only the last, unfinished block is kept.
    mutating func settle() {
        let kept = count % Limits.blockSize
        let start = count - kept
        if start > 0 {
            let rest = unsafe UnsafeRawBufferPointer(rebasing: memory.bytes[start..<count])
            unsafe memory.bytes.copyMemory(from: rest)
        }
        base += UInt64(start)
        count = kept
        written = kept
        if memory.capacity > Limits.batchBufferKept { memory.shrink(keeping: kept) }
    }

    /// Begins a new segment, which starts with the present checksum.
    mutating func beginSegment() {
        base = 0
        count = 0
        written = 0
        savedSize = 0
        append(.checksum, head: FieldBytes(), body: RawSpan())
    }

    mutating func append(_ entry: Entry) {
        var head = FieldBytes()
        head.append(1, entry.kind.rawValue)
        head.append(2, entry.term.rawValue)
        head.append(3, entry.index.rawValue)
        if !entry.data.isEmpty { head.appendTag(4, length: entry.data.count) }
        unsafe append(.entry, head: head, body: entry.data.span.bytes)
    }

    mutating func append(_ state: HardState) {
        var head = FieldBytes()
        head.append(1, state.term.rawValue)
        head.append(2, state.vote?.rawValue ?? 0)
        head.append(3, state.commit.rawValue)
        append(.state, head: head, body: RawSpan())
    }

    mutating func append(_ kind: RecordKind, data: borrowing RawSpan) {
        append(kind, head: FieldBytes(), body: data)
    }

    /// Appends the entries, with `CompressedRecords` in place of each group of at least `sizeMin` bytes that
    /// shrinks. A group of entries that have less than a sixth of that on average stays plain: the processor
    /// limits such writes, and not the disk. An entry that replaces another begins a group, so that offset
    /// and index name one record.
    mutating func append(_ entries: [Entry], compressingFrom sizeMin: Int) {
        var group = (start: count, checksum: checksum, first: 0)
        for (place, entry) in entries.enumerated() {
            append(entry)
            let isContinued = place + 1 < entries.count && entries[place + 1].index > entry.index
            if isContinued, count - group.start < CompressedRecords.groupSize { continue }
            let records = unsafe UnsafeRawBufferPointer(rebasing: memory.bytes[group.start..<count])
            if records.count >= sizeMin, records.count / (place + 1 - group.first) >= sizeMin / 6,
                let data = unsafe CompressedRecords.data(of: records, checksums: (group.checksum, checksum))
            {
                let expected = checksum
                savedSize += records.count - data.count
                (count, checksum) = (group.start, group.checksum)
                unsafe append(kind: CompressedRecords.kind, head: FieldBytes(), body: data.span.bytes)
                invariant(checksum == expected, "Compressed records have changed the checksum of the WAL.")
            }
            group = (count, checksum, place + 1)
        }
    }

    private mutating func append(_ kind: RecordKind, head: FieldBytes, body: borrowing RawSpan) {
        append(kind: kind.rawValue, head: head, body: body)
    }

    /// Appends a record whose data is `head` followed by `body`.
    mutating func append(kind: UInt64, head: FieldBytes, body: borrowing RawSpan) {
        checksum = unsafe crc32c(checksum, head.storage.span.bytes.extracting(first: head.count))
        checksum = crc32c(checksum, body)
        let dataSize = head.count + body.byteCount
        var fields = FieldBytes()
        fields.append(1, kind)
        fields.append(2, UInt64(checksum))
        if dataSize > 0 { fields.appendTag(3, length: dataSize) }
        let size = fields.count + dataSize
        let padding = -size & 7
        var word = UInt64(size) | (padding == 0 ? 0 : UInt64(0x80 | padding) << 56)
        let needed = count + 8 + size + padding
        memory.grow(to: needed, keeping: count)
        // Every write below ends at or before `needed`, and the memory has that size.
        var target = unsafe UnsafeMutableRawBufferPointer(rebasing: memory.bytes[count..<needed])
        func put(_ bytes: borrowing RawSpan) {
            unsafe bytes.withUnsafeBytes { unsafe target.copyMemory(from: $0) }
            unsafe target = UnsafeMutableRawBufferPointer(rebasing: target[bytes.byteCount...])
        }
        word = word.littleEndian
        unsafe withUnsafeBytes(of: word) { unsafe target.copyMemory(from: $0) }
        unsafe target = UnsafeMutableRawBufferPointer(rebasing: target[8...])
        unsafe put(fields.storage.span.bytes.extracting(first: fields.count))
        unsafe put(head.storage.span.bytes.extracting(first: head.count))
        put(body)
        for position in target.indices { unsafe target[position] = 0 }
        count = needed
    }
}

/// Continues the CRC-32C `checksum`, which is 0 at the start.
package func crc32c(_ checksum: UInt32, _ bytes: borrowing RawSpan) -> UInt32 {
    // The pointer does not leave the call.
    unsafe bytes.withUnsafeBytes { unsafe platform_crc32c(checksum, $0.baseAddress, $0.count) }
}
