import Raft
import Wire

/// How far a log has been synced at least, as the file `synced` beside its segments tells.
///
/// A log that has lost its end looks like one that a crash has interrupted, although the lost records may
/// have been acknowledged. The mark tells the two apart. It is written after each sync of the log, and so
/// never claims too much. It is itself synced only when a segment begins, because a second sync would double
/// the time of a save. So after the end of a process it is exact. After a loss of power `end` may be old, but
/// a segment that is missing or cut short still shows.
///
/// The file has the three numbers and their CRC-32C, each in eight little-endian bytes. `last` follows, with
/// the CRC-32C of all four numbers; earlier releases leave these two as they are. A file that is missing or
/// damaged proves nothing.
struct SyncMark {
    static let fileName = "synced"
    private static let fileSize = 48

    /// The sequence number of the last segment.
    var sequence: UInt64
    /// The size below which the file of that segment never falls.
    var reserved: UInt64
    /// The offset behind the last record that was synced.
    var end: UInt64
    /// The index of the last entry up to there. Nil if an earlier release has written the mark.
    var last: LogIndex?

    static func read(in directory: String, disk: any Disk) -> SyncMark? {
        guard let file = try? disk.open(joined(directory, fileName), .read) else { return nil }
        defer { disk.close(file) }
        var bytes: [UInt8] = []
        try? disk.read(file, at: 0, count: fileSize, into: &bytes)
        // The spans do not outlive the bytes.
        let words = (0..<bytes.count / 8).map { unsafe bytes.span.bytes.littleEndianWord(at: 8 * $0) }
        guard words.count >= 4, unsafe words[3] == crc32c(0, bytes.span.bytes.extracting(first: 24)) else {
            return nil
        }
        let hasLast =
            unsafe words.count == 6
            && words[5] == crc32c(UInt32(words[3]), bytes.span.bytes.extracting(32..<40))
        return SyncMark(
            sequence: words[0], reserved: words[1], end: words[2], last: hasLast ? LogIndex(words[4]) : nil)
    }

    func write(to file: OpenFile, disk: any Disk) throws(DiskError) {
        var words: [6 of UInt64] = [
            sequence.littleEndian, reserved.littleEndian, end.littleEndian, 0,
            last?.rawValue.littleEndian ?? 0, 0,
        ]
        // The spans do not outlive the words.
        let checksum = unsafe crc32c(0, words.span.bytes.extracting(first: 24))
        words[3] = UInt64(checksum).littleEndian
        let second = unsafe crc32c(checksum, words.span.bytes.extracting(32..<40))
        words[5] = UInt64(second).littleEndian
        try unsafe disk.write(file, at: 0, words.span.bytes)
    }

    /// Compares the mark with a log that `reader` has read to its end. Nil if nothing is missing.
    func shortfall(of reader: borrowing LogReader) -> LogShortfall? {
        evidence(sequence: reader.segments[reader.segment].sequence, offset: reader.offset, size: reader.size)
            .map { LogShortfall(path: reader.path, offset: reader.offset, evidence: $0) }
    }

    /// The same for a log whose last segment has that number and size, and ends at `offset`.
    func evidence(sequence last: UInt64, offset: UInt64, size: UInt64) -> LogShortfall.Evidence? {
        if last != sequence { return last < sequence ? .segment(sequence) : nil }
        if offset < end { return .records(through: end) }
        return size < reserved ? .size(reserved) : nil
    }
}

/// The proof that a log has lost its end, and that no crash explains it.
package struct LogShortfall: Equatable, Sendable, CustomStringConvertible {
    enum Evidence: Equatable {
        case records(through: UInt64)
        case size(UInt64)
        case segment(UInt64)
    }

    /// The last segment, and the end of its last sound record.
    let path: String
    let offset: UInt64
    let evidence: Evidence

    package var description: String {
        let more =
            switch evidence {
            case .records(let end): "it was synced up to offset \(end)"
            case .size(let size): "the file is cut: it had \(size) bytes"
            case .segment(let sequence):
                "it went on in segment \(hexText(sequence, width: 16)), which is missing"
            }
        return "the WAL ends in \(path) at offset \(offset), but \(more)"
    }
}

extension DurableLog {
    private var markPath: String { joined(directory, SyncMark.fileName) }

    /// Has to be called when the log is opened and all of it is durable. A log that keeps no mark removes
    /// the one that it finds. A member can do without the mark, so a disk that has no space for it is no
    /// failure.
    mutating func openMark() throws(JournalError) {
        do throws(DiskError) {
            let isThere = try disk.list(directory)?.contains(SyncMark.fileName) == true
            if options.marksSyncs {
                do throws(DiskError) {
                    markFile = try disk.open(markPath, isThere ? .readWrite : .create(permissions: 0o600))
                    try markSegment()
                    return try disk.syncDirectory(directory)
                } catch {
                    guard error.isOutOfSpace else { throw error }
                    if let file = markFile.take() { disk.close(file) }
                }
            }
            guard isThere else { return }
            try disk.remove(markPath)
            try disk.syncDirectory(directory)
        } catch {
            throw .disk(error)
        }
    }

    /// Has to be called when the last segment has become durable under its name.
    mutating func markSegment() throws(DiskError) {
        guard let markFile else { return }
        // The segment is truncated when the next one begins, but not below the nominal size.
        mark = SyncMark(
            sequence: segments[segments.count - 1].name.sequence,
            reserved: min(try disk.size(tail), options.segmentSize), end: buffer.end, last: lastIndex)
        try mark.write(to: markFile, disk: disk)
        try disk.sync(markFile)
    }

    /// Has to be called after a sync of the last segment.
    mutating func markSync() throws(DiskError) {
        guard let markFile else { return }
        mark.end = buffer.end
        mark.last = lastIndex
        try mark.write(to: markFile, disk: disk)
    }
}
