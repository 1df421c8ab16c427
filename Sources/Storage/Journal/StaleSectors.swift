/// What a segment that is used again still has of its earlier life: a checksum for each sector.
///
/// In a new segment a sector that a crash has kept from being written is zero. In a reused one it is *stale*,
/// which its checksum shows. So a torn write is told from damage in both, and no zeros have to be written.
///
/// While the segment is the last one, the table lies behind the room for records, in whole blocks. All
/// numbers have four little-endian bytes:
///
///     the CRC-32C of each sector; zeros; `magic`; the number of sectors; the CRC-32C of all before it
struct StaleSectors: Sendable {
    private static let magic: UInt32 = 0x4c41_5453
    private static let footerSize = 12
    private static let sector = Int(Limits.sectorSize)

    private var checksums: [UInt32]

    /// An empty table for a segment of this nominal size.
    init(segmentSize: UInt64) {
        checksums = [UInt32](repeating: 0, count: Int(segmentSize.wholeBlocks) / Self.sector)
    }

    /// Nil if the file has no sound table.
    init?(of file: OpenFile, disk: any Disk) throws(DiskError) {
        let size = try disk.size(file)
        guard size > Self.footerSize else { return nil }
        var bytes: [UInt8] = []
        // No span outlives the bytes.
        func number(at offset: Int) -> UInt32 { unsafe bytes.span.bytes.littleEndianHalf(at: offset) }
        try disk.read(file, at: size - UInt64(Self.footerSize), count: Self.footerSize, into: &bytes)
        guard bytes.count == Self.footerSize, number(at: 0) == Self.magic else { return nil }
        let (count, checksum) = (Int(number(at: 4)), number(at: 8))
        let covered = Self.tableSize(count) - 4
        guard count * Self.sector + Self.tableSize(count) == size else { return nil }
        bytes = []
        try disk.read(file, at: UInt64(count * Self.sector), count: covered, into: &bytes)
        guard bytes.count == covered, unsafe crc32c(0, bytes.span.bytes) == checksum else { return nil }
        checksums = (0..<count).map { number(at: 4 * $0) }
    }

    private static func tableSize(_ count: Int) -> Int { Int(UInt64(4 * count + footerSize).wholeBlocks) }

    /// Where the room for records ends, and the table begins.
    var end: UInt64 { UInt64(checksums.count * Self.sector) }

    /// Has to be called with every write to the segment. It consists of whole sectors.
    mutating func note(_ bytes: borrowing RawSpan, at offset: UInt64) {
        let first = Int(offset) / Self.sector
        for number in 0..<max(0, min(bytes.byteCount / Self.sector, checksums.count - first)) {
            let start = number * Self.sector
            checksums[first + number] = crc32c(0, bytes.extracting(start..<start + Self.sector))
        }
    }

    /// Whether the sector at `offset` still has the bytes of the earlier life.
    func contains(_ sector: borrowing RawSpan, at offset: UInt64) -> Bool {
        guard offset < end else { return false }
        return crc32c(0, sector) == checksums[Int(offset) / Self.sector]
    }

    /// Whether each sector of these bytes, which end with a whole one, is stale or zero.
    func explains(_ bytes: borrowing RawSpan, at offset: UInt64) -> Bool {
        for end in stride(from: bytes.byteCount, to: 0, by: -Self.sector) {
            let start = max(0, end - Self.sector)
            let sector = bytes.extracting(start..<end)
            if !sector.isZero, !contains(sector, at: offset + UInt64(start)) { return false }
        }
        return true
    }

    /// Puts the table behind the records of a segment that is no longer needed. It does not sync.
    func write(to file: OpenFile, disk: any Disk) throws(DiskError) {
        let padding = (Self.tableSize(checksums.count) - Self.footerSize) / 4 - checksums.count
        let numbers = checksums + repeatElement(0, count: padding) + [Self.magic, UInt32(checksums.count)]
        var words = numbers.map(\.littleEndian)
        // No span outlives the words.
        let checksum = unsafe crc32c(0, words.span.bytes)
        words.append(checksum.littleEndian)
        try disk.truncate(file, size: end)
        try unsafe disk.write(file, at: end, words.span.bytes)
    }
}

extension UInt64 {
    /// This number of bytes, rounded up to a multiple of `Limits.blockSize`.
    var wholeBlocks: UInt64 { roundedUp(to: Limits.blockSize) }

    func roundedUp(to unit: Int) -> UInt64 { (self + UInt64(unit) - 1) / UInt64(unit) * UInt64(unit) }
}
