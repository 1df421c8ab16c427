import Journal

/// Why the bytes of a stream are not valid. The stream then ends and is dialled again.
enum StreamError: Error, Equatable {
    /// The first byte of an append frame that is none of the three.
    case unknownFrame(UInt8)
    /// A length or count beyond the bound.
    case tooLarge(UInt64)
    case message(MessageError)
    /// A message on the stream of appends is no append.
    case notAnAppend
}

/// Keeps the bytes of an incomplete frame between two reads.
struct FrameRest {
    private var kept: [UInt8] = []

    var count: Int { kept.count }

    /// Calls `body` with the kept bytes and `bytes` behind them. It returns how many it has used, and the
    /// rest is kept.
    mutating func join(
        _ bytes: borrowing RawSpan, _ body: (borrowing RawSpan) throws(StreamError) -> Int
    ) throws(StreamError) {
        if kept.isEmpty {
            let taken = try body(bytes)
            kept.append(copying: bytes.extracting(droppingFirst: taken))
            return
        }
        kept.append(copying: bytes)
        // Safe: `kept` does not change while its span lives.
        let taken = unsafe try body(kept.span.bytes)
        kept.removeFirst(taken)
        if kept.isEmpty, kept.capacity > Self.capacityKept { kept = [] }
    }

    /// The memory of a large frame is released after it.
    private static let capacityKept = 1 << 20
}

extension [UInt8] {
    mutating func append(copying bytes: borrowing RawSpan) {
        // Safe: the buffer does not leave the closure; append copies it.
        unsafe bytes.withUnsafeBytes { unsafe append(contentsOf: $0) }
    }

    /// Eight bytes, the most significant first.
    mutating func appendBigEndian(_ value: UInt64) {
        for shift in stride(from: 56, through: 0, by: -8) {
            append(UInt8(truncatingIfNeeded: value >> UInt64(shift)))
        }
    }

    mutating func replaceBigEndian(at position: Int, _ value: UInt64) {
        for byte in 0..<8 {
            self[position + byte] = UInt8(truncatingIfNeeded: value >> UInt64(56 - 8 * byte))
        }
    }
}

extension RawSpan {
    /// Eight bytes, the most significant first; nil when there are fewer.
    func bigEndian(at offset: Int) -> UInt64? {
        guard byteCount - offset >= 8 else { return nil }
        // Safe: the eight bytes are within bounds, and any bits are a number.
        return UInt64(bigEndian: unsafe unsafeLoadUnaligned(fromByteOffset: offset, as: UInt64.self))
    }
}
