import CPlatform

/// Builds an index from sorted parts.
struct IndexFilling {
    private let index = KeyIndex()
    private var edge = TreeEdge()
    private var superseded: [SupersededRecords.Due] = []

    /// Adds a part, whose keys are all above those of the parts before.
    mutating func add(_ part: SortedPart) {
        let items = part.items
        var start = 0
        while start < items.count {
            // The records lie in another order than their keys, and another thread wrote them.
            unsafe platform_prefetch(items[min(start + 16, items.count - 1)].record.base)
            let record = items[start].record
            let end = IndexFilling.endOfKey(in: items, from: start)
            if end == start + 1, !record.change.isTombstone {
                unsafe index.append(record.key, record.change, older: [], at: &edge)
            } else {
                unsafe add(record.key, items[start..<end].map(\.record.change))
            }
            start = end
        }
    }

    /// Adds a key above all before, with its changes, oldest first.
    mutating func add(_ key: UnsafeRawBufferPointer, _ changes: [Change]) {
        unsafe index.append(key, changes[changes.count - 1], older: Array(changes.dropLast()), at: &edge)
        SupersededRecords.Due.add(of: changes, to: &superseded)
    }

    /// The end of the items that have the key of the one at `start`.
    private static func endOfKey(in items: [SortedPart.Item], from start: Int) -> Int {
        var end = start + 1
        while end < items.count, items[end].head == items[start].head,
            unsafe compareBytes(items[end].record.key, items[start].record.key) == 0
        {
            end += 1
        }
        return end
    }

    /// The index of all parts.
    consuming func finish() -> KeyIndex {
        superseded.sort { $0.due < $1.due }
        index.restore(superseded)
        return index
    }
}
