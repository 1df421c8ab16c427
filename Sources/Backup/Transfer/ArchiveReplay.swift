import Archive
import Backend
import MVCC
import Pacing
import Raft

/// Makes the database of one moment from an archive: loads a base, and applies the entries behind it with the
/// state machine of a member. An entry is applied whole or not at all, and so is a Txn.
package final class ArchiveReplay {
    /// What is applied goes to the database in transactions of about this size.
    private static let flushSize = MemoryBudget.own[.unflushed] / 4

    private var machine: CatchUpMachine
    private let keyspace: Keyspace
    /// The revision behind which the replay ends, if that is the target.
    private let revision: Int64?
    private var isForKeysOnly = false
    private var unflushedSize = 0
    /// The time of the last entry that counts.
    private var time: Timestamp

    /// Makes the database at `path`, and returns it with the time of its moment.
    /// `progress` gets the bytes so far. If `isForKeysOnly`, it ends with the entry that makes the revision.
    /// That spares it the next one, which may be a deletion of millions of keys.
    package static func run(
        _ route: Route, to target: Target, path: String, isForKeysOnly: Bool = false,
        compression: ValueCompression? = nil, progress: (UInt64) -> Void
    ) throws(TransferError) -> (Environment, Timestamp) {
        var done: UInt64 = 0
        try load(route, to: path, compression: compression) { size in
            done += UInt64(size)
            progress(done)
        }
        let environment = try backend { () throws(BackendError) in
            try Environment(path: path, options: .init(compression: compression))
        }
        let replay = try ArchiveReplay(environment, base: route.base.header.to, target)
        replay.isForKeysOnly = isForKeysOnly
        var (goesOn, failure) = (true, nil as TransferError?)
        try archive { () throws(ArchiveError) in
            try route.forEachBatch { batch in
                do throws(TransferError) { goesOn = try replay.apply(batch) } catch { failure = error }
                done += UInt64(batch.size)
                progress(done)
                return goesOn && failure == nil
            }
        }
        if let failure { throw failure }
        if goesOn { try replay.flush() }
        return (environment, replay.time)
    }

    static func load(
        _ route: Route, to path: String, compression: ValueCompression? = nil, progress: (Int) -> Void
    ) throws(TransferError) {
        var load = try backend { () throws(BackendError) in
            try BulkLoad(replacing: path, compression: compression)
        }
        var failure: TransferError?
        do throws(ArchiveError) {
            try route.forEachRecord { name, key, value in
                guard let bucket = Bucket(name: name) else {
                    failure = .unknownBucket(path: route.folder, name: name)
                    return false
                }
                do throws(TransferError) {
                    try DatabaseLoad.add(bucket, key, value, to: &load, path: route.folder)
                } catch {
                    failure = error
                }
                progress(key.byteCount + value.byteCount)
                return failure == nil
            }
        } catch {
            throw .archive(error)
        }
        if let failure { throw failure }
        do throws(BackendError) { try load.finish() } catch { throw .backend(error) }
    }

    private init(_ environment: Environment, base: Moment, _ target: Target) throws(TransferError) {
        let machine = try CatchUpMachine(environment, try storedState(environment))
        keyspace = machine.keyspace
        self.machine = machine
        revision = if case .revision(let revision) = target { revision } else { nil }
        time = base.time
    }

    /// False when the database has the target, and the state in memory has gone past it.
    private func apply(_ batch: Batch) throws(TransferError) -> Bool {
        let compacts = batch.end.compacted != keyspace.compactedRevision
        if let revision, batch.end.revision > revision || (batch.end.revision == revision && compacts) {
            for entry in batch.entries {
                guard try apply(entry, upTo: revision) else { return false }
                time = batch.end.time
            }
        } else {
            try machine.applyInMemory(batch.entries)
            time = batch.end.time
        }
        guard keyspace.currentRevision == batch.end.revision else {
            throw .archive(.replayDiffers(batch.end, revision: keyspace.currentRevision))
        }
        unflushedSize += batch.size
        if unflushedSize >= Self.flushSize { try flush() }
        return true
    }

    /// Only applying an entry shows whether it changes the keys. So once the revision is reached, the
    /// database is brought up to date before each entry, and the first entry that does is never flushed.
    private func apply(_ entry: Entry, upTo revision: Int64) throws(TransferError) -> Bool {
        let (isReached, compacted) = (keyspace.currentRevision == revision, keyspace.compactedRevision)
        if isReached { try flush() }
        if isReached, isForKeysOnly { return false }
        try machine.applyInMemory([entry])
        // A `RevisionBump` has skipped it.
        guard isReached || keyspace.currentRevision <= revision else {
            throw .archive(.unavailable(.revision(revision), spans: [], damage: []))
        }
        return !isReached || (keyspace.currentRevision == revision && keyspace.compactedRevision == compacted)
    }

    private func flush() throws(TransferError) {
        unflushedSize = 0
        try machine.finish()
    }
}

func archive<R>(_ body: () throws(ArchiveError) -> R) throws(TransferError) -> R {
    do throws(ArchiveError) { return try body() } catch { throw .archive(error) }
}

extension Catalog {
    /// The archive at `path`. Nil for anything else, also for a data directory that has an archive inside.
    package static func of(_ path: String) -> Catalog? {
        isDirectory(path) && !isDirectory(path + "/member") ? Catalog(path) : nil
    }
}
