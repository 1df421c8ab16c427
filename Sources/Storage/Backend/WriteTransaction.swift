import CLMDB
import Glibc
import Synchronization

/// The one write transaction at a time: begun, filled and ended on the same thread.
///
/// Ends by `commit` or `abort`; dropping it aborts. When `commit` returns, everything in it is on the
/// disk (unless the environment was opened unsynced), and readers begun later see it.
@safe package struct WriteTransaction: ~Copyable {
    private let environment: Environment
    private let generation: Generation
    private var transaction: OpaquePointer?
    /// Nil in format 1.
    private var ledger: Ledger?
    private var removed: [RemovedRecords.Record] = []
    private var padding = 0
    private var largestBlock = 0
    private var writtenPages = 0

    init(_ environment: Environment, _ generation: Generation) throws(BackendError) {
        environment.beginWriting()
        var begun: OpaquePointer? = nil
        let ledger: Ledger?
        do throws(BackendError) {
            try generation.check(
                "mdb_txn_begin", unsafe mdb_txn_begin(generation.environment, nil, 0, &begun))
            let commits = generation.commits.load(ordering: .acquiring)
            ledger =
                generation.format == .plain ? nil : try unsafe generation.ledger(in: begun, after: commits)
        } catch {
            unsafe mdb_txn_abort(begun)
            environment.endWriting()
            throw error
        }
        unsafe self.init(begun, ledger, environment, generation)
    }

    private init(
        _ begun: OpaquePointer?, _ ledger: Ledger?, _ environment: Environment, _ generation: Generation
    ) {
        self.ledger = ledger
        self.environment = environment
        self.generation = generation
        unsafe transaction = begun
    }

    deinit {
        if let transaction = unsafe transaction {
            unsafe mdb_txn_abort(transaction)
            environment.endWriting()
        }
    }

    /// Stores `value` under `key`, which may have any length but none, replacing what is there.
    package mutating func put(_ bucket: Bucket, _ key: [UInt8], _ value: [UInt8]) throws(BackendError) {
        if bucket == .key {
            var edits = RecordEdits()
            edits.put(key, value)
            return try apply(edits)
        }
        if key.count < FoldedKeys.prefixSize { return try store(bucket, key, value) }
        try change(bucket, key, to: value)
    }

    /// Stores, or with nil removes, a record that may share its place with others (`FoldedKeys`); answers
    /// whether there was one.
    @discardableResult
    private mutating func change(
        _ bucket: Bucket, _ key: [UInt8], to value: [UInt8]?
    ) throws(BackendError) -> Bool {
        let prefix = Array(key.prefix(FoldedKeys.prefixSize))
        var there = try stored(bucket, prefix).map { FoldedKeys($0) } ?? FoldedKeys()
        let wasThere = there.set(key.dropFirst(FoldedKeys.prefixSize), to: value)
        if let bytes = there.stored {
            try store(bucket, prefix, bytes)
        } else if wasThere {
            try remove(bucket, prefix)
        }
        return wasThere
    }

    /// A copy of the value under a key of LMDB.
    private func stored(_ bucket: Bucket, _ key: [UInt8]) throws(BackendError) -> [UInt8]? {
        var cursor = Cursor(try tree(bucket), commits: 0)
        return try cursor.value(of: key)
    }

    private func checksum(_ bucket: Bucket, _ key: UnsafeRawBufferPointer) throws(BackendError) -> UInt32? {
        guard key.count > 0 else { return nil }
        var cursor = Cursor(try tree(bucket), commits: 0)
        return try unsafe cursor.find(key)?.checksum
    }

    private func tree(_ bucket: Bucket) throws(BackendError) -> Tree {
        try unsafe Tree(bucket, of: generation, in: transaction)
    }

    private mutating func store(_ bucket: Bucket, _ key: [UInt8], _ value: [UInt8]) throws(BackendError) {
        try unsafe key.withBuffer { (key) throws(BackendError) in
            if let old = try unsafe self.checksum(bucket, key) { ledger?[bucket].remove(old) }
            let size = value.count + (ledger == nil ? 0 : StoredRecord.trailerSize)
            let target = try unsafe tree(bucket).reserve(size, under: key)
            unsafe target.copyBytes(from: value)
            guard ledger != nil else { return }
            let checksum = unsafe value.withUnsafeBytes { unsafe StoredRecord.checksum(bucket, key, $0) }
            unsafe target.store(checksum, at: value.count)
            ledger?[bucket].add(checksum)
        }
    }

    /// Stores and removes records of bucket `key`, in the order in which they were named.
    package mutating func apply(_ edits: RecordEdits) throws(BackendError) {
        guard let before = ledger else {
            fatalError("The keys of a database of format 1 were to be changed.")
        }
        var editor = BlockEditor(try tree(.key), ledger: before, compression: environment.compression)
        try editor.apply(edits)
        ledger = editor.ledger
        removed += editor.removed
        padding += editor.padding
        largestBlock = max(largestBlock, editor.largestBlock)
        writtenPages += editor.writtenPages
    }

    /// Removes the record of `key`; answers whether there was one.
    @discardableResult
    package mutating func delete(_ bucket: Bucket, key: [UInt8]) throws(BackendError) -> Bool {
        if key.count < FoldedKeys.prefixSize { return try remove(bucket, key) }
        return try change(bucket, key, to: nil)
    }

    @discardableResult
    private mutating func remove(_ bucket: Bucket, _ key: [UInt8]) throws(BackendError) -> Bool {
        try unsafe key.withBuffer { (key) throws(BackendError) in
            guard let old = try unsafe checksum(bucket, key) else { return false }
            if bucket == .key {
                var edits = RecordEdits()
                unsafe edits.delete(key)
                try apply(edits)
            } else {
                ledger?[bucket].remove(old)
                try unsafe tree(bucket).delete(key)
            }
            return true
        }
    }

    /// Makes all of it durable and visible, or throws and leaves the database as it was.
    package consuming func commit() throws(BackendError) {
        if let move = environment.clearing.withLock({ $0.due.take() }) { try tree(.key).carryOut(move) }
        ledger?.commits += 1
        if let ledger { try generation.check("mdb_put", unsafe ledger.store(in: transaction)) }
        let open = unsafe transaction
        unsafe transaction = nil
        errno = 0
        let code = unsafe mdb_txn_commit(open)
        // LMDB says EIO when the disk took a part only, although no call has failed.
        let isCutShort = code == EIO && errno == 0
        if code == 0, let ledger { generation.commits.store(ledger.commits, ordering: .releasing) }
        environment.endWriting()
        if code == EIO, isDiskFull(environment.path) { throw .full }
        // Another thread may have made room just now. The second time, that is not the reason.
        if !generation.wasCutShort.exchange(isCutShort, ordering: .relaxed), isCutShort { throw .full }
        try generation.check("mdb_txn_commit", code)
        environment.removed.add(removed)
        environment.measure(generation, addedPadding: padding)
        let largest = Packing.pages(ofBlock: largestBlock)
        guard largest > 1, let reader = try? ReadTransaction(generation, .vital) else { return }
        let pages = writtenPages
        environment.clearing.withLock { $0.committed(pages: pages, largest: largest, reader) }
    }

    /// Leaves the database as it was.
    package consuming func abort() {}
}
