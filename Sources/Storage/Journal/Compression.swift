import CDeflate
import CZlib
import Invariants

/// One compressor at level 1, used for many independent streams in zlib's format. It is libdeflate's, which
/// takes two thirds of the processor time of libz.
///
/// Safe: the pointer is made in `init`, freed in `deinit`, and never handed out.
@safe package struct Compressor: ~Copyable {
    private let state: OpaquePointer

    package init() {
        guard let state = unsafe libdeflate_alloc_compressor(1) else {
            fatalError("libdeflate cannot start to compress, because there is no memory.")
        }
        unsafe self.state = unsafe state
    }

    deinit { unsafe libdeflate_free_compressor(state) }

    /// Appends the stream of `bytes` to `output` if it takes at most `limit` bytes; says whether it did.
    package func compress(_ bytes: borrowing RawSpan, limit: Int, into output: inout [UInt8]) -> Bool {
        invariant(
            bytes.byteCount > 0 && bytes.byteCount < Int(UInt32.max),
            "Between 1 byte and 4 GiB can be compressed at once, but \(bytes.byteCount) were given.")
        guard limit > 0 else { return false }
        var isDone = false
        output.append(addingCapacity: limit) { target in
            unsafe bytes.withUnsafeBytes { input in
                // The library reads `input` and writes `target` during this call only, within the counts.
                unsafe target.withUnsafeMutableBufferPointer { buffer, used in
                    used = unsafe libdeflate_zlib_compress(
                        state, input.baseAddress, input.count, buffer.baseAddress, limit)
                    isDone = used > 0
                }
            }
        }
        return isDone
    }
}

/// One zlib decompressor, used for many independent streams.
///
/// Safe: as `Compressor`.
@safe package struct Decompressor: ~Copyable {
    /// zlib keeps a pointer back to its stream, so the stream has an address of its own.
    private let stream: UnsafeMutablePointer<z_stream>

    package init() {
        unsafe stream = .allocate(capacity: 1)
        unsafe stream.initialize(to: z_stream())
        let result = unsafe inflateInit_(stream, ZLIB_VERSION, Int32(MemoryLayout<z_stream>.size))
        invariant(
            result == Z_OK,
            "zlib cannot start to expand: there is no memory, or the library has another version.")
    }

    deinit {
        unsafe inflateEnd(stream)
        unsafe stream.deallocate()
    }

    /// Appends exactly `size` bytes to `output`; false when `bytes` is not one whole stream of that many.
    package func decompress(_ bytes: borrowing RawSpan, size: Int, into output: inout [UInt8]) -> Bool {
        unsafe inflateReset(stream)
        var isWhole = false
        output.append(addingCapacity: size) { target in
            unsafe bytes.withUnsafeBytes { input in
                // As in `compress`.
                unsafe target.withUnsafeMutableBufferPointer { buffer, used in
                    unsafe stream.pointee.next_in = UnsafeMutablePointer(
                        mutating: input.assumingMemoryBound(to: UInt8.self).baseAddress)
                    unsafe stream.pointee.avail_in = UInt32(input.count)
                    unsafe stream.pointee.next_out = buffer.baseAddress
                    unsafe stream.pointee.avail_out = UInt32(size)
                    isWhole =
                        unsafe inflate(stream, Z_FINISH) == Z_STREAM_END
                        && stream.pointee.avail_in == 0 && stream.pointee.avail_out == 0
                    used = isWhole ? size : 0
                }
            }
        }
        return isWhole
    }
}
