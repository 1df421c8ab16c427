import MVCC

/// Enough of a value to order it against most others, so that a sort need not read it again.
///
/// Values often begin alike. So all of a sort are held against one reference, and the excerpt begins where a
/// value leaves that.
struct ValueExcerpt {
    private static let sizeMax = 120

    /// The excerpt, and behind it the key if that was given.
    private let bytes: [UInt8]
    private let size: Int

    /// The rank of the lead grows with the bytes in common among the values below the reference, and falls
    /// among the others. Its head has the first bytes of the excerpt.
    static func make(
        _ value: UnsafeRawBufferPointer, beside reference: UnsafeRawBufferPointer, key: UnsafeRawBufferPointer
    ) -> (Sorting.Lead, ValueExcerpt) {
        let shared = unsafe sharedSize(value, reference, atMost: value.count)
        let isBelow =
            unsafe shared < reference.count && (shared == value.count || value[shared] < reference[shared])
        let lead = unsafe Sorting.Lead(
            rank: Int64(isBelow ? shared : .max - shared), head: sortingHead(value, after: shared))
        let size = min(value.count - shared, Self.sizeMax)
        var bytes: [UInt8] = []
        bytes.reserveCapacity(size + key.count)
        unsafe bytes += UnsafeRawBufferPointer(rebasing: value[shared..<shared + size])
        if key.count <= Self.sizeMax { unsafe bytes += key }
        return (lead, ValueExcerpt(bytes: bytes, size: size))
    }

    /// Nil if the key was not given, or is long.
    var key: ArraySlice<UInt8>? { bytes.count > size ? bytes[size...] : nil }

    /// As `Sorting.compare`, for values with the same lead. It is nil if only the whole values can tell.
    func compare(to other: ValueExcerpt) -> Int? {
        let (own, others) = (bytes, other.bytes)
        let order = unsafe KeyRange.compare(
            own.span.bytes.extracting(first: size), others.span.bytes.extracting(first: other.size))
        return order == 0 && size == Self.sizeMax ? nil : order
    }
}
