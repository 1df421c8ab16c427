import Backend
import Invariants
import Synchronization

/// One record to write to, or delete from, a bucket other than `key`.
package struct BucketChange: Sendable, Equatable {
    package var bucket: Bucket
    package var key: [UInt8]
    /// Nil deletes.
    package var value: [UInt8]?

    package init(_ bucket: Bucket, key: [UInt8], value: [UInt8]?) {
        // Which bucket a change is for never depends on a request.
        invariant(
            bucket != .key,
            "A change of the bucket \"key\" was queued, but only the keyspace writes that bucket.")
        self.bucket = bucket
        self.key = key
        self.value = value
    }

    /// The last entry of the log whose effects the database has, as bucket meta names it.
    package static func position(index: UInt64, term: UInt64) -> [BucketChange] {
        [
            BucketChange(.meta, key: MetaKey.consistentIndex, value: bytes(index)),
            BucketChange(.meta, key: MetaKey.term, value: bytes(term)),
        ]
    }

    /// Big-endian.
    private static func bytes(_ number: UInt64) -> [UInt8] {
        unsafe withUnsafeBytes(of: number.bigEndian) { unsafe Array($0) }
    }
}

/// A compaction whose records are still to be deleted.
struct Compaction: Sendable {
    let revision: Int64
    /// The compacted revision before.
    let previous: Int64
    /// False when the compaction was begun before a restart. Then its hash cannot be computed.
    var isWhole = true
    /// Whether an operator waits for it.
    var isUrgent = false
    /// Its own, and those of earlier ones that it has taken over.
    var completions: [@Sendable () -> Void] = []
}

/// What the apply thread has given to the flush thread to write in one transaction.
struct PendingFlush {
    /// Oldest first.
    var changes: [BucketChange] = []
    /// Where the change of each role and user is in `changes`.
    var accountPlaces: [Bucket: [[UInt8]: Int]] = [:]
    /// The bytes of the changes of leases, which count as unflushed.
    var leaseBytes = 0
    var hasSettings = false
    /// The entries of the log that were enqueued.
    var entryCount = 0
    /// Every record up to this revision belongs to the transaction; nil when nothing was enqueued.
    var through: Int64? = nil
    var position: UInt64 = 0
    /// The term of the entry at `position`, if that is an index of the log.
    var term: UInt64? = nil
    var stamp: HistoryStamp? = nil
    /// Compactions whose deletions the next flushes make.
    var compactions: [Compaction] = []
    /// Compactions that the next `enqueueFlush` takes along.
    var staged: [Compaction] = []
    /// The database was replaced since the last flush. Everything in this batch came after that.
    var replacement: Replaced? = nil

    struct Replaced {
        /// Every record up to here is in the new database.
        var through: Int64
        var position: UInt64
        /// The compaction that the new database had not finished.
        var unfinished: Compaction?
        /// The callbacks that waited for compactions of the old database.
        var completions: [@Sendable () -> Void]
    }

    /// The record of a role or a user may be large and change with each of many entries, so only its last is
    /// written.
    mutating func add(_ added: [BucketChange]) {
        for change in added {
            if change.bucket == .lease {
                leaseBytes += change.value.map { change.key.count + $0.count } ?? 0
            } else {
                hasSettings = true
            }
            if change.bucket == .authRoles || change.bucket == .authUsers {
                if let place = accountPlaces[change.bucket]?[change.key] {
                    changes[place] = change
                    continue
                }
                accountPlaces[change.bucket, default: [:]][change.key] = changes.count
            }
            changes.append(change)
        }
    }

    /// Takes out what was enqueued.
    mutating func takeBatch() -> PendingFlush {
        defer {
            (changes, accountPlaces, compactions, through) = ([], [:], [], nil)
            (leaseBytes, hasSettings, entryCount) = (0, false, 0)
        }
        return self
    }

    /// Puts a batch back that was not written. Newer changes stay behind it.
    mutating func putBack(_ batch: PendingFlush) {
        changes = batch.changes + changes
        leaseBytes += batch.leaseBytes
        accountPlaces = [:]
        compactions = batch.compactions + compactions
        through = through ?? batch.through
    }

