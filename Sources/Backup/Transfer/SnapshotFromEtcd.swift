import Backend
import Journal
import MVCC
import Raft
import Store

/// A snapshot that a member of etcd sends, on its way to become a `.snap` file of this server.
///
///     begun ──append…──▶ finish: the bbolt file is checked, and written as a `.snap` file
///
/// From then on it is like one that this server has sent, also in what a crash leaves. The bbolt file is
/// removed in any case; the next start removes one whose name begins with `tmp`.
///
/// etcd sends no digest. So every page and every record is checked as an installation would, because a
/// snapshot that the log has recorded can no longer be refused.
package struct SnapshotFromEtcd: ~Copyable {
    private let position: SnapshotMetadata
    /// Nil if the message has no tree, which etcd may leave out after 3.7.
    private let tree: RecoveredMembership?
    private let disk: SystemDisk
    private let file: OpenFile
    private var written: UInt64 = 0

    /// `position` and `tree` are from the Raft message. The bbolt file is kept at `path` for the time.
    package init(at position: SnapshotMetadata, tree: [UInt8], path: String) throws(TransferError) {
        let members = RecoveredMembership(etcdStore: tree)
        guard members != nil || tree.isEmpty else { throw .unreadableTree }
        let keys = Version2Keys(etcdStore: tree).names
        guard keys.isEmpty else { throw .version2Keys(holder: "the snapshot", keys) }
        do throws(DiskError) { file = try SystemDisk().open(path, .create(permissions: 0o600)) } catch {
            throw .journal(.disk(error))
        }
        self.position = position
        self.tree = members
        disk = SystemDisk()
    }

    deinit {
        try? disk.remove(file.path)  // removed at the next start if not now
        disk.close(file)
    }

    package mutating func append(_ bytes: [UInt8]) throws(TransferError) {
        // The span ends with the call.
        do throws(DiskError) { try unsafe disk.write(file, at: written, bytes.span.bytes) } catch {
            throw .journal(.disk(error))
        }
        written += UInt64(bytes.count)
    }

    /// Returns when the `.snap` file is on disk under its own name. No other snapshot of the same `number`
    /// may be on its way in. Throws `cancelled` once `goesOn` answers false.
    package func finish(
        in directory: SnapshotDirectory, number: UInt64, goesOn: () -> Bool = { true }
    ) throws(TransferError) {
        let database = try EtcdDatabase(path: file.path)
        let replacements = try ownRecords(database)
        var writer = try journal { () throws(JournalError) in
            try SnapshotWriter(in: directory, metadata: position, receivedAs: number)
        }
        try merge(database, replacements[...], into: &writer, goesOn: goesOn)
        do throws(JournalError) { _ = try writer.finish() } catch { throw .journal(error) }
    }

    /// Writes the records of the database, and `replacements` at their places among them.
    private func merge(
        _ database: EtcdDatabase, _ replacements: ArraySlice<StateRecord>, into writer: inout SnapshotWriter,
        goesOn: () -> Bool
    ) throws(TransferError) {
        var replacements = replacements
        func write(_ bucket: Bucket, _ key: [UInt8], _ value: borrowing RawSpan) throws(TransferError) {
            do throws(JournalError) {
                // The span ends with the call.
                guard try unsafe writer.append(bucket: bucket.name, key: key.span.bytes, value: value) else {
                    return
                }
            } catch {
                throw .journal(error)
            }
            guard goesOn() else { throw .cancelled }
        }
        func writeReplacements(while isDue: (StateRecord) -> Bool) throws(TransferError) {
            while let next = replacements.first, isDue(next) {
                // The span ends with the call.
                try unsafe write(next.bucket, next.key, next.value.span.bytes)
                replacements.removeFirst()
            }
        }
        var failure: TransferError?
        try database.source.forEach { bucket, key, value in
            if Takeover.isReplaced(bucket, key) { return true }
            do throws(TransferError) {
                let stored = try storedKey(bucket, key, value)
                try writeReplacements { $0.precedes(bucket, stored) }
                try write(bucket, stored, value)
            } catch {
                failure = error
            }
            return failure == nil
        }
        if let failure { throw failure }
        try writeReplacements { _ in true }
    }

    /// The records for members, version and position, in their order.
    ///
    /// The tree counts before the database, whose members may be out of date (`RecoveredMembership`). The
    /// index in the database may be lower than that of the message: 3.4 stores it with keys only.
    private func ownRecords(_ database: EtcdDatabase) throws(TransferError) -> [StateRecord] {
        let buckets = try database.source.bucketNames()
        for needed in [Bucket.key, .meta] where !buckets.contains(needed.name) {
            throw .missingBucket(path: file.path, name: needed.name)
        }
        // A leader that has just started may not have applied yet what its database holds. It sends again.
        guard database.consistentIndex <= position.id.index else {
            throw .aheadOfLog(
                path: file.path, index: database.consistentIndex.rawValue, end: position.id.index.rawValue)
        }
        let members = RecoveredMembership(
            position.configuration, known: (tree?.members ?? []) + database.members,
            removed: (tree?.removed ?? []) + database.removed, clusterVersion: tree?.clusterVersion)
        let version = members.clusterVersion.flatMap { ClusterVersion($0) } ?? database.clusterVersion
        return Takeover.records(position, members, version, forced: database.forcedRemovals).sorted {
            $0.precedes($1.bucket, $1.key)
        }
    }

    /// The key as this server stores it. Throws if the record could not be read back.
    private func storedKey(
        _ bucket: Bucket, _ key: borrowing RawSpan, _ value: borrowing RawSpan
    ) throws(TransferError) -> [UInt8] {
        if bucket == .key {
            if let revision = EtcdRevisionKey(etcd: key), revision.isSound(with: value) {
                return revision.storedBytes
            }
        } else if key.byteCount > 0 {
            var state = StoredState()
            if state.take(bucket, copy(of: key), copy(of: value)) { return copy(of: key) }
        }
        throw .damagedRecord(path: file.path, bucket: bucket.name, key: copy(of: key))
    }
}
