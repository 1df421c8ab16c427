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

    /// Appends the part to `file`, and calls `pace` after each block.
    func write(
        to file: UnfinishedFile, by encoder: BlockEncoder, onThreads threads: Int, pace: () throws -> Void
    ) throws -> SnapshotPart {
        let outlines = (fullOfOutline + [outline.bytes]).filter { !$0.isEmpty }
        let all = outlines + blocks.map(\.raw)
        let count = max(Limits.batchSize(forThreads: threads) / Limits.snapshotBlockSize, 1)
        var written = part
        (written.offset, written.liveSize) = (Int(file.size), part.size)
        let digest = Digest()
        for first in stride(from: 0, to: all.count, by: count) {
            for (place, block) in zip(
                first..., encoder.encode(all[first...].prefix(count), onThreads: threads))
            {
                if place < outlines.count {
                    written.outlineSize += block.bytes.count
                } else {
                    written.storedSize += block.bytes.count
                    digest.update(block.header)
                }
                try file.append(block.bytes)
                try pace()
            }
        }
        written.digest = Array(digest.finish().prefix(SnapshotPart.digestSize))
        return written
    }
}
