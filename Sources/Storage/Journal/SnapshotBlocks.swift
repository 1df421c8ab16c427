import Wire

/// Makes the blocks of a `.snap` file (`SnapshotFormat`) from their raw bytes.
final class BlockEncoder {
    /// The raw bytes of all blocks so far.
    private(set) var rawSize = 0
    /// Blocks still to be stored untried, after one that did not shrink.
    private var untried = 0
    private let compressor = Compressor()

    /// Appends the block of `raw` to `output`.
    func encode(_ raw: [UInt8], into output: inout [UInt8]) {
        let start = output.count
        rawSize += raw.count
        output.appendLittleEndian(UInt32(raw.count))
        output.appendLittleEndian(0 as UInt64)
        let body = output.count
        // It must shrink by 1/16: for less, storing is the better bargain when it is read.
        if untried > 0 {
            untried -= 1
            output += raw
        } else if unsafe !compressor.compress(
            raw.span.bytes, limit: raw.count - raw.count / 16 - 1, into: &output)
        {
            untried = Limits.snapshotBlocksStoredUntried
            output += raw
        }
        output.replaceLittleEndian(at: start + 4, UInt32(output.count - body))
        let checksum = output.checksumOfBlock(at: start)
        output.replaceLittleEndian(at: start + 8, checksum)
    }
}

/// Reads blocks of a `.snap` file one after the other, and verifies their checksums.
final class BlockReader {
    /// The present block as it lies in the file.
    private(set) var encoded: [UInt8] = []
    private let disk: any Disk
    private let file: OpenFile
    private let range: Range<UInt64>
    /// Where the present block lies in the file.
    private var offset: UInt64
    private let decompressor = Decompressor()

    /// The blocks fill `range` of `file`, which the caller keeps open.
    init(_ file: OpenFile, range: Range<UInt64>, disk: any Disk) {
        self.disk = disk
        self.file = file
        self.range = range
        offset = range.lowerBound
    }

    func rewind() {
        offset = range.lowerBound
        encoded.removeAll(keepingCapacity: true)
    }

    /// Moves to the next block and returns its raw bytes; nil at the end.
    func nextExpanded() throws(JournalError) -> [UInt8]? {
        offset += UInt64(encoded.count)
        encoded.removeAll(keepingCapacity: true)
        guard offset < range.upperBound else { return nil }
        try load(SnapshotFormat.blockHeaderSize)
        let rawSize = Int(encoded.littleEndianHalf(at: 0))
        let storedSize = Int(encoded.littleEndianHalf(at: 4))
        guard storedSize > 0, storedSize <= rawSize, rawSize / Limits.inflateRatioMax <= storedSize else {
            throw corrupt(.length)
        }
        try load(storedSize)
        let stored = encoded.littleEndianHalf(at: 8)
        let computed = encoded.checksumOfBlock(at: 0)
        guard computed == stored else { throw corrupt(.checksum(stored: stored, computed: computed)) }
        let (block, start) = (encoded, SnapshotFormat.blockHeaderSize)
        if block.count - start == rawSize { return Array(block[start...]) }
        var raw: [UInt8] = []
        let isWhole = unsafe decompressor.decompress(
            block.span.bytes.extracting(droppingFirst: start), size: rawSize, into: &raw)
        guard isWhole else { throw corrupt(.encoding) }
        return raw
    }

    /// The error for a fault in the present block, or behind the last one.
    func corrupt(_ fault: SnapshotFault) -> JournalError {
        .snapshotCorrupt(path: file.path, offset: offset, fault)
    }

    /// Appends the next `count` bytes of the file to `encoded`.
    private func load(_ count: Int) throws(JournalError) {
        let (position, wanted) = (offset + UInt64(encoded.count), encoded.count + count)
        guard position + UInt64(count) <= range.upperBound else { throw corrupt(.length) }
        do throws(DiskError) {
            try disk.read(file, at: position, count: count, into: &encoded)
        } catch {
            throw .disk(error)
        }
        guard encoded.count == wanted else { throw corrupt(.length) }
    }
}

extension [UInt8] {
    /// The checksum of the block from `start` to the end, which leaves out its own place.
    fileprivate func checksumOfBlock(at start: Int) -> UInt32 {
        unsafe crc32c(
            crc32c(0, span.bytes.extracting(start..<(start + 8))),
            span.bytes.extracting(droppingFirst: start + SnapshotFormat.blockHeaderSize))
    }

    fileprivate func littleEndianHalf(at position: Int) -> UInt32 {
        unsafe span.bytes.littleEndianHalf(at: position)
    }

    fileprivate mutating func replaceLittleEndian(at position: Int, _ value: UInt32) {
        for byte in 0..<4 { self[position + byte] = UInt8(truncatingIfNeeded: value >> UInt32(8 * byte)) }
    }
}
