/// Neighbouring records of bucket `key`, which are one value of LMDB. Numbers are little-endian, and offsets
/// count from the first byte of the block.
///
///     0    u32   head checksum: CRC-32C of the block's bound, and of all from byte 4 to the first value
///     4    u16   n, the number of records
///     6    u16   where the floor ends
///     8    10 n  for each record: u32 its checksum, u32 where its value ends, u16 where its key ends
///     then       the floor, the n keys in order, and the n values
///
/// A block has every record whose key is above its floor and not above its bound, which is its key in LMDB.
/// The floor is the bound of the block before, or empty, and the `Ledger` has the last bound. So the blocks
/// prove which keys do not exist. A block without records keeps that chain whole.
///
/// A compressed block has the top bit of n set, and 8 n more bytes of head behind the keys: for each record
/// u32 the plain size of its value, and u32 the CRC-32C of the stored value, which continues from that size.
/// `ValueCompression` says what a value is that has another size than its plain one.
@unsafe struct Block {
    @safe static let headerSize = 8
    @safe static let slotSize = 10
    /// What a record adds to the head if the block is compressed.
    @safe static let sealSize = 8
    @safe private static let compressedFlag = 0x8000
    /// The longest key of LMDB.
    @safe static let keySizeMax = 511

    let bytes: UnsafeRawBufferPointer
    let bound: UnsafeRawBufferPointer
    let count: Int
    /// Where the first value begins.
    private let headSize: Int

    /// Nil unless the head lies within the bytes, and the last value ends with them.
    init?(_ bytes: UnsafeRawBufferPointer, bound: UnsafeRawBufferPointer) {
        guard let (count, headSize, size) = unsafe Self.shape(of: bytes), size == bytes.count,
            bound.count <= Self.keySizeMax
        else { return nil }
        unsafe (self.bytes, self.bound, self.count, self.headSize) = (bytes, bound, count, headSize)
    }

    /// What the block that begins with these bytes says of itself; nil if that cannot be.
    static func shape(of bytes: UnsafeRawBufferPointer) -> (count: Int, headSize: Int, size: Int)? {
        guard bytes.count >= headerSize else { return nil }
        let field = unsafe Int(bytes.number(at: 4, UInt16.self))
        let count = field & ~compressedFlag
        let slotsEnd = headerSize + count * slotSize
        guard slotsEnd <= bytes.count else { return nil }
        let keysEnd = unsafe Int(bytes.number(at: slotsEnd - 2, UInt16.self))
        let headSize = field == count ? keysEnd : keysEnd + count * sealSize
        let size = count == 0 ? headSize : unsafe Int(bytes.number(at: slotsEnd - 6, UInt32.self))
        return slotsEnd <= keysEnd && headSize <= size ? (count, headSize, size) : nil
    }

    /// Whether floor, bound, keys and the number of records are as they were written.
    var hasSoundHead: Bool {
        unsafe bytes.number(at: 0, UInt32.self) == Self.checksum(ofHead: bytes[4..<headSize], bound: bound)
    }

    private static func checksum(
        ofHead head: Slice<UnsafeRawBufferPointer>, bound: UnsafeRawBufferPointer
    ) -> UInt32 {
        unsafe UnsafeRawBufferPointer(rebasing: head).checksum(after: bound.checksum(after: 0))
    }

    var floor: UnsafeRawBufferPointer {
        unsafe part(from: Self.headerSize + count * Self.slotSize, to: keyEnd(-1))
    }

    /// Whether the key is above the floor and not above the bound.
    func covers(_ key: UnsafeRawBufferPointer) -> Bool {
        unsafe key.order(to: bound) <= 0 && key.order(to: floor) > 0
    }

    /// The index of the first record whose key is not below `key`; `count` if there is none.
    func lowerBound(of key: UnsafeRawBufferPointer) -> Int {
        var (low, high) = unsafe (0, count)
        while low < high {
            let middle = (low + high) / 2
            if unsafe self.key(middle).order(to: key) < 0 { low = middle + 1 } else { high = middle }
        }
        return low
    }

    @inline(__always) func key(_ index: Int) -> UnsafeRawBufferPointer {
        unsafe part(from: keyEnd(index - 1), to: keyEnd(index))
    }

    /// A record as it is stored: it is not verified yet, and its value may be compressed.
    @inline(__always) subscript(index: Int) -> StoredRecord {
        let slot = Self.headerSize + index * Self.slotSize
        let start = unsafe index == 0 ? headSize : Int(bytes.number(at: slot - 6, UInt32.self))
        let value = unsafe part(from: start, to: Int(bytes.number(at: slot + 4, UInt32.self)))
        return unsafe StoredRecord(
            key: key(index), value: value, checksum: bytes.number(at: slot, UInt32.self))
    }

