import MVCC

/// Enough of a value to order it against most others, so that a sort need not read it again.
///
/// Values often begin alike. So all of a sort are held against one reference, and the excerpt begins where a
/// value leaves that.
final class ValueExcerpt {
    private static let sizeMax = 120

    /// It grows with the bytes in common among the values below the reference, and falls among the others.
    private let rank: Int
    private let bytes: [UInt8]

    init(_ value: UnsafeRawBufferPointer, beside reference: UnsafeRawBufferPointer) {
        let shared = unsafe sharedSize(value, reference, atMost: value.count)
        let isBelow =
            unsafe shared < reference.count && (shared == value.count || value[shared] < reference[shared])
        rank = isBelow ? shared : .max - shared
        bytes = unsafe Array(value[shared...].prefix(Self.sizeMax))
    }

    /// As `Sorting.compare`. It is nil if only the whole values can tell.
    func compare(to other: ValueExcerpt) -> Int? {
        if rank != other.rank { return rank < other.rank ? -1 : 1 }
        let (own, others) = (bytes, other.bytes)
        let order = unsafe KeyRange.compare(own.span.bytes, others.span.bytes)
        return order == 0 && bytes.count == Self.sizeMax ? nil : order
    }
}
