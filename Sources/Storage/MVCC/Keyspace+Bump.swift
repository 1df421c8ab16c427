import Backend
import Synchronization

extension Keyspace {
    /// Goes on at a later revision, and compacts all before it. Every watcher of an earlier one ends as
    /// compacted, also one that has kept up. Apply thread, inside no write.
    ///
    /// The state is the one that etcd's `snapshot restore --bump-revision --mark-compacted` leaves: a record
    /// without a key has the new revision. `completion` is that of `compact`.
    package func bump(to revision: Int64, completion: @escaping @Sendable () -> Void) {
        let current = currentRevision
        storedInvariant(revision > current, "Revision \(current) was to be raised to \(revision).")
        let compaction = Compaction(
            revision: revision, previous: compactedRevision, completions: [completion])
        pending.withLock { $0.staged.append(compaction) }
        add(unflushedBytes: 0, records: 1)
        lock.write {
            _ = unsafe tail.append(Revision(main: revision), isTombstone: false, size: 0)
            blankRevisions.append(revision)
            publish(revision)
            setCompacted(revision)
            succession = Succession(number: succession.number + 1, revision: revision)
        }
    }
}
