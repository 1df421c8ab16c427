import Wire

/// Consecutive records of one bucket in memory. They become a `SnapshotPart`, or blocks of the list.
struct PartDraft {
    /// The raw bytes of a block, and the number of its records.
    typealias Block = (raw: [UInt8], recordCount: Int)

    private(set) var part: SnapshotPart
    private var full: [Block] = []
    private var records = ItemWriter()
    /// The records in `records`.
    private var recordCount = 0
    private var fullOfOutline: [[UInt8]] = []
    private var outline = ItemWriter()

    init(bucket: String) { part = SnapshotPart(bucket: bucket) }

    var blocks: [Block] { recordCount > 0 ? full + [(records.bytes, recordCount)] : full }

    /// Adds a record; with a `checksum`, also to the outline. True when it has filled a block.
    mutating func append(key: borrowing RawSpan, value: borrowing RawSpan, checksum: UInt32?) -> Bool {
        records.append(bucket: part.bucket, key: key, value: value)
        recordCount += 1
        part.recordCount += 1
        part.size += key.byteCount + value.byteCount
        part.lastKey.removeAll(keepingCapacity: true)
        part.lastKey.appendSpan(key)
        if let checksum {
            let bytes = CollectionOfOne(checksum.littleEndian)
            unsafe outline.append(bucket: part.bucket, key: key, value: bytes.span.bytes)
            part.liveSum += Int(checksum)
        }
        if outline.isFull {
            fullOfOutline.append(outline.bytes)
            outline.clear()
        }
        guard records.isFull else { return false }
        full.append((records.bytes, recordCount))
        records.clear()
        recordCount = 0
        return true
    }

    /// Appends the part to `file`.
    func write(
        to file: UnfinishedFile, by encoder: BlockEncoder, pace: () throws -> Void
    ) throws -> SnapshotPart {
        var output: [UInt8] = []
        func put(_ raw: [UInt8]) throws -> Int {
            output.removeAll(keepingCapacity: true)
            encoder.encode(raw, into: &output)
            try file.append(output)
            try pace()
            return output.count
        }
        var written = part
        (written.offset, written.liveSize) = (Int(file.size), part.size)
        for raw in fullOfOutline + [outline.bytes] where !raw.isEmpty { written.outlineSize += try put(raw) }
        let digest = Digest()
        for raw in blocks.map(\.raw) {
            unsafe digest.update(raw.span.bytes)
            written.storedSize += try put(raw)
        }
        written.digest = Array(digest.finish().prefix(SnapshotPart.digestSize))
        return written
    }
}
