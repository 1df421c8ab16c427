/// Computes the CRC-32C of several parts in a row from the checksums of the parts.
///
/// A checksum is a polynomial modulo the one of Castagnoli, highest power in the lowest bit. What follows
/// with `size` bytes multiplies it by x to the power of 8 times `size`.
enum ChecksumJoining {
    private static let polynomial: UInt32 = 0x82f6_3b78
    /// x to the power of 8 times 2^n.
    private static let powers: [UInt32] = {
        var power: UInt32 = 1 << 23
        return (0..<32).map { _ in
            defer { power = multiply(power, power) }
            return power
        }
    }()

    static func join(_ first: UInt32, _ second: UInt32, size: UInt32) -> UInt32 {
        var shifted = first
        for bit in 0..<32 where size & (1 << bit) != 0 { shifted = multiply(shifted, powers[bit]) }
        return shifted ^ second
    }

    private static func multiply(_ a: UInt32, _ b: UInt32) -> UInt32 {
        var (product, shifted) = (0 as UInt32, b)
        for bit in stride(from: 31, through: 0, by: -1) {
            if a & (1 << bit) != 0 { product ^= shifted }
            shifted = shifted & 1 != 0 ? shifted >> 1 ^ polynomial : shifted >> 1
        }
        return product
    }
}
