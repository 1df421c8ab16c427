import HeapModule

/// The order in which lagging watchers are served: clients take turns, however many watchers each has.
///
/// A turn is ranked behind those that were taken, by the number of turns that its client waits for. So the
/// only watcher of one client comes before the second of any other.
struct WatchTurns {
    struct Turn: Comparable {
        fileprivate let rank: Int
        fileprivate let number: Int
        fileprivate let client: UInt64
        /// It may have been cancelled since.
        let watcher: WatcherID

        static func < (a: Turn, b: Turn) -> Bool { (a.rank, a.number) < (b.rank, b.number) }
    }

    private var heap = Heap<Turn>()
    /// By client, the turns that have not ended.
    private var counts: [UInt64: Int] = [:]
    /// The highest rank that was served.
    private var served = 0
    private var number = 0

    var isEmpty: Bool { heap.isEmpty }

    func contains(client: UInt64) -> Bool { counts[client] != nil }

    mutating func add(_ watcher: WatcherID, client: UInt64) {
        let count = counts[client, default: 0] + 1
        counts[client] = count
        number += 1
        heap.insert(Turn(rank: served + count, number: number, client: client, watcher: watcher))
    }

    /// Takes out the first turn, for which `end` or `putBack` has to be called.
    mutating func next() -> Turn? { heap.popMin() }

    /// The turn was not used, and keeps its rank.
    mutating func putBack(_ turn: Turn) { heap.insert(turn) }

    mutating func end(_ turn: Turn) {
        served = max(served, turn.rank)
        counts[turn.client] = counts[turn.client].flatMap { $0 > 1 ? $0 - 1 : nil }
    }
}
