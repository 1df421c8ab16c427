import Raft
import Wire

/// The start of a walpb.Record: everything before its data.
struct RecordHead: Equatable {
    var kind: UInt64
    var checksum: UInt32
    /// The size of the record before its data, and the size of the data.
    var size: Int
    var dataSize: UInt64

    /// The result of reading the first bytes of a record.
    enum Reading: Equatable {
        case head(RecordHead)
        /// The bytes end inside the head.
        case incomplete
        /// No record begins with these bytes.
        case damaged
    }

    /// Reads the head of a record of `recordSize` bytes from its first bytes, of which some may be missing at
    /// the end. It is strict: the fields 1, 2 and 3 must come in this order, the numbers must be in their
    /// range and in their shortest form, and the two lengths (that of the record in its length word, that of
    /// the data inside the record) must agree. The checksum does not cover these bytes, so only this check
    /// can find a flipped bit in them.
    static func read(_ bytes: borrowing RawSpan, recordSize: UInt64) -> Reading {
        var position = 0
        var head = RecordHead(kind: 0, checksum: 0, size: 0, dataSize: 0)
        for number: UInt8 in 1...3 {
            if UInt64(position) == recordSize { break }
            guard position < bytes.byteCount else { return .incomplete }
            let tag = unsafe bytes.unsafeLoad(fromByteOffset: position, as: UInt8.self)
            if number == 2, tag != 0x10 { continue }  // etcd's main leaves a zero checksum out
            guard tag == (number == 3 ? 0x1a : number << 3) else { return .damaged }
            position += 1
            let start = position
            let value: UInt64
            do throws(WireError) { value = try WireCursor.varint(in: bytes, at: &position) } catch {
                return error == .truncated(offset: start) ? .incomplete : .damaged
            }
            guard value < 1 << 63, position - start == varintSize(value) else { return .damaged }
            switch number {
            case 1: head.kind = value
            case 2:
                guard let checksum = UInt32(exactly: value) else { return .damaged }
                head.checksum = checksum
            default: head.dataSize = value
            }
        }
        head.size = position
        // dataSize is below 2^63 and position below the count of a span: no overflow.
        guard UInt64(position) + head.dataSize == recordSize else { return .damaged }
        return .head(head)
    }
}

/// A valid record, as `SegmentReader` returns it.
struct Record: Equatable {
    var kind: RecordKind
    /// The offset of its length word in the segment.
    var offset: UInt64
    /// The place of its data in the buffer of the reader; see `SegmentReader.withData`.
    var data: Range<Int>
    /// Whether it is one of some `CompressedRecords`. They all have the offset of the record that holds them.
    var isCompressed = false
}
