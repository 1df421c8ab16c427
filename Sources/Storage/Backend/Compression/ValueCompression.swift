/// How the values of bucket `key` are compressed when they are written. Reading needs no setting.
///
/// Each compressed value is one block of LZ4. The first one of a `Block` that has at most `dictionarySizeMax`
/// plain bytes is the dictionary of all later ones there. So neighbours share what they have in common, and a
/// read expands at most two values.
package struct ValueCompression: Sendable {
    /// Smaller values stay plain, because expanding them would cost more than all the rest of a read.
    let sizeMin: Int

    /// Larger values stay plain. They are sent in many parts, and would be expanded again for each.
    static let sizeMax = 256 << 10
    static let dictionarySizeMax = 32 << 10
    /// The memory that one cursor needs at most to read compressed values.
    package static let bufferSizeMax = dictionarySizeMax + sizeMax

    package init(sizeMin: Int = 1024) { self.sizeMin = sizeMin }

    func covers(valueOf size: Int) -> Bool { sizeMin <= size && size <= Self.sizeMax }

    func covers(anyOf records: [StoredRecord]) -> Bool {
        unsafe records.contains { unsafe covers(valueOf: $0.value.count) }
    }
}
