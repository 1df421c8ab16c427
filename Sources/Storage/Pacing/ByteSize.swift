/// The bytes that data takes in a file or in the page cache, be it compressed or not. Free space and memory
/// are compared with these.
@usableFromInline package typealias PackedSize = ByteSize<DataForm.Packed>

/// The bytes that data has without compression. The quota counts these, and the time to read or copy the data
/// follows them.
@usableFromInline package typealias PlainSize = ByteSize<DataForm.Plain>

/// What keeps `PackedSize` and `PlainSize` apart.
@usableFromInline package enum DataForm {
    @usableFromInline package enum Packed {}
    @usableFromInline package enum Plain {}
}

/// A number of bytes that can be added to and compared with only those of the same `DataForm`. The two forms
/// of some data can differ a hundredfold.
@usableFromInline
package struct ByteSize<Form>: AdditiveArithmetic, Comparable, ExpressibleByIntegerLiteral, Sendable {
    @usableFromInline package var bytes: Int

    @inlinable package init(_ bytes: some BinaryInteger) { self.bytes = Int(clamping: bytes) }
    @inlinable package init(integerLiteral bytes: Int) { self.bytes = bytes }

    @inlinable package static func < (left: Self, right: Self) -> Bool { left.bytes < right.bytes }
    @inlinable package static func + (left: Self, right: Self) -> Self { Self(left.bytes + right.bytes) }
    @inlinable package static func - (left: Self, right: Self) -> Self { Self(left.bytes - right.bytes) }
    @inlinable package static func * (size: Self, factor: Int) -> Self { Self(size.bytes * factor) }
    @inlinable package static func / (size: Self, divisor: Int) -> Self { Self(size.bytes / divisor) }
}
