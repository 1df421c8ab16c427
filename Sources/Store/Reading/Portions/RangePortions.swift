import MVCC

/// The pairs of a Range a portion at a time, for an answer whose size need not be known ahead.
package final class RangePortions {
    package let pin: ReadPin
    private let room: SortRoom
    private var source: any PairSource
    /// Only pairs that are sorted have to be counted first.
    private var measure: ListingMeasure?

    /// Reads the newest state. Refuses with `compacted` or `futureRevision`.
    package init(_ query: RangeQuery, in keyspace: Keyspace, room: SortRoom) throws(ReadError) {
        pin = try query.pin(keyspace)
        self.room = room
        let listing = Listing(query, current: pin.currentRevision)
        source = RangeScan(listing, pin, wantsKeys: query.keysOnly)
        if Sorting(query) != nil { measure = ListingMeasure(listing, pin, copiedBytesMax: 0) }
    }

    package var isDone: Bool { source.isDone }

    /// The fields `more` and `count`, once `isDone`.
    package var tail: [UInt8] { measure?.result.tail ?? (source as? RangeScan)?.tail(isCut: false) ?? [] }

    /// Does one portion and adds its units to `work`. The caller releases the pairs, if it got any.
    package func next(_ work: inout Int) throws(MVCCError) -> RangeAnswer? {
        var pairs: RangeAnswer?
        if measure?.isDone == false {
            try measure?.advance(&work, pin, room)
            if let measure, measure.isDone { source = measure.result.source(pin, room) }
        } else {
            pairs = try source.next(&work)
        }
        guard pin.isIntact else { throw .compacted(pin.currentRevision) }
        return pairs
    }
}
