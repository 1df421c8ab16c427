import MVCC

/// Walks the range of a listing in the order of the keys, and counts them. Between portions it holds only
/// its position.
struct RangeScan {
    /// Of a descending page only the last keys are listed. Counting finds them without visiting the others.
    private enum Stage {
        case counting
        case skipping(keys: Int64)
        case listing
    }

    private var stage: Stage
    /// The keys so far, without limit and filters.
    private(set) var count: Int64 = 0
    /// Whether the limit has left out pairs.
    private(set) var more = false
    let listing: Listing
    private var options: SelectionOptions
    private var rest: KeyRange?
    /// Pairs that the limit still allows.
    private var left: Int

    /// Of a listing that is sorted it gives all pairs that take part in the sort.
    init(_ listing: Listing, isForSort: Bool) {
        self.listing = listing
        options = listing.query.options
        if isForSort { options.wantsKeys = false }
        rest = listing.query.range
        stage = isForSort && listing.query.isDescendingPage ? .counting : .listing
        left = options.limit == 0 ? 1 << 40 : options.limit - (isForSort ? 0 : 1)
    }

    var isDone: Bool { rest == nil }

    mutating func next(_ step: inout ReadStep) throws(MVCCError) -> PairPortion? {
        guard let range = rest else { return nil }
        guard case .listing = stage else {
            try passOver(range, &step)
            return nil
        }
        options.limit = left + 1
        let selection = try step.select(range, of: listing, options)
        rest = selection.rest
        count += Int64(selection.count)
        if selection.matches.count > left { (more, options.isCountOnly) = (true, true) }
        let length = min(selection.matches.count, left)
        left -= length
        return length == 0 ? nil : listing.portion(of: selection, count: length)
    }

    private mutating func passOver(_ range: KeyRange, _ step: inout ReadStep) throws(MVCCError) {
        var options = SelectionOptions()
        options.isCountOnly = true
        if case .skipping(let keys) = stage { options.countMax = Int(keys - count) }
        let selection = try step.select(range, of: listing, options)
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
        sortTarget == .key && sortOrder == .descend && limit > 0 && !isFiltered
    }
}
