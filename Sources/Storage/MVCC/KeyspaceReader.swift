import Backend
import Wire

/// Reads the keys for one thread, which may have several selections open at a time.
package final class KeyspaceReader {
    package let keyspace: Keyspace
    /// The view that the selections of all pins share on this thread.
    var records: RecordCursor
    /// The current revision when that view was opened; 0 while it is closed.
    private var viewRevision: Int64 = 0
    package let cache: (any RecordCache)?
    /// True during an attempt that does not ask the cache.
    var mayWaitForDisk = false
    /// True while a walk of `changes` should end as soon as it can.
    var isNearMissingRecord = false

    init(_ keyspace: Keyspace, _ cache: (any RecordCache)?) {
        (self.keyspace, self.cache) = (keyspace, cache)
        records = RecordCursor(keyspace)
    }

    deinit { records.close() }

    /// Prepares `records` for matches of these revisions. A record never changes, so any view will do that is
    /// not older than they are.
    func openView(for revisions: ClosedRange<Int64>) throws(MVCCError) {
        records.matchedAt = revisions.lowerBound
        if viewRevision >= revisions.upperBound { return }
        records.close()
        viewRevision = 0
        let current = currentRevision
        let view = try keyspace.lock.read { () throws(MVCCError) -> View in try View(keyspace) }
        records.open(view)
        viewRevision = current
    }

    /// Closes the shared view until a record is read again. An event loop does so in each pass, so that freed
    /// pages of the database are reused however slow its clients are.
    package func closeView() {
        if viewRevision > 0 { records.close() }
        viewRevision = 0
        cache?.forgetMissing()
    }

    /// Returns the matches of a range at a revision (<= 0: the current one). The selection keeps their
    /// records readable.
    ///
    /// Throws `futureRevision` above the current revision and `compacted` below the compacted one. Beyond
    /// the limit the keys are counted, which looks only at pages that have changed since the revision.
    package func select(
        _ range: KeyRange, revision: Int64 = 0, options: SelectionOptions = SelectionOptions()
    ) throws(MVCCError) -> Selection {
        let selection = try keyspace.select(range, revision: revision, visible: nil, options: options)
        try require(options.use, of: selection.matches)
        return selection
    }

    /// Calls `body` with every change of the revisions `from ... through` that is stored, in order, until
    /// it answers false. `record` is the stored KeyValue; of a tombstone it has only the key.
    ///
    /// `through` is cut at the current revision. Throws `compacted` when `from` is below the compacted
    /// revision; at exactly that one, what the compaction kept is given. Holds an LMDB transaction for
    /// the time of the call: walk in bounded pieces.
    package func changes(
        from: Int64, through: Int64,
        _ body: (_ revision: Revision, _ isTombstone: Bool, _ record: borrowing RawSpan) -> Bool
    ) throws(MVCCError) {
        try keyspace.changes(from: Revision(main: from), through: through, floor: nil, body)
    }

    /// The stored KeyValue that a change of `key` at `revision` replaced, even if that is compacted by now.
    /// The floor must have been at `revision` or below since before the compaction.
    func record(_ key: [UInt8], before revision: Int64, above floor: WatchFloor) throws(MVCCError) -> [UInt8]?
    {
        var found: Match?
        let view = try keyspace.lock.read { () throws(MVCCError) -> View in
            guard floor.succession == keyspace.succession.number else { throw .compacted(compactedRevision) }
            // The buffer does not leave the closure.
            found = unsafe key.withUnsafeBytes { unsafe keyspace.index.match($0, at: revision - 1) }
            let isInTail = keyspace.tail.first.map { $0 <= found?.revision ?? $0 } ?? false
            return try View(keyspace, isStored: !isInTail)
        }
        guard let found else { return nil }
        try require(.all, of: CollectionOfOne(found))
        var copy: [UInt8]?
        try keyspace.log(view, from: found.revision, through: found.modRevision) { revision, _, record in
            if revision == found.revision { copy = record.copied() }
            return false
        }
        guard let copy else { throw .damagedRecord(found.revision) }
        return copy
    }

    /// The compacted revision. Any later compaction respects the floors as they are now.
    var settledCompaction: Int64 { keyspace.lock.read { compactedRevision } }

    /// A floor at the revision after the current one, for a hub that gets its first watcher.
    func makeFloor(hub: Int) -> WatchFloor {
        keyspace.audience.join(hub)
        return keyspace.lock.read {
            WatchFloor(currentRevision + 1, succession: keyspace.succession.number, in: keyspace.needed)
        }
    }

    /// Moves the floor into the state that replaced the old one. Returns the first revision after the
    /// replacement, from which on the floor has kept all records.
    func rejoin(_ floor: WatchFloor) -> Int64 {
        keyspace.lock.read {
            floor.join(keyspace.succession.number)
            return keyspace.succession.revision + 1
        }
    }

    /// The hub has no watcher any more.
    func remove(_ floor: WatchFloor, hub: Int) {
        keyspace.audience.leave(hub)
        floor.release()
    }

    /// The stored KeyValue of `key` as of `revision`, or nil when it does not live there or the revision is
    /// below the compacted one (then prev_kv of an event is left out).
    package func record(_ key: borrowing RawSpan, at revision: Int64, use: RecordUse = .none)
        throws(MVCCError) -> [UInt8]?
    {
        guard revision > 0 else { return nil }
        do throws(MVCCError) {
            let range = KeyRange(key: unsafe key.withUnsafeBytes { unsafe [UInt8]($0) })
            let selection = try select(range, revision: revision)
            defer { selection.release() }
            try require(use, of: selection.matches)
            return selection.matches.isEmpty ? nil : try selection.record(0)
        } catch .compacted {
            return nil
        } catch {
            throw error
        }
    }

    package var currentRevision: Int64 { keyspace.currentRevision }
    package var compactedRevision: Int64 { keyspace.compactedRevision }
}
