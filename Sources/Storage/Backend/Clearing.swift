import CLMDB
import CPlatform

/// Keeps adjacent free pages at the head of LMDB's free list, so that a large value costs the same however
/// many scattered pages were freed before.
///
/// 1. LMDB looks for adjacent pages by merging the records of its free list one by one, which takes the
///    square of their number: a quarter of a second for 900 MiB.
/// 2. The commit stores the merged list with the lowest pages first. If those are scattered, the next large
///    value searches it all again, and so does each one after it.
///
/// So when such searches recur, the blocks in a stretch of low pages are written again. LMDB puts them into
/// the gaps before that stretch, which is then free as a whole. Source: `mdb_page_alloc` and
/// `mdb_freelist_save` in LMDB's mdb.c.
struct Clearing {
    /// A search among so many free pages costs less than a commit.
    private static let headPages = 8192
    /// The size of a stretch, which a transaction has in memory if it clears one.
    private static let stretchPages = 2048
    /// One search of a list is worth as many commits as the list has pages, divided by this.
    private static let pagesPerCommit = 1024
    /// A stretch that was cleared reaches the head only two commits later, by one more search.
    private static let searchesMax = 3

    /// What the recent searches were worth in commits, minus the commits that needed none.
    private var debt = 0
    /// The pages that the next transaction has to clear.
    var due: Range<Int>?

    /// Has to be called after each commit of keys. `largest` is the number of pages of its largest block.
    mutating func committed(largest: Int, _ reader: borrowing ReadTransaction) {
        let list = FreeList(reader, seeking: min(largest, Self.stretchPages / 4))
        guard list.pagesBeforeRun > Self.headPages else { return debt = max(debt - 1, 0) }
        let worth = list.pageCount / Self.pagesPerCommit
        debt += worth
        guard debt > Self.searchesMax * worth else { return }
        (debt, due) = (0, list.stretchStart..<list.stretchStart + Self.stretchPages)
    }

    /// The free list in the order in which LMDB searches it. It is read only up to a run within its head.
    private struct FreeList {
        private(set) var pageCount = 0
        /// The pages that a search passes before it has a run of adjacent ones. It stops counting behind the
        /// head.
        private(set) var pagesBeforeRun = 0
        /// The page before which enough are free to take the blocks of a stretch.
        private(set) var stretchStart = 0

        init(_ reader: borrowing ReadTransaction, seeking wanted: Int) {
            var (previous, run) = (0, 0)
            unsafe reader.forEachFreeList { pages in
                pageCount += pages.count / 8
                // The lowest page of a record is its last.
                for offset in stride(from: pages.count - 8, through: 0, by: -8) {
                    if pagesBeforeRun > headPages { break }
                    let page = unsafe pages.number(at: offset, Int.self)
                    (previous, run) = (page, page &- 1 == previous ? run + 1 : 1)
                    if run >= wanted { return false }
                    pagesBeforeRun += 1
                    if pagesBeforeRun == stretchPages { stretchStart = Int(UInt32(truncatingIfNeeded: page)) }
                }
                return true
            }
        }
    }
}

extension Tree {
    /// Writes the blocks again that begin in these pages, and one of each leaf that is there. Their bytes
    /// stay the same, checksums included.
    func clear(_ pages: Range<Int>) throws(BackendError) {
        /// Nil outside of `pages`. What this transaction has written is not in the map.
        func page(of bytes: UnsafeRawBufferPointer) -> Int? {
            let page = generation.offset(of: UInt(bitPattern: bytes.baseAddress)).map {
                $0 / BlankFile.pageSize
            }
            return page.flatMap { pages.contains($0) ? $0 : nil }
        }
        var (bounds, seen, room) = ([[UInt8]](), Set<Int>(), pages.count * BlankFile.pageSize)
        var next = try unsafe step(MDB_FIRST)
        while room > 0, let node = unsafe next {
            let moved = unsafe [page(of: node.key), page(of: node.value)].compactMap(\.self)
            if !seen.isSuperset(of: moved) {
                seen.formUnion(moved)
                bounds.append(unsafe [UInt8](node.key))
                room -= unsafe node.value.count
            }
            unsafe next = try step(MDB_NEXT)
        }
        for bound in bounds {
            try unsafe bound.withBuffer { (key) throws(BackendError) in
                let block = try unsafe soundBlock(step(MDB_SET_KEY, from: key)) { _ in true }
                try unsafe verifyPages(of: block)
                let bytes = unsafe [UInt8](block.bytes)
                try unsafe reserve(bytes.count, under: key).copyBytes(from: bytes)
            }
        }
    }
}
