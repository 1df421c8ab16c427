/// Keeps a reader with a `RecordCache` from records that are not in memory.
extension KeyspaceReader {
    /// A read of so many records or pages is large enough for a sample.
    private static let sampledCountMin = 16

    package func beginAttempt(mayWait: Bool) {
        mayWaitForDisk = mayWait
        cache?.forgetMissing()
    }

    package func endAttempt() { mayWaitForDisk = false }

    /// The cache, if it has to be asked before a read of so many records or pages.
    @inline(__always) private func coldCache(count: Int, sample: () -> Revision) -> (any RecordCache)? {
        guard let cache, !mayWaitForDisk else { return nil }
        if count >= Self.sampledCountMin, !cache.isCold { cache.sample(sample()) }
        return cache.isCold ? cache : nil
    }

    /// Throws `notInMemory` unless the records of these matches can be read at once.
    @inline(__always) func require<Matches: RandomAccessCollection<Match>>(
        _ use: RecordUse, of matches: Matches
    ) throws(MVCCError) where Matches.Index == Int {
        guard use != .none, !matches.isEmpty else { return }
        let middle = matches[matches.startIndex + matches.count / 2]
        let pages = use.includes(middle) ? matches.count * (1 + Int(middle.size) / 4096) : 0
        guard let cache = coldCache(count: pages, sample: { middle.revision }) else { return }
        guard cache.holds(matches.filter(use.includes).map(\.revision)) else { throw .notInMemory }
    }

    /// The same for all of these matches.
    package func require(_ matches: [Match]) throws(MVCCError) { try require(.all, of: matches) }

    /// `changes` for a hub, which may begin within a revision. With a floor everything above it is there; the
    /// result is then false, and nothing is read, when the state was replaced since the floor was made or
    /// `rejoin` was called.
    ///
    /// Some records before one that is not in memory it sets `isNearMissingRecord`, so that `body` can end
    /// the walk at a good place. If that goes on, or if the first ones are missing, it throws `notInMemory`.
    func changes(
        from: Revision, through: Int64, above floor: WatchFloor?, isUnseen: ([UInt8]) -> Bool,
        _ body: (_ revision: Revision, _ isTombstone: Bool, _ record: borrowing RawSpan) -> Bool
    ) throws(MVCCError) -> Bool {
        guard let cache = coldCache(count: Int(through - from.main), sample: { from }) else {
            return try keyspace.changes(from: from, through: through, floor: floor, isUnseen: isUnseen, body)
        }
        // The walk ends at the first record of a later revision.
        let end = Revision(main: through + 1)
        guard var reach = cache.reach(from: from, through: end) else { throw .notInMemory }
        defer { isNearMissingRecord = false }
        var isCut = false
        let isRead = try keyspace.changes(from: from, through: through, floor: floor, isUnseen: isUnseen) {
            revision, isTombstone, record in
            guard body(revision, isTombstone, record) else { return false }
            if revision >= reach.lowerBound, !isNearMissingRecord {
                let further = cache.reach(from: revision, through: end)
                (reach, isNearMissingRecord) = (further ?? reach, further == nil)
            }
            isCut = isNearMissingRecord && revision >= reach.upperBound
            return !isCut
        }
        if isCut { throw .notInMemory }
        return isRead
    }
}
