import Backend
import Journal
import MVCC
import Pacing
import Raft
import Store
import Wire

/// What can be done with the database of a stopped member.
package enum OfflineDatabase {
    /// Rewrites the database without its free pages; answers its size before and after.
    package static func defragment(_ dataDirectory: String) throws(TransferError) -> (UInt64, UInt64) {
        let environment = try open(dataDirectory)
        let before = UInt64(environment.sizeOnDisk.bytes)
        try backend { () throws(BackendError) in try environment.defragment(keepsCompression: true) }
        return (before, UInt64(environment.sizeOnDisk.bytes))
    }

    /// HashKV of a file or a data directory as it is, without what its log holds beyond the database.
    package static func hashKV(
        _ path: String, revision: Int64, progress: (UInt64) -> Void
    ) throws(TransferError) -> KeyspaceHash {
        let source = try StateSource(path: StateSource.databasePath(path))
        let temporary = source.kind == .database ? nil : try scratch(for: source.path)
        let environment: Environment
        if let temporary {
            try DatabaseLoad.run(source, to: temporary.database, progress: progress)
            environment = try backend { () throws(BackendError) in try Environment(path: temporary.database) }
        } else {
            environment = try backend { () throws(BackendError) in try Environment(reading: source.path) }
        }
        defer { withExtendedLifetime(temporary) {} }
        let keyspace = try onKeyspace { () throws(MVCCError) in try Keyspace(environment: environment) }
        return try onKeyspace { () throws(MVCCError) in try keyspace.hashKV(revision: revision) }
    }

    /// Sets `storageVersion` in bucket meta, for scripts that expect it of etcdutl. Without that record it is
    /// the version of the cluster, by which alone members and backups go. Returns whether it has changed.
    ///
    /// A log that holds a request newer than the target is refused, unless it is forced.
    package static func migrate(
        _ dataDirectory: String, to target: String, isForced: Bool
    ) throws(TransferError) -> (isChanged: Bool, cluster: ClusterVersion?) {
        let environment = try open(dataDirectory)
        let cluster = try storedState(environment).clusterVersion
        let stored = try backend { () throws(BackendError) in
            try environment.read().value(.meta, RecordName.storageVersion)
        }
        let current = stored.flatMap { ClusterVersion(String(decoding: $0, as: UTF8.self)) } ?? cluster
        if max(current ?? .v3_5, .v3_5).shortText == target { return (false, cluster) }
        if target == "3.5", !isForced, let index = try firstNewerEntry(dataDirectory + "/member/wal") {
            throw .newerEntry(index: index.rawValue, target: target)
        }
        do throws(BackendError) {
            var transaction = try environment.write()
            try transaction.put(.meta, RecordName.storageVersion, Array((target + ".0").utf8))
            try transaction.commit()
        } catch {
            throw .backend(error)
        }
        return (true, cluster)
    }

    /// etcd needs no temporary files for a hash, so the folder of the file itself is the last resort.
    private static func scratch(for file: String) throws(TransferError) -> TemporaryDirectory {
        if let usual = try? TemporaryDirectory(in: TemporaryDirectory.defaultParent) { return usual }
        return try TemporaryDirectory(in: file.lastIndex(of: "/").map { String(file[...$0]) } ?? ".")
    }

    private static func open(_ dataDirectory: String) throws(TransferError) -> Environment {
        let path = dataDirectory + "/member/snap/db"
        guard try StateSource.kind(of: path) == .database else { throw .notOurs(path: path) }
        return try backend { () throws(BackendError) in try Environment(path: path) }
    }

    /// The first entry with a request that 3.5 does not know: downgrade_version_test, field 9900.
    private static func firstNewerEntry(_ wal: String) throws(TransferError) -> LogIndex? {
        do throws(JournalError) {
            var reader = try LogReader(in: wal)
            while let record = try reader.next() {
                guard record.kind == .entry else { continue }
                let newer = reader.withData { bytes -> LogIndex? in
                    guard case .entry(let id, .normal, let data)? = try? LogContent(.entry, decoding: bytes),
                        hasNewerField(bytes.extracting(data))
                    else { return nil }
                    return id.index
                }
                if let newer { return newer }
            }
            return nil
        } catch .torn {
            return nil
        } catch {
            throw .journal(error)
        }
    }

    private static func hasNewerField(_ bytes: borrowing RawSpan) -> Bool {
        var cursor = WireCursor()
        while let field = try? cursor.next(in: bytes) {
            if field.number == 9900 { return true }
        }
        return false
    }
}
