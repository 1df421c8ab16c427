/// Computes the CRC-32C of several parts in a row from the checksums of the parts.
///
/// A checksum is a polynomial modulo the one of Castagnoli, highest power in the lowest bit. What follows
/// with `size` bytes multiplies it by x to the power of 8 times `size`.
enum ChecksumJoining {
    private static let polynomial: UInt32 = 0x82f6_3b78
    /// Entry 256 p + d is x to the power of 8 times d times 256^p: the factor for byte p of a size.
    private static let powers: [UInt32] = {
        var (powers, step) = ([UInt32](), UInt32(1) << 23)
        for _ in 0..<4 {
            var power: UInt32 = 1 << 31
            for _ in 0..<256 { powers.append(exchange(&power, with: multiply(power, step))) }
            step = power
        }
        return powers
    }()

    static func join(_ first: UInt32, _ second: UInt32, size: UInt32) -> UInt32 {
        var shifted = first
        for place in 0..<4 where size >> (8 * place) != 0 {
            shifted = multiply(shifted, powers[256 * place + Int(size >> (8 * place) & 0xff)])
        }
        return shifted ^ second
    }

    /// It has no branch, because none could be predicted.
    private static func multiply(_ a: UInt32, _ b: UInt32) -> UInt32 {
        var (product, shifted) = (0 as UInt32, b)
        for bit in (0..<UInt32(32)).reversed() {
            product ^= shifted * (a >> bit & 1)
            shifted = shifted >> 1 ^ polynomial * (shifted & 1)
        }
        return product
    }
}
