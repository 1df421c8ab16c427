/// The bytes that data takes in a file or in the page cache, be it compressed or not. Free space and memory
/// are compared with these.
package typealias PackedSize = ByteSize<DataForm.Packed>

/// The bytes that data has without compression. The quota counts these, and the time to read or copy the data
/// follows them.
package typealias PlainSize = ByteSize<DataForm.Plain>

/// What keeps `PackedSize` and `PlainSize` apart.
package enum DataForm {
    package enum Packed {}
    package enum Plain {}
}

/// A number of bytes that can be added to and compared with only those of the same `DataForm`. The two forms
/// of some data can differ a hundredfold.
package struct ByteSize<Form>: AdditiveArithmetic, Comparable, ExpressibleByIntegerLiteral, Sendable {
    package var bytes: Int

    package init(_ bytes: some BinaryInteger) { self.bytes = Int(clamping: bytes) }
    package init(integerLiteral bytes: Int) { self.bytes = bytes }

    package static func < (left: Self, right: Self) -> Bool { left.bytes < right.bytes }
    package static func + (left: Self, right: Self) -> Self { Self(left.bytes + right.bytes) }
    package static func - (left: Self, right: Self) -> Self { Self(left.bytes - right.bytes) }
    package static func * (size: Self, factor: Int) -> Self { Self(size.bytes * factor) }
    package static func / (size: Self, divisor: Int) -> Self { Self(size.bytes / divisor) }
}
