import Invariants
import MVCC

/// Gives the pairs of a listing in the order that it asks for, a portion at a time. Every range of keys in
/// an answer is read by it.
struct RangeReader {
    private var scan: RangeScan
    private var sort: RangeSort?

    init(_ listing: Listing, _ context: ReadContext) {
        sort = Sorting(listing.query).map { RangeSort(by: $0, limit: listing.query.limit, context) }
        scan = RangeScan(listing, isForSort: sort != nil)
    }

    var isDone: Bool { scan.isDone && sort?.isEmpty != false }
    /// Unless it sorts, a copy of it is a place from which reading can begin again.
    var sorts: Bool { sort != nil }
    var footprint: Int { sort?.footprint ?? 0 }

    /// The fields `more` and `count`. A listing of previous pairs has neither.
    var totals: (more: Bool, count: Int64) {
        invariant(isDone, "The count of a range was asked for before its end.")
        return scan.listing.previousField == nil ? (scan.more || sort?.isCut == true, scan.count) : (false, 0)
    }

    /// Does one portion of work, which need not yield pairs. After `notInMemory` it is where it was.
    mutating func next(_ step: inout ReadStep) throws(MVCCError) -> PairPortion? {
        invariant(!isDone, "A range was read beyond its end.")
        guard let sort else { return try scan.next(&step) }
        if sort.isMergeDue(isAtEnd: scan.isDone) {
            try sort.merge(&step)
        } else if !scan.isDone {
            if let portion = try scan.next(&step) { try sort.collect(portion) }
        } else {
            let sorted = try sort.removeFirst(&step, wantsKeys: scan.listing.query.keysOnly)
            if sort.restartIfIncomplete() { scan = RangeScan(scan.listing, isForSort: true) }
            return scan.listing.portion(of: sorted, count: sorted.matches.count)
        }
        return nil
    }

    /// For a caller that measures: a long listing without a limit starts again unsorted, because its size
    /// does not depend on the order. Returns whether it did.
    mutating func abandonLongSort() -> Bool {
        guard sort?.isLong == true, scan.listing.query.limit <= 0 else { return false }
        (sort, scan) = (nil, RangeScan(scan.listing, isForSort: false))
        return true
    }
}
