import MVCC

/// Lists the pairs in the answer to a write. A few are read at once. The others are only noted, and the event
/// loop of the call reads them later, so that the entries behind this one do not wait for that.
struct AnswerDraft {
    /// False if no call of this member waits for the answer. Nothing is read then.
    let isAwaited: Bool
    /// The operations of the Txn that are answered so far, without nested Txns themselves.
    var operations = 0
    /// Set for a Txn with many fields, whose Ranges are not even noted.
    var omission: OmittedRanges?
    private var allowance = ReadAllowance()
    private var listings: [Listing] = []

    init(isAwaited: Bool) { self.isAwaited = isAwaited }

    /// Evaluates `query` as the write sees it now. Returns nil if that is left for later, or not needed.
    mutating func list(
        _ query: RangeQuery, previousField: Int? = nil, in write: borrowing KeyspaceWrite
    ) throws(MVCCError) -> RangeAnswer? {
        guard isAwaited else { return nil }
        let answer = try allowance.smallAnswer(query) { (range, revision, options) throws(MVCCError) in
            try write.select(range, revision: revision, options: options)
        }
        if let answer { return answer }
        var listing = Listing(query, current: write.beginRevision, changes: write.changeCount)
        (listing.previousField, listing.operation) = (previousField, operations)
        listings.append(listing)
        return nil
    }

    /// The stored pairs that a Put or a DeleteRange is about to replace, unless they are left for later.
    mutating func previous(
        _ key: [UInt8], _ rangeEnd: [UInt8] = [], field: Int, in write: borrowing KeyspaceWrite
    ) throws(MVCCError) -> [[UInt8]] {
        let query = RangeQuery(key: key, rangeEnd: rangeEnd)
        guard let answer = try list(query, previousField: field, in: write) else { return [] }
        defer { answer.release() }
        var records: [[UInt8]] = []
        for position in 0..<answer.length { records.append(try answer.selection.record(position)) }
        return records
    }

    /// The outcome if something was left for later. It has to be called before the next entry, which may be a
    /// compaction.
    func deferred(
        revision: Int64, outline: @autoclosure () -> [UInt8], isTransaction: Bool, in keyspace: Keyspace
    ) -> Outcome? {
        let omitted = omission?.count ?? 0 > 0 ? omission : nil
        guard !listings.isEmpty || omitted != nil else { return nil }
        let oldest = listings.reduce(omitted?.oldestRevision ?? .max) { min($0, $1.query.revision) }
        return .deferred(
            DeferredAnswer(
                revision: revision, outline: outline(), isTransaction: isTransaction, listings,
                keyspace.pin(from: oldest), omitted: omitted))
    }
}

/// What it takes to find the Ranges of an applied Txn in its request, and to read each as the Txn saw it.
struct OmittedRanges: Sendable {
    /// The TxnRequest.
    var request: [UInt8] = []
    /// The revision before the Txn.
    let before: Int64
    /// Whether each Txn held, as in `TransactionPath`.
    let choices: [Bool]
    /// For each Put and DeleteRange, the changes of the Txn up to and with its own.
    var changeCounts: [Int64] = []
    var count = 0
    private(set) var oldestRevision: Int64

    init(before: Int64, _ path: TransactionPath) {
        (self.before, oldestRevision, choices) = (before, before, path.choices)
    }

    /// Counts a Range that was decoded. The one with the lowest revision always is.
    mutating func add(_ query: RangeQuery) {
        count += 1
        if query.revision > 0 { oldestRevision = min(oldestRevision, query.revision) }
    }
}
