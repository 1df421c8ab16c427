import Invariants

/// The state that a client's read sees, held in `NeededRevisions`. It has no view of the database, and may
/// pass from one thread to another.
package final class ReadPin: @unchecked Sendable {
    // Sendable: the index is read under the lock of the keyspace, and nothing else changes.
    /// The current and the compacted revision when the pin was made.
    package let currentRevision: Int64
    package let compactedRevision: Int64
    private let keyspace: Keyspace
    /// Reads go on in this index, even if a snapshot replaces it.
    private let index: KeyIndex
    private let oldest: Int64
    private let ticket: NeededRevisions.Ticket

    /// Called under the lock of the keyspace, so that no compaction comes in between.
    fileprivate init(_ keyspace: Keyspace, from revision: Int64) {
        self.keyspace = keyspace
        index = keyspace.index
        currentRevision = keyspace.currentRevision
        compactedRevision = keyspace.compactedRevision
        oldest = max(min(revision, currentRevision), compactedRevision)
        ticket = keyspace.needed.hold(oldest, mayLapse: true)
    }

    deinit { release() }

    /// Lets compactions go on.
    package func release() { keyspace.needed.release(ticket) }

    /// Says since when the read waits for its client; nil while the member works on it.
    package func setStalled(since nanoseconds: Int64?) {
        keyspace.needed.setStalled(ticket, since: nanoseconds)
    }

    /// Whether a pressing compaction waits for this pin.
    package var isPressed: Bool { oldest < keyspace.pressingRevision && keyspace.needed.isHeld(ticket) }

    /// True if all selections so far were complete. After the pin has lapsed they may miss keys.
    package var isIntact: Bool { keyspace.compactedRevision <= oldest || keyspace.needed.isHeld(ticket) }

    /// Selects one portion (`SelectionOptions.keysMax`) of a range. It sees all changes up to `revision`, and
    /// the first `changes` of the write after that. Its records are read through the view of `reader`.
    package func select(
        _ range: KeyRange, revision: Int64, changes: Int64 = 0, options: SelectionOptions,
        through reader: KeyspaceReader
    ) throws(MVCCError) -> Selection {
        invariant(
            revision >= oldest && revision + changes.signum() <= currentRevision,
            "Revision \(revision) was read through a pin that does not cover it.")
        var walk = RangeWalk(range: range, revision: revision, changes: changes, options: options)
        keyspace.lock.read { index.step(&walk, range, keysMax: options.keysMax) }
        try reader.require(options.use, of: walk.matches)
        return Selection(walk, currentRevision: currentRevision, RecordCursor(keyspace), sharing: reader)
    }

    /// A selection of matches that earlier ones have found, in any order. With `wantsKeys` it may have only
    /// the first ones (`SelectionOptions.keyBytesMax`). Their records are read for the keys, unless those are
    /// `known`.
    package func select(
        _ matches: [Match], known: [ArraySlice<UInt8>]? = nil, options: SelectionOptions,
        through reader: KeyspaceReader
    ) throws(MVCCError) -> Selection {
        var walk = RangeWalk(range: .all, revision: oldest, options: options)
        walk.isDone = true
        if options.wantsKeys {
            try reader.require(known == nil ? .all : .leases, of: matches)
            try reader.openView(for: oldest...currentRevision)
        }
        for match in matches where walk.keys.count < options.keyBytesMax {
            walk.add(match)
            guard options.wantsKeys else { continue }
            if let key = known?[walk.matches.count - 1] {
                unsafe key.withUnsafeBytes { unsafe walk.addKey($0) }
                continue
            }
            // The key is copied while the view is open.
            guard let head = unsafe RecordHead(try reader.records.find(match)) else {
                throw .damagedRecord(match.revision)
            }
            unsafe walk.addKey(head.key)
        }
        return Selection(walk, currentRevision: currentRevision, RecordCursor(keyspace), sharing: reader)
    }
}

extension Keyspace {
    /// The compactions up to this revision are pressing.
    var pressingRevision: Int64 { min(compactedRevision, needed.pressingThrough) }

    /// Whether a read, a hash or a watch keeps a compaction from deleting.
    package var isCompactionHeldBack: Bool { needed.isHeld(below: compactedRevision) }

    /// Whether an operator waits for the last compaction, or space is short.
    package var isCompactionPressing: Bool { compactedRevision <= needed.pressingThrough }

    /// Pins the revisions from this one on, as far as they are not compacted, and at least the current one.
    package func pin(from revision: Int64 = .max) -> ReadPin { lock.read { ReadPin(self, from: revision) } }
}
