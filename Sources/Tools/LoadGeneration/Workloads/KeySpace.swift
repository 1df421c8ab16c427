import Raft

/// The keys of a load, as etcd's benchmark makes them: a buffer of zeroes of the key's size that begins
/// with the key's number as Go writes a signed varint (zig-zag), behind `prefix`. A number has one key: where
/// sizes differ, its size follows from the seed and the number.
package struct KeySpace {
    /// Keys in all, at least 1.
    package var size: UInt64 = 1
    /// Numbers ascend and begin again at `size`; else they are drawn.
    package var isSequential = false
    package var keySize = SizeDistribution.fixed(8)
    package var prefix: [UInt8] = []
    var chance: SeededGenerator
    private let seed: UInt64
    private var next: UInt64 = 0

    package init(seed: UInt64) {
        chance = SeededGenerator(seed: seed)
        self.seed = seed
    }

    /// Appends the next key.
    mutating func append(to bytes: inout [UInt8]) {
        append(number(), to: &bytes)
    }

    mutating func number() -> UInt64 {
        defer { next += 1 }
        return isSequential ? next % size : chance.below(size)
    }

    /// The key of a number.
    package func key(_ number: UInt64) -> [UInt8] {
        var key: [UInt8] = []
        append(number, to: &key)
        return key
    }

    /// Whether a load with this prefix makes such keys. An earlier one may have padded them to another size.
    package func mayHave(_ key: [UInt8]) -> Bool {
        let rest = key.dropFirst(prefix.count)
        guard key.starts(with: prefix), rest.first?.isMultiple(of: 2) == true,
            let end = rest.firstIndex(where: { $0 < 0x80 })
        else { return false }
        let padding = rest[(end + 1)...]
        if padding.isEmpty, case .fixed(let size) = keySize { return size <= rest.count }
        return padding.allSatisfy { $0 == 0 }
    }

    /// Appends the key of a number.
    func append(_ number: UInt64, to bytes: inout [UInt8]) {
        let start = bytes.count
        bytes += prefix
        var rest = number << 1  // zig-zag of a number that is not negative
        while rest >= 0x80 {
            bytes.append(UInt8(truncatingIfNeeded: rest) | 0x80)
            rest >>= 7
        }
        bytes.append(UInt8(truncatingIfNeeded: rest))
        let end = start + prefix.count + size(of: number)
        while bytes.count < end { bytes.append(0) }
    }

    private func size(of number: UInt64) -> Int {
        if case .fixed(let size) = keySize { return size }
        var chance = SeededGenerator(seed: seed ^ (number &* 0x9E37_79B9_7F4A_7C15))
        return keySize.draw(&chance)
    }
}
