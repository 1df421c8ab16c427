import Backend
import MVCC
import Raft
import Store

/// Raises the revision of a database above all that clients may have seen, and compacts the history before
/// it, so that their watches end. It is etcd's `snapshot restore --bump-revision --mark-compacted`.
package enum RevisionBump {
    /// More writes than a member can lose: hours of them at the highest rate.
    package static let usualAmount: Int64 = 1_000_000_000

    /// Clients that must not meet a revision again must not meet a term again either: Patroni takes a lower
    /// one for a stale member. No cluster holds so many elections in the time that is lost.
    package static func term(after last: Term) -> Term { Term(last.rawValue + 1_000_000) }

    /// The next opening of the keys finishes the compaction.
    static func write(_ revision: Int64, to transaction: inout WriteTransaction) throws(BackendError) {
        let key = EtcdRevisionKey(main: revision)
        // Without key or value, as etcd leaves it there: HashKV includes it.
        try transaction.put(.key, key.storedBytes, [])
        try transaction.put(.meta, Array("scheduledCompactRev".utf8), key.etcdBytes)
    }

    /// Raises it by the usual amount, as if by one more entry, which is of `term`.
    package static func run(_ environment: Environment, above revision: Int64, in term: Term)
        throws(TransferError)
    {
        let state = try storedState(environment)
        let position = SnapshotMetadata(
            id: EntryID(term: term, index: state.consistentIndex + 1),
            configuration: state.configuration ?? ConfigurationState())
        try backend { () throws(BackendError) in
            var transaction = try environment.write()
            try write(revision + usualAmount, to: &transaction)
            for change in StoredState.changes(toPosition: position) {
                if let value = change.value { try transaction.put(change.bucket, change.key, value) }
            }
            if let stamp = state.stamp {
                try transaction.put(.meta, MetaKey.stamp, stamp.record(at: position.id.index.rawValue))
            }
            try transaction.commit()
        }
    }
}
