import Wire

/// A few varint fields in place: at most three scalars and the tag of a bytes field (44 bytes).
struct FieldBytes {
    /// Meaningful up to `count`.
    private(set) var storage = InlineArray<48, UInt8>(repeating: 0)
    private(set) var count = 0

    mutating func append(_ number: UInt8, _ value: UInt64) {
        appendVarint(UInt64(number) << 3)
        appendVarint(value)
    }

    mutating func appendTag(_ number: UInt8, length: Int) {
        appendVarint(UInt64(number) << 3 | 2)
        appendVarint(UInt64(length))
    }

    private mutating func appendVarint(_ value: UInt64) {
        for byte in VarintBytes(value) {
            storage[count] = byte
            count += 1
        }
    }
}
