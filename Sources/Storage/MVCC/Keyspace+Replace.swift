import Backend
import Synchronization

/// The keys of another database file (`Successor`), which a received snapshot was written to. They are read,
/// and can replace those of a keyspace.
package struct KeyspaceReplacement: ~Copyable {
    let successor: Successor
    let keys: LoadedKeys

    /// Reads every record once (`LoadedKeys`).
    package init(_ successor: consuming Successor) throws(MVCCError) {
        let reads = successor.reads
        keys = try successor.readingAhead { () throws(MVCCError) in try LoadedKeys(reading: reads) }
        self.successor = successor
    }

    /// The revision of its newest write.
    package var currentRevision: Int64 { keys.current }

    /// A view of all its buckets.
    package func read() throws(BackendError) -> ReadTransaction { try successor.read() }
}

/// How often the state was replaced or bumped since the start, and the revision after the last time.
struct Succession {
    var number = 0
    /// The current revision right after the last replacement.
    var revision: Int64 = 0
}

extension Keyspace {
    /// Replaces the keys by others, which must be a later state of the same log. `position` is the one that
    /// the last `enqueueFlush` of that state would have named.
    ///
    /// Apply thread, inside no write. What was enqueued and not flushed is dropped: the new file holds it.
    /// Readers and watchers go on: a selection made before keeps its old view, one made after sees only the
    /// new state, and no record of one is ever looked up in the other. Waits for the flush under way (this
    /// thread's own must not be); when it returns the new file is in place, durably.
    package func replace(
        with replacement: consuming KeyspaceReplacement, position: UInt64
    ) throws(MVCCError) {
        let keys = replacement.keys
        storedInvariant(
            keys.current >= currentRevision,
            "A snapshot at revision \(keys.current) was to replace the later revision \(currentRevision).")
        writerLock.lock()
        defer { writerLock.unlock() }
        let old = index
        do throws(BackendError) {
            try environment.replace(with: replacement.successor) { exchange in
                lock.write {
                    exchange()
                    index = keys.index
                    tail = PendingTail()
                    setCompacted(keys.compacted)
                    setDeleted(through: keys.finished)
                    blankRevisions = keys.blanks
                    publish(keys.current)
                    succession.number += 1
                    succession.revision = keys.current
                }
            }
        } catch {
            throw .backend(error)
        }
        // The memory of the old index is released after the lock, because that takes long for a large one.
        withExtendedLifetime(old) {}
        restart(pending: keys, position: position)
        hashes.withLock { $0 = CompactionHashes() }
        unflushed.store(0, ordering: .relaxed)
        unflushedRecords.store(0, ordering: .relaxed)
    }

    private func restart(pending keys: LoadedKeys, position: UInt64) {
        pending.withLock { pending in
            let dropped = pending.compactions + pending.staged
            let earlier = pending.replacement?.completions ?? []
            pending = PendingFlush()
            pending.replacement = PendingFlush.Replaced(
                through: keys.current, position: position, unfinished: keys.unfinished,
                completions: earlier + dropped.flatMap(\.completions))
        }
    }
}
