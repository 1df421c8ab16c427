import Backend
import Glibc
import Journal
import MVCC
import Raft
import Store

/// Makes the database of a member out of the one that a real etcd left in the same data directory.
///
/// Everything is copied as it is, but members and raft position, which are those of the log at the database's
/// index (`EtcdDatabase.position`). Order:
/// 1. The new database is written beside the old one, under a temporary name.
/// 2. etcd's file gets a second name (`kept`), durably.
/// 3. The new one is synced and renamed over `db`.
///
/// After a crash before 3 there is etcd's database, for etcd or the next try; after it there is ours.
package struct Takeover {
    private let snapshots: SnapshotDirectory
    private let log: LogOutline
    private let database: EtcdDatabase

    /// What it made.
    package struct Report: Sendable {
        package var position: SnapshotMetadata
        /// Where etcd's database is now.
        package var kept: String
    }

    /// `log` is the one beside `database`, and `snapshots` the directory both databases belong in.
    package init(of database: EtcdDatabase, log: LogOutline, in snapshots: SnapshotDirectory) {
        self.database = database
        self.log = log
        self.snapshots = snapshots
    }

    /// Throws what `run` would, except for damaged records and a full disk. It only reads. Returns the
    /// members at the end of the log.
    package func rehearse() throws(TransferError) -> RecoveredMembership {
        var members = try position().members
        members.apply(
            log.changes.filter { $0.index > database.consistentIndex && $0.index <= log.state.commit },
            stored: Set(database.members.map(\.id) + database.removed))
        members.takeAttributes(from: database.members)
        return members
    }

    private func position() throws(TransferError) -> (at: SnapshotMetadata, members: RecoveredMembership) {
        if let version = database.clusterVersion, version.withoutPatch > .newest {
            throw .laterCluster(path: database.source.path, version: version.shortText)
        }
        return try database.position(in: log, snapshots)
    }

    /// Nobody may have the target `db` open. `progress` gets the bytes of the records read so far.
    package func run(compression: ValueCompression? = nil, progress: (UInt64) -> Void) throws(TransferError)
        -> Report
    {
        let target = snapshots.path + "/db"
        let (position, members) = try position()
        var load = try backend { () throws(BackendError) in
            try BulkLoad(replacing: target, compression: compression)
        }
        try DatabaseLoad.add(database.source, to: &load, except: Self.isReplaced, progress: progress)
        do throws(BackendError) {
            let version = database.clusterVersion ?? members.clusterVersion.flatMap { ClusterVersion($0) }
            for record in Self.records(position, members, version, forced: database.forcedRemovals) {
                try load.add(record.bucket, key: record.key, value: record.value)
            }
            if let stamp = StampFile(beside: snapshots).record(at: position.id.index) {
                try load.add(.meta, key: MetaKey.stamp, value: stamp)
            }
        } catch {
            throw .backend(error)
        }
        let original = EtcdOriginal(at: target)
        let kept = try original.keep()
        do throws(BackendError) { try load.finish() } catch {
            original.giveBack(kept)
            throw .backend(error)
        }
        return Report(position: position, kept: kept ?? database.source.path)
    }

    /// Whether a record of etcd's database is not taken as it is. In bucket `cluster` an etcd may have kept
    /// records of this server from an earlier time.
    static func isReplaced(_ bucket: Bucket, _ key: borrowing RawSpan) -> Bool {
        switch bucket {
        case .members, .membersRemoved: true
        case .cluster: copy(of: key) != RecordName.downgrade
        case .meta: [MetaKey.consistentIndex, MetaKey.term, RecordName.configuration].contains(copy(of: key))
        default: false
        }
    }

    /// The records that take their place.
    static func records(
        _ position: SnapshotMetadata, _ members: RecoveredMembership, _ version: ClusterVersion?,
        forced: [MemberID: ForcedRemoval]
    ) -> [StateRecord] {
        var records: [StateRecord] = []
        func add(_ bucket: Bucket, _ key: some Sequence<UInt8>, _ value: some Sequence<UInt8>) {
            records.append(StateRecord(bucket: bucket, key: Array(key), value: Array(value)))
        }
        if let version { add(.cluster, RecordName.clusterVersion, version.text.utf8) }
        guard position.id != .zero else { return records }
        add(.cluster, Membership.etcdRecord.key, Membership.etcdRecord.value)
        for var member in members.members {
            member.becomesVoter = false
            add(.members, member.id.hex.utf8, member.json.utf8)
        }
        for id in members.removed {
            add(.membersRemoved, id.hex.utf8, forced[id]?.bytes ?? Array("removed".utf8))
        }
        for change in StoredState.changes(toPosition: position) {
            if let value = change.value { add(change.bucket, change.key, value) }
        }
        return records
    }
}

/// One record of a state.
struct StateRecord {
    let bucket: Bucket
    let key: [UInt8]
    let value: [UInt8]

    /// Whether it comes before that key in the order of `StateSource.forEach`.
    func precedes(_ bucket: Bucket, _ key: [UInt8]) -> Bool {
        self.bucket == bucket
            ? self.key.lexicographicallyPrecedes(key) : self.bucket.rawValue < bucket.rawValue
    }
}

/// etcd's file under the name that the new database needs.
private struct EtcdOriginal {
    let path: String

    init(at path: String) { self.path = path }

    /// Gives it another name besides, `db.etcd` or the first free one after it, and answers that; nil when
    /// there is no file. Where the file system has no second names it is renamed.
    func keep() throws(TransferError) -> String? {
        guard let own = Self.identity(path) else { return nil }
        var (kept, number) = (path + ".etcd", 1)
        while let other = Self.identity(kept), other != own {
            number += 1
            kept = path + ".etcd.\(number)"
        }
        if Self.identity(kept) == nil, unsafe link(path, kept) != 0 {
            guard errno != ENOSPC, errno != EDQUOT, unsafe rename(path, kept) == 0 else {
                throw .system(call: "link", path: kept, errno: errno)
            }
        }
        do throws(DiskError) { try SystemDisk().syncDirectory(parentDirectory(of: path)) } catch {
            throw .journal(.disk(error))
        }
        return kept
    }

    /// Undoes `keep`, as far as the disk lets it; what is left over is found by the next try.
    func giveBack(_ kept: String?) {
        guard let kept, let other = Self.identity(kept) else { return }
        if let own = Self.identity(path) {
            if own == other { unsafe unlink(kept) }
        } else {
            unsafe rename(kept, path)
        }
    }

    /// Device and number of a file; nil when there is none.
    private static func identity(_ path: String) -> [UInt64]? {
        var status = stat()
        guard unsafe stat(path, &status) == 0 else { return nil }
        return [UInt64(status.st_dev), UInt64(status.st_ino)]
    }
}
