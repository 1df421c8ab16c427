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
        var ordinal: UInt32
        /// Whether it ties with the entry before it in its run, and so to follow that in a merge.
        var isTied = false
        /// It decides most comparisons of a merge.
        var lead: Sorting.Lead
        /// Only a sort by value has one.
        var excerpt: ValueExcerpt?
    }

    /// An entry with an excerpt takes the room of so many without.
    private static let excerptWeight = 3
    private static let referenceSizeMax = 16 << 10

    private let sorting: Sorting
    private let limit: Int
    /// The length that a run may have without any of the room.
    private let runMin: Int
    private var reserved: SortRoom.Reservation
    /// The pairs that the present walk has seen, and those that all walks have given.
    private var seenCount = 0
    private var givenCount = 0
    private var portionCount = 0
    /// Only entries between these two are collected: the last one given, and the last of a full run.
    private var bounds: (low: Entry?, high: Entry?)
    /// Each is more than twice as long as the next, unless the last two are to be merged.
    private var runs: [ArraySlice<Entry>] = []
    /// What a merge has taken from the front of the last two runs; empty between merges.
    private var merged: [Entry] = []
    /// The beginning of some value, against which the excerpts are made.
    private var reference: [UInt8]?

    init(by sorting: Sorting, limit: Int64, _ context: ReadContext) {
        (self.sorting, self.limit) = (sorting, limit > 0 ? Int(limit) : .max)
        reserved = SortRoom.Reservation(in: context.room)
        runMin = max(1, context.limits.portionWork / (sorting.target == .value ? Self.excerptWeight : 1))
    }

    var isEmpty: Bool { runs.isEmpty }
    /// Whether the limit leaves out pairs.
    var isCut: Bool { seenCount > limit }
    /// True if it has given nothing yet, and has seen more than two portions.
    var isLong: Bool { givenCount == 0 && (seenCount > 2 * runMin || portionCount > 2) }
    /// The bytes in memory that the room does not cover.
    var footprint: Int { min(heldCount, 3 * runMin) * weight * MemoryLayout<Entry>.stride }

    private var heldCount: Int { runs.reduce(merged.count) { $0 + $1.count } }
    private var weight: Int { sorting.target == .value ? Self.excerptWeight : 1 }
    private var runMax: Int { min(limit - givenCount, runMin + reserved.pairs / weight) }

    private func key(of entry: Entry, in selection: Selection) throws(MVCCError) -> Sorting.Key {
        try sorting.key(of: entry.match, ordinal: Int(entry.ordinal), in: selection)
    }

    /// Sorts the next portion of the walk into a run.
    func collect(_ portion: PairPortion) throws(MVCCError) {
        // Runs may grow only until one has been cut, because what was cut off is not seen again in this walk.
        let lacking = min(limit - givenCount, heldCount + portion.count + 1) - runMax
        if bounds.high == nil, lacking > 0 { reserved.grow(by: lacking * weight) }
        let (selection, first, runMax) = (portion.selection, seenCount, runMax)
        let low = try bounds.low.map { (entry) throws(MVCCError) in try key(of: entry, in: selection) }
        var high = try bounds.high.map { (entry) throws(MVCCError) in try key(of: entry, in: selection) }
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
        (seenCount, portionCount) = (seenCount + portion.count, portionCount + 1)
        var run: [Entry] = []
        run.reserveCapacity(keys.count)
        if sorting.target == .value, reference == nil {
            reference = keys.first?.valuePrefix(Self.referenceSizeMax)
        }
        let reference = reference
        for (place, key) in keys.enumerated() {
            let (lead, excerpt) = reference.map(key.excerpt) ?? (key.lead, nil)
            run.append(
                Entry(
                    match: selection.matches[key.ordinal - first], ordinal: UInt32(key.ordinal),
                    isTied: place > 0 && sorting.compare(keys[place - 1], key) == 0, lead: lead,
                    excerpt: excerpt))
        }
        push(run)
    }

    private func push(_ run: [Entry]) {
        if run.count == runMax { bounds.high = run.last }
        if !run.isEmpty { runs.append(run[...]) }
    }

    func isMergeDue(isAtEnd: Bool) -> Bool {
        let count = runs.count
        return count > 1 && (isAtEnd || !merged.isEmpty || runs[count - 2].count <= 2 * runs[count - 1].count)
    }

    /// Goes on to merge the last two runs. After `notInMemory` it has lost nothing.
    func merge(_ step: inout ReadStep) throws(MVCCError) {
        let (view, limits) = (try step.select([], wantsKeys: false), step.limits)
        defer { withExtendedLifetime(view) {} }
        var (second, first) = (runs.removeLast(), runs.removeLast())
        var output = exchange(&merged, with: [])
        let (start, length) = (output.count, min(runMax, output.count + first.count + second.count))
        output.reserveCapacity(length)
        var (a, b) = (first.startIndex, second.startIndex)
        // Counted in bytes. Entries are compared in a small part of the time in which a value is found.
        var bytes = 0
        let (bytesEach, bytesMax, isDescending) = (
            1 + limits.unitBytes / 16, limits.portionBytes, sorting.isDescending
        )
        defer {
            step.work += bytes / limits.unitBytes
            if output.count == length {
                push(output)
            } else {
                (merged, runs) = (output, runs + [first[a...], second[b...]])
            }
        }
        while output.count < length, bytes < bytesMax {
            bytes += bytesEach
            // Of pairs that tie, those of the first run have the lower keys.
            var isFirst = b == second.endIndex || a < first.endIndex && first[a].isTied
            if !isFirst, a < first.endIndex, !second[b].isTied {
                var order = first[a].lead.compare(to: second[b].lead)
                if order == 0, sorting.target == .value {
                    do throws(MVCCError) {
                        order = try compare(first[a], second[b], in: view, step, read: &bytes)
                    } catch {
                        // `DiskWait` counts the attempts that get no further.
                        if case .notInMemory = error, output.count > start { return }
                        throw error
                    }
                }
                if order == 0 { second[b].isTied = true }
                isFirst = isDescending ? order >= 0 : order <= 0
            }
            output.append(isFirst ? first[a] : second[b])
            if isFirst { a += 1 } else { b += 1 }
        }
    }

    /// As `Sorting.compare`, for values with the same lead. If it has to read the values, it adds their cost
    /// to `bytes`.
    private func compare(
        _ a: Entry, _ b: Entry, in view: Selection, _ step: ReadStep, read bytes: inout Int
    ) throws(MVCCError) -> Int {
        if let own = a.excerpt, let other = b.excerpt, let order = own.compare(to: other) { return order }
        try step.context.reader.require([a.match, b.match])
        bytes += 2 * step.limits.unitBytes + a.match.fieldSize + b.match.fieldSize
        return try sorting.compare(key(of: a, in: view), key(of: b, in: view))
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
        let keys = wantsKeys ? entries.compactMap { $0.excerpt?.key } : []
        let selection = try step.select(
            entries.map(\.match), wantsKeys: wantsKeys, known: keys.count == entries.count ? keys : nil)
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
