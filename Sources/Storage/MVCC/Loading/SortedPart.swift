/// The records of one part of the keys in the order of keys, and of one key in the order of revisions.
final class SortedPart: @unchecked Sendable {
    // Sendable: made by one thread, and only read from then on.

    /// An item has 16 bytes. Most comparisons need only these, and not the record.
    @safe struct Item {
        let head: UInt64
        let record: LoadedRecord
    }

    let items: [Item]
    /// The piles that have the records.
    private let piles: [RecordPile]

    init(_ piles: [RecordPile]) {
        self.piles = piles
        var items: [Item] = []
        items.reserveCapacity(piles.reduce(0) { $0 + $1.count })
        for pile in piles { pile.forEach { items.append(Item(head: 0, record: $0)) } }
        if let first = items.first {
            // The prefix that all keys share is left out of the heads, or they would all be equal.
            var shared = unsafe first.record.key.count
            for item in items {
                shared = unsafe sharedSize(first.record.key, item.record.key, atMost: shared)
            }
            for place in items.indices {
                let record = items[place].record
                items[place] = Item(head: unsafe sortingHead(record.key, after: shared), record: record)
            }
            items = SortedPart.sorted(items)
        }
        self.items = items
    }

    /// The items in order: first by their heads, eight bits at a time from the lowest, then those with the
    /// same head by comparing their records. Comparing all of them took three times as long.
    private static func sorted(_ items: [Item]) -> [Item] {
        var counts = Array(repeating: 0, count: 8 * 256)
        for item in items {
            for digit in 0..<8 { counts[256 * digit + value(of: digit, in: item)] += 1 }
        }
        var (items, other) = (items, items)
        for digit in 0..<8 {
            // The starts of the items with each value.
            var starts = Array(repeating: 0, count: 256)
            for value in 1..<256 { starts[value] = starts[value - 1] + counts[256 * digit + value - 1] }
            if counts[256 * digit + value(of: digit, in: items[0])] == items.count { continue }
            for item in items {
                let value = value(of: digit, in: item)
                other[starts[value]] = item
                starts[value] += 1
            }
            swap(&items, &other)
        }
        var start = 0
        while start < items.count {
            var end = start + 1
            while end < items.count, items[end].head == items[start].head { end += 1 }
            if end > start + 1 { items[start..<end].sort(by: precedes) }
            start = end
        }
        return items
    }

    @inline(__always) private static func value(of digit: Int, in item: Item) -> Int {
        Int(truncatingIfNeeded: item.head >> UInt64(8 * digit) & 0xff)
    }

    @inline(__always) private static func precedes(_ left: Item, _ right: Item) -> Bool {
        if left.head != right.head { return left.head < right.head }
        let order = unsafe compareBytes(left.record.key, right.record.key)
        if order != 0 { return order < 0 }
        return left.record.change.revision < right.record.change.revision
    }
}

/// How many bytes two keys begin with both, at most `limit`, which the first one has.
@inline(__always)
package func sharedSize(
    _ first: UnsafeRawBufferPointer, _ second: UnsafeRawBufferPointer, atMost limit: Int
) -> Int {
    var size = min(limit, second.count)
    let (left, right) = unsafe (first[..<size], second[..<size])
    let isEqual =
        unsafe compareBytes(
            UnsafeRawBufferPointer(rebasing: left), UnsafeRawBufferPointer(rebasing: right)) == 0
    if isEqual { return size }
    size = 0
    while unsafe first[size] == second[size] { size += 1 }
    return size
}
