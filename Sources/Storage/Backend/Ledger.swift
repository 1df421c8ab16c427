import CLMDB

/// What all buckets add up to. It shows that a record is missing, or is an earlier one under the same key.
///
/// Each commit writes it as record `ledger` beside the names of the buckets, on a page that LMDB writes in
/// any case. A file without it has format 1. Numbers are little-endian.
///
///     0    u32   CRC-32C of the rest
///     4    u64   the number of commits to this file
///     12   160   for each `Bucket`: u64 its records, u64 the sum of their checksums
///     172        the bound of the last `Block`
///
/// While any block is compressed, a u64 with `savedSize` follows the bound, and the checksum continues from 1
/// instead of 0. So a release without compression cannot take such a file for sound.
struct Ledger {
    struct Totals: Equatable {
        var count: UInt64 = 0
        var sum: UInt64 = 0

        // Both wrap, which is harmless: they are only compared.
        mutating func add(_ checksum: UInt32) { (count, sum) = (count &+ 1, sum &+ UInt64(checksum)) }
        mutating func remove(_ checksum: UInt32) { (count, sum) = (count &- 1, sum &- UInt64(checksum)) }
    }

    static let name = Array("ledger".utf8)
    private static let totalsStart = 12
    private static let boundStart = totalsStart + 16 * Bucket.allCases.count

    var commits: UInt64 = 0
    private var totals = [Totals](repeating: Totals(), count: Bucket.allCases.count)
    var bound: [UInt8] = []
    /// The sum of `Block.savedSize`.
    var savedSize = 0

    init() {}

    /// Nil unless the bytes are sound.
    init?(_ bytes: UnsafeRawBufferPointer) {
        guard let savedSize = unsafe Self.savedSize(in: bytes) else { return nil }
        let boundEnd = bytes.count - (savedSize > 0 ? 8 : 0)
        guard (Self.boundStart...Self.boundStart + Block.keySizeMax).contains(boundEnd) else { return nil }
        self.savedSize = savedSize
        commits = unsafe bytes.number(at: 4, UInt64.self)
        for index in totals.indices {
            totals[index].count = unsafe bytes.number(at: Self.totalsStart + 16 * index, UInt64.self)
            totals[index].sum = unsafe bytes.number(at: Self.totalsStart + 16 * index + 8, UInt64.self)
        }
        bound = unsafe Array(bytes[Self.boundStart..<boundEnd])
    }

    /// Nil unless the checksum is right.
    static func savedSize(in bytes: UnsafeRawBufferPointer) -> Int? {
        guard bytes.count >= boundStart else { return nil }
        let stored = unsafe bytes.number(at: 0, UInt32.self)
        if unsafe stored == checksum(of: bytes, isCompressed: false) { return 0 }
        let size = unsafe bytes.number(at: bytes.count - 8, Int.self)
        let isSound = unsafe stored == checksum(of: bytes, isCompressed: true)
        return isSound && (1..<1 << 56).contains(size) ? size : nil
    }

    subscript(bucket: Bucket) -> Totals {
        get { totals[Int(bucket.rawValue)] }
        set { totals[Int(bucket.rawValue)] = newValue }
    }

    private static func checksum(of bytes: UnsafeRawBufferPointer, isCompressed: Bool) -> UInt32 {
        unsafe UnsafeRawBufferPointer(rebasing: bytes[4...]).checksum(after: isCompressed ? 1 : 0)
    }

    /// Returns LMDB's result.
    func store(in transaction: OpaquePointer?) -> Int32 {
        var bytes = [UInt8](repeating: 0, count: Self.boundStart) + bound
        let isCompressed = savedSize > 0
        if isCompressed { bytes += repeatElement(0, count: 8) }
        return unsafe bytes.withUnsafeMutableBytes { bytes in
            if isCompressed { unsafe bytes.store(savedSize, at: bytes.count - 8) }
            unsafe bytes.store(commits, at: 4)
            for (index, each) in totals.enumerated() {
                unsafe bytes.store(each.count, at: Self.totalsStart + 16 * index)
                unsafe bytes.store(each.sum, at: Self.totalsStart + 16 * index + 8)
            }
            unsafe bytes.store(Self.checksum(of: .init(bytes), isCompressed: isCompressed), at: 0)
            return unsafe Self.name.withUnsafeBytes { name in
                var (key, value) = unsafe (MDB_val(name), MDB_val(UnsafeRawBufferPointer(bytes)))
                return unsafe mdb_put(transaction, Generation.names, &key, &value, 0)
            }
        }
    }

    /// The bytes of the ledger; nil if there is none, or LMDB cannot get to it.
    static func stored(in transaction: OpaquePointer?) -> UnsafeRawBufferPointer? {
        var value = unsafe MDB_val()
        let code = unsafe name.withUnsafeBytes { name in
            var key = unsafe MDB_val(name)
            return unsafe mdb_get(transaction, Generation.names, &key, &value)
        }
        guard code == 0 else { return nil }
        return unsafe value.buffer
    }
}

extension Generation {
    /// The ledger of a transaction that began after this many commits. One of an earlier commit is damage:
    /// the disk has lost a write, or LMDB's meta page leads to pages that are free.
    func ledger(in transaction: OpaquePointer?, after commits: UInt64) throws(BackendError) -> Ledger {
        guard let bytes = unsafe Ledger.stored(in: transaction) else { throw unsafe damage(at: nil) }
        guard let ledger = unsafe Ledger(bytes), ledger.commits >= commits else {
            throw unsafe damage(at: bytes.baseAddress)
        }
        return ledger
    }
}