    mutating func takeStaged() {
        if let compaction = staged.last {
            hasSettings = true
            let key = RevisionKey(Revision(main: compaction.revision))
            changes.append(BucketChange(.meta, key: MetaKey.scheduledCompactRev, value: key.etcdBytes))
        }
        compactions += staged
        staged = []
    }

    /// What bucket meta says of the position.
    var positionChanges: [BucketChange] {
        guard let term else { return [] }
        var changes = BucketChange.position(index: position, term: term)
        if let stamp {
            changes.append(BucketChange(.meta, key: MetaKey.stamp, value: stamp.record(at: position)))
        }
        return changes
    }
}

extension Keyspace {
    /// Hands everything committed so far to the flush thread, with these changes of other buckets, to be
    /// written in one transaction. The apply thread calls it, and only between two entries of the log.
    ///
    /// `position` (for example the index of the last entry) comes back in `FlushReport.position`. With the
    /// `term` of that entry both are stored in bucket meta, once per flush, and so is `stamp`.
    package func enqueueFlush(
        _ changes: [BucketChange], position: UInt64, term: UInt64? = nil, stamp: HistoryStamp? = nil
    ) {
        let through = currentRevision
        pending.withLock { pending in
            if !changes.isEmpty {
                let before = pending.leaseBytes
                pending.add(changes)
                add(unflushedBytes: pending.leaseBytes - before, records: 0)
            }
            if !pending.staged.isEmpty { pending.takeStaged() }
            // The position before the first batch is not known, so that one may count for more.
            pending.entryCount += Int(clamping: position - min(position, pending.position))
            pending.through = through
            pending.position = position
            pending.term = term
            pending.stamp = stamp
        }
    }

    /// Compacts at a revision: reads below it are refused from now on; records are deleted by later
    /// flushes, `completion` is called on the flush thread when the last deletion is durable.
    ///
    /// Apply thread, inside no write. Throws `compacted` when the revision is not above the compacted one,
    /// `futureRevision` when it is above the current one. `isUrgent` says that an operator waits for it.
    package func compact(
        at revision: Int64, isUrgent: Bool = false, completion: (@Sendable () -> Void)? = nil
    ) throws(MVCCError) {
        let previous = compactedRevision
        if revision <= previous { throw .compacted(previous) }
        if revision > currentRevision { throw .futureRevision }
        pending.withLock {
            $0.staged.append(
                Compaction(
                    revision: revision, previous: previous, isUrgent: isUrgent,
                    completions: completion.map { [$0] } ?? []))
        }
        lock.write { setCompacted(revision) }
        if isUrgent { needed.makeUrgent(through: revision) }
    }

    func add(unflushedBytes: Int, records: Int) {
        unflushed.wrappingAdd(unflushedBytes, ordering: .relaxed)
        unflushedRecords.wrappingAdd(records, ordering: .relaxed)
    }

    /// Bytes of records not in the database yet; the quota counts them with `Environment.sizeInUse`.
    package var unflushedBytes: Int { unflushed.load(ordering: .relaxed) }

    /// Changes of keys that are not in the database yet.
    package var unflushedRecordCount: Int { unflushedRecords.load(ordering: .relaxed) }

    /// What the next flush has to do, for the `FlushPolicy`; nil if nothing was enqueued.
    package var unflushedWork: UnflushedWork? {
        pending.withLock { pending in
            let isAwaited = pending.compactions.contains(where: \.isUrgent) || pending.replacement != nil
            guard pending.through != nil || pending.replacement != nil else { return nil }
            return UnflushedWork(
                bytes: unflushedBytes, changes: unflushedRecordCount + pending.changes.count,
                entries: pending.entryCount, hasSettings: pending.hasSettings, isAwaited: isAwaited)
        }
    }
}

/// Keys of bucket meta that the keyspace writes.
package enum MetaKey {
    static let scheduledCompactRev = Array("scheduledCompactRev".utf8)
    static let finishedCompactRev = Array("finishedCompactRev".utf8)
    /// Index and term of the last entry applied, 8 bytes each, big-endian.
    package static let consistentIndex = Array("consistent_index".utf8)
    package static let term = Array("term".utf8)
    /// The `HistoryStamp`. It never leaves the files of this server.
    package static let stamp = Array("lastRequest".utf8)
    /// What Maintenance.Hash leaves out.
    package static let unhashed = [consistentIndex, term, stamp, Array("storageVersion".utf8)]
}
