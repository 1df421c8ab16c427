import EtcdAPI
import Invariants
import MVCC
import Wire

/// Consecutive matches of a selection as fields of a message. Records are read only when they are written.
struct PairPortion {
    let selection: Selection
    private(set) var positions: Range<Int>
    /// A pair without its value is composed from the index. Others are sent as they are stored.
    let isKeysOnly: Bool
    private let tag: UInt8
    /// The bytes of the first pair that `drain` has written.
    private var offset = 0

    init(_ selection: Selection, count: Int, isKeysOnly: Bool, field: Int = RangeResponse.Field.kvs) {
        (self.selection, positions, self.isKeysOnly) = (selection, 0..<count, isKeysOnly)
        tag = UInt8(field << 3 | 2)
    }

    var count: Int { positions.count }
    var isInMemory: Bool { selection.isInMemory(positions) }

    /// Identifies the pairs. The sum over portions depends neither on their order nor on their lengths.
    var checksum: Int64 {
        // A checksum may overflow.
        positions.reduce(0) { [matches = selection.matches] sum, position in
            let mixed =
                (matches[position].modRevision &* 0x1e37_79b9_7f4a_7c15) &+ Int64(matches[position].modSub)
            return sum &+ (mixed ^ mixed >> 29) &* 0x3f58_476d_1ce4_e5b9
        }
    }

    mutating func removeFirst(upTo count: Int) -> PairPortion {
        var first = self
        (first.positions, positions) = (positions.prefix(count), positions.dropFirst(count))
        return first
    }

    /// The bytes of the fields.
    func size() throws(MVCCError) -> Int {
        guard isKeysOnly else {
            // Mostly no match is left out, or only the one that shows that there are more.
            let matches = selection.matches
            return selection.fieldBytes - matches.fieldBytes(of: 0..<positions.lowerBound)
                - matches.fieldBytes(of: positions.upperBound..<matches.count)
        }
        var size = 0
        for position in positions {
            let match = selection.matches[position]
            size += fieldSize(keyOnlySize(of: match, key: selection.keySize(position), try lease(of: match)))
        }
        return size
    }

    func append(to bytes: inout [UInt8]) throws(MVCCError) {
        for position in positions {
            let match = selection.matches[position]
            guard isKeysOnly else {
                bytes.append(tag)
                bytes.appendVarint(UInt64(match.size))
                try selection.appendRecord(position, to: &bytes)
                continue
            }
            let (key, lease) = (selection.keySize(position), try lease(of: match))
            let size = keyOnlySize(of: match, key: key, lease)
            bytes.append(addingCapacity: fieldSize(size) - numbersSize(of: match, lease) - key) {
                $0.append(tag)
                $0.appendVarint(UInt64(size))
                $0.append(UInt8(KeyValue.Field.key << 3 | 2))
                $0.appendVarint(UInt64(key))
            }
            selection.appendKey(position, to: &bytes)
            bytes.append(addingCapacity: numbersSize(of: match, lease)) {
                $0.appendField(KeyValue.Field.createRevision, UInt64(bitPattern: match.createRevision))
                $0.appendField(KeyValue.Field.modRevision, UInt64(bitPattern: match.modRevision))
                $0.appendField(KeyValue.Field.version, UInt64(bitPattern: match.version))
                $0.appendField(KeyValue.Field.lease, UInt64(bitPattern: lease))
            }
        }
    }

    /// Moves bytes from the database to the start of `buffer`, and returns how many: whole pairs, or a part
    /// of one that does not fit.
    mutating func drain(into buffer: UnsafeMutableRawBufferPointer) throws(MVCCError) -> Int {
        invariant(!isKeysOnly, "Stored records were sent in an answer that must not have values.")
        if offset == 0 {
            let whole = try unsafe selection.copyFields(positions, tag: tag, into: buffer)
            positions = positions.dropFirst(whole.count)
            if whole.count > 0 { return whole.bytes }
        }
        let match = selection.matches[positions.lowerBound]
        let headSize = match.fieldSize - Int(match.size)
        var count = 1
        // The buffer is not empty, and `count` is bounded by what is left of it and of the record.
        if offset == 0 {
            unsafe buffer[0] = tag
        } else if offset < headSize {
            for (place, byte) in zip(1..., VarintBytes(UInt64(match.size))) where place == offset {
                unsafe buffer[0] = byte
            }
        } else {
            count = min(buffer.count, match.fieldSize - offset)
            let (record, start) = try unsafe (selection.find(match), offset - headSize)
            unsafe buffer.copyMemory(from: .init(rebasing: record[start..<start + count]))
        }
        offset += count
        if offset == match.fieldSize { (positions, offset) = (positions.dropFirst(), 0) }
        return count
    }

    /// As `drain`, but reads no record. Returns how many bytes it has passed over.
    mutating func skip(upTo limit: Int) -> Int {
        var skipped = 0
        while skipped < limit, let position = positions.first {
            let size = selection.matches[position].fieldSize
            let count = min(limit - skipped, size - offset)
            (skipped, offset) = (skipped + count, offset + count)
            if offset == size { (positions, offset) = (positions.dropFirst(), 0) }
        }
        return skipped
    }

    private func fieldSize(_ size: Int) -> Int { 1 + varintSize(UInt64(size)) + size }

    private func keyOnlySize(of match: Match, key: Int, _ lease: Int64) -> Int {
        fieldSize(key) + numbersSize(of: match, lease)
    }

    @inline(__always) private func numbersSize(of match: Match, _ lease: Int64) -> Int {
        func size(_ number: Int64) -> Int { number == 0 ? 0 : 1 + varintSize(UInt64(bitPattern: number)) }
        return size(match.createRevision) + size(match.modRevision) + size(match.version) + size(lease)
    }

    /// Only the record knows the lease.
    private func lease(of match: Match) throws(MVCCError) -> Int64 {
        match.hasLease ? try unsafe StoredPair(RawSpan(_unsafeBytes: selection.find(match)))?.lease ?? 0 : 0
    }
}
