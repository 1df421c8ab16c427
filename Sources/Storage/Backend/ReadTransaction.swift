import CLMDB
import CPlatform
import Synchronization

/// A fixed view of every bucket as of one commit; ends with its lifetime.
///
/// It may be used from any one thread at a time. While it lives, pages its view needs are not reused, so
/// the file may grow: keep it short, or use a `DatabaseImage`. What it returns is verified.
@safe package struct ReadTransaction: ~Copyable {
    let generation: Generation
    let handle: ReaderHandle
    /// The commits of this process that had ended before it began.
    let commits: UInt64
    private let began = platform_monotonic_ns()

    init(_ generation: Generation, _ claim: ReaderClaim = .ordinary) throws(BackendError) {
        commits = generation.commits.load(ordering: .acquiring)
        handle = try generation.takeReader(claim)
        self.generation = generation
    }

    deinit {
        generation.giveBack(handle)
        generation.cache.viewEnded(since: began)
    }

    /// A copy of the bytes stored under `key`, of whatever length.
    package borrowing func value(_ bucket: Bucket, _ key: [UInt8]) throws(BackendError) -> [UInt8]? {
        if key.count < FoldedKeys.prefixSize { return try copy(bucket, key) }
        let there = try copy(bucket, Array(key.prefix(FoldedKeys.prefixSize))).map { FoldedKeys($0) }
        return there?[key.dropFirst(FoldedKeys.prefixSize)]
    }

    /// The key is shorter than 511 bytes.
    private borrowing func copy(_ bucket: Bucket, _ key: [UInt8]) throws(BackendError) -> [UInt8]? {
        if key.isEmpty { return nil }
        var cursor = try Cursor(self, bucket)
        if let value = try cursor.value(of: key) { return value }
        // Only the totals of such a bucket prove that no record is missing.
        if bucket != .key, generation.format == .checked { try forEach(bucket) { _, _ in true } }
        return nil
    }

    /// How many records the bucket holds; those of `FoldedKeys` that lie together count as one.
    package borrowing func count(_ bucket: Bucket) throws(BackendError) -> Int {
        if generation.format == .checked { return Int(try ledger()[bucket].count) }
        var statistics = MDB_stat()
        let handle = generation.handle(of: bucket)
        try check("mdb_stat", unsafe mdb_stat(self.handle.transaction, handle, &statistics))
        return statistics.ms_entries
    }

    borrowing func ledger() throws(BackendError) -> Ledger {
        try unsafe generation.ledger(in: handle.transaction, after: commits)
    }

    /// Calls `body` with the page numbers, of 8 bytes each, in each record of the free list. That is
    /// sub-database 0, and a record of it is a count and that many numbers. False from `body` ends the walk.
    borrowing func forEachFreeList(_ body: (UnsafeRawBufferPointer) -> Bool) {
        var cursor: OpaquePointer? = nil
        guard unsafe mdb_cursor_open(handle.transaction, 0, &cursor) == 0 else { return }
        defer { unsafe mdb_cursor_close(cursor) }
        var (key, value) = unsafe (MDB_val(), MDB_val())
        while unsafe mdb_cursor_get(cursor, &key, &value, MDB_NEXT) == 0 {
            let listed = unsafe value.buffer.count >= 8 ? value.buffer.loadUnaligned(as: Int.self) : -1
            guard unsafe (0..<value.buffer.count / 8).contains(listed) else {
                _ = unsafe generation.damage(at: value.buffer.baseAddress)
                return
            }
            guard unsafe body(UnsafeRawBufferPointer(rebasing: value.buffer[8..<8 + 8 * listed])) else {
                return
            }
        }
    }

    /// Throws unless these are the totals of all records of the bucket.
    borrowing func verify(_ totals: Ledger.Totals, of bucket: Bucket) throws(BackendError) {
        if generation.format == .checked, try ledger()[bucket] != totals {
            throw unsafe generation.damage(at: nil)
        }
    }

    /// A cursor in bucket `key` that costs no allocation. Only one may exist at a time, and it has to end
    /// before the transaction.
    package borrowing func keptCursor() throws(BackendError) -> Cursor {
        Cursor(try Tree(keptBy: handle, of: generation), commits: commits)
    }

    /// Calls `body` with each record of the bucket, in the order of its keys, until it answers false.
    ///
    /// Some damage shows only after the last record. What `body` has made must be dropped when this throws.
    package borrowing func forEach(
        _ bucket: Bucket, _ body: (_ key: borrowing RawSpan, _ value: borrowing RawSpan) -> Bool
    ) throws(BackendError) {
        var cursor = try Cursor(self, bucket)
        var record = try unsafe cursor.first()
        var (totals, prefetch) = (Ledger.Totals(), WalkPrefetch())
        while let current = unsafe record {
            if bucket == .key { unsafe prefetch.reached(current.key, in: self) }
            unsafe totals.add(current.checksum)
            // The spans do not outlive the call, the transaction outlives both.
            let key = unsafe RawSpan(_unsafeBytes: current.key)
            let value = unsafe RawSpan(_unsafeBytes: current.value)
            if unsafe FoldedKeys.mayFold(current.key, current.value) {
                let items = unsafe FoldedKeys([UInt8](current.value)).items
                guard Self.unfold(items, under: key, body) else { return }
            } else {
                guard body(key, value) else { return }
            }
            unsafe record = try unsafe cursor.next()
        }
        try verify(totals, of: bucket)
    }
}

