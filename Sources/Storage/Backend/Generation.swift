import CLMDB
import FileOwner
import Glibc
import Synchronization

/// One open LMDB environment: the file as it was since the last defragmentation.
///
/// Whoever reads or writes holds a reference; the environment is closed with the last one. Idle read
/// transactions wait here in a pool, so that taking one costs a renewal (12 ns) and retiring the
/// generation can drop them all.
@safe final class Generation: @unchecked Sendable {
    // Sendable: the fields are set once in init, LMDB's environment is made for many threads (MDB_NOTLS),
    // and the pool is behind its mutex.
    let environment: OpaquePointer
    let format: DatabaseFormat
    /// The addresses at which the file is mapped.
    let map: Range<UInt>
    let pageSize: Int
    let descriptor: Int32
    let watch: DamageWatch
    let cache: PageCache
    /// `Ledger.commits` of the last commit of this process.
    let commits = Atomic<UInt64>(0)
    /// Whether the disk has taken only a part of the last commit, although it had space afterwards.
    let wasCutShort = Atomic(false)
    private let buckets: [MDB_dbi]
    private let pool = Mutex(Pool())
    /// The claim on the file lasts as long as anybody reads it.
    private let lock: ProcessLock?

    private struct Pool {
        var idle: [ReaderHandle] = []
        /// For those with a `vital` claim alone.
        var reserve: [ReaderHandle] = []
        var isRetired = false
        /// Taken and not given back.
        var open = 0
    }

    /// LMDB's main database, which has the names of the buckets and the `Ledger`.
    static let names: MDB_dbi = 1
    private static let idleMax = 64
    /// The apply thread and the flush thread have one view each at a time.
    private static let reserveSize = 4
    /// False for a file that is only looked at.
    let isReserving: Bool

    /// Opens `path`, creating it where it is missing. `mapSize` is the virtual size to try
    /// first; it is halved while the kernel refuses, never below `mapSizeMin`.
    init(
        path: String, lock: ProcessLock?, watch: DamageWatch, cache: PageCache, isSynced: Bool, mapSize: Int,
        mapSizeMin: Int
    ) throws(BackendError) {
        self.lock = lock
        (self.watch, self.cache) = (watch, cache)
        isReserving = true
        try BlankFile.create(at: path)
        unsafe environment = try Generation.open(
            path: path, flags: isSynced ? 0 : MDB_NOSYNC, mapSize: mapSize, mapSizeMin: mapSizeMin)
        do throws(BackendError) {
            let layout = try unsafe Layout(of: environment, path: path, isReading: false)
            _ = unsafe Generation.clearDeadReaders(of: environment)
            let reserve = try unsafe Generation.reserve(
                environment, keys: layout.buckets[Int(Bucket.key.rawValue)])
            (format, map, buckets) = (layout.format, layout.map, layout.buckets)
            (pageSize, descriptor) = (layout.pageSize, layout.descriptor)
            pool.withLock { $0.reserve = reserve }
        } catch {
            unsafe mdb_env_close(environment)
            throw error
        }
        noteFileSystem()
        reportAssertions()
    }

    /// Opens `path` to look at it. `isShared`: the member is running, and its reader table is used.
    init(
        reading path: String, watch: DamageWatch, cache: PageCache, isShared: Bool, mapSize: Int,
        mapSizeMin: Int
    )
        throws(BackendError)
    {
        lock = nil
        (self.watch, self.cache) = (watch, cache)
        isReserving = false
        unsafe environment = try Generation.open(
            path: path, flags: MDB_RDONLY | (isShared ? 0 : MDB_NOLOCK), mapSize: mapSize,
            mapSizeMin: mapSizeMin)
        do throws(BackendError) {
            let layout = try unsafe Layout(of: environment, path: path, isReading: true)
            (format, map, buckets) = (layout.format, layout.map, layout.buckets)
            (pageSize, descriptor) = (layout.pageSize, layout.descriptor)
        } catch {
            unsafe mdb_env_close(environment)
            throw error
        }
        noteFileSystem()
    }

