import CPlatform
import Glibc

/// Walks every page of a database file that a reader could reach, before LMDB maps it.
///
///     page      pgno u64 | pad u16 | flags u16 | lower u16, upper u16 (or: pages u32) | offsets u16 …
///     meta      page header, magic u32 BEEFC0DE, version u32 1, address u64, map size u64,
///               2 x database (48 bytes), last page u64, transaction u64
///     database  page size u32, flags u16, depth u16, 4 x counts u64, root u64
///     node      low u16 | high u16 | flags u16 | key size u16 | key | data
///               (branch: low, high, flags are the child's page number; leaf: low, high the data size)
///
/// Source: LMDB 0.9 mdb.c. What it proves: all offsets, sizes and page numbers stay inside their page and
/// the file, so no read through LMDB leaves the map or meets a page of the wrong kind; no page has two
/// owners or is free and in use, so no write destroys what a read needs; and all keys are in order, under the
/// right branches, so every key that a scan meets is found by a search. Of the counts of pages only the free
/// list's are compared: LMDB's compacting copy refuses a file where they are wrong.
@safe package struct FileCheck: @unchecked Sendable {
    // Sendable: the bytes are only read.
    private let path: String
    private let bytes: UnsafeRawBufferPointer
    private var pageSize = 4096
    private var pages = 0
    /// One bit for each page seen, in use or free.
    var seen: [UInt64] = []
    private(set) var isInFreeList = false
    /// Branch, leaf and overflow pages of the free list's own tree.
    private var freeListPages: [UInt64] = [0, 0, 0]
    /// Of the tree being walked: nodes of its leaves, and on which level (from 1) the leaves are.
    var entries: UInt64 = 0
    var leafDepth = 0
    /// A bucket holds no buckets. A file that nests them could exhaust the stack.
    private var isInBucket = false
    /// Without this the overflow pages of bucket `key` are claimed, but not read. `Tree.verifyPages` then
    /// checks them before LMDB relies on their headers.
    private var readsBlocks = true
    private var isInBlocks = false
    /// Of that tree, too: the last key met, and the least the next one may be (its branch's).
    var previousKey: Range<Int>?
    var leastKey: Range<Int>?
    /// How many threads may walk a tree.
    var threads: Int
    /// Pages on this level are not walked, but noted in `spans`; 0 for none.
    var spanDepth = 0
    var spans: [Span] = []

    /// The flags of a page; others (dirty, loose …) LMDB trusts, but never writes.
    private static let (branch, leaf, overflow, meta): (UInt16, UInt16, UInt16, UInt16) = (1, 2, 4, 8)
    private static let depthMax = 32
    private static let threadsMax = 8

    /// The size of the file; 0 when it does not exist or is empty (LMDB then makes a new database).
    package static func check(
        path: String, readsBlocks: Bool = true,
        threads: Int = min(Int(platform_processor_count()), threadsMax)
    ) throws(BackendError) -> Int {
        let descriptor = unsafe open(path, O_RDONLY | O_CLOEXEC)
        if descriptor < 0, errno == ENOENT { return 0 }
        guard descriptor >= 0 else { throw .system(call: "open", path: path, errno: errno) }
        defer { close(descriptor) }
        var status = stat()
        guard unsafe fstat(descriptor, &status) == 0 else {
            throw .system(call: "fstat", path: path, errno: errno)
        }
        guard status.st_mode & S_IFMT == S_IFREG else { throw .corrupted(path: path, offset: 0) }
        let size = Int(status.st_size)
        if size == 0 { return 0 }
        guard let map = unsafe mmap(nil, size, PROT_READ, MAP_SHARED, descriptor, 0), unsafe map != MAP_FAILED
        else { throw .system(call: "mmap", path: path, errno: errno) }
        defer { unsafe munmap(map, size) }
        let bytes = unsafe UnsafeRawBufferPointer(start: map, count: size)
        var check = unsafe FileCheck(path: path, bytes: bytes, threads: threads)
        check.readsBlocks = readsBlocks
        // The kernel would read the blocks around each leaf. Without the advice the result is the same.
        if !readsBlocks { _ = unsafe madvise(map, size, MADV_RANDOM) }
        try check.run()
        return size
    }

    private init(path: String, bytes: UnsafeRawBufferPointer, threads: Int) {
        self.path = path
        self.threads = threads
        unsafe self.bytes = unsafe bytes
    }

    private func load<T: BitwiseCopyable>(_ offset: Int, as type: T.Type) -> T {
        // Callers have checked offset against the size of the file.
        unsafe bytes.loadUnaligned(fromByteOffset: offset, as: type)
    }

    private mutating func run() throws(BackendError) {
        guard unsafe bytes.count >= 8192 else {
            throw unsafe .truncated(path: path, needed: 8192, size: bytes.count)
        }
        pageSize = Int(load(16 + 24, as: UInt32.self))
        guard pageSize >= 512, pageSize <= 65536, pageSize & (pageSize - 1) == 0 else {
            throw .corrupted(path: path, offset: 16 + 24)
        }
        guard unsafe bytes.count >= 2 * pageSize else {
            throw unsafe .truncated(path: path, needed: 2 * pageSize, size: bytes.count)
        }
        var newest = 0
        for start in [0, pageSize] {
            guard load(start + 10, as: UInt16.self) == FileCheck.meta,
                load(start + 16, as: UInt32.self) == 0xBEEF_C0DE,
                load(start + 20, as: UInt32.self) & 0x7FFF_FFFF == 1,
                load(start + 16 + 24, as: UInt32.self) == UInt32(pageSize)
            else { throw .corrupted(path: path, offset: start) }
            if load(start + 16 + 128, as: UInt64.self) > load(newest + 16 + 128, as: UInt64.self) {
                newest = start
            }
        }
        let last = load(newest + 16 + 120, as: UInt64.self)
        guard last < 1 << 40 else { throw .corrupted(path: path, offset: newest) }
        pages = Int(last) + 1
        guard unsafe pages <= 2 * (bytes.count / pageSize) + 1024 else {
            throw unsafe .truncated(path: path, needed: pages * pageSize, size: bytes.count)
        }
        seen = Array(repeating: 0, count: pages / 64 + 1)
        for database in 0..<2 {
            isInFreeList = database == 0
            try walk(database: newest + 16 + 24 + 48 * database)
        }
    }

    /// Walks the tree whose 48 bytes lie at `offset`. Only the free list has integer keys (flag 8); its
    /// flags also hold those of the environment (0x4000, MDB_NOSUBDIR).
    private mutating func walk(database offset: Int) throws(BackendError) {
        let flags = load(offset + 4, as: UInt16.self)
        guard isInFreeList ? flags & ~0x4000 == 8 : flags == 0 else {
            throw .corrupted(path: path, offset: offset)
        }
        let root = load(offset + 40, as: UInt64.self)
        let outer = (entries, leafDepth, previousKey, leastKey)
        (entries, leafDepth, previousKey, leastKey) = (0, 0, nil, nil)
        if root != .max { try walk(root: root, depth: Int(load(offset + 6, as: UInt16.self))) }
        guard entries == load(offset + 32, as: UInt64.self),
            leafDepth == Int(load(offset + 6, as: UInt16.self))
        else { throw .corrupted(path: path, offset: offset) }
        if isInFreeList {
            for (index, count) in freeListPages.enumerated()
            where count != load(offset + 8 + 8 * index, as: UInt64.self) {
                throw .corrupted(path: path, offset: offset + 8 + 8 * index)
            }
        }
        (entries, leafDepth, previousKey, leastKey) = outer
    }

    /// The byte offset of a page in use, after its number is checked against its header.
    private mutating func locate(_ number: UInt64) throws(BackendError) -> Int {
        guard number >= 2, number < UInt64(pages) else { throw .corrupted(path: path, offset: 0) }
        let start = Int(number) * pageSize
        guard unsafe start + pageSize <= bytes.count else {
            throw unsafe .truncated(path: path, needed: start + pageSize, size: bytes.count)
        }
        guard load(start, as: UInt64.self) == number else { throw .corrupted(path: path, offset: start) }
        try claim(number)
        return start
    }

    /// Notes the one owner of a page.
    private mutating func claim(_ number: UInt64) throws(BackendError) {
        let (word, bit) = (Int(number / 64), UInt64(1) << (number % 64))
        guard number >= 2, number < UInt64(pages), seen[word] & bit == 0 else {
            throw .corrupted(path: path, offset: Int(min(number, 1 << 40)) * pageSize)
        }
        seen[word] |= bit
    }

    mutating func walk(page number: UInt64, depth: Int) throws(BackendError) {
        if depth == spanDepth {
            spans.append(Span(page: number, leastKey: leastKey))
            leastKey = nil
            return
        }
        let start = try locate(number)
        let flags = load(start + 10, as: UInt16.self)
        let lower = Int(load(start + 12, as: UInt16.self))
        let upper = Int(load(start + 14, as: UInt16.self))
        let isBranch = flags == FileCheck.branch
        guard flags == FileCheck.branch || flags == FileCheck.leaf,
            lower >= 16, lower & 1 == 0, lower <= upper, upper <= pageSize, depth < FileCheck.depthMax,
            !isBranch || lower >= 18
        else { throw .corrupted(path: path, offset: start) }
        if isInFreeList { freeListPages[isBranch ? 0 : 1] += 1 }
        if !isBranch {
            guard leafDepth == 0 || leafDepth == depth else { throw .corrupted(path: path, offset: start) }
            leafDepth = depth
            entries += UInt64((lower - 16) / 2)
        }
        if isBranch, !readsBlocks { startReadingChildren(of: start, count: (lower - 16) / 2) }
        for slot in 0..<(lower - 16) / 2 {
            let offset = Int(load(start + 16 + 2 * slot, as: UInt16.self))
            guard offset >= upper, offset + 8 <= pageSize else { throw .corrupted(path: path, offset: start) }
            let (place, end) = (start + offset, start + pageSize)
            guard let node = unsafe TreeNode(at: place, in: bytes, pageEnd: end, isBranch: isBranch),
                // The key of a branch's first node means nothing.
                isBranch && slot == 0 || precedes(previousKey, node.key)
            else { throw .corrupted(path: path, offset: place) }
            if isBranch, let child = node.page {
                if slot > 0 { leastKey = node.key }
                try walk(page: child, depth: depth + 1)
            } else {
                // The next leaf is most often the next page, with its nodes at the same places.
                unsafe platform_prefetch(bytes.baseAddress?.advanced(by: start + pageSize + offset))
                try walk(leaf: node, at: place)
            }
        }
    }

    /// Has the kernel read the children of a branch side by side. The walk refuses wrong numbers later.
    private func startReadingChildren(of start: Int, count: Int) {
        for slot in 0..<count {
            let node = start + min(Int(load(start + 16 + 2 * slot, as: UInt16.self)), pageSize - 8)
            let child = Int(load(node, as: UInt32.self)) * pageSize
            guard unsafe child + pageSize <= bytes.count else { return }
            let extent = (child..<child + pageSize).aligned(to: Extent.kernelPageSize)
            let address = unsafe UnsafeMutableRawPointer(
                mutating: bytes.baseAddress?.advanced(by: extent.lowerBound))
            _ = unsafe madvise(address, extent.count, MADV_WILLNEED)
        }
    }

    private mutating func walk(leaf: TreeNode, at node: Int) throws(BackendError) {
        let (key, data, size) = (leaf.key, leaf.key.upperBound, leaf.valueSize)
        let flags = load(node + 4, as: UInt16.self)
        guard flags & ~3 == 0, leastKey.map({ !precedes(key, $0) }) ?? true, !isInFreeList || key.count == 8
        else { throw .corrupted(path: path, offset: node) }
        (previousKey, leastKey) = (key, nil)
        var content = data
        if let first = leaf.page, isInBlocks, !readsBlocks {
            try claimBlock(at: first, size: size, node: node)
        } else if let first = leaf.page {
            let start = try locate(first)
            let count = Int(load(start + 12, as: UInt32.self))
            guard load(start + 10, as: UInt16.self) == FileCheck.overflow, count >= 1,
                16 + size <= count * pageSize
            else { throw .corrupted(path: path, offset: start) }
            guard unsafe start + count * pageSize <= bytes.count else {
                throw unsafe .truncated(path: path, needed: start + count * pageSize, size: bytes.count)
            }
            for page in 1..<max(count, 1) { try claim(UInt64(start / pageSize + page)) }
            if isInFreeList { freeListPages[2] += UInt64(count) }
            content = start + 16
        } else if flags & 2 != 0 {
            guard size == 48, !isInBucket else { throw .corrupted(path: path, offset: node) }
            isInBucket = true
            isInBlocks = unsafe bytes[key].elementsEqual(Bucket.key.name.utf8)
            try walk(database: data)
            (isInBucket, isInBlocks) = (false, false)
        }
        if isInFreeList { try walkFreePages(content, size: size) }
    }

    /// Notes the pages that a block of this size has.
    private mutating func claimBlock(at first: UInt64, size: Int, node: Int) throws(BackendError) {
        guard first < UInt64(pages) else { throw .corrupted(path: path, offset: node) }
        let end = Int(first) + (16 + size + pageSize - 1) / pageSize
        guard unsafe end * pageSize <= bytes.count else {
            throw unsafe .truncated(path: path, needed: end * pageSize, size: bytes.count)
        }
        for page in Int(first)..<end { try claim(UInt64(page)) }
    }

    /// Whether one key, each given by its place in the file, is less than the other; nil is before all.
    func precedes(_ left: Range<Int>?, _ right: Range<Int>) -> Bool {
        guard let left else { return true }
        if isInFreeList, left.count == 8, right.count == 8 {
            return load(left.lowerBound, as: UInt64.self) < load(right.lowerBound, as: UInt64.self)
        }
        // Callers have checked both ranges against the size of the file.
        guard let base = unsafe bytes.baseAddress else { return false }
        let order = unsafe memcmp(
            base + left.lowerBound, base + right.lowerBound, min(left.count, right.count))
        return order != 0 ? order < 0 : left.count < right.count
    }

    /// A record of the free list: a count and that many page numbers.
    private mutating func walkFreePages(_ data: Int, size: Int) throws(BackendError) {
        guard size >= 8 else { throw .corrupted(path: path, offset: data) }
        let count = load(data, as: UInt64.self)
        guard count < UInt64(size / 8) else { throw .corrupted(path: path, offset: data) }
        for index in 0..<Int(count) { try claim(load(data + 8 + 8 * index, as: UInt64.self)) }
    }
}
