import Backend
import Pacing

/// The index of keys as the bytes that an orderly stop leaves (`IndexFile`, whose version has to rise with
/// any change here). They are the keys in order, each as:
///
///     size  field
///     4     k, the size of the key, little-endian like all numbers
///     4     n, the number of its changes
///     k     the key
///     32 n  the changes, oldest first: main, create and version in 8 bytes, `subFlags` and size in 4
///
/// A record without a key (`LoadedKeys.blanks`) is 8 zeros, and its revision in 8 bytes. Releases before
/// 1.3.0 ignore an index that has one.
enum SavedIndex {
    private static let changeSize = 32

    static func encode(_ index: KeyIndex, blanks: [Int64] = []) -> [UInt8] {
        var bytes: [UInt8] = []
        func append(_ number: some FixedWidthInteger) {
            unsafe withUnsafeBytes(of: number.littleEndian) { unsafe bytes.append(contentsOf: $0) }
        }
        for revision in blanks {
            append(0 as UInt64)
            append(revision)
        }
        index.forEach { key, changes in
            append(UInt32(key.count))
            append(UInt32(changes.count))
            bytes += key
            for change in changes {
                append(change.main)
                append(change.create)
                append(change.version)
                append(change.subFlags)
                append(change.size)
            }
        }
        return bytes
    }

    /// Returns the index and its newest revision; nil if the bytes end within a key.
    static func decode(_ bytes: UnsafeRawBufferPointer) -> (index: KeyIndex, newest: Int64, blanks: [Int64])?
    {
        var (filling, newest, offset) = (IndexFilling(), Int64(1), 0)
        var changes: [Change] = []
        var blanks: [Int64] = []
        // The guards below keep every read within the bytes.
        func next<Number: FixedWidthInteger & BitwiseCopyable>() -> Number {
            defer { offset += MemoryLayout<Number>.size }
            return unsafe Number(littleEndian: bytes.loadUnaligned(fromByteOffset: offset, as: Number.self))
        }
        while offset < bytes.count {
            guard offset + 8 <= bytes.count else { return nil }
            let (keySize, count) = (Int(next() as UInt32), Int(next() as UInt32))
            if keySize == 0, count == 0, offset + 8 <= bytes.count {
                blanks.append(next())
                continue
            }
            guard keySize > 0, count > 0, offset + keySize + count * changeSize <= bytes.count else {
                return nil
            }
            let key = unsafe UnsafeRawBufferPointer(rebasing: bytes[offset..<(offset + keySize)])
            offset += keySize
            changes.removeAll(keepingCapacity: true)
            for _ in 0..<count {
                changes.append(
                    Change(main: next(), create: next(), version: next(), subFlags: next(), size: next()))
            }
            newest = max(newest, changes[count - 1].main)
            unsafe filling.add(key, changes)
        }
        return (filling.finish(), blanks.reduce(newest, max), blanks)
    }
}

extension Keyspace {
    /// Leaves the index beside the database if reading its values would be most of the next start, and
    /// returns whether it did. Everything has to be flushed, and nothing may be written afterwards.
    ///
    /// The index is not saved unless it names every record, which it does not in the middle of a compaction.
    @discardableResult package func saveIndex(databaseSizeMin: Int? = nil) -> Bool {
        let size = environment.sizeInUse.bytes
        let (index, blanks) = lock.read { (self.index, blankRevisions) }
        let count = index.keyCount + index.olderCount + blanks.count
        guard size >= databaseSizeMin ?? Limits.savedIndex.databaseSize,
            size >= count * Limits.savedIndex.recordSize, unflushedRecordCount == 0,
            (try? environment.read().count(.key)) == count
        else { return false }
        return environment.saveIndex(SavedIndex.encode(index, blanks: blanks))
    }
}