    deinit {
        // No transaction is left: each held a reference to this object; the pooled ones end here.
        for handle in pool.withLock({ $0.idle + $0.reserve }) { handle.abort() }
        unsafe mdb_env_close(environment)
    }

    /// Asks for less and less of the address space, down to `mapSizeMin`.
    private static func open(
        path: String, flags: Int32, mapSize: Int, mapSizeMin: Int
    ) throws(BackendError) -> OpaquePointer {
        var size = mapSize
        while true {
            do throws(BackendError) {
                return unsafe try open(path: path, flags: flags, mapSize: size)
            } catch {
                guard error == .database(call: "mdb_env_open", code: ENOMEM), size / 2 >= mapSizeMin else {
                    throw error
                }
                size /= 2
            }
        }
    }

    private static func open(path: String, flags: Int32, mapSize: Int) throws(BackendError) -> OpaquePointer {
        var environment: OpaquePointer? = nil
        try Backend.check("mdb_env_create", unsafe mdb_env_create(&environment))
        guard let environment = unsafe environment else {
            throw .database(call: "mdb_env_create", code: ENOMEM)
        }
        do throws(BackendError) {
            try Backend.check("mdb_env_set_maxdbs", unsafe mdb_env_set_maxdbs(environment, 16))
            try Backend.check("mdb_env_set_maxreaders", unsafe mdb_env_set_maxreaders(environment, 1024))
            try Backend.check("mdb_env_set_mapsize", unsafe mdb_env_set_mapsize(environment, mapSize))
            // Generation+Pages.swift has the reason for the last one.
            let flags = MDB_NOSUBDIR | MDB_NOTLS | MDB_NORDAHEAD | flags
            let code = unsafe mdb_env_open(environment, path, UInt32(flags), 0o600)
            if code == MDB_INVALID || code == MDB_VERSION_MISMATCH || code == MDB_CORRUPTED {
                throw .corrupted(path: path, offset: 0)
            }
            try Backend.check("mdb_env_open", code)
            if flags & MDB_RDONLY == 0 { for file in [path, path + "-lock"] { leaveToOwner(file) } }
            // LMDB leaves this descriptor open for the next program.
            var descriptor: mdb_filehandle_t = -1
            if unsafe mdb_env_get_fd(environment, &descriptor) == 0 {
                _ = fcntl(descriptor, F_SETFD, FD_CLOEXEC)
            }
        } catch {
            unsafe mdb_env_close(environment)
            throw error
        }
        return unsafe environment
    }

    func handle(of bucket: Bucket) -> MDB_dbi { buckets[Int(bucket.rawValue)] }

    /// Read transactions that keep their slots from now on.
    private static func reserve(_ environment: OpaquePointer, keys: MDB_dbi) throws(BackendError)
        -> [ReaderHandle]
    {
        var handles: [ReaderHandle] = []
        do throws(BackendError) {
            for _ in 0..<reserveSize {
                handles.append(try unsafe ReaderHandle(environment: environment, keys: keys))
                handles[handles.count - 1].reset()
            }
        } catch {
            for handle in handles { handle.abort() }
            throw error
        }
        return handles
    }

    /// A running read transaction on the newest commit.
    func takeReader(_ claim: ReaderClaim) throws(BackendError) -> ReaderHandle {
        let idle = pool.withLock { pool in
            pool.open += 1
            return pool.idle.popLast()
        }
        do throws(BackendError) {
            if let idle {
                let code = idle.renew()
                if code == 0 { return idle }
                idle.abort()
                try check("mdb_txn_renew", code)
            }
            return try openReader(claim)
        } catch {
            pool.withLock { $0.open -= 1 }
            throw error
        }
    }

