import Invariants
import Synchronization

/// A chunk of the changes that may not be in LMDB yet: records in the order of their revisions.
///
/// The apply thread appends. Any thread that took a reference under the lock of the index may read what was
/// appended before. Records are neither moved nor removed, so they stay readable until the last reference is
/// released.
@safe final class Chunk: @unchecked Sendable {
    // Sendable: memory behind `count` is written before the releasing store of `count` and never after;
    // readers load it acquiring. The rest is set in init.
    struct Entry {
        var main: Int64
        var sub: UInt32
        /// A record is little longer than its request, whose length has 32 bits.
        var offset: UInt32
        var size: UInt32
        var isTombstone: Bool
        var revision: Revision { Revision(main: main, sub: Int64(sub)) }
    }

    static let bytesMax = 256 << 10
    private static let entrySize = MemoryLayout<Entry>.stride

    /// The entries fill it from its beginning and the records from its end, so that it has no room left over
    /// for records of any size.
    private let bytes: UnsafeMutableRawPointer
    /// Bytes of memory the chunk holds.
    let footprint: Int
    private let entries: UnsafeMutablePointer<Entry>
    private let published = Atomic(0)
    /// Only the appending thread uses it.
    private var lowestRecord: Int

    /// An empty chunk with room for at least one record of `size` bytes.
    init(fitting size: Int) {
        footprint = max(size + Chunk.entrySize, Chunk.bytesMax)
        lowestRecord = footprint
        unsafe bytes = .allocate(byteCount: footprint, alignment: 16)
        unsafe entries = bytes.assumingMemoryBound(to: Entry.self)
    }

    deinit { unsafe bytes.deallocate() }

    var count: Int { published.load(ordering: .acquiring) }

    func hasRoom(for size: Int) -> Bool {
        (published.load(ordering: .relaxed) + 1) * Chunk.entrySize + size <= lowestRecord
    }

    /// Reserves space for a record and returns its place. The caller writes the record before its revision is
    /// published.
    func append(_ revision: Revision, isTombstone: Bool, size: Int) -> UnsafeMutableRawPointer {
        // A record that does not fit into the rest of the chunk gets a new one, as large as it needs.
        invariant(hasRoom(for: size), "A record was added to a chunk that has no room for it.")
        let index = published.load(ordering: .relaxed)
        if index > 0 {
            let last = unsafe entries[index - 1].revision
            storedInvariant(
                last < revision, "The change at revision \(revision) was to follow the later one at \(last).")
        }
        lowestRecord -= size
        unsafe (entries + index).initialize(
            to: Entry(
                main: revision.main, sub: UInt32(revision.sub), offset: UInt32(lowestRecord),
                size: UInt32(size),
                isTombstone: isTombstone))
        published.store(index + 1, ordering: .releasing)
        return unsafe bytes + lowestRecord
    }

    func entry(_ index: Int) -> Entry {
        invariant(index < count, "A record was asked for that the chunk does not have.")
        return unsafe entries[index]
    }

    /// The record's bytes, valid as long as the chunk is referenced.
    func record(_ index: Int) -> UnsafeRawBufferPointer {
        let entry = entry(index)
        return unsafe UnsafeRawBufferPointer(start: bytes + Int(entry.offset), count: Int(entry.size))
    }

    /// The place of the first record not below `revision`.
    func lowerBound(_ revision: Revision) -> Int {
        var (low, high) = (0, count)
        while low < high {
            let middle = (low + high) / 2
            if unsafe entries[middle].revision < revision { low = middle + 1 } else { high = middle }
        }
        return low
    }
}

/// The chunks of the tail, oldest first; a value, so a reader's copy stays as it is.
struct PendingTail: Sendable {
    private(set) var chunks: [Chunk] = []

    /// Reserves space for a record. The apply thread calls it under the write lock, because the list may
    /// change.
    mutating func append(_ revision: Revision, isTombstone: Bool, size: Int) -> UnsafeMutableRawPointer {
        if let last = chunks.last, last.hasRoom(for: size) {
            return unsafe last.append(revision, isTombstone: isTombstone, size: size)
        }
        let chunk = Chunk(fitting: size)
        chunks.append(chunk)
        return unsafe chunk.append(revision, isTombstone: isTombstone, size: size)
    }

    /// Takes out the chunks whose records are all at or below `durable`, but not the one being filled. The
    /// caller releases them after the lock, because it takes long to return memory to the kernel.
    mutating func drop(through durable: Revision) -> [Chunk] {
        var count = 0
        while count + 1 < chunks.count, chunks[count + 1].entry(0).revision <= durable { count += 1 }
        if count + 1 < chunks.count {
            let chunk = chunks[count]
            if chunk.entry(chunk.count - 1).revision <= durable { count += 1 }
        }
        let dropped = Array(chunks[..<count])
        chunks.removeFirst(count)
        return dropped
    }

    /// The first revision held, or nil when there is nothing.
    var first: Revision? {
        guard let chunk = chunks.first, chunk.count > 0 else { return nil }
        return chunk.entry(0).revision
    }

    /// The record of exactly this revision.
    func find(_ revision: Revision) -> UnsafeRawBufferPointer? {
        guard let index = chunkIndex(of: revision) else { return nil }
        let chunk = chunks[index]
        let place = chunk.lowerBound(revision)
        guard place < chunk.count, chunk.entry(place).revision == revision else { return nil }
        return unsafe chunk.record(place)
    }

    /// The last chunk that begins at or below `revision`.
    private func chunkIndex(of revision: Revision) -> Int? {
        var (low, high) = (0, chunks.count)
        while low < high {
            let middle = (low + high) / 2
            if chunks[middle].entry(0).revision <= revision { low = middle + 1 } else { high = middle }
        }
        return low > 0 ? low - 1 : nil
    }

    /// Calls `body` with the records from `from` on, in order, until it answers false.
    func forEach(from: Revision, _ body: (Chunk.Entry, UnsafeRawBufferPointer) -> Bool) {
        var index = chunkIndex(of: from) ?? 0
        while index < chunks.count {
            let chunk = chunks[index]
            var place = chunk.lowerBound(from)
            let count = chunk.count
            while place < count {
                guard unsafe body(chunk.entry(place), chunk.record(place)) else { return }
                place += 1
            }
            index += 1
        }
    }
}
