import Synchronization

/// The memory that all sorts of a member share, counted in pairs. A pair takes up to 150 bytes while runs are
/// merged. It is not divided among the event loops, because a sort with half the room takes twice the time.
package final class SortRoom: Sendable {
    /// The part that one sort holds. It cannot be copied, and its end gives the part back.
    struct Reservation: ~Copyable {
        private let room: SortRoom
        private(set) var pairs = 0

        init(in room: SortRoom) { self.room = room }

        /// Does nothing unless that leaves as much for other sorts as this one has.
        mutating func grow(by more: Int) {
            let wanted = pairs + more
            let isGranted = room.free.withLock { free in
                guard free - more >= wanted else { return false }
                free -= more
                return true
            }
            if isGranted { pairs = wanted }
        }

        deinit {
            let pairs = pairs
            room.free.withLock { $0 += pairs }
        }
    }

    /// The room has a pair for so many bytes of --max-inflight-bytes.
    package static let budgetBytesPerPair = 64

    private let free: Mutex<Int>

    package init(pairs: Int = ReadLimits().sortedPairsMax) { free = Mutex(pairs) }

    package var freePairs: Int { free.withLock { $0 } }
}
