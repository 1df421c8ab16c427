import CDeflate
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

/// One decompressor of libdeflate, used for many independent streams in zlib's format.
///
/// Safe: as `Compressor`.
@safe package struct Decompressor: ~Copyable {
    private let state: OpaquePointer

    package init() {
        guard let state = unsafe libdeflate_alloc_decompressor() else {
            fatalError("libdeflate cannot start to expand, because there is no memory.")
        }
        unsafe self.state = unsafe state
    }

    deinit { unsafe libdeflate_free_decompressor(state) }

    /// Appends exactly `size` bytes to `output`; false when `bytes` is not one whole stream of that many.
    package func decompress(_ bytes: borrowing RawSpan, size: Int, into output: inout [UInt8]) -> Bool {
        var isWhole = false
        output.append(addingCapacity: size) { target in
            unsafe bytes.withUnsafeBytes { input in
                // As in `compress`.
                unsafe target.withUnsafeMutableBufferPointer { buffer, used in
                    var read = 0
                    let result = unsafe libdeflate_zlib_decompress_ex(
                        state, input.baseAddress, input.count, buffer.baseAddress, size, &read, nil)
                    isWhole = result == LIBDEFLATE_SUCCESS && read == input.count
                    used = isWhole ? size : 0
                }
            }
        }
        return isWhole
    }
}