extension ReadTransaction {
    /// The same from the last record to the first, or from the last whose key is below `end`.
    package borrowing func forEachDescending(
        _ bucket: Bucket, below end: [UInt8]? = nil,
        _ body: (_ key: borrowing RawSpan, _ value: borrowing RawSpan) -> Bool
    ) throws(BackendError) {
        guard let end else { return try forEachDescending(bucket, upTo: nil, body) }
        // The record found first may still hold keys below the end (`FoldedKeys`), and others.
        try forEachDescending(bucket, upTo: Array(end.prefix(FoldedKeys.prefixSize))) { key, value in
            // The buffer does not leave the closure.
            let isBelow = unsafe key.withUnsafeBytes { unsafe $0.lexicographicallyPrecedes(end) }
            return isBelow ? body(key, value) : true
        }
    }

    /// From the first record whose LMDB key is not below `place`, else from the last, downwards.
    private borrowing func forEachDescending(
        _ bucket: Bucket, upTo place: [UInt8]?,
        _ body: (_ key: borrowing RawSpan, _ value: borrowing RawSpan) -> Bool
    ) throws(BackendError) {
        var cursor = try Cursor(self, bucket)
        var record = try unsafe cursor.last(upTo: place)
        while let current = unsafe record {
            // The spans do not outlive the call, the transaction outlives both.
            let key = unsafe RawSpan(_unsafeBytes: current.key)
            let value = unsafe RawSpan(_unsafeBytes: current.value)
            if unsafe FoldedKeys.mayFold(current.key, current.value) {
                let items = unsafe FoldedKeys([UInt8](current.value)).items
                guard Self.unfold(items.reversed(), under: key, body) else { return }
            } else {
                guard body(key, value) else { return }
            }
            unsafe record = try unsafe cursor.previous()
        }
    }

    /// Calls `body` with the records that lie under one key of LMDB; answers whether it wants more.
    private static func unfold(
        _ items: [FoldedKeys.Item], under prefix: borrowing RawSpan,
        _ body: (_ key: borrowing RawSpan, _ value: borrowing RawSpan) -> Bool
    ) -> Bool {
        // The buffer does not leave the closure; the array copies it.
        let prefix = unsafe prefix.withUnsafeBytes { unsafe [UInt8]($0) }
        for item in items {
            let key = prefix + item.rest
            // Bytes have no padding; the spans end with the call.
            guard unsafe body(key.span.bytes, item.value.span.bytes) else { return false }
        }
        return true
    }
}
