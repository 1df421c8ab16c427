import Glibc
import Wire

/// Finds the dead records and the stale parts of one bucket. It is told either all records that the database
/// has now (`meet`) or those that it has lost (`remove`), in the order of their keys. A part stands for the
/// keys above the part before it, up to its own last key.
package final class PartSurvey {
    package enum Kind {
        case ofPresent, ofRemoved
    }

    private let contents: SnapshotContents
    private var parts: [SnapshotPart]
    /// The part that is being compared, and the number of its records that were passed.
    private var place = 0
    private var passed = 0
    private var blocks: BlockReader?
    private var block = ItemReader()

    init(_ parts: [SnapshotPart], in contents: SnapshotContents, _ kind: Kind) {
        self.contents = contents
        self.parts = parts.map { part in
            var part = part
            let size = (part.recordCount + 7) / 8
            if part.dead.isEmpty { part.dead = [UInt8](repeating: 0, count: size) }
            guard kind == .ofPresent else { return part }
            (part.liveSize, part.liveSum) = (0, 0)
            part.dead = [UInt8](repeating: 0xff, count: size)
            part.dead[part.dead.count - 1] >>= UInt8((8 - part.recordCount % 8) % 8)
            return part
        }
    }

    /// The parts, with all records dead that were not met, or that were removed.
    package var result: [SnapshotPart] {
        parts.map { part in
            var part = part
            if part.liveCount == part.recordCount { part.dead = [] }
            return part
        }
    }

    /// Takes the next record of the database, in a bucket without outlines.
    package func meet(key: borrowing RawSpan, value: borrowing RawSpan) throws(JournalError) {
        if try revive(key, with: value) { parts[place].liveSize += key.byteCount + value.byteCount }
    }

    /// Takes the next record of the database, in a bucket with outlines.
    package func meet(key: borrowing RawSpan, valueSize: Int, checksum: UInt32) throws(JournalError) {
        let bytes = CollectionOfOne(checksum.littleEndian)
        guard try unsafe revive(key, with: bytes.span.bytes) else { return }
        parts[place].liveSize += key.byteCount + valueSize
        parts[place].liveSum += Int(checksum)
    }

    /// Takes the next record that was removed, in a bucket with outlines. Only its part is read.
    package func remove(key: borrowing RawSpan, valueSize: Int, checksum: UInt32) throws(JournalError) {
        let bytes = CollectionOfOne(checksum.littleEndian)
        guard try unsafe find(key, with: bytes.span.bytes), !parts[place].isDead(passed - 1) else { return }
        parts[place].dead[(passed - 1) / 8] |= 1 << UInt8((passed - 1) % 8)
        parts[place].liveSize -= key.byteCount + valueSize
        parts[place].liveSum -= Int(checksum)
    }

    /// Marks the record as live, or the part of its range as stale. Returns whether it did the first.
    private func revive(_ key: borrowing RawSpan, with value: borrowing RawSpan) throws(JournalError) -> Bool
    {
        guard try find(key, with: value) else {
            if place < parts.count { parts[place].isStale = true }
            return false
        }
        parts[place].dead[(passed - 1) / 8] &= ~(1 << UInt8((passed - 1) % 8))
        return true
    }

    /// Goes on to the part of the key's range, and past the record if that part has it.
    private func find(_ key: borrowing RawSpan, with value: borrowing RawSpan) throws(JournalError) -> Bool {
        while place < parts.count, parts[place].endsBefore(key) {
            (place, passed, blocks, block) = (place + 1, 0, nil, ItemReader())
        }
        guard place < parts.count, !parts[place].isStale else { return false }
        while passed < parts[place].recordCount {
            try advance()
            guard block.withRecord({ own, _ in isEqual(key, own) }) else { continue }
            return block.withRecord { _, own in isEqual(value, own) }
        }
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
            guard let raw = try blocks.next() else { throw blocks.corrupt(.counts) }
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
