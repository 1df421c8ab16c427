import Glibc
import Invariants
import Raft

/// Reads the records of one segment in order, checks each, and distinguishes the traces of a crash from
/// damage.
///
/// A segment ends at the end of the file or at a length word of zero. After a crash, any of the 512-byte
/// sectors behind the last synced byte may be missing (contract of `Disk`). A missing sector is zero, because
/// segments are filled with zeros before they are used. So a record is torn, which means that a crash has
/// interrupted its write, only in the last segment and only by these rules:
///
/// 1. The record reaches beyond the end of the file: torn.
/// 2. Its bytes or its checksum are wrong, and one of its sectors is all zero: torn (etcd's rule).
/// 3. As 2, but one flipped bit outside of the zero sectors would explain the checksum: damaged.
/// 4. Something is wrong inside the sector that contains a length word other than zero: damaged, because a
///    sector is written whole. The same holds for a length word of zero with other bytes behind it in its
///    sector.
///
/// In a segment that is used again, a sector among its `StaleSectors` counts as one of zeros.
///
/// Everything else is damage, which is reported with its file and offset. etcd does not have the rules 3 and
/// 4. It cuts the log there, and with it acknowledged entries.
struct SegmentReader {
    let disk: any Disk
    let file: OpenFile
    let isLast: Bool
    let size: UInt64
    /// The offset of the next record: the end of the last valid one.
    private(set) var offset: UInt64
    /// The checksum after the last record.
    private(set) var checksum: UInt32
    private var buffer: [UInt8] = []
    /// The offset in the file of the first byte of the buffer.
    private var bufferOffset: UInt64
    /// The last record of the file that was read, if that is a compressed one.
    var expanded: CompressedRecords?
    /// It is read when a record is found wrong.
    private var loadedStaleSectors: StaleSectors??

    /// Reads from `offset` on, where a record begins. `checksum` is the one before that record; it is 0 at
    /// the start of a log.
    init(
        disk: any Disk, file: OpenFile, isLast: Bool, checksum: UInt32, from offset: UInt64 = 0
    ) throws(JournalError) {
        self.disk = disk
        self.file = file
        self.isLast = isLast
        self.checksum = checksum
        self.offset = offset
        bufferOffset = offset
        size = try onDisk { () throws(DiskError) in try disk.size(file) }
    }

    /// Calls `body` with the data of the record that was returned last.
    func withData<R, E: Error>(
        of record: Record, _ body: (borrowing RawSpan) throws(E) -> R
    ) throws(E) -> R {
        if record.isCompressed, let bytes = expanded?.bytes {
            return try unsafe body(bytes.span.bytes.extracting(record.data))
        }
        return try unsafe body(buffer.span.bytes.extracting(record.data))
    }

    /// The offset in the file of the data of the record that was returned last.
    func dataOffset(of record: Record) -> UInt64 {
        record.isCompressed ? record.offset : bufferOffset + UInt64(record.data.lowerBound)
    }

    /// Skips the record that `next` has found damaged, and continues with the checksum that it contains.
    /// Returns false if its length cannot be right. Programs that show damaged logs use this.
    mutating func passOver() throws(JournalError) -> Bool {
        guard size - offset >= 8 else { return false }
        let place = try load(8, at: offset)
        let word = unsafe buffer.span.bytes.littleEndianWord(at: place)
        let (recordSize, padding) = (word & ((1 << 56) - 1), word >> 56 & 7)
        guard recordSize > 0, (recordSize + padding) & 7 == 0, recordSize + padding <= size - offset - 8
        else {
            return false
        }
        let start = try load(Int(recordSize), at: offset + 8)
        guard
            case .head(let head) = unsafe RecordHead.read(
                buffer.span.bytes.extracting(start..<(start + Int(recordSize))), recordSize: recordSize)
        else { return false }
        checksum = head.checksum
        offset += 8 + recordSize + padding
        return true
    }

    /// Moves behind the first thing from here on that has the form of a record. False if there is none.
    mutating func resume() throws(JournalError) -> Bool {
        let stale = staleSectors()
        while offset + 8 <= stale?.end ?? size {
            let count = Int(min(size - offset, UInt64(Limits.blockSize)))
            let start = try load(count, at: offset)
            if isZero(start..<(start + count)) {
                offset += UInt64(count)
            } else if isStale(at: offset) {
                offset = (offset + 1).roundedUp(to: Int(Limits.sectorSize))
            } else if try passOver() {
                return true
            } else {
                offset += 8
            }
        }
        return false
    }

    /// Returns the next record, or nil at the end of the segment. Throws `.torn` if the log may be cut off
    /// here.
    mutating func next() throws(JournalError) -> Record? {
        if let record = expanded?.next() { return record }
        expanded = nil
        do throws(JournalError) { return try read() } catch {
            if case .disk = error { throw error }
            guard isLast, isStale(at: offset) else { throw error }
            return nil
        }
    }

