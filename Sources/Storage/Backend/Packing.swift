/// Decides which records share a `Block`. Readers do not depend on it.
///
/// LMDB gives a value of more than half a page whole pages. The more records share them, the less is unused;
/// the fewer, the less is written again when one of them is deleted. So a block ends with the first record
/// after which its last page is nearly full, or else with the one after which it is fullest.
///
/// Records are given by their shares (`Block.share`).
enum Packing {
    private static let (pageSize, pageHeader) = (BlankFile.pageSize, 16)
    /// The header of a block with a revision as its floor.
    private static let emptySize = Block.headerSize + 12
    /// A block of many records has at most this size, and one of up to four the larger one. etcd, too, keeps
    /// two to four large records together.
    private static let (sizeMax, fewRecords, sizeOfFewMax) = (2 * pageSize - pageHeader, 4, 1 << 20)
    /// Unused bytes for each record that are not worth a larger block.
    private static let unusedPerRecord = 256
    /// What a block takes of a leaf page.
    static let nodeSize = 32

    /// How many of the first records make one block; at least one.
    static func firstCount(of shares: ArraySlice<Int>) -> Int {
        var (size, best) = (emptySize, (count: 1, unused: 1, room: 1))
        for (place, share) in shares.enumerated() {
            let count = place + 1
            size += share
            if count > 1, size > sizeMax, count > fewRecords || size > sizeOfFewMax { return best.count }
            if count == shares.count { break }
            let room = pages(ofBlock: size) * pageSize
            let unused = room - pageHeader - size
            if shares[shares.startIndex + count] <= unused { continue }
            if unused <= max(min(room / 16, count * unusedPerRecord), room / 256) { return count }
            if unused * best.room <= best.unused * room { best = (count, unused, room) }
        }
        return shares.count
    }

    /// The pages of all blocks that the records make.
    static func pages(of shares: [Int]) -> Int {
        var (rest, total) = (shares[...], 0)
        while !rest.isEmpty {
            let count = firstCount(of: rest)
            total += pages(ofBlock: rest.prefix(count).reduce(emptySize, +))
            rest = rest.dropFirst(count)
        }
        return total
    }

    /// The bytes that those blocks take at most, with their part of the leaves.
    static func fileSize(of shares: [Int]) -> Int { pages(of: shares) * (pageSize + nodeSize) }

    static func pages(ofBlock size: Int) -> Int { (pageHeader + size + pageSize - 1) / pageSize }

    /// Whether a block of `size` bytes leaves so much unused that the rest of a neighbour will often join it.
    static func isLoose(_ size: Int) -> Bool { pages(ofBlock: size + pageSize / 4) == pages(ofBlock: size) }

    /// Whether it is worth writing a block of `size` bytes again, so that its records and those beside them
    /// take `joined` pages, where the latter alone take `alone`.
    static func isWorthJoining(_ size: Int, joined: Int, alone: Int) -> Bool {
        let own = pages(ofBlock: size)
        return (own + alone - joined) * 128 >= own
    }
}

/// The bytes that a new database with some records takes at most.
package struct SizeEstimate {
    private static let pageSize = BlankFile.pageSize

    private var size = 0
    private var shares: [Int] = []

    package init() {}

    /// Records have to be added in the order of buckets and keys.
    package mutating func add(_ bucket: Bucket, keySize: Int, valueSize: Int) {
        guard bucket == .key else {
            // A leaf may be half empty.
            let node = Packing.nodeSize + keySize + valueSize
            size += node <= Self.pageSize / 2 ? 2 * node : (Packing.pages(ofBlock: node) + 1) * Self.pageSize
            return
        }
        shares.append(Block.slotSize + keySize + valueSize)
        if shares.count == 1 << 16 { (size, shares) = (sizeOfRecords, []) }
    }

    private var sizeOfRecords: Int { size + Packing.fileSize(of: shares) }

    /// With branch pages, and pages that later transactions have replaced.
    package var bytes: Int { sizeOfRecords * 33 / 32 }
}
