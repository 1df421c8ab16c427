import CLMDB

/// Finds out which pages a read of bucket `key` needs that are not in memory, and waits for none of them.
///
/// LMDB's own search would wait for each missing page of the tree, so this walks the tree by itself
/// (`FileCheck` has the layout). What lies below a missing page is found by a later probe. A page that makes
/// no sense counts as present: the read that follows reports the damage.
///
/// Like a cursor, it must not outlive its transaction.
@safe package struct PageProbe {
    /// A value of the tree.
    @unsafe private struct Node {
        let key: UnsafeRawBufferPointer
        let size: Int
        /// Nil if the value lies in its leaf.
        let extent: Extent?
    }

    /// How far a walk looks ahead: so many blocks, or so many bytes in at least `countMin` blocks.
    private static let window = (count: 32, size: 512 << 10, countMin: 4)
    private static let (headerSize, depthMax) = (16, 32)

    private let file: Generation
    private let root: UInt64
    private let waitsForTree: Bool
    /// For the end of each extent that the kernel was asked about, whether it is in memory.
    private var known: [Int: Bool] = [:]
    private(set) var missing: [Extent] = []

    /// With `waitsForTree` only the blocks are asked about, and the pages above them are simply read.
    package init(_ transaction: borrowing ReadTransaction, waitsForTree: Bool) {
        (file, self.waitsForTree) = (transaction.generation, waitsForTree)
        let handle = transaction.handle
        root = unsafe Array(Bucket.key.name.utf8).withUnsafeBytes { name in
            var (key, value) = unsafe (MDB_val(name), MDB_val())
            let code = unsafe mdb_get(handle.transaction, Generation.names, &key, &value)
            return unsafe code == 0 && value.mv_size == 48 ? value.buffer.number(at: 40, UInt64.self) : .max
        }
    }

    /// Nil if everything that was looked for is in memory.
    package var missingPages: MissingPages? {
        missing.isEmpty ? nil : MissingPages(file: file, extents: missing)
    }

    /// Looks for the block that has this key.
    package mutating func look(for key: UnsafeRawBufferPointer) {
        unsafe walk(from: key) { probe, node in
            unsafe probe.check(node.extent)
            return false
        }
    }

    /// Looks for what `WriteTransaction.apply` reads to delete this key: its block, and of those beside it
    /// the heads, or all if they may be joined.
    package mutating func look(toDelete key: UnsafeRawBufferPointer) {
        var isPast = false
        unsafe walk(from: key, earlier: 1) { probe, node in
            let isOwn = unsafe !isPast && node.key.order(to: key) >= 0
            let isWhole = unsafe isOwn || Packing.isLoose(node.size)
            unsafe probe.check(isWhole ? node.extent : node.extent?.prefix(1))
            defer { isPast = isPast || isOwn }
            return !isPast
        }
    }

    /// Looks for the blocks that a walk from `key` through `end` reads next, or without `hasValues` for their
    /// heads. While the database is warm, the last one stands for all.
    ///
    /// Returns the bounds of the middle and of the last block; nil if no more were found than these.
    package mutating func look(
        from key: UnsafeRawBufferPointer, through end: [UInt8]? = nil, hasValues: Bool = true
    ) -> (middle: [UInt8], last: [UInt8])? {
        var bounds: [UnsafeRawBufferPointer] = unsafe []
        var (extents, size, isFull) = ([Extent](), 0, false)
        unsafe walk(from: key) { _, node in
            if let extent = unsafe node.extent { extents.append(hasValues ? extent : extent.prefix(1)) }
            if let end, unsafe !node.key.lexicographicallyPrecedes(end) { return false }
            unsafe bounds.append(node.key)
            if hasValues { size += unsafe node.size }
            isFull =
                unsafe bounds.count >= (size < Self.window.size ? Self.window.count : Self.window.countMin)
            return !isFull
        }
        check(extents.popLast())
        if file.cache.isCold { for extent in extents { check(extent) } }
        return unsafe isFull ? (Array(bounds[bounds.count / 2 - 1]), Array(bounds[bounds.count - 1])) : nil
    }

    /// Returns whether the extent is in memory, and otherwise notes what it lacks.
    @discardableResult private mutating func check(_ extent: Extent?) -> Bool {
        guard let extent, file.cache.isVisible else { return true }
        // The head of a block has another end than the whole.
        if let isPresent = known[extent.upperBound] { return isPresent }
        let part = file.missingPart(of: extent)
        known[extent.upperBound] = part == nil
        guard let part else { return true }
        missing.append(part)
        file.cache.markCold()
        return false
    }

    /// Nil unless it lies in the map.
    private func extent(page: UInt64, size: Int) -> Extent? {
        guard size < file.map.count, page < (file.map.count - size) / file.pageSize else { return nil }
        return Int(page) * file.pageSize..<Int(page) * file.pageSize + size
    }

    /// Visits the values from the first whose key is not below `key`, or from so many `earlier` in its leaf.
    /// Returns false if `visit` has, or if a page is missing.
    @discardableResult private mutating func walk(
        from key: UnsafeRawBufferPointer, earlier: Int = 0, below number: UInt64? = nil, depth: Int = 0,
        _ visit: (inout PageProbe, Node) -> Bool
    ) -> Bool {
        guard depth < Self.depthMax, let place = extent(page: number ?? root, size: file.pageSize),
            waitsForTree || check(place),
            let page = unsafe TreePage(.init(start: file.address(of: place.lowerBound), count: place.count))
        else { return false }
        let first = unsafe page.slot(for: key) - (page.isBranch ? 0 : earlier)
        for slot in unsafe max(0, first)..<page.count {
            guard let node = unsafe page[slot] else { return false }
            let goesOn: Bool
            if unsafe page.isBranch {
                goesOn = unsafe walk(from: key, earlier: earlier, below: node.page, depth: depth + 1, visit)
            } else {
                let size = unsafe node.size
                let extent = unsafe node.page.flatMap { self.extent(page: $0, size: Self.headerSize + size) }
                goesOn = unsafe visit(&self, Node(key: node.key, size: size, extent: extent))
            }
            guard goesOn else { return false }
        }
        return true
    }

    /// A branch or a leaf of LMDB. No number in it is trusted.
    @unsafe private struct TreePage {
        private let bytes: UnsafeRawBufferPointer
        let isBranch: Bool
        let count: Int

        init?(_ bytes: UnsafeRawBufferPointer) {
            let (flags, end) = unsafe (
                bytes.number(at: 10, UInt16.self), Int(bytes.number(at: 12, UInt16.self))
            )
            guard flags == 1 || flags == 2, (headerSize + 2...bytes.count).contains(end) else { return nil }
            unsafe (self.bytes, isBranch, count) = (bytes, flags == 1, (end - headerSize) / 2)
        }

        subscript(slot: Int) -> (key: UnsafeRawBufferPointer, size: Int, page: UInt64?)? {
            let start = unsafe Int(bytes.number(at: headerSize + 2 * slot, UInt16.self))
            guard let node = unsafe TreeNode(at: start, in: bytes, pageEnd: bytes.count, isBranch: isBranch)
            else { return nil }
            return unsafe (UnsafeRawBufferPointer(rebasing: bytes[node.key]), node.valueSize, node.page)
        }

        /// In a leaf the first slot whose key is not below `key`. In a branch the last one whose key is not
        /// above it; the key of the first means nothing there.
        func slot(for key: UnsafeRawBufferPointer) -> Int {
            let skipped = unsafe isBranch ? 1 : 0
            var (low, high) = unsafe (skipped, count)
            while low < high {
                let middle = (low + high) / 2
                let order = unsafe self[middle]?.key.order(to: key) ?? 1
                if order < skipped { low = middle + 1 } else { high = middle }
            }
            return low - skipped
        }
    }
}
