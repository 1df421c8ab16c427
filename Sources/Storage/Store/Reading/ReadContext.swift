import Invariants
import MVCC

/// What all reads of one thread share.
package struct ReadContext {
    let reader: KeyspaceReader
    package internal(set) var limits: ReadLimits
    let room: SortRoom

    package init(_ reader: KeyspaceReader, limits: ReadLimits = ReadLimits(), room: SortRoom = SortRoom()) {
        (self.reader, self.limits, self.room) = (reader, limits, room)
    }

    /// The same with portions so small that a read needs at most this much memory.
    package func reduced(to bytes: Int) -> ReadContext {
        let wanted = limits.workingBytes
        guard bytes < wanted else { return self }
        var reduced = self
        reduced.limits.portionWork = max(1, limits.portionWork * bytes / wanted)
        reduced.limits.copiedBytesMax = max(1, limits.copiedBytesMax * bytes / wanted)
        return reduced
    }

    /// The direct path, which needs no pin. Returns nil unless the Range is of one key, whose pair is in
    /// memory and may be copied.
    ///
    /// `header` gets the revision, and the size of the rest of the message.
    package func answerDirectly(
        _ query: borrowing RangeQuery, bytesMax: Int = .max,
        header: (_ revision: Int64, _ size: Int) -> [UInt8]
    ) throws(ReadError) -> (message: [UInt8], pairs: Int)? {
        guard query.rangeEnd.isEmpty else { return nil }
        var options = query.options
        if !query.keysOnly { options.use = .all }
        do throws(MVCCError) {
            let selection = try reader.select(query.range, revision: query.revision, options: options)
            defer { selection.release() }
            let pairs = PairPortion(selection, count: selection.matches.count, isKeysOnly: query.keysOnly)
            let size = try pairs.size() + 2 * selection.count
            guard size <= min(bytesMax, limits.copiedBytesMax) else { return nil }
            var message = header(selection.currentRevision, size)
            try pairs.append(to: &message)
            message.appendTotals(more: false, count: Int64(selection.count))
            return (message, pairs.count)
        } catch .notInMemory {
            return nil
        } catch {
            throw ReadError(error)
        }
    }

    /// Pins the revision that a Range reads. Refuses with `compacted` or `futureRevision`.
    func pin(for query: borrowing RangeQuery) throws(ReadError) -> ReadPin {
        guard query.revision > 0 else { return reader.keyspace.pin() }
        let pin = reader.keyspace.pin(from: query.revision)
        if let refusal = query.refusal(current: pin.currentRevision, compacted: pin.compactedRevision) {
            throw .refused(refusal)
        }
        return pin
    }
}

/// One step of a read: the state that it sees, how much it may do, and the work that it has done.
struct ReadStep {
    let pin: ReadPin
    private(set) var context: ReadContext
    var work = 1

    init(_ pin: ReadPin, _ context: ReadContext, workMax: Int) {
        invariant(workMax > 0, "A read was given a step in which it may do no work.")
        (self.pin, self.context) = (pin, context)
        self.context.limits.portionWork = min(workMax, context.limits.portionWork)
    }

    var limits: ReadLimits { context.limits }

    /// Selects one portion of `range`, as the listing sees it.
    mutating func select(_ range: KeyRange, of listing: Listing, _ options: SelectionOptions)
        throws(MVCCError) -> Selection
    {
        let selection = try pin.select(
            range, revision: listing.query.revision, changes: listing.changes,
            options: limits.bounding(options), through: context.reader)
        work += limits.work(of: selection)
        return selection
    }

    /// Selects matches that were found before, or the first of them if their keys are wanted and long.
    mutating func select(_ matches: [Match], wantsKeys: Bool, known: [ArraySlice<UInt8>]? = nil)
        throws(MVCCError) -> Selection
    {
        var options = limits.bounding(SelectionOptions())
        (options.wantsKeys, options.wantsVersions) = (wantsKeys, wantsKeys)
        let selection = try pin.select(matches, known: known, options: options, through: context.reader)
        work += limits.work(of: selection)
        return selection
    }
}
