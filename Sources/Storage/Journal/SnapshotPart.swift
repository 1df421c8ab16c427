import Wire

/// What the list of a snapshot (`SnapshotSection`) says about a part: consecutive records of one bucket,
/// which never change and which successive snapshots share. Each list says for itself which of them are dead.
///
/// The item in a block of the list; "bytes" are a varint and as many bytes:
///
///     03      kind
///     bytes   bucket, digest, last key, dead: four times
///     varint  offset, outline size, stored size, records, size, live size, live sum: seven times
///
/// In the file, a part is the blocks of its outline and then those of its records (`SnapshotFormat`). The
/// outline has each key once more, and as its value the checksum that the database has for the record, in 4
/// bytes. It tells what a compaction has removed without the values being read. Only bucket `key` has one.
package struct SnapshotPart: Equatable, Sendable {
    static let digestSize = 16

    package var bucket: String
    /// The beginning of the SHA-256 of the headers of the blocks of records. With their checksums that shows
    /// any block that is not in its place. In version 2 it is that of their raw bytes.
    var digest: [UInt8] = []
    /// The key of the last record, dead or not.
    package var lastKey: [UInt8] = []
    /// Bit `n % 8` of byte `n / 8` is set if record `n` is not in the snapshot. Empty if all are.
    var dead: [UInt8] = []
    /// Where it begins in the file, and the bytes there of its outline and of its records.
    package var offset = 0
    package var outlineSize = 0
    package var storedSize = 0
    var recordCount = 0
    /// The bytes of all keys and values, and of those that are not dead.
    package var size = 0
    package var liveSize = 0
    /// The sum of the checksums in the outline, without those of dead records.
    package var liveSum = 0
    /// Whether its range has to be written anew, as when the database has a record there that it lacks. It is
    /// never stored.
    package var isStale = false

    package var liveCount: Int { dead.reduce(recordCount) { $0 - $1.nonzeroBitCount } }

    var outline: Range<UInt64> { UInt64(offset)..<UInt64(offset + outlineSize) }
    var records: Range<UInt64> { outline.upperBound..<(outline.upperBound + UInt64(storedSize)) }

    /// About as many of its bytes in the file would be needed for its live records alone.
    var usefulSize: Double {
        isStale ? 0 : Double(outlineSize + storedSize) * Double(liveSize) / Double(max(size, 1))
    }

    /// Whether so little of it is dead that a new file takes it as it is.
    package var isWorthCopying: Bool { !isStale && Double(liveSize) >= Double(size) * Limits.copiedShareMin }

    func isDead(_ record: Int) -> Bool {
        record / 8 < dead.count && dead[record / 8] >> UInt8(record % 8) & 1 == 1
    }

    func endsBefore(_ key: borrowing RawSpan) -> Bool {
        // The buffer does not leave the closure.
        unsafe key.withUnsafeBytes { unsafe lastKey.lexicographicallyPrecedes($0) }
    }

    var item: [UInt8] {
        var bytes = [SnapshotFormat.Item.part]
        for field in [Array(bucket.utf8), digest, lastKey, dead] { bytes.appendCounted(field) }
        for number in [offset, outlineSize, storedSize, recordCount, size, liveSize, liveSum] {
            bytes.appendVarint(UInt64(number))
        }
        return bytes
    }
}

extension SnapshotPart {
    init(reading items: inout ItemReader) throws(SnapshotFault) {
        guard try items.kind() == SnapshotFormat.Item.part else { throw .encoding }
        bucket = String(decoding: try items.counted(), as: UTF8.self)
        digest = try items.counted()
        lastKey = try items.counted()
        dead = try items.counted()
        offset = try items.varint()
        outlineSize = try items.varint()
        storedSize = try items.varint()
        recordCount = try items.varint()
        size = try items.varint()
        liveSize = try items.varint()
        liveSum = try items.varint()
        guard digest.count == Self.digestSize, dead.isEmpty || dead.count == (recordCount + 7) / 8,
            liveCount > 0
        else { throw .encoding }
    }
}