    private mutating func read() throws(JournalError) -> Record? {
        guard offset < size else { return nil }
        guard size - offset >= 8 else { throw cutShort }
        let start = try load(8, at: offset)
        let word = unsafe buffer.span.bytes.littleEndianWord(at: start)
        guard word != 0 else {
            try checkEnd()
            return nil
        }
        let recordSize = word & ((1 << 56) - 1)
        let mark = UInt8(word >> 56)
        let padding = UInt64(mark & 7)
        // 1. The length word must be valid, because it lies in one sector, which no crash can split.
        guard recordSize > 0, mark == (padding == 0 ? 0 : 0x80 | UInt8(padding)),
            (recordSize + padding) & 7 == 0
        else { throw malformed(.length) }
        // 2. The bytes in the sector of the length word were written together with it.
        let sectorRest = Limits.sectorSize - (offset + 8) % Limits.sectorSize
        let rest = size - offset - 8
        if sectorRest < Limits.sectorSize {
            let known = min(sectorRest, recordSize, rest)
            let head = try load(Int(known), at: offset + 8)
            let reading = unsafe RecordHead.read(
                buffer.span.bytes.extracting(head..<(head + Int(known))), recordSize: recordSize)
            if reading == .damaged { throw malformed(.length) }
        }
        guard recordSize <= rest, padding <= rest - recordSize else { throw cutShort }
        return try record(size: Int(recordSize), padding: Int(padding))
    }

    /// Checks and returns the record at `offset`, whose size is known.
    private mutating func record(size: Int, padding: Int) throws(JournalError) -> Record {
        let start = try load(size + padding, at: offset + 8)
        let bytes = start..<(start + size)
        guard
            case .head(let head) = unsafe RecordHead.read(
                buffer.span.bytes.extracting(bytes), recordSize: UInt64(size))
        else { throw tornOrElse(malformed(.encoding), bytes) }
        let isCompressed = head.kind == CompressedRecords.kind
        guard let kind = isCompressed ? .entry : RecordKind(rawValue: head.kind) else {
            throw tornOrElse(malformed(.unknownKind(head.kind)), bytes)
        }
        let data = (start + head.size)..<bytes.upperBound
        if kind == .checksum {
            // Only the first record of a segment may be a checksum record. It repeats the checksum of the
            // segment before it.
            guard data.isEmpty, offset == 0 else { throw malformed(.structure) }
            guard checksum == 0 || checksum == head.checksum else {
                throw corrupt(stored: head.checksum, computed: checksum)
            }
        } else {
            guard offset > 0 else { throw malformed(.structure) }
            let computed = unsafe crc32c(checksum, buffer.span.bytes.extracting(data))
            guard computed == head.checksum else {
                let failure = corrupt(stored: head.checksum, computed: computed)
                if let flip = Self.flippedByte(stored: head.checksum, computed: computed, count: data.count),
                    !isUnwritten(sector(around: data.lowerBound + flip, in: bytes))
                {
                    throw failure
                }
                throw tornOrElse(failure, bytes)
            }
        }
        guard unsafe buffer.span.bytes.extracting(bytes.upperBound..<(bytes.upperBound + padding)).isZero
        else {
            let isTorn = isLast && isStale(at: bufferOffset + UInt64(bytes.upperBound))
            throw isTorn ? .torn(path: file.path, offset: offset) : malformed(.padding)
        }
        if isCompressed {
            expanded = unsafe CompressedRecords(
                buffer.span.bytes.extracting(data), at: offset, checksums: (checksum, head.checksum))
            if expanded == nil { throw malformed(.encoding) }
        }
        checksum = head.checksum
        let record = expanded?.next() ?? Record(kind: kind, offset: offset, data: data)
        offset += UInt64(8 + size + padding)
        return record
    }

    /// Checks the bytes behind a length word of zero. They must be zero up to the end of the sector, and up
    /// to the end of the file in a segment that is not the last one.
    private mutating func checkEnd() throws(JournalError) {
        let sectorEnd = (offset / Limits.sectorSize + 1) * Limits.sectorSize
        let end = isLast ? min(sectorEnd, size) : size
        var position = offset
        while position < end {
            let count = Int(min(end - position, UInt64(Limits.readChunkSize)))
            let start = try load(count, at: position)
            guard unsafe buffer.span.bytes.extracting(start..<(start + count)).isZero else {
                throw malformed(.structure)
            }
            position += UInt64(count)
        }
    }

