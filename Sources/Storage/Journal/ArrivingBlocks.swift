/// Verifies the blocks of a `.snap` file of version 1 while the file still grows, so that little is left to
/// do when its last byte has come.
///
/// It can only confirm a file. For any other, `SnapshotReader.verify` says what is wrong and where.
final class ArrivingBlocks {
    private let disk: any Disk
    private let file: OpenFile
    private let digest = Digest()
    /// Nil until the header has come.
    private var blocks: BlockReader?
    /// The end of what is verified.
    private var offset: UInt64 = 0
    private var seen = SnapshotFooter()
    private var hasFailed = false

    init(of path: String, on disk: any Disk) throws(JournalError) {
        self.disk = disk
        file = try onDisk { () throws(DiskError) in try disk.open(path, .read) }
    }

    deinit { disk.close(file) }

    /// Reads the blocks that lie whole within the first `size` bytes, and shows their records to `visit`.
    func verify(upTo size: UInt64, _ visit: (String, borrowing RawSpan, borrowing RawSpan) -> Void) {
        guard !hasFailed else { return }
        do {
            if blocks == nil { try readHeader(upTo: size) }
            // The footer looks like the header of a block that reaches beyond the end of the file.
            while let blocks, let stored = try length(at: offset + 4),
                offset + UInt64(SnapshotFormat.blockHeaderSize + stored) <= size,
                let raw = try blocks.next()
            {
                var items = ItemReader(raw)
                while try items.next() {
                    seen.recordCount += 1
                    items.withRecord { [bucket = items.bucket] key, value in visit(bucket, key, value) }
                }
                digest.update(raw)
                seen.blockCount += 1
                seen.rawSize += UInt64(raw.count)
                offset += UInt64(blocks.encoded.bytes.count)
            }
        } catch {
            hasFailed = true
        }
    }

    /// Whether it has not shown any record.
    var isEmpty: Bool { seen.recordCount == 0 }

    /// Whether the file ends with the footer of the verified blocks. It can be asked once.
    func endsWithTheirFooter() throws(JournalError) -> Bool {
        seen.digest = digest.finish()
        seen.fileSize = offset + UInt64(SnapshotFormat.footerSize)
        let rest = try disk.bytes(of: file, at: offset, count: SnapshotFormat.footerSize + 1)
        return !hasFailed && rest == seen.bytes
    }

    private func readHeader(upTo size: UInt64) throws(JournalError) {
        guard try length(at: 8) == Int(SnapshotFormat.Version.whole.rawValue) else { return }
        guard let metadataSize = try length(at: 12), metadataSize <= SnapshotFormat.metadataSizeMax else {
            return
        }
        let count = SnapshotFormat.fixedHeaderSize + metadataSize + 4
        guard count <= size else { return }
        let header = try disk.bytes(of: file, at: 0, count: count)
        digest.update(header)
        offset = UInt64(count)
        blocks = BlockReader(file, range: offset..<UInt64.max, disk: disk, .hurried)
    }

    /// Nil while these four bytes have not come.
    private func length(at position: UInt64) throws(JournalError) -> Int? {
        let bytes = try disk.bytes(of: file, at: position, count: 4)
        return bytes.count == 4 ? Int(unsafe bytes.span.bytes.littleEndianHalf(at: 0)) : nil
    }
}
