import Invariants
import MVCC

/// Gives the first pairs of a listing in the order that it asks for.
///
/// Each portion of the range is sorted into a run, and runs of about the same length are merged. No run is
/// longer than what is asked for, or than the room that the sort has got. If the room is less, the range is
/// walked again for the pairs behind the last one that was given.
final class RangeSort {
    private struct Entry {
        var match: Match
        /// `Sorting.Key.ordinal`.
        var ordinal: Int
    }

    private let sorting: Sorting
    private let limit: Int
    /// The length that a run may have without any of the room.
    private let runMin: Int
    private var reserved: SortRoom.Reservation
    /// The pairs that the present walk has seen, and those that all walks have given.
    private var seenCount = 0
    private var givenCount = 0
    /// Only entries between these two are collected: the last one given, and the last of a full run.
    private var bounds: (low: Entry?, high: Entry?)
    /// Each is more than twice as long as the next, unless the last two are to be merged.
    private var runs: [ArraySlice<Entry>] = []
    /// What a merge has taken from the front of the last two runs; empty between merges.
    private var merged: [Entry] = []

    init(by sorting: Sorting, limit: Int64, _ context: ReadContext) {
        (self.sorting, self.limit) = (sorting, limit > 0 ? Int(limit) : .max)
        reserved = SortRoom.Reservation(in: context.room)
        runMin = context.limits.portionWork
    }

    var isEmpty: Bool { runs.isEmpty }
    /// Whether the limit leaves out pairs.
    var isCut: Bool { seenCount > limit }
    /// True if it has given nothing yet, and has more pairs than two portions.
    var isLong: Bool { givenCount == 0 && seenCount > 2 * runMin }
    /// The bytes in memory that the room does not cover.
    var footprint: Int { min(heldCount, 3 * runMin) * MemoryLayout<Entry>.stride }

    private var heldCount: Int { runs.reduce(merged.count) { $0 + $1.count } }
    private var runMax: Int { min(limit - givenCount, runMin + reserved.pairs) }

    private func key(of entry: Entry?, in selection: Selection) throws(MVCCError) -> Sorting.Key? {
        guard let entry else { return nil }
        return try sorting.key(of: entry.match, ordinal: entry.ordinal, in: selection)
    }

    /// Sorts the next portion of the walk into a run.
    func collect(_ portion: PairPortion) throws(MVCCError) {
        // Runs may grow only until one has been cut, because what was cut off is not seen again in this walk.
        let lacking = min(limit - givenCount, heldCount + portion.count + 1) - runMax
        if bounds.high == nil, lacking > 0 { reserved.grow(by: lacking) }
        let (selection, first, runMax) = (portion.selection, seenCount, runMax)
        let low = try key(of: bounds.low, in: selection)
        var high = try key(of: bounds.high, in: selection)
        var keys: [Sorting.Key] = []
        func cut() {
            keys.sort(by: sorting.precedes)
            keys.removeLast(max(0, keys.count - runMax))
        }
        for position in portion.positions {
            let key = try sorting.key(
                of: selection.matches[position], ordinal: first + position, in: selection)
            if let high, !sorting.precedes(key, high) { continue }
            if let low, !sorting.precedes(low, key) { continue }
            keys.append(key)
            guard keys.count / 2 >= runMax else { continue }
            cut()
            high = keys.last
        }
        cut()
        seenCount += portion.count
        push(keys.map { Entry(match: selection.matches[$0.ordinal - first], ordinal: $0.ordinal) })
    }

    private func push(_ run: [Entry]) {
        if run.count == runMax { bounds.high = run.last }
        if !run.isEmpty { runs.append(run[...]) }
    }

    func isMergeDue(isAtEnd: Bool) -> Bool {
        let count = runs.count
        return count > 1 && (isAtEnd || !merged.isEmpty || runs[count - 2].count <= 2 * runs[count - 1].count)
    }

    /// Goes on to merge the last two runs.
    func merge(_ step: inout ReadStep) throws(MVCCError) {
        let (view, limits) = (try step.select([], wantsKeys: false), step.limits)
        defer { withExtendedLifetime(view) {} }
        let ends = try requireFronts(step)
        var (second, first) = (runs.removeLast(), runs.removeLast())
        let length = min(runMax, merged.count + first.count + second.count)
        merged.reserveCapacity(length)
        var heads = try (key(of: first.first, in: view), key(of: second.first, in: view))
        // Counted in bytes. Numbers are compared in a small part of the time in which a value is found.
        let stepBytes = sorting.target == .value ? limits.unitBytes : 1 + limits.unitBytes / 16
        var bytes = 0
        while merged.count < length, bytes < limits.portionBytes, first.startIndex < ends.0,
            second.startIndex < ends.1
        {
            bytes += stepBytes + min(heads.0?.valueSize ?? 0, heads.1?.valueSize ?? 0)
            if let head = heads.0, heads.1.map({ sorting.precedes(head, $0) }) ?? true {
                merged.append(first.removeFirst())
                heads.0 = try key(of: first.first, in: view)
            } else {
                merged.append(second.removeFirst())
                heads.1 = try key(of: second.first, in: view)
            }
        }
        step.work += bytes / limits.unitBytes
        guard merged.count == length else { return runs += [first, second] }
        push(merged)
        merged = []
    }

    /// Makes sure that the values at the fronts of the last two runs are in memory. Returns for each run the
    /// position at which a merge has to pause, because it would read a further value.
    private func requireFronts(_ step: ReadStep) throws(MVCCError) -> (Int, Int) {
        guard sorting.target == .value else { return (.max, .max) }
        var matches: [Match] = []
        let ends = runs.suffix(2).map { run in
            let count = Self.portion(of: run, step.limits).count
            matches += run.prefix(count + 1).map(\.match)
            return count < run.count ? run.startIndex + count : .max
        }
        try step.context.reader.require(matches)
        return (ends[0], ends[1])
    }

    private static func portion(of run: ArraySlice<Entry>, _ limits: ReadLimits) -> ArraySlice<Entry> {
        var bytes = 0
        return run.prefix(limits.portionWork).prefix { entry in
            defer { bytes += entry.match.fieldSize }
            return bytes < limits.portionBytes
        }
    }

    /// Gives the next portion of the one run that is left.
    func removeFirst(_ step: inout ReadStep, wantsKeys: Bool) throws(MVCCError) -> Selection {
        invariant(runs.count == 1, "Sorted pairs were asked for before all runs were merged.")
        let entries = Self.portion(of: runs[0], step.limits)
        let selection = try step.select(entries.map(\.match), wantsKeys: wantsKeys)
        let count = selection.matches.count
        givenCount += count
        bounds.low = entries.prefix(count).last
        runs = count < runs[0].count ? [runs[0].dropFirst(count)] : []
        return selection
    }

    /// Prepares another walk if the last one had no room for all pairs, and returns whether it did.
    func restartIfIncomplete() -> Bool {
        guard isEmpty, givenCount < min(limit, seenCount) else { return false }
        (seenCount, bounds.high) = (0, nil)
        return true
    }
}
