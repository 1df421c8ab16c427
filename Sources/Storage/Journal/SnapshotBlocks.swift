import Pacing
import Wire

/// A block as it lies in a `.snap` file (`SnapshotFormat`).
struct EncodedBlock {
    fileprivate(set) var bytes: [UInt8] = []

    var header: [UInt8] { Array(bytes.prefix(SnapshotFormat.blockHeaderSize)) }
    fileprivate var rawSize: Int { Int(bytes.littleEndianHalf(at: 0)) }
    fileprivate var storedSize: Int { Int(bytes.littleEndianHalf(at: 4)) }

    /// It leaves out its own place.
    private var checksum: UInt32 {
        unsafe crc32c(
            crc32c(0, bytes.span.bytes.extracting(first: 8)),
            bytes.span.bytes.extracting(droppingFirst: SnapshotFormat.blockHeaderSize))
    }

    init() {}

    fileprivate init(_ raw: [UInt8], mayShrink: Bool) {
        bytes.reserveCapacity(SnapshotFormat.blockHeaderSize + raw.count)
        bytes.appendLittleEndian(UInt32(raw.count))
        bytes.appendLittleEndian(0 as UInt64)
        if !(mayShrink && Zlib.compress(raw[...], into: &bytes)) { bytes += raw }
        bytes.replaceLittleEndian(at: 4, UInt32(bytes.count - SnapshotFormat.blockHeaderSize))
        bytes.replaceLittleEndian(at: 8, checksum)
    }

    /// Verifies the checksum. Returns the raw bytes if it `expands`, and otherwise none.
    fileprivate func verify(expands: Bool) -> Result<[UInt8], SnapshotFault> {
        let (stored, computed) = (bytes.littleEndianHalf(at: 8), checksum)
        guard computed == stored else { return .failure(.checksum(stored: stored, computed: computed)) }
        let raw = expands ? Zlib.expand(bytes[SnapshotFormat.blockHeaderSize...], to: rawSize) : []
        return raw.map(Result.success) ?? .failure(.encoding)
    }
}

/// Makes the blocks of one file from their raw bytes. They do not depend on the number of threads.
final class BlockEncoder {
    /// The raw bytes of all blocks so far.
    private(set) var rawSize = 0
    private var forecast = CompressionForecast()

    func encode(_ blocks: some Collection<[UInt8]>, onThreads threads: Int) -> [EncodedBlock] {
        rawSize = blocks.reduce(rawSize) { $0 + $1.count }
        return blocks.map { (raw: $0, mayShrink: forecast.mayShrink($0)) }
            .map(onThreads: threads) { EncodedBlock($0.raw, mayShrink: $0.mayShrink) }
    }
}

/// Reads blocks of a `.snap` file one after the other, and verifies their checksums.
final class BlockReader {
    enum Manner {
        /// Each block is read and inflated when it is asked for.
        case gentle
        /// Blocks are read ahead, and inflated on the `Disk.spareThreads`.
        case hurried
        /// No block is inflated, so its raw bytes are empty.
        case copying
    }

    /// The present block.
    private(set) var encoded = EncodedBlock()
    private let disk: any Disk
    private let file: OpenFile
    private let range: Range<UInt64>
    private let manner: Manner
    /// Where the present block lies in the file.
    private var offset: UInt64
    /// The blocks behind the present one that were read, the next one last.
    private var ahead: [(encoded: EncodedBlock, raw: Result<[UInt8], SnapshotFault>)] = []

    /// The blocks fill `range` of `file`, which the caller keeps open.
    init(_ file: OpenFile, range: Range<UInt64>, disk: any Disk, _ manner: Manner) {
        (self.disk, self.file, self.range, self.manner) = (disk, file, range, manner)
        offset = range.lowerBound
    }

    func rewind() { (offset, encoded, ahead) = (range.lowerBound, EncodedBlock(), []) }

    /// Moves to the next block and returns its raw bytes; nil at the end.
    func next() throws(JournalError) -> [UInt8]? {
        offset += UInt64(exchange(&encoded, with: EncodedBlock()).bytes.count)
        guard offset < range.upperBound else { return nil }
        if ahead.isEmpty { try readAhead() }
        guard let block = ahead.popLast() else { throw corrupt(.length) }
        encoded = block.encoded
        return try block.raw.mapError(corrupt).get()
    }

    /// The error for a fault in the present block, or behind the last one.
    func corrupt(_ fault: SnapshotFault) -> JournalError {
        .snapshotCorrupt(path: file.path, offset: offset, fault)
    }

    /// Stops before a block that is not whole, which is a fault only when its turn comes.
    private func readAhead() throws(JournalError) {
        let threads = manner == .hurried ? disk.spareThreads : 1
        var wanted = Limits.batchSize(forThreads: threads)
        var (blocks, position) = ([EncodedBlock](), offset)
        while wanted > 0, let block = try read(at: position) {
            blocks.append(block)
            position += UInt64(block.bytes.count)
            wanted -= block.rawSize
        }
        let expands = manner != .copying
        ahead = blocks.map(onThreads: threads) { ($0, $0.verify(expands: expands)) }.reversed()
    }

    private func read(at start: UInt64) throws(JournalError) -> EncodedBlock? {
        var block = EncodedBlock()
        func load(_ count: Int) throws(JournalError) -> Bool {
            let (position, wanted) = (start + UInt64(block.bytes.count), block.bytes.count + count)
            guard position + UInt64(count) <= range.upperBound else { return false }
            try onDisk { () throws(DiskError) in
                try disk.read(file, at: position, count: count, into: &block.bytes)
            }
            return block.bytes.count == wanted
        }
        guard try load(SnapshotFormat.blockHeaderSize), block.storedSize <= block.rawSize,
            block.storedSize >= max(block.rawSize / Zlib.ratioMax, 1), try load(block.storedSize)
        else { return nil }
        return block
    }
}

extension [UInt8] {
    fileprivate func littleEndianHalf(at position: Int) -> UInt32 {
        unsafe span.bytes.littleEndianHalf(at: position)
    }

    fileprivate mutating func replaceLittleEndian(at position: Int, _ value: UInt32) {
        for byte in 0..<4 { self[position + byte] = UInt8(truncatingIfNeeded: value >> UInt32(8 * byte)) }
    }
}
