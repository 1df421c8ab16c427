import CLMDB

/// Records whose keys are longer than LMDB's, which end at 511 bytes: names of users and roles have no limit
/// but the size of a request.
///
/// All records whose keys begin with the same 511 bytes, one of them longer than that, lie in one record of
/// LMDB under those 511 bytes. So they stand where their keys belong in the order of the bucket:
///
///     0   u8   0: folded (values of users and roles never begin so)
///     then for each record, in the order of their keys, little-endian
///     0   u32  r, bytes of the key behind the first 511        4   u32  v, bytes of the value
///     8   r    those bytes                                     8+r v    the value
///
/// A key of 511 bytes that stands alone keeps its value as it is, and so does every shorter one.
struct FoldedKeys: Equatable {
    struct Item: Equatable {
        /// What follows the first 511 bytes of the key.
        var rest: [UInt8]
        var value: [UInt8]
    }

    /// Keys below this size are stored as they are.
    static let prefixSize = 511
    private static let mark: UInt8 = 0

    private(set) var items: [Item]

    /// What lies under a key of 511 bytes. A value that is not folded, or is none of this form, is that of
    /// the key itself.
    init(_ stored: [UInt8]) {
        items = Self.unfold(stored) ?? [Item(rest: [], value: stored)]
    }

    /// Nothing is stored yet.
    init() { items = [] }

    /// Whether a record may hold others: asked for each one read, so it looks at two numbers only.
    static func mayFold(_ key: UnsafeRawBufferPointer, _ value: UnsafeRawBufferPointer) -> Bool {
        unsafe key.count == prefixSize && value.count > 0 && value[0] == mark
    }

    private static func unfold(_ stored: [UInt8]) -> [Item]? {
        guard stored.first == mark else { return nil }
        var items: [Item] = []
        var place = 1
        while place < stored.count {
            guard let restSize = number(stored, at: place), let valueSize = number(stored, at: place + 4),
                stored.count - place - 8 >= restSize + valueSize
            else { return nil }
            let middle = place + 8 + restSize
            items.append(
                Item(
                    rest: Array(stored[place + 8..<middle]), value: Array(stored[middle..<middle + valueSize])
                ))
            place = middle + valueSize
        }
        return items.isEmpty ? nil : items
    }

    private static func number(_ bytes: [UInt8], at place: Int) -> Int? {
        guard bytes.count >= place + 4 else { return nil }
        return bytes[place..<place + 4].reversed().reduce(0) { $0 << 8 | Int($1) }
    }

    /// What LMDB gets; nil when nothing is left.
    var stored: [UInt8]? {
        guard let first = items.first else { return nil }
        if items.count == 1, first.rest.isEmpty, first.value.first != Self.mark { return first.value }
        var bytes = [Self.mark]
        bytes.reserveCapacity(items.reduce(1) { $0 + 8 + $1.rest.count + $1.value.count })
        for item in items {
            for size in [item.rest.count, item.value.count] {
                for shift in stride(from: 0, to: 32, by: 8) {
                    bytes.append(UInt8(truncatingIfNeeded: size >> shift))
                }
            }
            bytes += item.rest
            bytes += item.value
        }
        return bytes
    }

    subscript(rest: ArraySlice<UInt8>) -> [UInt8]? { items.first { $0.rest.elementsEqual(rest) }?.value }

    /// Stores a value, or with nil removes it; answers whether there was one.
    mutating func set(_ rest: ArraySlice<UInt8>, to value: [UInt8]?) -> Bool {
        let place = items.firstIndex { !$0.rest.lexicographicallyPrecedes(rest) } ?? items.count
        let isThere = place < items.count && items[place].rest.elementsEqual(rest)
        if isThere { items.remove(at: place) }
        if let value { items.insert(Item(rest: Array(rest), value: value), at: place) }
        return isThere
    }
}
