import Backend
import Synchronization

/// Sorts the parts on several threads, while one thread takes the sorted parts in order.
final class PartSorting: Sendable {
    private struct State {
        /// The piles of each part, removed when the part is being sorted.
        var piles: [[RecordPile]]
        var sorted: [SortedPart?]
        var nextToSort = 0
        /// The number of sorted parts that were taken.
        var taken = 0
    }

    private let state: Mutex<State>
    private let gate = Gate()
    private let count: Int

    /// `piles`: of each thread that read, one for each part.
    init(_ piles: [[RecordPile]]) {
        let parts = piles.first?.indices.map { part in piles.map { $0[part] } } ?? []
        count = parts.count
        state = Mutex(State(piles: parts, sorted: Array(repeating: nil, count: parts.count)))
    }

    /// Sorts until no part is left. It waits when many sorted parts are not taken yet, to save memory.
    func work() {
        var isOver = false
        while !isOver {
            gate.wait { state.withLock { $0.nextToSort < $0.taken + Limits.sortedPartsMax } }
            isOver = !sortNext()
        }
    }

    /// False when every part is sorted, or being sorted.
    private func sortNext() -> Bool {
        let work = state.withLock { state -> (part: Int, piles: [RecordPile])? in
            guard state.nextToSort < count else { return nil }
            defer {
                state.piles[state.nextToSort] = []
                state.nextToSort += 1
            }
            return (state.nextToSort, state.piles[state.nextToSort])
        }
        guard let work else { return false }
        let sorted = SortedPart(work.piles)
        state.withLock { $0.sorted[work.part] = sorted }
        gate.announce()
        return true
    }

    /// The next part in the order of keys, or nil after the last one. Until that part is sorted, this thread
    /// sorts others instead of waiting. Only one thread may call this.
    func next() -> SortedPart? {
        while true {
            let (part, isEnd) = state.withLock { state -> (SortedPart?, Bool) in
                if state.taken == count { return (nil, true) }
                guard let part = state.sorted[state.taken].take() else { return (nil, false) }
                state.taken += 1
                return (part, false)
            }
            if let part {
                gate.announce()
                return part
            }
            if isEnd { return nil }
            if !sortNext() { gate.wait { state.withLock { $0.sorted[$0.taken] != nil } } }
        }
    }
}
