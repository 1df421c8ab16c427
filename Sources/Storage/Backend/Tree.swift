import CLMDB

/// One of LMDB's cursors: the keys and values of a bucket as LMDB has them, with nothing verified.
@safe struct Tree: ~Copyable {
    @unsafe struct Node {
        let key: UnsafeRawBufferPointer
        let value: UnsafeRawBufferPointer
    }

    let generation: Generation
    let transaction: OpaquePointer?
    let bucket: Bucket
    private let cursor: OpaquePointer?
    private let isOwner: Bool

    /// In a write transaction it has to end before the commit.
    init(_ bucket: Bucket, of generation: Generation, in transaction: OpaquePointer?) throws(BackendError) {
        var cursor: OpaquePointer? = nil
        try generation.check(
            "mdb_cursor_open", unsafe mdb_cursor_open(transaction, generation.handle(of: bucket), &cursor))
        self.generation = generation
        self.bucket = bucket
        unsafe self.transaction = transaction
        unsafe self.cursor = cursor
        isOwner = true
    }

    /// Bucket `key`, by the cursor that a reader keeps, which spares an allocation. One at a time.
    init(keptBy reader: ReaderHandle, of generation: Generation) throws(BackendError) {
        try generation.check("mdb_cursor_renew", unsafe mdb_cursor_renew(reader.transaction, reader.cursor))
        self.generation = generation
        bucket = .key
        unsafe transaction = reader.transaction
        unsafe cursor = reader.cursor
        isOwner = false
    }

    deinit { if isOwner { unsafe mdb_cursor_close(cursor) } }

    @inline(__always) func step(
        _ operation: MDB_cursor_op, from start: UnsafeRawBufferPointer? = nil
    ) throws(BackendError) -> Node? {
        var key = unsafe MDB_val(start ?? .empty)
        var value = unsafe MDB_val()
        let code = unsafe mdb_cursor_get(cursor, &key, &value, operation)
        if code != MDB_SUCCESS {
            if code == MDB_NOTFOUND { return nil }
            try generation.check("mdb_cursor_get", code)
        }
        return unsafe Node(key: key.buffer, value: value.buffer)
    }

    /// The block of a node that must exist, with a sound head and in the place that `fits` expects.
    func soundBlock(_ node: Node?, fits: (Block) -> Bool) throws(BackendError) -> Block {
        guard let node = unsafe node, let block = unsafe Block(node.value, bound: node.key),
            unsafe block.hasSoundHead, unsafe fits(block)
        else { throw unsafe generation.damage(at: node?.value.baseAddress) }
        return unsafe block
    }

    /// Makes room for a value, which has to be filled before anything else is written. `isAppending`: the key
    /// is above all others, so a leaf is filled to its end.
    func reserve(
        _ size: Int, under key: UnsafeRawBufferPointer, isAppending: Bool = false
    ) throws(BackendError) -> UnsafeMutableRawBufferPointer {
        var (key, value) = unsafe (MDB_val(key), MDB_val(mv_size: size, mv_data: nil))
        let flags = UInt32(MDB_RESERVE | (isAppending ? MDB_APPEND : 0))
        try generation.check(
            "mdb_put", unsafe mdb_put(transaction, generation.handle(of: bucket), &key, &value, flags))
        return unsafe UnsafeMutableRawBufferPointer(start: value.mv_data, count: size)
    }

    /// Throws if a block has overflow pages whose header is wrong. LMDB frees as many pages as that says when
    /// the block is removed, and a start with an `IndexFile` has not read it.
    func verifyPages(of block: Block) throws(BackendError) {
        var statistics = MDB_stat()
        try generation.check("mdb_env_stat", unsafe mdb_env_stat(generation.environment, &statistics))
        let (pageSize, headerSize, overflowFlag) = (Int(statistics.ms_psize), 16, UInt16(4))
        // A page that this transaction has written is not in the map. In a leaf no value follows the header.
        guard let start = unsafe block.bytes.baseAddress,
            let offset = generation.offset(of: UInt(bitPattern: start)), offset % pageSize == headerSize
        else { return }
        let header = unsafe UnsafeRawBufferPointer(start: start - headerSize, count: headerSize)
        let count = unsafe (headerSize + block.bytes.count + pageSize - 1) / pageSize
        guard unsafe header.number(at: 0, Int.self) == offset / pageSize,
            unsafe header.number(at: 10, UInt16.self) == overflowFlag,
            unsafe header.number(at: 12, UInt32.self) == count
        else { throw unsafe generation.damage(at: header.baseAddress) }
    }

    /// Removes a node that was just found.
    func delete(_ key: UnsafeRawBufferPointer) throws(BackendError) {
        var key = unsafe MDB_val(key)
        try generation.check("mdb_del", unsafe mdb_del(transaction, generation.handle(of: bucket), &key, nil))
    }
}
