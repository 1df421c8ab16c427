import Backend
import Invariants

/// What a deletion did, in key order.
package struct Deletion: Sendable {
    package var count = 0
    /// The deleted keys that had a lease, for the lessor to detach.
    package var leasedKeys: [[UInt8]] = []
    package init() {}
}

/// One write of the state machine: all its changes get one main revision and subs in order.
///
/// Only the apply thread writes. Readers see the changes after `commit`. A change cannot be undone, so
/// everything that can fail is checked before the first one. The process ends when a write with changes is
/// dropped without a `commit`.
package struct KeyspaceWrite: ~Copyable {
    private let keyspace: Keyspace
    /// The current revision when the write began.
    package let beginRevision: Int64
    /// Changes so far.
    package private(set) var changeCount: Int64 = 0
    private var bytes = 0

    init(_ keyspace: Keyspace) {
        self.keyspace = keyspace
        beginRevision = keyspace.currentRevision
    }

    /// The state machine commits every write that has changed something.
    deinit {
        invariant(
            changeCount == 0,
            "A write with \(changeCount) changes was dropped without a commit, so its revision would be "
                + "missing.")
    }

    /// The revision for the header of the answer: `beginRevision`, or one more after a change.
    package var revision: Int64 { changeCount == 0 ? beginRevision : beginRevision + 1 }

    private mutating func nextRevision() -> Revision {
        defer { changeCount += 1 }
        return Revision(main: beginRevision + 1, sub: changeCount)
    }

    /// Stores a value under a key; a lease of 0 is none. Returns the numbers in the new record.
    @discardableResult
    package mutating func put(
        key: borrowing RawSpan, value: borrowing RawSpan, lease: Int64
    ) -> (createRevision: Int64, version: Int64) {
        // An entry with an empty key is skipped or refused before its write begins.
        invariant(key.byteCount > 0, "An empty key was written, which the index cannot hold.")
        let revision = nextRevision()
        // The buffers do not leave the closure; the tail's place has `size` bytes.
        let valueSize = value.byteCount
        let (fields, place, size) = unsafe key.withUnsafeBytes { key in
            unsafe keyspace.lock.write {
                let fields = unsafe keyspace.index.put(key, at: revision, valueSize: valueSize, lease: lease)
                let size = fields.size(keySize: key.count, valueSize: valueSize)
                let place = unsafe keyspace.tail.append(revision, isTombstone: false, size: size)
                return unsafe (fields, place, size)
            }
        }
        // The bytes are filled in without the lock, because no reader looks here before `commit`.
        unsafe fields.write(key: key, value: value, to: place)
        bytes += size
        return (fields.createRevision, fields.version)
    }

    /// Stores a value under a key.
    @discardableResult
    package mutating func put(
        key: [UInt8], value: [UInt8], lease: Int64
    ) -> (createRevision: Int64, version: Int64) {
        unsafe put(key: key.span.bytes, value: value.span.bytes, lease: lease)
    }

    /// Deletes the keys of a range that live, this write's own included.
    package mutating func delete(_ range: KeyRange) throws(MVCCError) -> Deletion {
        var options = SelectionOptions()
        options.wantsKeys = true
        options.wantsRecords = false
        (options.keysMax, options.bytesMax) = Limits.deletionPortion
        var deletion = Deletion()
        var rest: KeyRange? = range
        while let range = rest {
            let selection = try select(range, options: options)
            defer { selection.release() }
            rest = selection.rest
            deletion.count += selection.count
            for (index, match) in selection.matches.enumerated() where match.hasLease {
                deletion.leasedKeys.append(selection.key(index))
            }
            delete(count: selection.matches.count) { selection.withKey($0, $1) }
        }
        return deletion
    }

    /// Deletes one key; answers whether it lived.
    @discardableResult
    package mutating func delete(key: [UInt8]) -> Bool { delete(keys: [key]) == 1 }

    /// Deletes keys, fastest in their order. Returns how many of them lived.
    package mutating func delete(keys: [[UInt8]]) -> Int {
        // Bytes have no padding.
        delete(count: keys.count) { place, body in
            let key = keys[place]
            unsafe body(key.span.bytes)
        }
    }

    @discardableResult
    private mutating func delete(count: Int, withKey: (Int, (borrowing RawSpan) -> Void) -> Void) -> Int {
        let (keyspace, before) = (self.keyspace, changeCount)
        var (revision, written) = (Revision(main: beginRevision + 1, sub: before), 0)
        for first in stride(from: 0, to: count, by: Limits.deletedKeysMax) {
            keyspace.lock.write {
                for place in first..<min(count, first + Limits.deletedKeysMax) {
                    withKey(place) { key in
                        let at = revision
                        let lived = unsafe key.withUnsafeBytes {
                            unsafe keyspace.index.delete($0, at: at, followsAnother: place > first)
                        }
                        guard lived else { return }
                        let size = RecordFields.tombstoneSize(keySize: key.byteCount)
                        let record = unsafe keyspace.tail.append(at, isTombstone: true, size: size)
                        unsafe RecordFields.writeTombstone(key: key, to: record)
                        revision = Revision(main: at.main, sub: at.sub + 1)
                        written += size
                    }
                }
            }
        }
        changeCount = revision.sub
        bytes += written
        return Int(changeCount - before)
    }

    /// Selects as `KeyspaceReader.select` does, but sees this write's own changes: revision <= 0 is
    /// `revision`, and the bounds are the same as there with `revision` as the current one.
    package func select(
        _ range: KeyRange, revision: Int64 = 0, options: SelectionOptions = SelectionOptions()
    ) throws(MVCCError) -> Selection {
        let selection = try keyspace.select(
            range, revision: revision, visible: self.revision, options: options)
        if options.use != .none, keyspace.environment.cache.isCold {
            keyspace.load(selection.matches.filter(options.use.includes).map(\.revision))
        }
        return selection
    }

    /// Publishes the changes: reads and watches that start now see them all.
    package consuming func commit() {
        if changeCount > 0 {
            let (current, before) = (keyspace.currentRevision, beginRevision)
            storedInvariant(
                current == before, "Revision \(before + 1) was to be committed after revision \(current).")
            keyspace.add(unflushedBytes: bytes, records: Int(changeCount))
            keyspace.publish(beginRevision + 1)
        }
        changeCount = 0
    }
}
