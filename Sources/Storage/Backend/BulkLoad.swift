import CLMDB
import CPlatform
import Glibc
import Invariants
import Pacing

/// Fills a fresh database file record by record (restore from a snapshot), then puts it in place.
///
/// Written without syncs in small transactions, because LMDB keeps the pages of a transaction in memory,
/// and synced once at the end: until `finish` or `Environment.replace` the file has a
/// temporary name and counts for nothing; left over by a crash, the next open removes it.
package struct BulkLoad: ~Copyable {
    private let path: String
    private let temporary: String
    private var environment: Environment?
    private var transaction: WriteTransaction?
    /// Records of bucket `key` that wait for more, with which they share blocks, and their bytes.
    private var edits = RecordEdits()
    private var editBytes = 0
    private var pendingBytes = 0
    private var isHandedOver = false

    private static let transactionBytesMax = MemoryBudget.own[.filePart]
    private static let editBytesMax = transactionBytesMax / 2

    /// Begins a file beside `path`, which is left alone until the end and may be open meanwhile.
    package init(replacing path: String, compression: ValueCompression? = nil) throws(BackendError) {
        let temporary = temporaryPath(for: path)
        var options = Environment.Options()
        options.isSynced = false
        options.compression = compression
        self.init(try Environment(path: temporary, options: options), at: temporary, replacing: path)
    }

    private init(_ environment: Environment, at temporary: String, replacing path: String) {
        self.environment = environment
        self.temporary = temporary
        self.path = path
    }

    deinit {
        if !isHandedOver { Successor.removeFiles(of: temporary) }
    }

    /// Adds a record; quickest in the order of buckets and keys, in which snapshots come.
    package mutating func add(_ bucket: Bucket, key: [UInt8], value: [UInt8]) throws(BackendError) {
        guard bucket == .key else {
            try begin()
            try transaction?.put(bucket, key, value)
            return try wrote(key.count + value.count)
        }
        edits.put(key, value)
        try edited(key.count + value.count)
    }

    /// The same for bytes that lie elsewhere. A record of bucket `key` needs no allocation of its own.
    package mutating func add(
        _ bucket: Bucket, key: borrowing RawSpan, value: borrowing RawSpan
    ) throws(BackendError) {
        // The bytes are copied before the spans end.
        let (key, value) = unsafe (key.withUnsafeBytes { unsafe $0 }, value.withUnsafeBytes { unsafe $0 })
        guard bucket == .key else { return try unsafe add(bucket, key: Array(key), value: Array(value)) }
        unsafe edits.put(key, copying: value)
        try edited(key.count + value.count)
    }

    /// Adds all records of a view.
    mutating func add(contentsOf source: borrowing ReadTransaction) throws(BackendError) {
        let map = source.generation.map
        for bucket in Bucket.allCases {
            var failure: BackendError? = nil
            try source.forEach(bucket) { key, value in
                // The view keeps the values that lie in its map there until they are applied below.
                let (key, value) = unsafe (
                    key.withUnsafeBytes { unsafe $0 }, value.withUnsafeBytes { unsafe $0 }
                )
                do throws(BackendError) {
                    if bucket == .key {
                        let isInMap = map.contains(UInt(bitPattern: value.baseAddress))
                        unsafe isInMap ? edits.put(key, borrowing: value) : edits.put(key, copying: value)
                        try edited(key.count + value.count)
                    } else {
                        try unsafe add(bucket, key: Array(key), value: Array(value))
                    }
                } catch {
                    failure = error
                }
                return failure == nil
            }
            if let failure { throw failure }
        }
        try applyEdits()
    }

    private mutating func begin() throws(BackendError) {
        if transaction == nil { transaction = try environment?.write() }
    }

    private mutating func edited(_ size: Int) throws(BackendError) {
        editBytes += size
        if editBytes >= BulkLoad.editBytesMax { try applyEdits() }
    }

    private mutating func applyEdits() throws(BackendError) {
        guard editBytes > 0 else { return }
        let size = editBytes
        try begin()
        try transaction?.apply(edits)
        (edits, editBytes) = (RecordEdits(), 0)
        try wrote(size)
    }

    private mutating func wrote(_ size: Int) throws(BackendError) {
        pendingBytes += size
        if pendingBytes >= BulkLoad.transactionBytesMax { try commit() }
    }

    private mutating func commit() throws(BackendError) {
        pendingBytes = 0
        if let transaction = transaction.take() { try transaction.commit() }
        // The disk works meanwhile, so that neither the final sync nor one of the log waits for all of it.
        var descriptor: mdb_filehandle_t = -1
        if let environment, unsafe mdb_env_get_fd(environment.generation.environment, &descriptor) == 0 {
            _ = platform_start_writeback(descriptor, 0, 0)
        }
    }

    /// Makes the file durable and closes it.
    private mutating func complete() throws(BackendError) {
        try applyEdits()
        try commit()
        try environment?.sync()
        environment = nil
    }

    /// Makes the new file durable and renames it over the path, which nobody has open; it can be opened
    /// afterwards.
    package consuming func finish() throws(BackendError) {
        try complete()
        try replaceFile(temporary, path)
        unsafe unlink(path + "-lock")
        try syncDirectory(of: path)
    }

    /// Makes the new file durable and opens it, to take the place of the one `environment` has open.
    package consuming func finish(beside environment: Environment) throws(BackendError) -> Successor {
        invariant(environment.path == path, "A bulk load was finished for another file than its own.")
        try complete()
        unsafe unlink(temporary + ".lock")
        isHandedOver = true
        return try Successor(of: environment, at: temporary)
    }
}
