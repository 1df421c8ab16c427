import Glibc
import Wire

/// Compares the parts of one bucket with the records that the database has now, to find the dead records and
/// the stale parts. A part stands for the keys above the part before it, up to its own last key.
package final class PartSurvey {
    private let contents: SnapshotContents
    private var parts: [SnapshotPart]
    /// The part that is being compared, and the number of its records that were passed.
    private var place = 0
    private var passed = 0
    private var blocks: BlockReader?
    private var block = ItemReader()

    init(_ parts: [SnapshotPart], in contents: SnapshotContents) {
        self.contents = contents
        self.parts = parts.map { part in
            var part = part
            (part.liveSize, part.liveSum) = (0, 0)
            part.dead = [UInt8](repeating: 0xff, count: (part.recordCount + 7) / 8)
            part.dead[part.dead.count - 1] >>= UInt8((8 - part.recordCount % 8) % 8)
            return part
        }
    }

    /// The parts, with all records dead that were not met.
    package var result: [SnapshotPart] {
        parts.map { part in
            var part = part
            if part.liveCount == part.recordCount { part.dead = [] }
            return part
        }
    }

    /// Takes the next record of the database, in a bucket without outlines.
    package func meet(key: borrowing RawSpan, value: borrowing RawSpan) throws(JournalError) {
        if try find(key, with: value) { parts[place].liveSize += key.byteCount + value.byteCount }
    }

    /// Takes the next record of the database, in a bucket with outlines.
    package func meet(key: borrowing RawSpan, valueSize: Int, checksum: UInt32) throws(JournalError) {
        let bytes = CollectionOfOne(checksum.littleEndian)
        guard try unsafe find(key, with: bytes.span.bytes) else { return }
        parts[place].liveSize += key.byteCount + valueSize
        parts[place].liveSum += Int(checksum)
    }

    /// Marks the record as live, or the part of its range as stale. Returns whether it did the first.
    private func find(_ key: borrowing RawSpan, with value: borrowing RawSpan) throws(JournalError) -> Bool {
        while place < parts.count, parts[place].endsBefore(key) {
            (place, passed, blocks, block) = (place + 1, 0, nil, ItemReader())
        }
        guard place < parts.count, !parts[place].isStale else { return false }
        while passed < parts[place].recordCount {
            try advance()
            guard block.withRecord({ own, _ in isEqual(key, own) }) else { continue }
            guard block.withRecord({ _, own in isEqual(value, own) }) else { break }
            parts[place].dead[(passed - 1) / 8] &= ~(1 << UInt8((passed - 1) % 8))
            return true
        }
        parts[place].isStale = true
        return false
    }

    /// Moves to the next record of the present part, or of its outline if it has one.
    private func advance() throws(JournalError) {
        let blocks =
            self.blocks
            ?? contents.blocks(in: parts[place].outlineSize > 0 ? parts[place].outline : parts[place].records)
        self.blocks = blocks
        passed += 1
        while true {
            do throws(SnapshotFault) { if try block.next() { return } } catch { throw blocks.corrupt(error) }
            guard let raw = try blocks.nextExpanded() else { throw blocks.corrupt(.counts) }
            block = ItemReader(raw)
        }
    }
}

private func isEqual(_ one: borrowing RawSpan, _ other: borrowing RawSpan) -> Bool {
    guard one.byteCount == other.byteCount else { return false }
    // Both buffers have the count that is compared, and neither leaves its closure.
    return unsafe one.withUnsafeBytes { one in
        unsafe other.withUnsafeBytes { other in
            guard let left = one.baseAddress, let right = other.baseAddress else { return true }
            return unsafe memcmp(left, right, one.count) == 0
        }
    }
}
