import CLMDB
import CPlatform
import Pacing

/// A place in one bucket. It must not outlive its transaction; the compiler does not see that, so
/// cursors live in the scope that holds the transaction.
///
/// Every record that it returns has its checksum verified. In bucket `key` it also verifies that none was
/// left out, and that a key which it does not find does not exist. Damage is thrown as `corrupted`.
///
/// A compressed value is expanded into memory of the cursor, and is valid only until that moves or ends.
@safe package struct Cursor: ~Copyable {
    private let tree: Tree
    /// `ReadTransaction.commits`.
    private let commits: UInt64
    private let hasBlocks: Bool
    /// The block in which it stands, and the record there, which may be one before the first or behind the
    /// last.
    private var block: Block? = nil
    private var index = 0
    /// `find` verifies only its record, which is cheaper than the head of the block.
    private var isHeadVerified = false
    private var expander: ValueExpander?
    /// Set by a caller that has to get past a `DamagedRecord`, and gives its value to no client. It then gets
    /// the likely value, if the environment tolerates such records.
    package var acceptsDamage = false
    /// The error of the last record that it has accepted.
    package var acceptedDamage: BackendError?
    /// Set by a caller that needs only `ValueDepth.head`. `valueSize` then tells the size of the whole value.
    package var readsHeads = false

    /// A cursor of a read transaction, standing nowhere.
    package init(_ transaction: borrowing ReadTransaction, _ bucket: Bucket) throws(BackendError) {
        let tree = try unsafe Tree(bucket, of: transaction.generation, in: transaction.handle.transaction)
        self.init(tree, commits: transaction.commits)
    }

    init(_ tree: consuming Tree, commits: UInt64) {
        hasBlocks = tree.bucket == .key && tree.generation.format == .checked
        self.commits = commits
        self.tree = tree
    }

    /// False as long as every value that it has returned is valid until the transaction ends.
    package var hasExpanded: Bool { expander != nil }

    /// The record of the smallest key.
    package mutating func first() throws(BackendError) -> StoredRecord? {
        guard hasBlocks else { return try unsafe record(of: tree.step(MDB_FIRST)) }
        guard try unsafe enter(tree.step(MDB_FIRST), above: .empty) else { return nil }
        return try unsafe recordOrNext()
    }

    /// The record of the largest key.
    package mutating func last() throws(BackendError) -> StoredRecord? {
        guard hasBlocks else { return try unsafe record(of: tree.step(MDB_LAST)) }
        let bound = try ledger().bound
        if bound.isEmpty { return nil }
        try unsafe enterAtEnd(tree.step(MDB_LAST)) { unsafe $0.bound.elementsEqual(bound) }
        return try unsafe previous()
    }

    /// The record behind the present one, or the first when it stands nowhere.
    package mutating func next() throws(BackendError) -> StoredRecord? {
        guard hasBlocks else { return try unsafe record(of: tree.step(MDB_NEXT)) }
        guard unsafe block != nil else { return try unsafe first() }
        index += 1
        guard let record = try unsafe recordOrNext() else { return nil }
        // Whoever goes from record to record reads them.
        unsafe platform_prefetch_record(record.value.baseAddress, record.value.count)
        return unsafe record
    }

    /// `next` in bucket `key` that does not read the value, which is therefore not verified. The head of the
    /// block vouches for the key, the checksum and `valueSize`.
    mutating func skim() throws(BackendError) -> StoredRecord? {
        guard unsafe block != nil else { return try unsafe next() }
        index += 1
        while let block = try unsafe verifiedBlock() {
            if unsafe index < block.count { return unsafe block[index] }
            index = unsafe block.count
            guard try unsafe enter(tree.step(MDB_NEXT), above: block.bound) else { break }
        }
        return nil
    }

    /// The plain size of the value of the record that was returned last.
    package func valueSize(of record: StoredRecord) -> Int {
        unsafe block?.plainSize(ofValue: index) ?? record.value.count
    }

    /// What the record that was found last takes of its block, and the whole block. Both are 0 without one.
    package var storedSizes: (block: PackedSize, record: PackedSize) {
        guard let block = unsafe block else { return (0, 0) }
        return unsafe (PackedSize(block.bytes.count), PackedSize(Block.share(of: block[index])))
    }

    /// The record before the present one, or the last when it stands nowhere.
    package mutating func previous() throws(BackendError) -> StoredRecord? {
        guard hasBlocks else { return try unsafe record(of: tree.step(MDB_PREV)) }
        while let block = try unsafe verifiedBlock() {
            index = max(-1, index - 1)
            if index >= 0 { return try unsafe verifiedRecord(of: block) }
            if unsafe block.floor.isEmpty { return nil }
            try unsafe enterAtEnd(tree.step(MDB_PREV)) { unsafe $0.bound.elementsEqual(block.floor) }
        }
        return try unsafe last()
    }

    /// The record of the smallest key that is not below `key`.
    package mutating func seek(_ key: UnsafeRawBufferPointer) throws(BackendError) -> StoredRecord? {
        guard hasBlocks else { return try unsafe record(of: tree.step(MDB_SET_RANGE, from: key)) }
        if unsafe block?.covers(key) != true { try unsafe approach(key) }
        guard let block = try unsafe verifiedBlock() else {
            let bound = try ledger().bound
            guard unsafe bound.lexicographicallyPrecedes(key) else {
                throw unsafe tree.generation.damage(at: nil)
            }
            return nil
        }
        guard unsafe block.covers(key) else {
            throw unsafe tree.generation.damage(at: block.bytes.baseAddress)
        }
        index = unsafe block.lowerBound(of: key)
        return try unsafe recordOrNext()
    }

    /// Where to begin downwards: the record of the smallest key that is not below `place`; the last when
    /// there is none, or no place.
    mutating func last(upTo place: [UInt8]?) throws(BackendError) -> StoredRecord? {
        let found = try unsafe place?.withBuffer { (place) throws(BackendError) in try unsafe seek(place) }
        if let found = unsafe found { return unsafe found }
        return try unsafe last()
    }

    /// The record of exactly this key; quick when it lies near the present one.
    package mutating func find(_ key: UnsafeRawBufferPointer) throws(BackendError) -> StoredRecord? {
        guard hasBlocks else { return try unsafe record(of: tree.step(MDB_SET_KEY, from: key)) }
        if unsafe block?.covers(key) != true { try unsafe approach(key) }
        if let block = unsafe block {
            index = unsafe block.lowerBound(of: key)
            if unsafe index < block.count && block.key(index).order(to: key) == 0 {
                unsafe platform_prefetch_bytes(block[index].value.baseAddress, block[index].value.count)
                return try unsafe verifiedRecord(of: block)
            }
        }
        // This proves that there is none.
        _ = try unsafe seek(key)
        return nil
    }

    /// A copy of the value of exactly this key.
    mutating func value(of key: [UInt8]) throws(BackendError) -> [UInt8]? {
        try unsafe key.withBuffer { (key) throws(BackendError) in
            try unsafe find(key).map { unsafe [UInt8]($0.value) }
        }
    }

    /// Goes to the block that should cover the key, or nowhere if LMDB has none.
    private mutating func approach(_ key: UnsafeRawBufferPointer) throws(BackendError) {
        unsafe (block, isHeadVerified) = (nil, false)
        guard let node = try unsafe tree.step(MDB_SET_RANGE, from: key) else { return }
        // The search in the head would wait for one line of memory after the other.
        unsafe platform_prefetch_bytes(node.value.baseAddress, node.value.count)
        unsafe block = Block(node.value, bound: node.key)
        if unsafe block == nil { throw unsafe tree.generation.damage(at: node.value.baseAddress) }
    }

    /// The record at `index`, or where the block ends before it the first one of a later block.
    @inline(__always) private mutating func recordOrNext() throws(BackendError) -> StoredRecord? {
        while let block = try unsafe verifiedBlock() {
            if unsafe index < block.count { return try unsafe verifiedRecord(of: block) }
            index = unsafe block.count
            guard try unsafe enter(tree.step(MDB_NEXT), above: block.bound) else { break }
        }
        return nil
    }

    /// Goes to the beginning of the block with this floor. Returns false if the bucket rightly ends there.
    private mutating func enter(_ node: Tree.Node?, above floor: UnsafeRawBufferPointer) throws(BackendError)
        -> Bool
    {
        if unsafe node == nil, try unsafe ledger().bound.elementsEqual(floor) { return false }
        unsafe block = try tree.soundBlock(node) { unsafe $0.floor.order(to: floor) == 0 }
        (index, isHeadVerified) = (0, true)
        return true
    }

    private mutating func enterAtEnd(_ node: Tree.Node?, fits: (Block) -> Bool) throws(BackendError) {
        let entered = try unsafe tree.soundBlock(node, fits: fits)
        unsafe (block, index, isHeadVerified) = (entered, entered.count, true)
    }

    @inline(__always) private mutating func verifiedBlock() throws(BackendError) -> Block? {
        if !isHeadVerified, let block = unsafe block {
            guard unsafe block.hasSoundHead else {
                throw unsafe tree.generation.damage(at: block.bytes.baseAddress)
            }
            isHeadVerified = true
        }
        return unsafe block
    }

    @inline(__always) private mutating func verifiedRecord(of block: Block) throws(BackendError)
        -> StoredRecord
    {
        if unsafe block.hasCompressedValue(index) { return try unsafe expandedRecord(of: block) }
        let record = unsafe block[index]
        guard unsafe record.isSound(in: .key) else { return try unsafe damagedRecord(of: block) }
        return unsafe readsHeads ? record.head(ofPlainSize: record.value.count) ?? record : record
    }

    @inline(never) private mutating func expandedRecord(of block: Block) throws(BackendError) -> StoredRecord
    {
        if expander == nil { expander = ValueExpander() }
        // The record's checksum needs the whole value. Head and seal of the block vouch for a part.
        if readsHeads, isHeadVerified,
            let part = unsafe expander?.record(index, of: block, limit: StoredRecord.headSize),
            let head = unsafe part.head(ofPlainSize: block.plainSize(ofValue: index))
        {
            return unsafe head
        }
        guard let record = unsafe expander?.soundRecord(index, of: block) else {
            return try unsafe damagedRecord(of: block)
        }
        return unsafe record
    }

    @inline(never) private mutating func damagedRecord(of block: Block) throws(BackendError) -> StoredRecord {
        let (likely, error) = try unsafe tree.generation.damagedValue(
            index, of: block, accepts: acceptsDamage)
        acceptedDamage = error
        let expander = expander ?? ValueExpander()
        self.expander = expander
        return unsafe StoredRecord(
            key: block.key(index), value: expander.hold(likely), checksum: block[index].checksum)
    }

    /// The record of a node that is no block.
    private func record(of node: Tree.Node?) throws(BackendError) -> StoredRecord? {
        guard let node = unsafe node else { return nil }
        if tree.generation.format == .plain {
            return unsafe StoredRecord(key: node.key, value: node.value, checksum: 0)
        }
        guard let record = unsafe StoredRecord(in: tree.bucket, key: node.key, stored: node.value) else {
            throw unsafe tree.generation.damage(at: node.key.baseAddress)
        }
        return unsafe record
    }

    private func ledger() throws(BackendError) -> Ledger {
        try unsafe tree.generation.ledger(in: tree.transaction, after: commits)
    }
}
