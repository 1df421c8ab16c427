import CDeflate
import Invariants
import Wire

/// Independent streams in zlib's format. They are libdeflate's, which takes two thirds of the processor time
/// of libz. Any thread may call these functions.
package enum Zlib {
    /// Deflate cannot shrink more than this, so a stream that promises more is damaged.
    static let ratioMax = 1032

    /// Appends the stream of `raw` at level 1 to `output`, and returns true. If that would not save a 16th,
    /// it appends nothing, because `raw` itself is then the better bargain when it is read.
    package static func compress(_ raw: ArraySlice<UInt8>, into output: inout [UInt8]) -> Bool {
        invariant(!raw.isEmpty && raw.count < UInt32.max, "A block of \(raw.count) bytes cannot be stored.")
        let (start, limit) = (output.count, raw.count - raw.count / 16 - 1)
        guard let state = unsafe libdeflate_alloc_compressor(1) else {
            fatalError("libdeflate cannot start to compress, because there is no memory.")
        }
        defer { unsafe libdeflate_free_compressor(state) }
        output.append(addingCapacity: limit) { target in
            unsafe raw.withUnsafeBytes { input in
                // The library reads `input` and writes `target` during this call only, within the counts.
                unsafe target.withUnsafeMutableBufferPointer { buffer, used in
                    used = unsafe libdeflate_zlib_compress(
                        state, input.baseAddress, input.count, buffer.baseAddress, limit)
                }
            }
        }
        return output.count > start
    }

    /// Returns the `size` raw bytes of a block. `stored` is one whole stream of them, or they themselves if
    /// it has as many. Nil if it is neither.
    package static func expand(_ stored: ArraySlice<UInt8>, to size: Int) -> [UInt8]? {
        if stored.count == size { return Array(stored) }
        guard size > 0, size / ratioMax <= stored.count else { return nil }
        guard let state = unsafe libdeflate_alloc_decompressor() else {
            fatalError("libdeflate cannot start to expand, because there is no memory.")
        }
        defer { unsafe libdeflate_free_decompressor(state) }
        // As in `compress`.
        let raw = unsafe [UInt8](unsafeUninitializedCapacity: size) { buffer, used in
            var read = 0
            let result = unsafe stored.withUnsafeBytes { [target = buffer.baseAddress] in
                unsafe libdeflate_zlib_decompress_ex(
                    state, $0.baseAddress, $0.count, target, size, &read, nil)
            }
            used = result == LIBDEFLATE_SUCCESS && read == stored.count ? size : 0
        }
        return raw.isEmpty ? nil : raw
    }
}

/// Tells which of successive blocks are worth compressing, so that encrypted values cost next to nothing.
///
/// A block whose bytes look random shrinks only if it repeats a value. Now and then one is tried, and its
/// result holds for those that follow.
package struct CompressionForecast {
    /// Among so many random bytes about 221 differ, and hardly ever fewer than `differingMin`.
    private static let (sampleCount, differingMin) = (512, 200)
    /// A trial takes one window of deflate, and holds for so many bytes.
    private static let (trialSize, trialSpan) = (32 << 10, 2 << 20)

    private var lastTrial = (hasShrunk: false, bytesLeft: 0)

    package init() {}

    package mutating func mayShrink(_ raw: [UInt8]) -> Bool {
        guard Self.looksRandom(raw) else { return true }
        if lastTrial.bytesLeft <= 0 {
            var stream: [UInt8] = []
            lastTrial = (Zlib.compress(raw.prefix(Self.trialSize), into: &stream), Self.trialSpan)
        }
        lastTrial.bytesLeft -= raw.count
        return lastTrial.hasShrunk
    }

    private static func looksRandom(_ raw: [UInt8]) -> Bool {
        var isSeen = [Bool](repeating: false, count: 256)
        for sample in 0..<sampleCount { isSeen[Int(raw[sample * raw.count / sampleCount])] = true }
        return isSeen.count { $0 } >= differingMin
    }
}
