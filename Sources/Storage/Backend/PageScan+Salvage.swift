/// Reads all that is sound of a damaged database of format 2, without LMDB.
///
/// It follows the trees of the newest commit as far as their pages can be read. Where the chain of blocks has
/// a gap, it takes the records of that gap from any page that is not free. Each record proves itself by its
/// checksum, and the `Ledger` tells how many are missing.
extension PageScan {
    private struct Commit {
        let page: Int
        let ledger: Ledger
        var roots: [Bucket: Int] = [:]
    }

    /// Where the number of the root page lies in the 48 bytes that describe a tree (`FileCheck`).
    private static let rootOffset = 40
    /// In a meta page: the roots of the free list and of the main database, and the number of the commit.
    private static let (freeRootOffset, mainRootOffset, commitOffset) = (80, 128, 144)

    private var metaPages: [[UInt8]] { [page(0), page(1)].filter { !$0.isEmpty } }

    /// Calls `body` with each sound record. Returns nil if the file has no readable list of its buckets.
    package func salvage(_ body: (Bucket, _ key: [UInt8], _ value: [UInt8]) -> Void) -> LostRecords? {
        // LMDB keeps the pages of the commit before the last, which serves if the last has lost its position.
        let recent = commits.sorted { $0.ledger.commits > $1.ledger.commits }.prefix(2)
        let positioned = recent.first { commit in
            read(.meta, of: commit) { _, _, _ in } == commit.ledger[.meta]
        }
        guard let commit = positioned ?? recent.first else { return nil }
        var losses = LostRecords(of: commit.ledger)
        for bucket in Bucket.allCases where bucket != .key {
            var keys = Set<[UInt8]>()
            losses.found[bucket] = read(bucket, of: commit) { bucket, key, value in
                keys.insert(key)
                body(bucket, key, value)
            }
            if !losses.isWhole(bucket) { losses.taken[bucket] = keys }
        }
        readKeys(of: commit, &losses, body)
        let newest = metaPages.max { $0.number(Self.commitOffset, 8) < $1.number(Self.commitOffset, 8) }
        losses.mayLackLastCommit =
            metaPages.count < 2 || newest?.number(Self.mainRootOffset, 8) != commit.page
        return losses
    }

    /// Each commit has one leaf with the ledger and the roots of the buckets, so no meta page is needed.
    private var commits: [Commit] {
        numbers.compactMap { number in
            var (ledger, roots) = (Ledger?.none, [Bucket: Int]())
            forEach(onLeaf: page(number), number, isInlineOnly: true, report: { _ in }) { _, key, value in
                if key == Ledger.name { ledger = unsafe value.withUnsafeBytes { unsafe Ledger($0) } }
                guard value.count == Self.rootOffset + 8,
                    let bucket = Bucket(name: String(decoding: key, as: UTF8.self))
                else { return }
                roots[bucket] = value.number(Self.rootOffset, 8)
            }
            return ledger.map { Commit(page: number, ledger: $0, roots: roots) }
        }
    }

    /// Calls `body` with the nodes of all leaves that can be reached from a page, in their order.
    private func walk(from root: Int?, _ body: Body) {
        var (waiting, seen) = (root.map { [$0] } ?? [], Set<Int>())
        while let number = waiting.popLast() {
            guard numbers.contains(number), seen.insert(number).inserted else { continue }
            let page = page(number)
            forEach(onLeaf: page, number, isInlineOnly: false, report: { _ in }, body)
            guard !page.isEmpty, page.number(10, 2) == 1 else { continue }
            for slot in stride(from: 16, to: min(page.number(12, 2), pageSize - 1), by: 2).reversed() {
                let node = page.number(slot, 2)
                if node + 8 <= pageSize { waiting.append(page.number(node, 6)) }
            }
        }
    }

    private func read(
        _ bucket: Bucket, of commit: Commit, _ body: (Bucket, [UInt8], [UInt8]) -> Void
    ) -> Ledger.Totals {
        var totals = Ledger.Totals()
        walk(from: commit.roots[bucket]) { _, key, stored in
            let checksum = unsafe key.withUnsafeBytes { key in
                unsafe stored.withUnsafeBytes {
                    unsafe StoredRecord(in: bucket, key: key, stored: $0)?.checksum
                }
            }
            guard let checksum else { return }
            totals.add(checksum)
            let value = Array(stored.dropLast(StoredRecord.trailerSize))
            guard key.count == FoldedKeys.prefixSize else { return body(bucket, key, value) }
            for item in FoldedKeys(value).items { body(bucket, key + item.rest, item.value) }
        }
        return totals
    }

    private func readKeys(
        of commit: Commit, _ losses: inout LostRecords, _ body: (Bucket, [UInt8], [UInt8]) -> Void
    ) {
        var reached = [UInt8]()
        walk(from: commit.roots[.key]) { place, bound, bytes in
            let offset = Int(place.page) * pageSize
            guard let block = Self.contents(of: bytes, bound: bound, at: offset),
                !block.floor.lexicographicallyPrecedes(reached)
            else { return }
            if block.floor != reached { losses.gaps.append((reached, block.floor)) }
            for (key, value) in block.sound {
                losses.found[.key].add(LostRecords.checksum(.key, key, value))
                body(.key, key, value)
            }
            for record in block.damaged { losses.damaged[record.key] = record }
            reached = bound
        }
        if reached != commit.ledger.bound { losses.gaps.append((reached, commit.ledger.bound)) }
        if losses.gaps.isEmpty { return }
        let free = freePages(of: commit)
        forEach(report: { _ in }) { place, key, value in
            guard losses.mayLack(.key, key), !free.contains(Int(place.page)) else { return }
            losses.take(.key, key, value)
            body(.key, key, value)
        }
    }

    /// Nil unless the head of the block is sound.
    private static func contents(
        of bytes: [UInt8], bound: [UInt8], at offset: Int
    ) -> (floor: [UInt8], sound: [([UInt8], [UInt8])], damaged: [DamagedRecord])? {
        let (arena, expander) = (Arena(), ValueExpander())
        defer { withExtendedLifetime(arena) {} }
        let (bytes, bound) = unsafe (bytes.withUnsafeBytes(arena.copy), bound.withUnsafeBytes(arena.copy))
        guard let block = unsafe Block(bytes, bound: bound), unsafe block.hasSoundHead else { return nil }
        var (sound, damaged) = ([([UInt8], [UInt8])](), [DamagedRecord]())
        for index in unsafe 0..<block.count {
            let key = unsafe Array(block.key(index))
            if let record = unsafe expander.soundRecord(index, of: block) {
                sound.append((key, unsafe Array(record.value)))
            } else {
                damaged.append(unsafe block.damagedRecord(index, at: offset))
            }
        }
        return (unsafe Array(block.floor), sound, damaged)
    }

    /// They may hold records that a compaction has deleted. Empty if no meta page leads to the commit.
    private func freePages(of commit: Commit) -> Set<Int> {
        let meta = metaPages.first { $0.number(Self.mainRootOffset, 8) == commit.page }
        var free = Set<Int>()
        walk(from: meta?.number(Self.freeRootOffset, 8)) { _, _, list in
            guard list.count >= 8 else { return }
            let count = min(list.number(0, 8), list.count / 8 - 1)
            free.formUnion((0..<count).map { list.number(8 + 8 * $0, 8) })
        }
        return free
    }
}
