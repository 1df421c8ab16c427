import HeapModule

/// Lease ids by the time something falls due for them; the earliest first.
///
/// Entries are not moved when a lease is renewed: the owner looks at what falls due and puts it back
/// with the time that holds now. So a renewal costs nothing here, and there is one entry per lease.
struct DueQueue {
    struct Item: Comparable, Hashable {
        var due: Duration
        var id: Int64

        /// By id where the time is the same: callers fill the queue in the order of dictionaries.
        static func < (a: Item, b: Item) -> Bool { (a.due, a.id) < (b.due, b.id) }
    }

    private var heap: Heap<Item>

    init(_ items: [Item] = []) { heap = Heap(items) }

    var count: Int { heap.count }
    var first: Item? { heap.min }

    /// Removes the items that no longer count, once they are the majority. Those of long leases would
    /// otherwise stay for years. An id says too little, because a client may choose it again.
    mutating func dropStale(leaseCount: Int, queued: (Int64) -> Duration?) {
        guard heap.count > 2 * leaseCount + 1024 else { return }
        heap = Heap(Set(heap.unordered.filter { queued($0.id) == $0.due }))
    }

    mutating func insert(_ id: Int64, due: Duration) { heap.insert(Item(due: due, id: id)) }

    /// Takes the earliest item if it is due at `now`.
    mutating func popDue(at now: Duration) -> Item? {
        guard let first = heap.min, first.due <= now else { return nil }
        return heap.removeMin()
    }
}
