import CLMDB
import CPlatform

extension UnsafeRawBufferPointer {
    static var empty: Self { unsafe Self(start: nil, count: 0) }

    /// The little-endian number at an offset that the caller has checked.
    @inline(__always) func number<T: FixedWidthInteger & BitwiseCopyable>(at offset: Int, _: T.Type) -> T {
        unsafe T(littleEndian: loadUnaligned(fromByteOffset: offset, as: T.self))
    }

    /// The CRC-32C of what had `previous` as its own, followed by these bytes.
    @inline(__always) func checksum(after previous: UInt32) -> UInt32 {
        unsafe platform_crc32c(previous, baseAddress, count)
    }

    /// Negative, zero or positive, as these bytes are before, equal to or behind the others among keys.
    @inline(__always) func order(to other: Self) -> Int32 {
        var (left, right) = unsafe (MDB_val(self), MDB_val(other))
        return unsafe lmdb_compare_by_words(&left, &right)
    }
}

extension UnsafeMutableRawBufferPointer {
    /// Stores a number little-endian.
    @inline(__always) func store<T: FixedWidthInteger & BitwiseCopyable>(_ number: T, at offset: Int) {
        unsafe storeBytes(of: number.littleEndian, toByteOffset: offset, as: T.self)
    }
}

extension [UInt8] {
    /// `withUnsafeBytes` for a body with typed errors.
    func withBuffer<R, E: Error>(_ body: (UnsafeRawBufferPointer) throws(E) -> R) throws(E) -> R {
        try unsafe span.withUnsafeBytes(body)
    }
}

extension MDB_val {
    init(_ bytes: UnsafeRawBufferPointer) {
        unsafe self.init(
            mv_size: bytes.count, mv_data: UnsafeMutableRawPointer(mutating: bytes.baseAddress))
    }

    var buffer: UnsafeRawBufferPointer { unsafe UnsafeRawBufferPointer(start: mv_data, count: mv_size) }
}

/// Copies of bytes, which stay in their place as long as this object lives.
@safe package final class Arena {
    private var chunks: [UnsafeMutableRawBufferPointer] = unsafe []
    /// How much of the last chunk is taken.
    private var used = 0
    /// The bytes of all copies.
    private(set) var size = 0

    private static let chunkSize = 32 << 10

    package init() {}

    deinit { for index in unsafe chunks.indices { unsafe chunks[index].deallocate() } }

    package func copy(_ bytes: UnsafeRawBufferPointer) -> UnsafeRawBufferPointer {
        if unsafe chunks.isEmpty || used + bytes.count > chunks[chunks.count - 1].count {
            unsafe chunks.append(.allocate(byteCount: max(Self.chunkSize, bytes.count), alignment: 8))
            used = 0
        }
        let place = unsafe UnsafeMutableRawBufferPointer(
            rebasing: chunks[chunks.count - 1][used..<used + bytes.count])
        unsafe place.copyMemory(from: bytes)
        used += bytes.count
        size += bytes.count
        return UnsafeRawBufferPointer(place)
    }
}