    /// Of record -1: where the floor ends.
    @inline(__always) private func keyEnd(_ index: Int) -> Int {
        unsafe Int(bytes.number(at: Self.headerSize + index * Self.slotSize + 8, UInt16.self))
    }

    /// Damaged offsets give no bytes, which then fail their checksum.
    @inline(__always) private func part(from start: Int, to end: Int) -> UnsafeRawBufferPointer {
        let isInside = unsafe start <= end && end <= bytes.count
        return unsafe UnsafeRawBufferPointer(rebasing: bytes[isInside ? start..<end : 0..<0])
    }
}

extension Block {
    @inline(__always) var isCompressed: Bool {
        unsafe Int(bytes.number(at: 4, UInt16.self)) & Self.compressedFlag != 0
    }

    func plainSize(ofValue index: Int) -> Int {
        unsafe isCompressed ? Int(bytes.number(at: seal(index), UInt32.self)) : self[index].value.count
    }

    @inline(__always) func hasCompressedValue(_ index: Int) -> Bool {
        unsafe isCompressed && plainSize(ofValue: index) != self[index].value.count
    }

    /// Zero if the stored bytes and the plain size of a compressed value are as they were written.
    func sealDifference(_ index: Int) -> UInt32 {
        unsafe bytes.number(at: seal(index) + 4, UInt32.self)
            ^ self[index].value.checksum(after: UInt32(plainSize(ofValue: index)))
    }

    /// The record whose value is the dictionary of a compressed one, or that one itself if it is the first.
    func dictionary(of index: Int) -> Int? {
        (0...index).first {
            unsafe hasCompressedValue($0) && plainSize(ofValue: $0) <= ValueCompression.dictionarySizeMax
        }
    }

    private func seal(_ index: Int) -> Int { unsafe headSize - (count - index) * Self.sealSize }

    /// The size that the block would have without compression.
    var plainSize: Int { unsafe (0..<count).reduce(keyEnd(count - 1)) { unsafe $0 + plainSize(ofValue: $1) } }

    /// The bytes of the file that compression saves here. They are above 0 for every compressed block.
    var savedSize: Int { unsafe isCompressed ? Self.room(for: plainSize) - Self.room(for: bytes.count) : 0 }

    /// About the bytes of the file that a block of `size` bytes takes: a part of a leaf, or whole pages. The
    /// `Ledger` stores a sum of these, so the numbers belong to the format.
    @safe static func room(for size: Int) -> Int { size <= 2000 ? size : (16 + size + 4095) / 4096 * 4096 }

    /// The bytes that a record adds to a block.
    static func share(of record: StoredRecord) -> Int {
        unsafe slotSize + record.key.count + record.value.count
    }

    /// Fills `target`, which has the size of header, floor and the shares of the records. With
    /// `plainSizes` the block is a compressed one, and needs room for the seals too.
    static func write(
        _ records: ArraySlice<StoredRecord>, floor: UnsafeRawBufferPointer, bound: UnsafeRawBufferPointer,
        plainSizes: [Int]? = nil, to target: UnsafeMutableRawBufferPointer
    ) {
        var end = unsafe headerSize + records.count * slotSize
        func append(_ bytes: UnsafeRawBufferPointer) {
            unsafe UnsafeMutableRawBufferPointer(rebasing: target[end...]).copyMemory(from: bytes)
            end += bytes.count
        }
        unsafe append(floor)
        unsafe target.store(UInt16(records.count | (plainSizes == nil ? 0 : compressedFlag)), at: 4)
        unsafe target.store(UInt16(end), at: 6)
        for index in unsafe 0..<records.count {
            let (record, slot) = unsafe (records[records.startIndex + index], headerSize + index * slotSize)
            unsafe append(record.key)
            unsafe target.store(record.checksum, at: slot)
            unsafe target.store(UInt16(end), at: slot + 8)
        }
        for (index, size) in (plainSizes ?? []).enumerated() {
            let value = unsafe records[records.startIndex + index].value
            unsafe target.store(UInt32(size), at: end)
            unsafe target.store(value.checksum(after: UInt32(size)), at: end + 4)
            end += sealSize
        }
        let headSize = end
        for index in unsafe 0..<records.count {
            unsafe append(records[records.startIndex + index].value)
            unsafe target.store(UInt32(end), at: headerSize + index * slotSize + 4)
        }
        unsafe target.store(
            checksum(ofHead: UnsafeRawBufferPointer(target)[4..<headSize], bound: bound), at: 0)
    }
}
