import CPlatform
import Glibc

/// A record on its way from the database to the index: what the index needs of it, and its key.
///
///     0  Change, 32 bytes     32  size of the key, u32     36  the key
///
/// If the top bit of the size is set, the address of an earlier copy stands in the place of the key. So a
/// long history takes little more memory here than in the index.
@safe struct LoadedRecord {
    static let headSize = 36
    static let addressSize = MemoryLayout<UInt>.size
    static let sharesKey: UInt32 = 1 << 31

    let base: UnsafeRawPointer

    init(_ base: UnsafeRawPointer) { unsafe self.base = base }

    // `GrowingPile.add` wrote all of it.
    @inline(__always) var change: Change { unsafe base.loadUnaligned(as: Change.self) }
    @inline(__always) var key: UnsafeRawBufferPointer {
        let place = unsafe base + LoadedRecord.headSize
        let start = unsafe keyField < Self.sharesKey ? place : place.loadUnaligned(as: UnsafeRawPointer.self)
        return unsafe UnsafeRawBufferPointer(start: start, count: Int(keyField & ~Self.sharesKey))
    }
    /// The bytes that it takes in its pile.
    var size: Int { Self.headSize + (keyField < Self.sharesKey ? Int(keyField) : Self.addressSize) }

    @inline(__always) private var keyField: UInt32 {
        unsafe base.loadUnaligned(fromByteOffset: 32, as: UInt32.self)
    }
}

/// Finds the copy that the piles of one thread have of a key, unless another key has taken its place.
@safe struct RecentKeys {
    /// A shorter key is not worth looking for.
    private static let sizeMin = 48

    private var places: [(checksum: UInt32, record: LoadedRecord?)]

    init(records: Int) {
        let bits = Int.bitWidth - (records / 4).leadingZeroBitCount
        places = Array(repeating: (0, nil), count: 1 << min(bits, Limits.recentKeyBitsMax))
    }

    /// Adds a record to the pile for its key, which has to be the same pile each time.
    @inline(__always) mutating func add(
        _ change: Change, _ key: UnsafeRawBufferPointer, to pile: inout GrowingPile
    ) {
        guard key.count >= Self.sizeMin else { return _ = unsafe pile.add(change, key, isShared: false) }
        let checksum = unsafe crc32c(0, key)
        let place = Int(checksum) & (places.count - 1)
        if places[place].checksum == checksum, let copy = unsafe places[place].record?.key,
            unsafe compareBytes(copy, key) == 0
        {
            _ = unsafe pile.add(change, copy, isShared: true)
        } else {
            places[place] = unsafe (checksum, pile.add(change, key, isShared: false))
        }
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
                offset += record.size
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

    /// A key that `isShared` lies in this pile already.
    @inline(__always) fileprivate mutating func add(
        _ change: Change, _ key: UnsafeRawBufferPointer, isShared: Bool
    ) -> LoadedRecord {
        let size = LoadedRecord.headSize + (isShared ? LoadedRecord.addressSize : key.count)
        if size > room { grow(by: size) }
        guard let place = unsafe next, let source = key.baseAddress else {
            fatalError(
                "A record without a key was read from the database, or no room was made for it.")
        }
        // `size` bytes are free at `place`.
        unsafe place.storeBytes(of: change, as: Change.self)
        let keyField = UInt32(key.count) | (isShared ? LoadedRecord.sharesKey : 0)
        unsafe place.storeBytes(of: keyField, toByteOffset: 32, as: UInt32.self)
        if isShared {
            unsafe place.storeBytes(
                of: source, toByteOffset: LoadedRecord.headSize, as: UnsafeRawPointer.self)
        } else {
            unsafe memcpy(place + LoadedRecord.headSize, source, key.count)
        }
        unsafe next = place + size
        // The processor cannot foresee writes to hundreds of piles in turns.
        unsafe platform_prefetch(place + size + 32)
        room -= size
        count += 1
        return unsafe LoadedRecord(place)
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
