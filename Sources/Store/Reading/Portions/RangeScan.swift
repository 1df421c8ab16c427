import EtcdAPI
import MVCC
import Wire

/// Pairs that an answer lists: those of a Range, or the previous ones of a Put or a DeleteRange.
struct Listing: Sendable {
    /// Its revision is positive.
    let query: RangeQuery
    /// The number of changes of the write after that revision that it sees too.
    let changes: Int64
    /// The field for previous pairs; nil for a Range.
    var previousField: Int?
    /// In a Txn, the number of operations before its own, without the nested Txns themselves.
    var operation = 0

    /// A query for the newest state sees `current` and the first `changes` after it.
    init(_ query: RangeQuery, current: Int64, changes: Int64 = 0) {
        var resolved = query
        if query.revision <= 0 { resolved.revision = current }
        self.query = resolved
        self.changes = query.revision <= 0 ? changes : 0
    }

    var field: Int { previousField ?? RangeResponse.Field.kvs }
}

/// Gives the pairs of a listing in their order, a portion at a time.
protocol PairSource: AnyObject {
    var isDone: Bool { get }
    /// Does one portion and adds its units to `work`. The caller releases the pairs, if it got any.
    func next(_ work: inout Int) throws(MVCCError) -> RangeAnswer?
}

/// Walks the range of a listing in the order of the keys, and counts them. Between portions it holds only
/// its position.
final class RangeScan: PairSource {
    /// Of a descending page only the last keys are listed. Counting finds them without visiting the others.
    private enum Stage {
        case counting
        case skipping(keys: Int64)
        case listing
    }

    private var stage: Stage
    /// The keys so far, without limit and filters.
    private var count: Int64 = 0
    /// Whether the limit has left out pairs.
    private var more = false
    private let listing: Listing
    private let pin: ReadPin
    private var options: SelectionOptions
    private var rest: KeyRange?
    /// Pairs that the limit still allows.
    private var left: Int

    /// Of a listing that is sorted it gives all pairs that take part in the sort.
    init(_ listing: Listing, _ pin: ReadPin, wantsKeys: Bool) {
        self.listing = listing
        self.pin = pin
        options = listing.query.options.bounded()
        options.wantsKeys = wantsKeys
        rest = listing.query.range
        stage = listing.query.isDescendingPage ? .counting : .listing
        left = options.limit == 0 ? 1 << 40 : options.limit - (Sorting(listing.query) == nil ? 1 : 0)
    }

    var isDone: Bool { rest == nil }

    /// The fields `more` and `count`, once `isDone`. `isCut` says that a sort has left out pairs.
    func tail(isCut: Bool) -> [UInt8] {
        var bytes: [UInt8] = []
        bytes.appendField(RangeResponse.Field.more, more || isCut)
        bytes.appendField(RangeResponse.Field.count, count)
        return bytes
    }

    func next(_ work: inout Int) throws(MVCCError) -> RangeAnswer? {
        guard let range = rest else { return nil }
        guard case .listing = stage else {
            try passOver(range, &work)
            return nil
        }
        options.limit = left + 1
        let selection = try pin.select(
            range, revision: listing.query.revision, changes: listing.changes, options: options)
        work += selection.work
        rest = selection.rest
        count += Int64(selection.count)
        if selection.matches.count > left { (more, options.isCountOnly) = (true, true) }
        let length = min(selection.matches.count, left)
        left -= length
        return length == 0 ? nil : RangeAnswer(portion: selection, length: length, of: listing)
    }

    private func passOver(_ range: KeyRange, _ work: inout Int) throws(MVCCError) {
        var options = SelectionOptions().bounded()
        options.isCountOnly = true
        if case .skipping(let keys) = stage { options.countMax = Int(keys - count) }
        let selection = try pin.select(
            range, revision: listing.query.revision, changes: listing.changes, options: options)
        work += selection.work
        rest = selection.rest
        count += Int64(selection.count)
        if case .skipping(count) = stage { stage = .listing }
        guard case .counting = stage, rest == nil else { return }
        // One key beyond the limit tells that there are more.
        let skipped = count - listing.query.limit - 1
        (stage, count, rest) = (skipped > 0 ? .skipping(keys: skipped) : .listing, 0, listing.query.range)
    }
}

extension RangeQuery {
    /// True if the answer consists of the last keys of the range.
    fileprivate var isDescendingPage: Bool {
        sortTarget == .key && sortOrder == .descend && limit > 0 && !isFiltered && !countOnly
    }
}