    /// A slot of the table, or where all are taken one of the reserve, or one whose process died.
    private func openReader(_ claim: ReaderClaim) throws(BackendError) -> ReaderHandle {
        do throws(BackendError) {
            return try unsafe ReaderHandle(environment: environment, keys: handle(of: .key))
        } catch .tooManyReaders {
            if claim == .vital, let kept = pool.withLock({ $0.reserve.popLast() }) {
                let code = kept.renew()
                if code == 0 { return kept }
                kept.abort()
                try check("mdb_txn_renew", code)
            }
            guard clearDeadReaders() > 0 else { throw .tooManyReaders }
            return try unsafe ReaderHandle(environment: environment, keys: handle(of: .key))
        } catch {
            throw error
        }
    }

    /// Frees the slots of processes that ended without giving them back (`etcd-dump-db … | head`), and with
    /// them the pages they pin; answers how many. A scan of the table, where others use it.
    func clearDeadReaders() -> Int { unsafe Generation.clearDeadReaders(of: environment) }

    private static func clearDeadReaders(of environment: OpaquePointer) -> Int {
        var count: Int32 = 0
        return unsafe mdb_reader_check(environment, &count) == 0 ? Int(count) : 0
    }

    var openReaders: Int { pool.withLock { $0.open } }

    /// Ends a transaction of `takeReader`; its slot is kept for the next.
    func giveBack(_ handle: ReaderHandle) {
        handle.reset()
        let isKept = pool.withLock { pool in
            pool.open -= 1
            if pool.isRetired { return false }
            if isReserving, pool.reserve.count < Generation.reserveSize {
                pool.reserve.append(handle)
                return true
            }
            guard pool.idle.count < Generation.idleMax else { return false }
            pool.idle.append(handle)
            return true
        }
        if !isKept { handle.abort() }
    }

    /// Drops the idle transactions and keeps none from now on: a newer generation has taken over.
    func retire() {
        let idle = pool.withLock { pool in
            pool.isRetired = true
            defer { (pool.idle, pool.reserve) = ([], []) }
            return pool.idle + pool.reserve
        }
        for handle in idle { handle.abort() }
    }
}

/// What becomes of a reader when every slot of LMDB's table (1024, for all processes) is taken.
package enum ReaderClaim: Sendable {
    /// It is refused with `tooManyReaders`: a request, a tool.
    case ordinary
    /// It gets one of the slots that are kept for it: the threads without which the member ends.
    case vital
}

/// An LMDB read transaction and its cursor on bucket `key`; an owner ends it by hand.
@safe struct ReaderHandle: @unchecked Sendable {
    // Sendable: MDB_NOTLS ties a transaction to its handle, not to a thread; one owner at a time.
    let transaction: OpaquePointer
    let cursor: OpaquePointer?

    init(environment: OpaquePointer, keys: MDB_dbi) throws(BackendError) {
        var transaction: OpaquePointer? = nil
        let code = unsafe mdb_txn_begin(environment, nil, UInt32(MDB_RDONLY), &transaction)
        if code == MDB_READERS_FULL { throw .tooManyReaders }
        try check("mdb_txn_begin", code)
        guard let transaction = unsafe transaction else {
            throw .database(call: "mdb_txn_begin", code: EINVAL)
        }
        var cursor: OpaquePointer? = nil
        let opened = unsafe mdb_cursor_open(transaction, keys, &cursor)
        if opened != 0 { unsafe mdb_txn_abort(transaction) }
        try check("mdb_cursor_open", opened)
        unsafe self.transaction = transaction
        unsafe self.cursor = cursor
    }

    func renew() -> Int32 { unsafe mdb_txn_renew(transaction) }
    func reset() { unsafe mdb_txn_reset(transaction) }

    func abort() {
        unsafe mdb_cursor_close(cursor)
        unsafe mdb_txn_abort(transaction)
    }
}

/// Turns an LMDB result code into the error of its meaning.
func check(_ call: String, _ code: Int32) throws(BackendError) {
    switch code {
    case 0: return
    case MDB_MAP_FULL, ENOSPC, EDQUOT: throw .full
    case MDB_READERS_FULL: throw .tooManyReaders
    default: throw .database(call: call, code: code)
    }
}
