import CLMDB
import CPlatform

/// Has the kernel read the next blocks of bucket `key` at once, wherever they lie in the file.
///
/// Compactions scatter the blocks, and a cursor would wait for each of their pages in turn. LMDB's leaves say
/// where a block lies without its being read. To ask for pages that are in memory takes time too, so it asks
/// only while its thread reads from the disk.
package struct BlocksAhead {
    /// The blocks that are asked for at a time. A sync of the WAL may have to wait behind them.
    package static let count = 32

    private var reads = platform_thread_disk_reads()

    package init() {}

    /// Asks for what `WriteTransaction.apply` reads to delete these keys, which have to be in order: their
    /// blocks, and of those beside them the heads, or all if they may be joined.
    package mutating func ask(
        toDelete keys: some Sequence<[UInt8]>, in transaction: borrowing ReadTransaction
    ) throws(BackendError) {
        guard isReadingFromDisk() else { return }
        let tree = try unsafe Tree(.key, of: transaction.generation, in: transaction.handle.transaction)
        var bound: [UInt8] = []
        for key in keys where bound.lexicographicallyPrecedes(key) {
            guard let block = try unsafe tree.node(from: key) else { return }
            unsafe ReadAhead.ask(for: block.value)
            bound = unsafe Array(block.key)
            if let below = try unsafe tree.step(MDB_PREV) { unsafe ReadAhead.ask(for: below.asNeighbour) }
            if let above = try unsafe tree.node(from: bound + [0]) {
                unsafe ReadAhead.ask(for: above.asNeighbour)
            }
        }
    }

    /// Asks for the blocks from that of `key` on, until they have `size` bytes; without `hasValues`, for
    /// their heads. Returns the bound of the last, or nil if it has asked for none.
    mutating func ask(
        from key: [UInt8], size: Int, hasValues: Bool, in transaction: borrowing ReadTransaction
    ) throws(BackendError) -> [UInt8]? {
        guard isReadingFromDisk() else { return nil }
        let tree = try unsafe Tree(.key, of: transaction.generation, in: transaction.handle.transaction)
        var (next, count, asked) = try unsafe (tree.node(from: key), 0, 0)
        var bound: [UInt8]?
        while let block = unsafe next, count < Self.count, asked < size {
            let wanted = unsafe hasValues ? block.value : block.head
            unsafe ReadAhead.ask(for: wanted)
            (bound, count, asked) = unsafe (Array(block.key), count + 1, asked + wanted.count)
            unsafe next = try tree.step(MDB_NEXT)
        }
        return bound
    }

    /// Whether the thread has read from the disk since the last call, by a page fault or by asking.
    private mutating func isReadingFromDisk() -> Bool {
        let before = reads
        reads = platform_thread_disk_reads()
        return reads != before
    }
}

extension Tree {
    fileprivate func node(from key: [UInt8]) throws(BackendError) -> Node? {
        try unsafe key.withBuffer { (key) throws(BackendError) in try unsafe step(MDB_SET_RANGE, from: key) }
    }
}

extension Tree.Node {
    /// The first byte of the block. The rest of the head is nearly always on the same page.
    fileprivate var head: UnsafeRawBufferPointer { unsafe UnsafeRawBufferPointer(rebasing: value.prefix(1)) }

    fileprivate var asNeighbour: UnsafeRawBufferPointer { unsafe Packing.isLoose(value.count) ? value : head }
}
