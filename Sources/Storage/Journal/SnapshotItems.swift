import Wire

/// The raw bytes of a block of records (`SnapshotFormat`) while it is filled.
struct ItemWriter {
    private(set) var bytes: [UInt8] = []
    /// The bucket of the last item; nil in an empty block.
    private var bucket: String?

    var isFull: Bool { bytes.count >= Limits.snapshotBlockSize }

    mutating func append(bucket: String, key: borrowing RawSpan, value: borrowing RawSpan) {
        if self.bucket != bucket {
            bytes.append(SnapshotFormat.Item.bucket)
            bytes.appendCounted(Array(bucket.utf8))
            self.bucket = bucket
        }
        bytes.append(SnapshotFormat.Item.record)
        bytes.appendVarint(UInt64(key.byteCount))
        bytes.appendVarint(UInt64(value.byteCount))
        bytes.appendSpan(key)
        bytes.appendSpan(value)
    }

    mutating func clear() {
        bytes.removeAll(keepingCapacity: true)
        bucket = nil
    }
}

/// Walks the items in the raw bytes of a block (`SnapshotFormat`).
struct ItemReader {
    let bytes: [UInt8]
    /// The bucket of the present record, and where its key and its value lie in `bytes`.
    private(set) var bucket = ""
    private(set) var key = 0..<0
    private(set) var value = 0..<0
    private var position = 0

    init(_ bytes: [UInt8] = []) { self.bytes = bytes }

    var isAtEnd: Bool { position == bytes.count }

    /// Moves to the next record; false at the end of the block.
    mutating func next() throws(SnapshotFault) -> Bool {
        while !isAtEnd {
            switch try kind() {
            case SnapshotFormat.Item.bucket: bucket = String(decoding: try counted(), as: UTF8.self)
            case SnapshotFormat.Item.record where !bucket.isEmpty:
                let keySize = try varint()
                let valueSize = try varint()
                key = try take(keySize)
                value = try take(valueSize)
                return true
            default: throw .encoding
            }
        }
        return false
    }

    /// The present record; the spans end with the call.
    func withRecord<R, E: Error>(
        _ body: (_ key: borrowing RawSpan, _ value: borrowing RawSpan) throws(E) -> R
    ) throws(E) -> R {
        try unsafe body(bytes.span.bytes.extracting(key), bytes.span.bytes.extracting(value))
    }

    /// Reads the first byte of an item.
    mutating func kind() throws(SnapshotFault) -> UInt8 {
        let place = try take(1)
        return bytes[place.lowerBound]
    }

    /// Reads a varint and as many bytes.
    mutating func counted() throws(SnapshotFault) -> [UInt8] {
        let count = try varint()
        let place = try take(count)
        return Array(bytes[place])
    }

    mutating func varint() throws(SnapshotFault) -> Int {
        var end = position
        // The span ends with the call.
        let value = try? unsafe WireCursor.varint(in: bytes.span.bytes, at: &end)
        position = end
        guard let value, value < 1 << 56 else { throw .encoding }
        return Int(value)
    }

    private mutating func take(_ count: Int) throws(SnapshotFault) -> Range<Int> {
        guard count <= bytes.count - position else { throw .encoding }
        position += count
        return (position - count)..<position
    }
}

extension [UInt8] {
    /// Appends the number of the bytes as a varint, and the bytes.
    mutating func appendCounted(_ bytes: [UInt8]) {
        appendVarint(UInt64(bytes.count))
        self += bytes
    }
}
