import MVCC

/// The order a Range asks for, where it is another than by key ascending.
///
/// Ties keep the order of the keys, also when descending. (etcd's sort is not stable; for the few pairs
/// for which it is, the result is the same.)
struct Sorting: Equatable {
    /// Pairs whose leads differ are in the order of those. Only values can differ behind equal ones.
    struct Lead {
        var rank: Int64
        var head: UInt64 = 0

        @inline(__always) func compare(to other: Lead) -> Int {
            if rank != other.rank { return rank < other.rank ? -1 : 1 }
            return head < other.head ? -1 : head > other.head ? 1 : 0
        }
    }

    /// What a pair is sorted by. The selection holds the value, so a key is valid only within one step.
    @safe struct Key {
        fileprivate(set) var lead = Lead(rank: 0)
        fileprivate var value = unsafe UnsafeRawBufferPointer(start: nil, count: 0)
        fileprivate var key = unsafe UnsafeRawBufferPointer(start: nil, count: 0)
        /// The place of the pair in the order of the keys.
        let ordinal: Int

        fileprivate init(_ ordinal: Int) { self.ordinal = ordinal }

        /// The first bytes of the value.
        func valuePrefix(_ count: Int) -> [UInt8] { unsafe Array(value.prefix(count)) }

        func excerpt(beside reference: [UInt8]) -> (Lead, ValueExcerpt?) {
            unsafe reference.withUnsafeBytes { unsafe ValueExcerpt.make(value, beside: $0, key: key) }
        }
    }

    var target: RangeQuery.SortTarget
    var isDescending: Bool
    /// An answer of keys only need not read the records again if the excerpts have the keys.
    private let keepsKeys: Bool

    /// Nil when the selection's own order, by key ascending, will do. A target without an order means
    /// ascending.
    init?(_ query: borrowing RangeQuery) {
        let target = query.sortTarget ?? .key
        let order = query.sortOrder ?? .none
        if target == .key && order != .descend || query.rangeEnd.isEmpty || query.countOnly { return nil }
        self.target = target
        isDescending = order == .descend
        keepsKeys = query.keysOnly
    }

    func key(of match: Match, ordinal: Int, in selection: Selection) throws(MVCCError) -> Key {
        var key = Key(ordinal)
        switch target {
        case .key: key.lead.rank = Int64(ordinal)
        case .version: key.lead.rank = match.version
        case .create: key.lead.rank = match.createRevision
        case .mod: key.lead.rank = match.modRevision
        case .value:
            let record = try unsafe selection.hold(match)
            guard let pair = unsafe StoredPair(RawSpan(_unsafeBytes: record)) else { break }
            unsafe key.value = UnsafeRawBufferPointer(rebasing: record[pair.value])
            key.lead.head = unsafe sortingHead(key.value, after: 0)
            if keepsKeys { unsafe key.key = UnsafeRawBufferPointer(rebasing: record[pair.key]) }
        }
        return key
    }

    /// Negative, zero or positive, as an ascending order has `a` before, with or behind `b`.
    func compare(_ a: Key, _ b: Key) -> Int {
        let order = a.lead.compare(to: b.lead)
        guard order == 0, target == .value else { return order }
        return unsafe KeyRange.compare(RawSpan(_unsafeBytes: a.value), RawSpan(_unsafeBytes: b.value))
    }

    func precedes(_ a: Key, _ b: Key) -> Bool {
        let order = compare(a, b)
        if order == 0 { return a.ordinal < b.ordinal }
        return isDescending ? order > 0 : order < 0
    }
}
