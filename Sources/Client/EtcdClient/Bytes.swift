/// A key or a value: any bytes, written as a text where they are one.
///
///     let key: Bytes = "users/\(number)"
///     print(value.text)
public struct Bytes: Hashable, Sendable, RandomAccessCollection {
    /// The bytes themselves.
    public var array: [UInt8]

    public init(_ bytes: some Sequence<UInt8>) { array = Array(bytes) }

    /// The UTF-8 of a text.
    public init(_ text: some StringProtocol) { array = Array(text.utf8) }

    static let empty = Bytes([UInt8]())

    /// An array would be hashed byte by byte.
    public func hash(into hasher: inout Hasher) {
        hasher.combine(array.count)
        // The buffer does not leave the closure.
        unsafe array.withUnsafeBytes { unsafe hasher.combine(bytes: $0) }
    }

    /// The bytes as a text; what is no UTF-8 becomes U+FFFD.
    public var text: String { String(decoding: array, as: UTF8.self) }

    public var startIndex: Int { array.startIndex }
    public var endIndex: Int { array.endIndex }
    public subscript(position: Int) -> UInt8 { array[position] }
}

extension Bytes: ExpressibleByStringInterpolation, CustomStringConvertible {
    public init(stringLiteral text: String) { self.init(text) }
    public var description: String { text }
}

extension Bytes: Comparable {
    /// The order of etcd's keys: byte by byte.
    public static func < (left: Bytes, right: Bytes) -> Bool {
        left.array.lexicographicallyPrecedes(right.array)
    }
}

/// The keys that a call is about, written as a text where it is one key.
public struct KeyRange: Hashable, Sendable {
    package let key: [UInt8]
    /// As etcd has it: exclusive; empty for the key alone, one zero byte for every key from `key` on.
    package let end: [UInt8]

    public static func key(_ key: Bytes) -> KeyRange { KeyRange(key: key.array, end: []) }

    /// The keys that begin with these bytes; with none of them, every key.
    public static func prefix(_ prefix: Bytes) -> KeyRange {
        if prefix.isEmpty { return all }
        return KeyRange(key: prefix.array, end: endOfPrefix(prefix.array))
    }

    /// This key and all that follow it in the order of bytes.
    public static func from(_ key: Bytes) -> KeyRange {
        KeyRange(key: key.isEmpty ? [0] : key.array, end: [0])
    }

    /// From `first` on, up to `end` and without it.
    public static func range(from first: Bytes, to end: Bytes) -> KeyRange {
        KeyRange(key: first.array, end: end.array)
    }

    public static var all: KeyRange { KeyRange(key: [0], end: [0]) }

    /// The first key behind all that begin with `prefix`: its last byte that can grow does.
    package static func endOfPrefix(_ prefix: [UInt8]) -> [UInt8] {
        guard let last = prefix.lastIndex(where: { $0 < 0xff }) else { return [0] }
        return prefix[..<last] + [prefix[last] + 1]
    }
}

extension KeyRange: ExpressibleByStringInterpolation {
    public init(stringLiteral text: String) { self = .key(Bytes(text)) }
}
