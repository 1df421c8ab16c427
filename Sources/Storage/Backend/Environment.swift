import CLMDB
import CPlatform
import FileOwner
import Glibc
import Invariants
import Pacing
import Synchronization

/// The member's database file, an LMDB environment with etcd's ten buckets.
///
/// Reads from any thread; writes and `defragment` from one thread (the flush thread). Flags: MDB_NOSUBDIR,
/// MDB_NOTLS, synced commits (0 of 600 simulated power cuts left a broken image; 464 did with MDB_NOSYNC).
/// Files: `<path>`, `<path>-lock` (LMDB's reader table), `<path>.lock` (ours),
/// and while it works `<path>.new.<random>`.
package final class Environment: Sendable {
    /// How to open.
    package struct Options: Sendable {
        /// False only for `--unsafe-no-fsync`: a power cut then leaves a broken file.
        package var isSynced = true
        /// Virtual size of the map, halved until the kernel grants it. It bounds the file; nothing is
        /// allocated.
        package var mapSize = 1 << 40
        /// For what is written from now on. Nil writes plain values.
        package var compression: ValueCompression?
        /// Whether the index, compactions and the scrubber get past a `DamagedRecord`, as a member has to.
        package var toleratesDamagedRecords = false
        package init(compression: ValueCompression? = nil) { self.compression = compression }
    }

    package let path: String
    private let options: Options
    /// Nil for an environment that only reads.
    private let lock: ProcessLock?
    private let current: Mutex<Generation>
    let watch: DamageWatch
    package let cache = PageCache()
    package let holds = RecordHolds()
    package let removed = RemovedRecords()
    /// What the opening has found, until it is taken.
    private let indexFile = Mutex<IndexFile?>(nil)
    /// Only the write transaction uses it.
    let clearing = Mutex(Clearing())
    private let isWriting = Atomic(false)
    private let fileBytes = Atomic(0)
    private let usedBytes = Atomic(0)
    private let savedBytes = Atomic(0)
    /// The sum of `Block.padding`.
    private let paddingBytes = Atomic(0)
    /// When a long free list is counted again, in nanoseconds of the monotonic clock.
    private let recountDue = Atomic<Int64>(0)
    private let mappedBytes = Atomic(0)

    /// Opens or creates the database at `path`, whose directory must exist.
    ///
    /// An existing file is walked page by page first, because LMDB trusts what it maps: a damaged tree
    /// is `corrupted` or `truncated` here and not a crash later. Records are verified when they are
    /// read. A second open of the same path is `locked`, unless it comes with the `lock`
    /// that the first one was given, and the first one is gone.
    package init(
        path: String, options: Options = Options(), lock: ProcessLock? = nil
    ) throws(BackendError) {
        self.path = path
        self.options = options
        let lock = if let lock { lock } else { try ProcessLock(database: path) }
        self.lock = lock
        try removeLeftovers(of: path)
        let saved = IndexFile.read(beside: path)
        let size = try FileCheck.check(path: path, readsBlocks: saved == nil)
        let watch = DamageWatch(path: path, isTolerant: options.toleratesDamagedRecords)
        self.watch = watch
        current = Mutex(try Environment.openGeneration(path, lock, watch, cache, options, fileSize: size))
        indexFile.withLock { $0 = saved }
        if saved != nil { cache.markCold() }
        measure(generation)
    }

    func takeIndexFile() -> IndexFile? { indexFile.withLock { $0.take() } }

    /// Opens an existing database to look at it: nothing is written, no claim is taken.
    ///
    /// The member's reader table is used, so that pages being read are not reused, also by a member that
    /// starts meanwhile. Only where there is none (the database is a copy, or no member was ever started on
    /// it), or none that may be written, the file is read as it lies. Where no member runs it is walked first
    /// like above. On a full disk it is then read without the table too, because a write to its map would end
    /// the process with SIGBUS where the file system copies on write.
    package init(reading path: String, toleratesDamagedRecords: Bool = false) throws(BackendError) {
        self.path = path
        options = Options()
        lock = nil
        let size = try Environment.checkedSize(path)
        guard size > 0 else { throw .truncated(path: path, needed: 8192, size: 0) }
        let mayShare = try ProcessLock.isHeld(database: path) || !isDiskFull(path)
        let isShared = unsafe mayShare && access(path + "-lock", R_OK | W_OK) == 0
        let watch = DamageWatch(path: path, isTolerant: toleratesDamagedRecords)
        self.watch = watch
        current = Mutex(
            try Generation(
                reading: path, watch: watch, cache: cache, isShared: isShared,
                mapSize: Environment.mapSize(wanted: 1 << 40, fileSize: size), mapSizeMin: max(1 << 20, size))
        )
        measure(generation)
    }

    /// Bytes of a file whose pages are as they should be.
    private static func checkedSize(_ path: String) throws(BackendError) -> Int {
        if try ProcessLock.isHeld(database: path) { return try fileSize(path) }
        do throws(BackendError) {
            return try FileCheck.check(path: path)
        } catch {
            // A member that started during the walk has checked the file itself, and writes to it since.
            guard try ProcessLock.isHeld(database: path) else { throw error }
            return try fileSize(path)
        }
    }

    /// The size of a map under the limit of the address space (`ulimit -v`). A map takes two fifths of the
    /// limit, because a second one is open during a defragmentation, and threads and the heap need the rest.
    /// A file that needs more gets twice its size, up to four fifths.
    private static func mapSize(wanted: Int, fileSize: Int) -> Int {
        var limit = rlimit()
        // getrlimit fills the struct.
        guard unsafe getrlimit(__rlimit_resource_t(RLIMIT_AS.rawValue), &limit) == 0 else { return wanted }
        let fifth = Int(clamping: limit.rlim_cur) / 5
        // Whole MiB are a multiple of every page size.
        return min(wanted, max(2 * fifth, min(2 * fileSize, 4 * fifth)) & ~0xf_ffff)
    }

    /// Where the kernel refuses a map, a smaller one is tried, but none below the file or below 64 MiB.
    private static func openGeneration(
        _ path: String, _ lock: ProcessLock?, _ watch: DamageWatch, _ cache: PageCache, _ options: Options,
        fileSize: Int
    ) throws(BackendError) -> Generation {
        try Generation(
            path: path, lock: lock, watch: watch, cache: cache, isSynced: options.isSynced,
            mapSize: mapSize(wanted: options.mapSize, fileSize: fileSize), mapSizeMin: max(64 << 20, fileSize)
        )
    }

    /// Opens another file of this database's kind with its options, under its lock.
    func openGeneration(_ path: String) throws(BackendError) -> Generation {
        var status = stat()
        guard unsafe stat(path, &status) == 0 else {
            throw .system(call: "stat", path: path, errno: errno)
        }
        return try Environment.openGeneration(
            path, lock, watch, cache, options, fileSize: Int(status.st_size))
    }

    var generation: Generation { current.withLock { $0 } }

    package var format: DatabaseFormat { generation.format }
    package var compression: ValueCompression? { options.compression }

    /// A view of the newest commit. Cheap (a renewed slot); beyond 1024 at a time, those of other processes
    /// included, an `ordinary` claim throws `tooManyReaders`.
    package func read(_ claim: ReaderClaim = .ordinary) throws(BackendError) -> ReadTransaction {
        try ReadTransaction(generation, claim)
    }

    /// Lets the kernel read ahead while `body` reads the whole file.
    package func readingAhead<R, E: Error>(_ body: () throws(E) -> R) throws(E) -> R {
        try generation.readingAhead(body)
    }

    /// Frees the reader slots of processes that died, whose pages could not be reused else; answers how many.
    /// To be called now and then while there are writes.
    @discardableResult package func clearDeadReaders() -> Int { generation.clearDeadReaders() }

    /// Begins the write transaction; there must be none (own bug otherwise).
    package func write() throws(BackendError) -> WriteTransaction {
        invariant(lock != nil, "an environment opened for reading")
        return try WriteTransaction(self, generation)
    }

    /// Views that are held now.
    package var openReads: Int { generation.openReaders }

    /// Bytes of the file. As of the last commit.
    package var sizeOnDisk: PackedSize { PackedSize(fileBytes.load(ordering: .relaxed)) }

    /// Bytes of the pages that hold data: all pages but the free ones. As of the last commits (at most
    /// a second before the last when the free list is long).
    package var packedSizeInUse: PackedSize { PackedSize(usedBytes.load(ordering: .relaxed)) }

    /// About the size of the file after `defragment`, which expands all values unless compression is on.
    package var defragmentedSize: PackedSize {
        compression == nil ? PackedSize(sizeInUse.bytes) : packedSizeInUse
    }

    package var hasCompressedValues: Bool { savedBytes.load(ordering: .relaxed) > 0 }

    /// The bytes by which compression has made the file smaller.
    var savedSize: Int {
        let saved = savedBytes.load(ordering: .relaxed)
        return saved == 0 ? 0 : saved + max(paddingBytes.load(ordering: .relaxed), 0)
    }

    /// The share of `sizeInUse` that compression saves.
    package var savedShare: Double { Double(savedSize) / Double(max(sizeInUse.bytes, 1)) }

    /// The size that the file would have with plain values. Clients are told this and `sizeInUse`.
    package var totalSize: PlainSize { PlainSize(sizeOnDisk.bytes + savedSize) }

    /// What would be in use with plain values. So what fits the quota of one member fits that of all.
    package var sizeInUse: PlainSize { PlainSize(packedSizeInUse.bytes + savedSize) }

    /// Bytes that may be in use before the map is full, which leaves a quarter of it to free pages. The map
    /// is small only where the process has little address space (`ulimit -v`).
    package var capacity: PlainSize { PlainSize(mappedBytes.load(ordering: .relaxed) / 4 * 3 + savedSize) }

    func beginWriting() {
        let wasWriting = isWriting.exchange(true, ordering: .acquiring)
        invariant(!wasWriting, "one write transaction at a time")
    }

    func endWriting() { isWriting.store(false, ordering: .releasing) }

    /// Refreshes the sizes after a commit. Counting the free list reads one page per record of it, so a
    /// long list is counted once a second at most. `addedPadding` is nil for a file that was just opened.
    func measure(_ generation: Generation, addedPadding: Int? = nil) {
        paddingBytes.add(addedPadding ?? 0, ordering: .relaxed)
        guard let reader = try? ReadTransaction(generation, .vital) else { return }
        var information = unsafe MDB_envinfo()
        var statistics = MDB_stat()
        let (environment, transaction) = unsafe (generation.environment, reader.handle.transaction)
        unsafe mdb_env_info(environment, &information)
        mappedBytes.store(unsafe Int(information.me_mapsize), ordering: .relaxed)
        let saved = unsafe Ledger.stored(in: transaction).flatMap(Ledger.savedSize)
        savedBytes.store(saved ?? 0, ordering: .relaxed)
        if addedPadding == nil {
            let padding = hasCompressedValues ? try? reader.estimatePadding() : nil
            paddingBytes.store(padding ?? 0, ordering: .relaxed)
        }
        guard unsafe mdb_stat(transaction, 0, &statistics) == 0 else { return }
        let pageSize = Int(statistics.ms_psize)
        let pages = unsafe information.me_last_pgno + 1
        if case let size = generation.fileSize, size > 0 { fileBytes.store(size, ordering: .relaxed) }
        let now = platform_monotonic_ns()
        if statistics.ms_entries > 256, now < recountDue.load(ordering: .relaxed) { return }
        recountDue.store(now + 1_000_000_000, ordering: .relaxed)
        var freePages = 0
        unsafe reader.forEachFreeList { pages in
            freePages += pages.count / 8
            return true
        }
        usedBytes.store((pages - freePages) * pageSize, ordering: .relaxed)
    }

    /// Rewrites the database without its free pages and goes on with the new file, which has the same format.
    ///
    /// Flush thread only, no write transaction open: commits wait for the copy; readers do not, each stays on
    /// the file it began on until it ends, and `HeldRecords` go on in the new one. After an error the old
    /// file is in use, and after `unsettled` nothing may be written any more.
    ///
    /// All values are written as the options say. A tool does not know those of the member, and
    /// `keepsCompression` instead.
    package func defragment(keepsCompression: Bool = false) throws(BackendError) {
        beginWriting()
        defer { endWriting() }
        let compression = keepsCompression && hasCompressedValues ? ValueCompression() : compression
        try succeed(with: format == .plain ? compacted() : rewritten(compression), hasSameRecords: true) {
            $0()
        }
    }

    /// Where the file is now. An operator may have moved its folder, and put another at `path`.
    var place: String { OpenedFolders.resolve(path) }

    /// A new file in the newest format with the records of the last commit, each verified on its way.
    package func rewritten(_ compression: ValueCompression?) throws(BackendError) -> Successor {
        var load = try BulkLoad(replacing: path, compression: compression)
        try readingAhead { () throws(BackendError) in try load.add(contentsOf: read(.vital)) }
        return try load.finish(beside: self)
    }

    /// Goes on with another file, whatever this one holds. No write transaction may be open.
    ///
    /// Order: the new file is renamed over `path` and its directory synced, then `swap` is called, and must
    /// call its argument once: what begins after that reads the new file, what began before stays on the
    /// old one until it ends. After an error the old file is in use; after `unsettled` it has no name.
    package func replace(
        with successor: consuming Successor, swap: (_ exchange: () -> Void) -> Void
    ) throws(BackendError) {
        beginWriting()
        defer { endWriting() }
        try succeed(with: successor, hasSameRecords: false, swap: swap)
    }

    private func succeed(
        with successor: consuming Successor, hasSameRecords: Bool, swap: (_ exchange: () -> Void) -> Void
    ) throws(BackendError) {
        let (old, new) = (generation, successor.generation)
        try successor.place(over: place)
        func exchange() { current.withLock { $0 = new } }
        swap { hasSameRecords ? exchange() : holds.leave(old, by: exchange) }
        MapFaults.follow(new)
        watch.known.withLock { $0 = DamageWatch.Known() }
        old.retire()
        clearing.withLock { $0 = Clearing() }
        cache.markCold()
        recountDue.store(0, ordering: .relaxed)
        measure(new)
    }

    /// A new file with the pages that are in use.
    private func compacted() throws(BackendError) -> Successor {
        let target = temporaryPath(for: path)
        let descriptor = unsafe open(target, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { throw .system(call: "open", path: target, errno: errno) }
        defer { close(descriptor) }
        do throws(BackendError) {
            try readingAhead { () throws(BackendError) in
                let code = unsafe mdb_env_copyfd2(generation.environment, descriptor, UInt32(MDB_CP_COMPACT))
                try check("mdb_env_copyfd2", code)
            }
            try makeDurable(descriptor, target)
        } catch {
            unsafe unlink(target)
            throw error
        }
        return try Successor(of: self, at: target)
    }

    /// Makes commits of an unsynced environment durable.
    func sync() throws(BackendError) {
        try check("mdb_env_sync", unsafe mdb_env_sync(generation.environment, 1))
    }
}
