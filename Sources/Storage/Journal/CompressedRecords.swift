import CLZ4

/// Records of entries that the log stores as one record, which etcd does not know. Its data is:
///
///     4     the size of the records, little-endian
///     n     the records as a plain log has them, as one block of LZ4
///     4     the bytes that give this record the same checksum as the last of those has
///
/// So it is verified, and told from a torn one, like any other record, before anything is expanded. And the
/// records can take its place without a change to anything behind it (`DurableLog.expand`).
struct CompressedRecords {
    /// It differs in several bits from each kind of etcd, because no checksum covers the kind.
    static let kind: UInt64 = 112
    /// A save is compressed in groups of about this size, which stay in the cache of the processor.
    static let groupSize = 256 << 10
    /// A larger group stays plain. It has an entry far above the usual --max-request-bytes.
    private static let sizeMax = 16 << 20
    /// LZ4 cannot shrink more than this.
    private static let ratioMax = 255

    let bytes: [UInt8]
    private let offset: UInt64
    /// For each entry that was not read yet, the place of its data in `bytes`.
    private var unread: ArraySlice<Range<Int>> = []

    /// Expands the data of a verified record, with which the checksum of the log goes from `checksums.before`
    /// to `checksums.after`. Nil unless it holds sound entries that do the same.
    init?(_ data: borrowing RawSpan, at offset: UInt64, checksums: (before: UInt32, after: UInt32)) {
        self.offset = offset
        guard data.byteCount > 8 else { return nil }
        let (size, storedSize) = (Int(data.littleEndianHalf(at: 0)), data.byteCount - 8)
        guard storedSize < size, size <= min(Self.sizeMax, storedSize * Self.ratioMax) else { return nil }
        // The library stays within the two sizes.
        bytes = unsafe data.extracting(droppingFirst: 4).withUnsafeBytes { stored in
            unsafe [UInt8](unsafeUninitializedCapacity: size) { buffer, used in
                let count = unsafe LZ4_decompress_safe(
                    stored.baseAddress, buffer.baseAddress, Int32(storedSize), Int32(size))
                used = count == size ? size : 0
            }
        }
        guard let entries = unsafe Self.entries(in: bytes.span.bytes, checksums), !entries.isEmpty else {
            return nil
        }
        unread = entries[...]
    }

    mutating func next() -> Record? {
        unread.popFirst().map { Record(kind: .entry, offset: offset, data: $0, isCompressed: true) }
    }

    private static func entries(
        in bytes: borrowing RawSpan, _ checksums: (before: UInt32, after: UInt32)
    ) -> [Range<Int>]? {
        var (entries, start, checksum) = ([Range<Int>](), 0, checksums.before)
        while start + 8 <= bytes.byteCount {
            let size = bytes.littleEndianWord(at: start) & (1 << 56 - 1)
            let end = start + 8 + Int(size)
            guard end <= bytes.byteCount,
                case .head(let head) = RecordHead.read(bytes.extracting(start + 8..<end), recordSize: size)
            else { return nil }
            let data = start + 8 + head.size..<end
            checksum = crc32c(checksum, bytes.extracting(data))
            guard head.kind == RecordKind.entry.rawValue, head.checksum == checksum else { return nil }
            entries.append(data)
            start = (end + 7) & ~7
        }
        return start == bytes.byteCount && checksum == checksums.after ? entries : nil
    }

    /// Returns the data of the record that stands for these, or nil if that would not save an eighth.
    static func data(
        of records: UnsafeRawBufferPointer, checksums: (before: UInt32, after: UInt32)
    ) -> [UInt8]? {
        guard records.count <= sizeMax else { return nil }
        let room = records.count * 7 / 8
        // The library stays within the room, which leaves four bytes on either side.
        let data = unsafe [UInt8](unsafeUninitializedCapacity: room + 8) { buffer, used in
            guard let start = UnsafeMutableRawPointer(buffer.baseAddress) else { return }
            let count = unsafe Int(
                LZ4_compress_default(records.baseAddress, start + 4, Int32(records.count), Int32(room)))
            guard count > 0 else { return }
            unsafe start.storeBytes(of: UInt32(records.count).littleEndian, as: UInt32.self)
            let reached = unsafe crc32c(checksums.before, RawSpan(_unsafeStart: start, byteCount: 4 + count))
            let last = bridge(from: reached, to: checksums.after).littleEndian
            unsafe start.storeBytes(of: last, toByteOffset: 4 + count, as: UInt32.self)
            used = count + 8
        }
        return data.isEmpty ? nil : data
    }

    /// The four little-endian bytes that take a CRC-32C from one value to another. They are added to its
    /// register, which is then shifted 32 times, so undoing the shifts shows them.
    private static func bridge(from: UInt32, to: UInt32) -> UInt32 {
        let polynomial: UInt32 = 0x82f6_3b78
        var register = ~to
        for _ in 0..<32 { register = register >> 31 == 1 ? (register ^ polynomial) << 1 | 1 : register << 1 }
        return register ^ ~from
    }
}
