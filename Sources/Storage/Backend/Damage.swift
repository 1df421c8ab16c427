import CLMDB
import Invariants
import Synchronization

/// Makes the errors for damage of one database, remembers it, and tells its owner of each, whichever thread
/// finds it.
final class DamageWatch: Sendable {
    /// The damage that the present file is known to have.
    struct Known {
        /// By their keys. One goes when a compaction has deleted it (`Environment.recheckDamage`).
        var records: [[UInt8]: DamagedRecord] = [:]
        /// The offset of the first damage that is not confined to one of these.
        var other: Int?
    }

    /// With more damaged records, the file counts as damaged as a whole.
    private static let recordsMax = 4096

    let path: String
    let handler = StoredCallback<@Sendable (BackendError) -> Void>()
    let known = Mutex(Known())
    /// Whether `known` has ever had a record. Until then nobody has to take its lock to ask for one.
    let hadRecords = Atomic(false)
    /// See `Environment.Options.toleratesDamagedRecords`.
    let isTolerant: Bool

    init(path: String, isTolerant: Bool) { (self.path, self.isTolerant) = (path, isTolerant) }

    func report(offset: Int) -> BackendError {
        known.withLock { $0.other = $0.other ?? offset }
        return tell(offset: offset)
    }

    func report(_ record: DamagedRecord) -> BackendError {
        hadRecords.store(true, ordering: .relaxed)
        known.withLock { known in
            guard known.records.count >= Self.recordsMax else { return known.records[record.key] = record }
            if known.records[record.key] == nil { known.other = known.other ?? record.offset }
        }
        return tell(offset: record.offset)
    }

    private func tell(offset: Int) -> BackendError {
        let error = BackendError.corrupted(path: path, offset: offset)
        handler.body?(error)
        return error
    }
}

extension Generation {
    /// Reports damage at an address of the map. Where that is not known the offset is 0.
    @inline(never) func damage(at address: UnsafeRawPointer?) -> BackendError {
        watch.report(offset: offset(of: UInt(bitPattern: address)) ?? 0)
    }

    /// Reports a record of a block that cannot be read. Returns its likely value, with the error, if the
    /// caller `accepts` that and a single bit is all that is in doubt.
    @inline(never) func damagedValue(_ index: Int, of block: Block, accepts: Bool) throws(BackendError)
        -> (likely: [UInt8], error: BackendError)
    {
        guard unsafe block.hasSoundHead else { throw unsafe damage(at: block.bytes.baseAddress) }
        let (key, start) = unsafe (Array(block.key(index)), UInt(bitPattern: block[index].value.baseAddress))
        let known = watch.known.withLock { $0.records[key] }
        let record = unsafe known ?? block.damagedRecord(index, at: offset(of: start) ?? 0)
        // It may have been a change of any key.
        guard record.isOneBit else { throw watch.report(offset: record.offset) }
        let error = watch.report(record)
        guard accepts, watch.isTolerant else { throw error }
        return (record.likelyValue, error)
    }

    func offset(of address: UInt) -> Int? { map.contains(address) ? Int(address - map.lowerBound) : nil }

    /// Throws the error for a result of LMDB. Those that a sound file never gives are damage.
    /// `MDB_BAD_TXN` and `MDB_KEYEXIST` alone prove none: a wrong call gives them too.
    @inline(__always) func check(_ call: String, _ code: Int32) throws(BackendError) {
        if code != MDB_SUCCESS { try fail(call, code) }
    }

    private func fail(_ call: String, _ code: Int32) throws(BackendError) {
        // LMDB drops an error on the way to the root of a bucket, and only marks its transaction as bad.
        func newTransactionFailsToo() -> Bool {
            var transaction: OpaquePointer? = nil
            guard unsafe mdb_txn_begin(environment, nil, UInt32(MDB_RDONLY), &transaction) == 0 else {
                return false
            }
            defer { unsafe mdb_txn_abort(transaction) }
            var statistics = MDB_stat()
            for bucket in Bucket.allCases { unsafe mdb_stat(transaction, handle(of: bucket), &statistics) }
            return unsafe mdb_stat(transaction, Self.names, &statistics) == MDB_BAD_TXN
        }
        switch code {
        case MDB_CORRUPTED, MDB_PAGE_NOTFOUND, MDB_CURSOR_FULL, MDB_PAGE_FULL, MDB_INCOMPATIBLE, MDB_NOTFOUND:
            throw unsafe damage(at: nil)
        // Only another process can have made the file larger than the map, and none writes beside a member.
        case MDB_MAP_RESIZED where isReserving: throw unsafe damage(at: nil)
        case MDB_BAD_TXN where newTransactionFailsToo(): throw unsafe damage(at: nil)
        default: try Backend.check(call, code)
        }
    }

    /// LMDB asserts what it expects of a page, and aborts when this returns.
    func reportAssertions() {
        // The watch lives as long as this object, and so as long as the environment.
        unsafe mdb_env_set_userctx(environment, Unmanaged.passUnretained(watch).toOpaque())
        unsafe mdb_env_set_assert(environment) { environment, _ in
            guard let context = unsafe mdb_env_get_userctx(environment) else { return }
            _ = unsafe Unmanaged<DamageWatch>.fromOpaque(context).takeUnretainedValue().report(offset: 0)
        }
    }
}

extension Environment {
    /// From now on `handler` is called with any damage, on the thread that finds it, which may hold any lock.
    /// If it returns, the error is thrown, or the process ends where LMDB cannot go on.
    ///
    /// That includes SIGBUS and SIGSEGV for an address in the map: the file was cut, the disk cannot read a
    /// page, or LMDB has followed a damaged one. So this is for one database of a process.
    package func onDamage(_ handler: @escaping @Sendable (BackendError) -> Void) {
        watch.handler.set(handler)
        MapFaults.report(in: generation)
    }

    /// The first damage that was met in the present file and is still there; nil if none is known.
    package var damage: BackendError? {
        watch.known.withLock { $0.other ?? $0.records.values.map(\.offset).min() }
            .map { .corrupted(path: path, offset: $0) }
    }

    /// Whether all known damage lies in the `damagedRecords`.
    package var isDamageConfined: Bool { watch.known.withLock { $0.other == nil } }

    /// False is cheap, and certain.
    package var mayHaveDamagedRecords: Bool { watch.hadRecords.load(ordering: .relaxed) }

    /// Those with one flipped bit, in the order of their keys.
    package var damagedRecords: [DamagedRecord] {
        watch.known.withLock { Array($0.records.values) }.sorted { $0.key.lexicographicallyPrecedes($1.key) }
    }

    /// Forgets the damaged records that have been deleted.
    package func recheckDamage() throws(BackendError) {
        let records = damagedRecords
        if records.isEmpty { return }
        let transaction = try read(.vital)
        var cursor = try Cursor(transaction, .key)
        for record in records {
            do throws(BackendError) { _ = try cursor.value(of: record.key) } catch { continue }
            watch.known.withLock { $0.records[record.key] = nil }
        }
    }

    /// Reports that records which are sound contradict what the caller knows of them.
    package func reportDamage() { _ = watch.report(offset: 0) }
}
