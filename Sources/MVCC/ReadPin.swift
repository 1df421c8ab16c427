import Backend
import CPlatform
import Synchronization

/// Keeps old revisions readable for a read that is done in portions: compactions are accepted meanwhile, but
/// remove nothing that it needs. It holds no view of the database.
///
/// A compaction does not wait for ever: `Limits.parkedTime` for a client that takes nothing more, and
/// `Limits.pinnedTime` in any case. After that `select` may miss keys, see `isIntact`.
package final class ReadPin: @unchecked Sendable {
    // Sendable: the index is read under the lock of the keyspace, and all that changes is in `parked`.
    /// The current and the compacted revision when the pin was made.
    package let currentRevision: Int64
    package let compactedRevision: Int64
    private let keyspace: Keyspace
    /// Reads go on in this index, even if a snapshot replaces it.
    private let index: KeyIndex
    private let oldest: Int64
    private let ticket: ParkedReads.Ticket

    /// Called under the lock of the keyspace, so that no compaction comes in between.
    fileprivate init(_ keyspace: Keyspace, from revision: Int64) {
        self.keyspace = keyspace
        index = keyspace.index
        currentRevision = keyspace.currentRevision
        compactedRevision = keyspace.compactedRevision
        let oldest = max(min(revision, currentRevision), compactedRevision)
        self.oldest = oldest
        ticket = keyspace.parked.withLock { $0.pin(revision: oldest, now: platform_monotonic_ns()) }
    }

    deinit { release() }

    /// Lets compactions go on.
    package func release() { keyspace.parked.withLock { $0.remove(ticket) } }

    /// Says whether the read waits for its client from now on.
    package func setWaiting(_ isWaiting: Bool) {
        keyspace.parked.withLock { $0.setWaiting(isWaiting, ticket, now: platform_monotonic_ns()) }
    }

    /// True if all selections so far were complete.
    package var isIntact: Bool {
        keyspace.compactedRevision <= oldest
            || keyspace.parked.withLock { $0.holds(ticket, now: platform_monotonic_ns()) }
    }

    /// Selects one portion (`SelectionOptions.keysMax`) of a range. It sees all changes up to `revision`,
    /// which the pin must cover, and the first `changes` of the write after that.
    package func select(
        _ range: KeyRange, revision: Int64, changes: Int64 = 0, options: SelectionOptions
    ) throws(MVCCError) -> Selection {
        var walk = RangeWalk(range: range, revision: revision, changes: changes, options: options)
        keyspace.lock.read { index.step(&walk, range, keysMax: options.keysMax) }
        return selection(walk)
    }

    /// A selection of matches that earlier ones have found, in any order.
    package func select(_ matches: some Sequence<Match>, wantsKeys: Bool) throws(MVCCError) -> Selection {
        var walk = RangeWalk(range: .all, revision: oldest, options: SelectionOptions())
        walk.isDone = true
        for match in matches { walk.add(match) }
        guard wantsKeys else { return selection(walk) }
        let records = selection(walk)
        defer { records.release() }
        for (position, match) in walk.matches.enumerated() {
            // The key is copied while `records` has its view.
            guard let head = unsafe RecordHead(try records.find(at: position)) else {
                throw .damagedRecord(match.revision)
            }
            unsafe walk.addKey(head.key)
        }
        return selection(walk)
    }

    private func selection(_ walk: RangeWalk) -> Selection {
        Selection(pinned: walk, currentRevision: currentRevision, of: keyspace)
    }
}

extension Keyspace {
    /// Pins the revisions from this one on, as far as they are not compacted, and at least the current one.
    package func pin(from revision: Int64 = .max) -> ReadPin { lock.read { ReadPin(self, from: revision) } }
}
