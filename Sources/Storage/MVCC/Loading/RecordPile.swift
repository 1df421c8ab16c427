import CPlatform
import Glibc

/// A record on its way from the database to the index: what the index needs of it, and its key.
///
///     0  Change, 32 bytes     32  size of the key, u32     36  the key
@safe struct LoadedRecord {
    static let headSize = 36

    let base: UnsafeRawPointer

    init(_ base: UnsafeRawPointer) { unsafe self.base = base }

    // `GrowingPile.add` wrote all of it.
    @inline(__always) var change: Change { unsafe base.loadUnaligned(as: Change.self) }
    @inline(__always) var key: UnsafeRawBufferPointer {
        let size = unsafe base.loadUnaligned(fromByteOffset: 32, as: UInt32.self)
        return unsafe UnsafeRawBufferPointer(start: base + LoadedRecord.headSize, count: Int(size))
    }
}

/// Records in the order in which they came. Their memory is returned to the kernel with the pile, so that
/// only that of the index remains after a start.
@safe final class RecordPile: @unchecked Sendable {
    // Sendable: nothing changes it.
    private let chunks: [RecordChunk]
    let count: Int

    fileprivate init(_ chunks: [RecordChunk], count: Int) {
        self.chunks = chunks
        self.count = count
    }

    deinit { for chunk in chunks { unsafe munmap(chunk.base, chunk.size) } }

    /// Calls `body` with each record, which lies where it is as long as the pile.
    func forEach(_ body: (LoadedRecord) -> Void) {
        for chunk in chunks {
            var offset = 0
            while offset < chunk.used {
                let record = unsafe LoadedRecord(chunk.base + offset)
                body(record)
                offset += unsafe LoadedRecord.headSize + record.key.count
            }
        }
    }
}

@safe private struct RecordChunk {
    let base: UnsafeMutableRawPointer
    let size: Int
    var used: Int
}

/// A pile that a thread is adding to. A value, because a thread has hundreds of them and goes to another one
/// with each record: counting references to objects took a tenth of the time of a start.
@safe struct GrowingPile {
    private static let chunkBytes = 128 << 10

    private var chunks: [RecordChunk] = []
    /// The free part of the last chunk.
    private var next: UnsafeMutableRawPointer?
    private var room = 0
    private var count = 0

    @inline(__always) mutating func add(_ change: Change, _ key: UnsafeRawBufferPointer) {
        let size = LoadedRecord.headSize + key.count
        if size > room { grow(by: size) }
        guard let place = unsafe next, let source = key.baseAddress else {
            fatalError(
                "A record without a key was read from the database, or no room was made for it.")
        }
        // `size` bytes are free at `place`.
        unsafe place.storeBytes(of: change, as: Change.self)
        unsafe place.storeBytes(of: UInt32(key.count), toByteOffset: 32, as: UInt32.self)
        unsafe memcpy(place + LoadedRecord.headSize, source, key.count)
        unsafe next = place + size
        // The processor cannot foresee writes to hundreds of piles in turns.
        unsafe platform_prefetch(place + size + 32)
        room -= size
        count += 1
    }

    private mutating func grow(by size: Int) {
        closeChunk()
        let bytes = max(GrowingPile.chunkBytes, (size + 4095) & ~4095)
        // Populated at once, the pages cost no fault each.
        let flags = MAP_PRIVATE | MAP_ANONYMOUS | MAP_POPULATE
        let map = unsafe ScratchMemory.map(bytes) ?? mmap(nil, bytes, PROT_READ | PROT_WRITE, flags, -1, 0)
        guard let map = unsafe map, unsafe map != MAP_FAILED else {
            fatalError(
                "The system has no memory for the \(bytes) bytes that the next keys of the index need.")
        }
        unsafe chunks.append(RecordChunk(base: map, size: bytes, used: 0))
        unsafe next = map
        room = bytes
    }

    private mutating func closeChunk() {
        guard let last = chunks.indices.last else { return }
        chunks[last].used = chunks[last].size - room
    }

    /// The pile as it is, which owns the memory from now on. To be called once.
    mutating func finish() -> RecordPile {
        closeChunk()
        return RecordPile(chunks, count: count)
    }
}
