import EtcdAPI
import MVCC

/// Pairs that an answer lists: those of a Range, or the previous ones of a Put or a DeleteRange.
struct Listing: Sendable {
    /// Its revision is positive.
    private(set) var query: RangeQuery
    /// The number of changes of the write after that revision that it sees too.
    let changes: Int64
    /// The field for previous pairs; nil for a Range.
    let previousField: Int?

    /// A query for the newest state sees `current` and the first `changes` after it.
    init(_ query: RangeQuery, current: Int64, changes: Int64 = 0, previousField: Int? = nil) {
        self.query = query
        self.changes = query.revision <= 0 ? changes : 0
        self.previousField = previousField
        if query.revision <= 0 { self.query.revision = current }
    }

    /// The first matches of a selection as its pairs.
    func portion(of selection: Selection, count: Int) -> PairPortion {
        PairPortion(
            selection, count: count, isKeysOnly: query.keysOnly,
            field: previousField ?? RangeResponse.Field.kvs)
    }
}

extension RangeQuery {
    package var keyBytes: Int { key.count + rangeEnd.count }
    var range: KeyRange { KeyRange(key: key, rangeEnd: rangeEnd) }

    /// What has to be selected for it.
    var options: SelectionOptions {
        var options = SelectionOptions()
        options.isCountOnly = countOnly
        if countOnly { return options }
        let sorting = Sorting(self)
        options.modRevisionMin = minModRevision
        options.modRevisionMax = maxModRevision
        options.createRevisionMin = minCreateRevision
        options.createRevisionMax = maxCreateRevision
        options.wantsKeys = keysOnly
        options.use = sorting?.target == .value ? .all : keysOnly ? .leases : .none
        options.wantsVersions = keysOnly || sorting != nil
        // One more than asked for tells whether there is more. etcd looks at the order alone to decide
        // whether everything must be fetched first: a target without an order sorts only what the
        // limit left (etcd 3.4, by experiment).
        let isCutFirst = sorting == nil || (sortOrder == SortOrder.none && !isFiltered)
        if limit > 0, isCutFirst { options.limit = Int(min(limit, 1 << 40)) + 1 }
        return options
    }
}

extension PutCommand {
    /// The pair that it replaces. `bytes` are those it was decoded from.
    func previous(in bytes: borrowing RawSpan, at revision: Int64, changes: Int64 = 0) -> Listing {
        let query = RangeQuery(key: bytes.copied(key))
        return Listing(query, current: revision, changes: changes, previousField: PutResponse.Field.prevKv)
    }
}

extension DeleteRangeCommand {
    /// The pairs that it deletes.
    func previous(at revision: Int64, changes: Int64 = 0) -> Listing {
        let (query, field) = (RangeQuery(key: key, rangeEnd: rangeEnd), DeleteRangeResponse.Field.prevKvs)
        return Listing(query, current: revision, changes: changes, previousField: field)
    }
}
