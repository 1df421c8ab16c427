import CLMDB
import Glibc

/// How the records lie in a database file.
package enum DatabaseFormat: Int, Sendable {
    /// Each record is one of LMDB. Such a file is read, but its bucket `key` is not changed.
    case plain = 1
    /// Each record has a checksum, those of bucket `key` lie in blocks (`Block`), and there is a `Ledger`.
    case checked = 2
}

/// What is found out about a file when LMDB has opened it.
struct Layout {
    private(set) var format = DatabaseFormat.checked
    /// LMDB's handles, in the order of `Bucket`.
    private(set) var buckets: [MDB_dbi] = []
    /// The addresses at which the file is mapped.
    private(set) var map: Range<UInt> = 0..<0
    private(set) var pageSize = 0
    /// LMDB's own descriptor of the file.
    private(set) var descriptor: mdb_filehandle_t = -1

    /// Gives an empty file its buckets and its ledger, unless it `isReading`. Any other names than those of
    /// one of the formats are damage.
    init(of environment: OpaquePointer, path: String, isReading: Bool) throws(BackendError) {
        var code: Int32
        repeat {
            let transaction = try unsafe Self.begin(environment, path: path, isReading: isReading)
            do throws(BackendError) {
                try unsafe openBuckets(in: transaction, path: path, isReading: isReading)
            } catch {
                unsafe mdb_txn_abort(transaction)
                throw error
            }
            code = unsafe mdb_txn_commit(transaction)
            // A signal may break off the sync, before anything of the transaction counts.
        } while code == EINTR
        try check("mdb_txn_commit", code)
        let transaction = try unsafe Self.begin(environment, path: path, isReading: isReading)
        defer { unsafe mdb_txn_abort(transaction) }
        (map, pageSize) = try unsafe Self.mapping(of: environment, in: transaction)
        try check("mdb_env_get_fd", unsafe mdb_env_get_fd(environment, &descriptor))
        // `Generation.read` is to read no more than it is asked for.
        _ = posix_fadvise(descriptor, 0, 0, POSIX_FADV_RANDOM)
    }

    private static func begin(
        _ environment: OpaquePointer, path: String, isReading: Bool
    ) throws(BackendError) -> OpaquePointer? {
        var transaction: OpaquePointer? = nil
        let code = unsafe mdb_txn_begin(environment, nil, UInt32(isReading ? MDB_RDONLY : 0), &transaction)
        if isReading, code == EAGAIN { throw .sameProcessNumber(path: path) }
        try check("mdb_txn_begin", code)
        return unsafe transaction
    }

    private mutating func openBuckets(
        in transaction: OpaquePointer?, path: String, isReading: Bool
    ) throws(BackendError) {
        var (main, names) = (Generation.names, MDB_stat())
        // Until it is opened, the main database has no function that compares its keys.
        try check("mdb_dbi_open", unsafe mdb_dbi_open(transaction, nil, 0, &main))
        try check("mdb_stat", unsafe mdb_stat(transaction, Generation.names, &names))
        let isNew = names.ms_entries == 0 && !isReading
        if isNew {
            try check("mdb_put", unsafe Ledger().store(in: transaction))
        } else {
            format = unsafe Ledger.stored(in: transaction) == nil ? .plain : .checked
            guard names.ms_entries == Bucket.allCases.count + (format == .plain ? 0 : 1) else {
                throw .corrupted(path: path, offset: 0)
            }
        }
        buckets = []
        for bucket in Bucket.allCases {
            var handle: MDB_dbi = 0
            let code = unsafe mdb_dbi_open(transaction, bucket.name, UInt32(isNew ? MDB_CREATE : 0), &handle)
            if code == MDB_INCOMPATIBLE || code == MDB_NOTFOUND { throw .corrupted(path: path, offset: 0) }
            try check("mdb_dbi_open", code)
            if bucket == .key {
                try check(
                    "mdb_set_compare", unsafe mdb_set_compare(transaction, handle, lmdb_compare_by_words))
            }
            buckets.append(handle)
        }
    }

    /// LMDB does not tell where the map begins, but a page begins with its own number.
    private static func mapping(
        of environment: OpaquePointer, in transaction: OpaquePointer?
    ) throws(BackendError) -> (Range<UInt>, pageSize: Int) {
        var (information, statistics) = unsafe (MDB_envinfo(), MDB_stat())
        try check("mdb_env_info", unsafe mdb_env_info(environment, &information))
        try check("mdb_env_stat", unsafe mdb_env_stat(environment, &statistics))
        var cursor: OpaquePointer? = nil
        try check("mdb_cursor_open", unsafe mdb_cursor_open(transaction, Generation.names, &cursor))
        defer { unsafe mdb_cursor_close(cursor) }
        var (key, value) = unsafe (MDB_val(), MDB_val())
        try check("mdb_cursor_get", unsafe mdb_cursor_get(cursor, &key, &value, MDB_FIRST))
        let pageSize = UInt(statistics.ms_psize)
        // A key lies on a leaf page, whose first 8 bytes are read here.
        let page = unsafe UInt(bitPattern: key.mv_data) & ~(pageSize - 1)
        let start = unsafe page - (UnsafePointer<UInt>(bitPattern: page)?.pointee ?? 0) * pageSize
        return unsafe (start..<start + UInt(information.me_mapsize), Int(pageSize))
    }
}
