import CLMDB
import CPlatform

/// Turns scattered free pages into adjacent ones while they make large values expensive, so that such a value
/// does not pay for what was deleted long before.
///
/// 1. LMDB looks for adjacent pages by merging the records of its free list one by one, which takes the
///    square of their number: a quarter of a second for 900 MiB.
/// 2. The commit stores the merged list with the lowest pages first. If those are scattered, the next large
///    value searches it all again, and so does each one after it.
///
/// So while such searches recur, each is followed by a `Move`, which uses up the first gaps. The pages that
/// it frees are adjacent among themselves. They have to be, because their record goes to the end of the list,
/// and no search may ever merge it with the others. Source: `mdb_page_alloc` and `mdb_freelist_save` in
/// LMDB's mdb.c.
struct Clearing {
    /// The blocks just before the first gap are written again, and so go into the gaps that follow.
    struct Move {
        /// The first and the highest free page in the head of the list.
        var firstGap = 0
        var lastGap = 0
        /// The most adjacent pages there. Larger blocks stay where they are.
        var gapPagesMax = 0
        var pageCount = 0
    }

    /// A search among so many free pages costs less than a commit.
    private static let headPages = 8192
    /// One search of a list is worth as many commits as the list has pages, divided by this.
    private static let pagesPerCommit = 1024
    /// So many searches are cheaper than moves.
    private static let searchesMax = 3
    /// A move writes this share of the list, and at most 8 MiB.
    private static let (movesPerList, movedPagesMax) = (64, 2048)

    /// What the recent searches were worth in commits, minus the commits that needed none.
    private var debt = 0
    /// The pages of all moves, minus those that were written for clients since. It stays below the length of
    /// the list, so that moves which do not help cannot take the disk.
    private var movedPages = 0
    /// What the next transaction has to do.
    var due: Move?

    /// Has to be called after each commit of keys, with the pages of its blocks and of the largest of them.
    mutating func committed(pages: Int, largest: Int, _ reader: borrowing ReadTransaction) {
        movedPages = max(movedPages - pages, 0)
        let list = FreeList(reader, seeking: largest)
        guard list.pagesBeforeRun > Self.headPages else { return debt = max(debt - 1, 0) }
        let worth = list.pageCount / Self.pagesPerCommit
        debt = min(debt, Self.searchesMax * worth) + worth
        guard debt > Self.searchesMax * worth, movedPages < list.pageCount else { return }
        var move = list.head
        move.pageCount = min(list.pageCount / Self.movesPerList, Self.movedPagesMax)
        (due, movedPages) = (move, movedPages + move.pageCount)
    }

    /// The free list in the order in which LMDB searches it. It is read only up to a run within its head.
    private struct FreeList {
        private(set) var pageCount = 0
        /// The pages that a search passes before it has a run of adjacent ones. It stops counting behind the
        /// head.
        private(set) var pagesBeforeRun = 0
        private(set) var head = Move()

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
                    if pagesBeforeRun == 0 { head.firstGap = page }
                    (head.lastGap, head.gapPagesMax) = (max(head.lastGap, page), max(head.gapPagesMax, run))
                    pagesBeforeRun += 1
                }
                return true
            }
        }
    }
}

extension Tree {
    private static let pageHeaderSize = 16

    /// The bytes of the blocks stay the same, checksums included. It stops at the first block that LMDB does
    /// not put into one of the gaps, which is also so while a reader still needs them.
    func carryOut(_ move: Clearing.Move) throws(BackendError) {
        var room = move.pageCount
        for bound in try bounds(for: move) where room > 0 {
            let page = try unsafe bound.withBuffer { (key) throws(BackendError) in
                let block = try unsafe soundBlock(step(MDB_SET_KEY, from: key)) { _ in true }
                try unsafe verifyPages(of: block)
                let bytes = unsafe [UInt8](block.bytes)
                let target = try unsafe reserve(bytes.count, under: key)
                unsafe target.copyBytes(from: bytes)
                room -= Packing.pages(ofBlock: bytes.count)
                // The header of an overflow page begins with its number.
                return unsafe target.baseAddress.map { unsafe ($0 - Self.pageHeaderSize).load(as: Int.self) }
            }
            guard let page, page <= move.lastGap else { return }
        }
    }

    /// The keys of enough blocks with pages of their own: those before the first gap, the nearest first, and
    /// then those at the end of the file. What this transaction has written is not in the map.
    private func bounds(for move: Clearing.Move) throws(BackendError) -> [[UInt8]] {
        var (blocks, distanceMax) = ([(distance: UInt, bound: [UInt8])](), UInt.max)
        var next = try unsafe step(MDB_LAST)
        while let node = unsafe next {
            if let offset = unsafe generation.offset(of: UInt(bitPattern: node.value.baseAddress)),
                offset % BlankFile.pageSize == Self.pageHeaderSize,
                unsafe Packing.pages(ofBlock: node.value.count) <= move.gapPagesMax,
                case let distance = UInt(bitPattern: move.firstGap &- offset / BlankFile.pageSize),
                distance < distanceMax
            {
                blocks.append((distance, unsafe [UInt8](node.key)))
            }
            if blocks.count == 2 * move.pageCount {
                blocks.sort { $0.distance < $1.distance }
                distanceMax = blocks[move.pageCount].distance
                blocks.removeLast(move.pageCount)
            }
            unsafe next = try step(MDB_PREV)
        }
        return blocks.sorted { $0.distance < $1.distance }.map(\.bound)
    }
}
