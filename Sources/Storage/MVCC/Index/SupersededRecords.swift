/// The records that compactions will delete: every change that a later one of its key has replaced, and every
/// tombstone. Each takes 16 bytes.
///
/// They are sorted by the revision at which a compaction deletes them. So a compaction takes the front of
/// this queue, however many keys there are.
struct SupersededRecords {
    struct Item {
        var main: Int64
        /// Sub revision and the tombstone flag of `Payload`.
        var subFlags: UInt32
        /// A compaction at `Chunk.base` plus this, or above, deletes the record.
        var due: UInt32

        var revision: Revision { Revision(main: main, sub: Int64(subFlags & Payload.subMask)) }
        var key: RevisionKey { RevisionKey(revision, isTombstone: subFlags & Payload.tombstone != 0) }
    }

    private struct Chunk {
        var base: Int64
        var items: [Item] = []

        /// How many of the items, which are in order, are due at `limit`.
        func count(dueAt limit: Int64) -> Int {
            var (low, high) = (0, items.count)
            while low < high {
                let middle = (low + high) / 2
                if base + Int64(items[middle].due) <= limit { low = middle + 1 } else { high = middle }
            }
            return low
        }
    }

    static let chunkItems = 4096

    private var chunks: [Chunk] = []
    /// Tombstones of the newest revision: the first compaction that deletes them is one above it.
    private var fresh: [Item] = []
    /// The earlier ones of that revision, if they have filled chunks.
    private var freshChunks: [Chunk] = []
    private(set) var count = 0

    var footprint: Int {
        (chunks + freshChunks).reduce(fresh.capacity) { $0 + $1.items.capacity } * MemoryLayout<Item>.stride
    }

    /// A record and the first revision at which a compaction deletes it.
    struct Due {
        let due: Int64
        let main: Int64
        let subFlags: UInt32

        /// Adds what the changes of one key, oldest first, leave for compactions.
        static func add(of changes: [Change], to all: inout [Due]) {
            for (place, change) in changes.enumerated() {
                if change.isTombstone {
                    let subFlags = change.subFlags & (Payload.subMask | Payload.tombstone)
                    all.append(Due(due: change.main + 1, main: change.main, subFlags: subFlags))
                } else if place + 1 < changes.count {
                    let subFlags = change.subFlags & Payload.subMask
                    all.append(Due(due: changes[place + 1].main, main: change.main, subFlags: subFlags))
                }
            }
        }
    }

    init() {}

    /// All there are, by rising `due`.
    init(_ all: [Due]) {
        for each in all { append(Item(main: each.main, subFlags: each.subFlags, due: 0), due: each.due) }
        count = all.count
    }

    /// Adds `change`, which a change of revision `main` has replaced.
    mutating func add(_ change: Change, replacedAt main: Int64) {
        // A tombstone was added when it was made.
        if change.isTombstone { return }
        settle(before: main)
        append(Item(main: change.main, subFlags: change.subFlags & Payload.subMask, due: 0), due: main)
        count += 1
    }

    mutating func add(tombstone change: Change) {
        settle(before: change.main)
        let subFlags = change.subFlags & (Payload.subMask | Payload.tombstone)
        if fresh.count == Self.chunkItems {
            freshChunks.append(Chunk(base: change.main + 1, items: fresh))
            fresh = []
            fresh.reserveCapacity(Self.chunkItems)
        }
        fresh.append(Item(main: change.main, subFlags: subFlags, due: 0))
        count += 1
    }

    /// Removes and returns what a compaction at `limit` deletes, in pieces, of which only one is copied.
    mutating func take(through limit: Int64) -> [[Item]] {
        settle(before: limit)
        let whole = chunks.prefix { $0.count(dueAt: limit) == $0.items.count }
        var taken = whole.map(\.items)
        chunks.removeFirst(whole.count)
        if let due = chunks.first?.count(dueAt: limit), due > 0 {
            taken.append(Array(chunks[0].items[..<due]))
            chunks[0].items.removeFirst(due)
        }
        for items in taken { count -= items.count }
        return taken
    }

    /// Puts the tombstones of a revision below `main` into their place.
    private mutating func settle(before main: Int64) {
        guard let first = fresh.first, first.main < main else { return }
        if !freshChunks.isEmpty {
            chunks += freshChunks
            freshChunks = []
        }
        for item in fresh { append(item, due: item.main + 1) }
        fresh.removeAll()
    }

    private mutating func append(_ item: Item, due: Int64) {
        let fits = chunks.last.map { $0.items.count < Self.chunkItems && due - $0.base <= Int64(UInt32.max) }
        if fits != true {
            chunks.append(Chunk(base: due))
            chunks[chunks.count - 1].items.reserveCapacity(chunks.count > 1 ? Self.chunkItems : 0)
        }
        var item = item
        item.due = UInt32(due - chunks[chunks.count - 1].base)
        chunks[chunks.count - 1].items.append(item)
    }
}
