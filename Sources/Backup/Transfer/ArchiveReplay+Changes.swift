import Archive
import Backend
import MVCC

extension ArchiveReplay {
    /// The database is brought up to date after entries of about this size.
    private static let unflushedSizeMax = 16 << 20

    /// Calls `body` with the revision and the encoded KeyValue of each change that a route has in these
    /// revisions, the oldest first. Returns the revision before which its base is compacted.
    ///
    /// A database and its index are built in `scratch`, so no member may run in the process. `progress` gets
    /// the bytes so far.
    package static func forEachChange(
        _ route: Route, in revisions: ClosedRange<Int64>, scratch: String, progress: (UInt64) -> Void,
        _ body: (Int64, [UInt8]) throws -> Void
    ) throws -> Int64 {
        var (done, failure) = (0, nil as (any Error)?)
        func advance(_ size: Int) {
            done += size
            progress(UInt64(done))
        }
        func tell(_ revision: Int64, _ record: borrowing RawSpan) -> Bool {
            guard revisions.contains(revision) else { return true }
            do { try body(revision, copy(of: record)) } catch { failure = error }
            return failure == nil
        }
        try route.forEachRecord { bucket, key, value in
            guard bucket == Bucket.key.name, let revision = EtcdRevisionKey(etcd: key) else { return true }
            return tell(revision.main, value)
        }
        if let failure { throw failure }
        let temporary = try TemporaryDirectory(in: scratch)
        defer { withExtendedLifetime(temporary) {} }
        try load(route, to: temporary.database, progress: advance)
        try ScratchMemory.using(scratch) {
            let environment = try Environment(path: temporary.database)
            var machine = try CatchUpMachine(environment, try storedState(environment))
            let reader = machine.keyspace.makeReader()
            var flushAt = done + unflushedSizeMax
            try route.forEachBatch { batch in
                do {
                    // One at a time, because the next entry may compact what this one has changed.
                    for entry in batch.entries where failure == nil {
                        let next = reader.currentRevision + 1
                        try machine.applyInMemory([entry])
                        guard reader.currentRevision == next else { continue }
                        try reader.changes(from: next, through: next) { _, _, record in tell(next, record) }
                    }
                    if failure == nil, reader.currentRevision != batch.end.revision {
                        throw ArchiveError.replayDiffers(batch.end, revision: reader.currentRevision)
                    }
                    advance(batch.size)
                    if done >= flushAt {
                        try machine.finish()
                        flushAt = done + unflushedSizeMax
                    }
                } catch {
                    failure = error
                }
                return failure == nil && reader.currentRevision < revisions.upperBound
            }
        }
        if let failure { throw failure }
        return route.base.header.to.compacted
    }
}