    /// Loads `count` bytes of the file from `position` on, and returns their place in the buffer.
    private mutating func load(_ count: Int, at position: UInt64) throws(JournalError) -> Int {
        // `passOver` goes back to the length word, which may have left the buffer.
        if position < bufferOffset { (buffer, bufferOffset) = ([], position) }
        if position + UInt64(count) > bufferOffset + UInt64(buffer.count) {
            let kept = Int(min(max(position, bufferOffset) - bufferOffset, UInt64(buffer.count)))
            buffer.removeFirst(kept)
            bufferOffset += UInt64(kept)
            if buffer.isEmpty { bufferOffset = position }
            let missing = Int(position - bufferOffset) + count - buffer.count
            let end = bufferOffset + UInt64(buffer.count)
            let wanted = Int(min(UInt64(max(missing, Limits.readChunkSize)), size - end))
            try onDisk { () throws(DiskError) in
                try disk.read(file, at: end, count: wanted, into: &buffer)
            }
            guard position + UInt64(count) <= bufferOffset + UInt64(buffer.count) else {
                throw malformed(.truncated)  // the file has become shorter since it was opened
            }
        }
        return Int(position - bufferOffset)
    }

    /// Returns the byte of the data in which one flipped bit explains the wrong checksum. The disk has then
    /// changed that bit, and there was no crash, even if the record contains a sector of zeros.
    ///
    /// The result does not count if the byte lies in such a sector, because a crash may have removed a single
    /// bit there, when the last bytes of a record have a sector of their own. One in 8,000 torn records of up
    /// to `Limits.flipSearchMax` bytes looks like a flipped bit by chance.
    private static func flippedByte(stored: UInt32, computed: UInt32, count: Int) -> Int? {
        count <= Limits.flipSearchMax
            ? BitFlip.locate(stored: stored, computed: computed, count: count)?.byte : nil
    }

    /// Returns `failure`, or `.torn` if a sector of the record was never written.
    private mutating func tornOrElse(_ failure: JournalError, _ bytes: Range<Int>) -> JournalError {
        guard isLast else { return failure }
        var start = bytes.lowerBound
        while start < bytes.upperBound {
            let sector = sector(around: start, in: bytes)
            if isUnwritten(sector) { return .torn(path: file.path, offset: offset) }
            start = sector.upperBound
        }
        return failure
    }

    /// Returns the part of `bytes` that lies in the same sector as `position`.
    private func sector(around position: Int, in bytes: Range<Int>) -> Range<Int> {
        let start = position - Int((bufferOffset + UInt64(position)) % Limits.sectorSize)
        return max(start, bytes.lowerBound)..<min(start + Int(Limits.sectorSize), bytes.upperBound)
    }

    private mutating func isUnwritten(_ sector: Range<Int>) -> Bool {
        isZero(sector) || isStale(at: bufferOffset + UInt64(sector.lowerBound))
    }

    /// A sector that cannot be read is not stale, so what is wrong in it counts as damage.
    private mutating func isStale(at position: UInt64) -> Bool {
        guard let stale = staleSectors() else { return false }
        let start = position - position % Limits.sectorSize
        var sector: [UInt8] = []
        try? disk.read(file, at: start, count: Int(Limits.sectorSize), into: &sector)
        guard sector.count == Limits.sectorSize else { return false }
        return unsafe stale.contains(sector.span.bytes, at: start)
    }

    private mutating func staleSectors() -> StaleSectors? {
        if loadedStaleSectors == nil { loadedStaleSectors = .some(try? StaleSectors(of: file, disk: disk)) }
        return loadedStaleSectors ?? nil
    }

    private func isZero(_ bytes: Range<Int>) -> Bool { unsafe buffer.span.bytes.extracting(bytes).isZero }

    private var cutShort: JournalError {
        isLast ? .torn(path: file.path, offset: offset) : malformed(.truncated)
    }

    private func malformed(_ fault: RecordFault) -> JournalError {
        .malformed(path: file.path, offset: offset, fault)
    }

    private func corrupt(stored: UInt32, computed: UInt32) -> JournalError {
        .corrupt(path: file.path, offset: offset, stored: stored, computed: computed)
    }
}

extension RawSpan {
    /// True if every byte is zero, and if there are no bytes.
    var isZero: Bool {
        // The first byte is zero, and each other byte equals the one before it. Both ranges lie inside the
        // span.
        unsafe withUnsafeBytes { bytes in
            guard let base = bytes.baseAddress, bytes.count > 0 else { return true }
            return unsafe base.load(as: UInt8.self) == 0 && memcmp(base, base + 1, bytes.count - 1) == 0
        }
    }

    func littleEndianWord(at position: Int) -> UInt64 {
        invariant(
            position + 8 <= byteCount, "A number of eight bytes is read beyond the end of the segment.")
        return UInt64(littleEndian: unsafe unsafeLoadUnaligned(fromByteOffset: position, as: UInt64.self))
    }

    func littleEndianHalf(at position: Int) -> UInt32 {
        invariant(
            position + 4 <= byteCount, "A number of four bytes is read beyond the end of the segment.")
        return UInt32(littleEndian: unsafe unsafeLoadUnaligned(fromByteOffset: position, as: UInt32.self))
    }
}
