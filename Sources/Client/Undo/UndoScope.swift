import EtcdAPI
import FoundationEssentials

/// Which of the keys that differ from their past a plan may write.
package struct UndoScope: Sendable {
    /// Leaves alone every key that exists, so that only deleted keys come back.
    package var keepsNewer: Bool
    /// Also creates, changes and deletes keys with a living lease, such as locks and registrations.
    package var includesLeased: Bool
    /// Leaves alone every key whose last change has another revision.
    package var revisions: RevisionSet?

    package init(keepsNewer: Bool = false, includesLeased: Bool = false, revisions: RevisionSet? = nil) {
        self.keepsNewer = keepsNewer
        self.includesLeased = includesLeased
        self.revisions = revisions
    }

    /// Decides about a key that exists now. `existed` says whether it did so in the past.
    func action(for present: Pair, existed: Bool) -> Step.Action {
        if keepsNewer || revisions?.contains(present.modRevision) == false { return .keep }
        if present.lease != 0, !includesLeased { return .leased }
        return existed ? .change : .delete
    }
}

/// Tells whether missing keys were last deleted at one of some revisions. Only a watch knows that.
struct Deletions {
    private let revisions: RevisionSet
    /// The last revision of a range that begins with 1, or 0. A deletion up to it need not be looked up.
    private let covered: Int64
    private let cursor: any PairCursor
    private var head: Pair?

    init(_ keys: LiveKeys, in revisions: RevisionSet, upTo seen: Int64) async throws {
        let first = revisions.ranges.first ?? 1...seen
        let covered = first.lowerBound == 1 ? min(first.upperBound, seen) : 0
        let start = covered > 0 ? covered + 1 : first.lowerBound
        var sorter = RecordSorter()
        if start <= seen {
            let gaps = try await keys.forEachChange(in: start...seen) { change in
                guard change.type == .delete else { return }
                // The sorter would drop a record without a version.
                var record = change.kv
                record.version = 1
                try sorter.add(record)
            }
            if gaps.compacted != nil, covered == 0 { throw UndoError.changesCompacted(start) }
        }
        (self.revisions, self.covered, cursor) = (revisions, covered, try sorter.finish())
        head = try await cursor.next()
    }

    /// The keys must be asked for in ascending order.
    mutating func contains(_ pair: Pair) async throws -> Bool {
        while head?.precedes(pair) == true { head = try await cursor.next() }
        guard let head, head.key == pair.key else { return covered > 0 }
        return revisions.contains(head.modRevision)
    }
}
