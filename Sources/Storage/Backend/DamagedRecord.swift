import CLZ4

/// A record of bucket `key` whose value fails its checksum, in a block whose head is sound.
package struct DamagedRecord: Sendable {
    package let key: [UInt8]
    /// The best guess at the value. It may serve to tell which key is concerned, and no client may get it.
    package let likelyValue: [UInt8]
    /// Whether one flipped bit explains the checksum. If not, nothing in `likelyValue` may be believed.
    package let isOneBit: Bool
    package let offset: Int
}

extension Block {
    func damagedRecord(_ index: Int, at offset: Int) -> DamagedRecord {
        let (record, likely) = unsafe (self[index], likelyValue(index))
        let checksum = unsafe likely.withUnsafeBytes { unsafe StoredRecord.checksum(.key, record.key, $0) }
        return unsafe DamagedRecord(
            key: Array(record.key), likelyValue: likely, isOneBit: checksum == record.checksum, offset: offset
        )
    }

    /// The plain value of a damaged record, with a single flipped bit turned back.
    ///
    /// In a value of n bits, other damage looks like that in n of 2^32 cases. So this is never served.
    func likelyValue(_ index: Int) -> [UInt8] {
        let record = unsafe self[index]
        guard unsafe hasCompressedValue(index) else {
            let difference = unsafe record.checksum ^ StoredRecord.checksum(.key, record.key, record.value)
            return unsafe Self.flippingBack(record.value, difference)
        }
        let difference = unsafe sealDifference(index)
        let stored = unsafe Self.flippingBack(record.value, difference)
        let dictionary = unsafe dictionary(of: index).flatMap { unsafe $0 < index ? likelyValue($0) : nil }
        var plain = unsafe [UInt8](
            repeating: 0, count: min(plainSize(ofValue: index), ValueCompression.sizeMax))
        let sizes = (stored: Int32(stored.count), plain: Int32(plain.count))
        // LZ4 checks all bounds, and leaves what it has expanded before an error.
        unsafe LZ4_decompress_safe_usingDict(
            stored, &plain, sizes.stored, sizes.plain, dictionary ?? [], Int32(dictionary?.count ?? 0))
        return plain
    }

    /// `difference` is between the CRC-32C of something that ends with `bytes`, and the one that it should
    /// have. One flipped bit gives a difference that depends only on its distance from the end.
    private static func flippingBack(_ bytes: UnsafeRawBufferPointer, _ difference: UInt32) -> [UInt8] {
        let polynomial: UInt32 = 0x82f6_3b78
        var (bytes, effect) = (unsafe Array(bytes), UInt32(1))
        for bit in (0..<8 * bytes.count).reversed() where difference != 0 {
            effect = effect >> 1 ^ (effect & 1 == 1 ? polynomial : 0)
            guard effect == difference else { continue }
            bytes[bit / 8] ^= 1 << (bit % 8)
            break
        }
        return bytes
    }
}
