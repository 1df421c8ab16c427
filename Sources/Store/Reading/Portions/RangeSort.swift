import MVCC
import Synchronization

/// The memory that all sorts of a member share, counted in pairs. A pair takes up to 120 bytes while runs are
/// merged.
package final class SortRoom: Sendable {
    private let free: Mutex<Int>

    package init(pairs: Int = 1 << 20) { free = Mutex(pairs) }

    package var freePairs: Int { free.withLock { $0 } }

    /// Takes at most half of what is free, so that some is left for the next sort.
    func take(upTo wanted: Int) -> Int {
        free.withLock { free in
            let taken = min(wanted, free / 2)
            free -= taken
            return taken
        }
    }

    func giveBack(_ pairs: Int) { free.withLock { $0 += pairs } }
}

/// Gives the first pairs of a listing in the order that it asks for.
///
/// Each portion of the range is sorted into a run, and runs of about the same length are merged. No run is
/// longer than what is asked for, or than the room that the sort has got. If the room is less, the range is
/// walked again for the pairs behind the last one that was given.
final class RangeSort: PairSource {
    private struct Entry {
        var match: Match
        /// `Sorting.Key.ordinal`.
        var ordinal: Int
    }

    private enum Stage {
        case beginning
        case collecting(RangeScan)
        case giving
    }

    private let listing: Listing
    private let sorting: Sorting
    private let pin: ReadPin
    private let room: SortRoom
    private var stage = Stage.beginning
    /// Pairs that are still to be given.
    private var left: Int
    /// What this walk has taken of the room, and the length of its longest run.
    private var (taken, runMax) = (0, 0)
    private var ordinal = 0
    /// Only entries between these two are collected: the last one given, and the last of a full run.
    private var bounds: (low: Entry?, high: Entry?)
    /// Each is more than twice as long as the next, unless the last two are to be merged.
    private var runs: [ArraySlice<Entry>] = []
    /// What a merge has taken from the front of the last two runs; empty between merges.
    private var merged: [Entry] = []

    init(_ listing: Listing, by sorting: Sorting, pairs: Int, _ pin: ReadPin, _ room: SortRoom) {
        self.listing = listing
        self.sorting = sorting
        self.pin = pin
        self.room = room
        left = pairs
    }

    deinit { room.giveBack(taken) }

    var isDone: Bool { left == 0 }

    /// The entries in memory.
    var heldCount: Int { runs.reduce(merged.count) { $0 + $1.count } }

    func next(_ work: inout Int) throws(MVCCError) -> RangeAnswer? {
        switch stage {
        case .beginning:
            room.giveBack(taken)
            taken = room.take(upTo: left)
            (runMax, ordinal, bounds.high) = (min(left, max(taken, ReadWork.portion)), 0, nil)
            stage = .collecting(RangeScan(listing, pin, wantsKeys: false))
        case .collecting(let scan):
            let count = runs.count
            if count > 1, scan.isDone || !merged.isEmpty || runs[count - 2].count <= 2 * runs[count - 1].count
            {
                try merge(&work)
            } else if !scan.isDone {
                if let portion = try scan.next(&work) { try collect(portion) }
            } else if runs.isEmpty {
                left = 0
            } else {
                stage = .giving
            }
        case .giving: return try give(&work)
        }
        return nil
    }

    private func key(of entry: Entry?, in selection: Selection) throws(MVCCError) -> Sorting.Key? {
        guard let entry else { return nil }
        return try sorting.key(of: entry.match, ordinal: entry.ordinal, in: selection)
    }

    private func collect(_ portion: RangeAnswer) throws(MVCCError) {
        defer { portion.release() }
        let (selection, offset) = (portion.selection, ordinal)
        let keys = try sorting.first(
            runMax, of: 0..<portion.length, in: selection, offset: offset,
            between: (key(of: bounds.low, in: selection), key(of: bounds.high, in: selection)))
        ordinal += portion.length
        push(keys.map { Entry(match: selection.matches[$0.ordinal - offset], ordinal: $0.ordinal) })
    }

    private func push(_ run: [Entry]) {
        if run.count == runMax { bounds.high = run.last }
        if !run.isEmpty { runs.append(run[...]) }
    }

    /// Goes on to merge the last two runs.
    private func merge(_ work: inout Int) throws(MVCCError) {
        let view = try pin.select([], wantsKeys: false)
        defer { view.release() }
        var (second, first) = (runs.removeLast(), runs.removeLast())
        let length = min(runMax, merged.count + first.count + second.count)
        merged.reserveCapacity(length)
        var heads = try (key(of: first.first, in: view), key(of: second.first, in: view))
        // Counted in bytes. Numbers are compared in a small part of the time in which a value is found.
        let stepBytes = sorting.target == .value ? ReadWork.unitBytes : ReadWork.unitBytes / 16
        var bytes = 0
        while merged.count < length, bytes < ReadWork.portion * ReadWork.unitBytes {
            bytes += stepBytes + min(heads.0?.valueSize ?? 0, heads.1?.valueSize ?? 0)
            if let head = heads.0, heads.1.map({ sorting.precedes(head, $0) }) ?? true {
                merged.append(first.removeFirst())
                heads.0 = try key(of: first.first, in: view)
            } else {
                merged.append(second.removeFirst())
                heads.1 = try key(of: second.first, in: view)
            }
        }
        work += view.work + bytes / ReadWork.unitBytes
        guard merged.count == length else { return runs += [first, second] }
        push(merged)
        merged = []
    }

    /// The next portion of the one run that is left.
    private func give(_ work: inout Int) throws(MVCCError) -> RangeAnswer {
        var bytes = 0
        let entries = runs[0].prefix(ReadWork.portion).prefix { entry in
            defer { bytes += entry.match.fieldSize }
            return bytes < ReadWork.portion * ReadWork.unitBytes
        }
        let selection = try pin.select(entries.lazy.map(\.match), wantsKeys: listing.query.keysOnly)
        work += selection.work
        left -= entries.count
        bounds.low = entries.last
        runs[0].removeFirst(entries.count)
        if runs[0].isEmpty { (runs, stage) = ([], .beginning) }
        return RangeAnswer(portion: selection, length: entries.count, of: listing)
    }
}
