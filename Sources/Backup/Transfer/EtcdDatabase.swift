import Bolt
import Journal
import MVCC
import Raft
import Store

/// The database file of a real etcd, and what it says of itself before all of it is read.
package struct EtcdDatabase {
    package let source: StateSource
    /// The last entry whose effects are in it; 0 in a fresh one. Etcd before 3.5 stores it with the keys
    /// only, so that leases, members and alarms of a few later entries may be in it, too; they are applied
    /// again.
    package let consistentIndex: LogIndex
    package let members: [ClusterMember]
    private(set) var removed: [MemberID] = []
    /// Those that this server has written before it was reverted. etcd leaves the values as they are.
    private(set) var forcedRemovals: [MemberID: ForcedRemoval] = [:]
    package let clusterVersion: ClusterVersion?

    package init(path: String) throws(TransferError) {
        guard try StateSource.kind(of: path) == .bbolt else { throw .unknownFile(path: path) }
        source = try StateSource(path: path)
        guard let file = source.boltFile else { throw .unknownFile(path: path) }
        let index = try Self.records(of: "meta", in: file)
            .first { $0.key == Array("consistent_index".utf8) }?.value
        consistentIndex = LogIndex((index ?? []).reduce(0) { $0 << 8 | UInt64($1) })
        members = try Self.records(of: "members", in: file).compactMap { ClusterMember(json: $0.value) }
        for (key, value) in try Self.records(of: "members_removed", in: file) {
            guard let id = MemberID(hex: String(decoding: key, as: UTF8.self)) else { continue }
            removed.append(id)
            forcedRemovals[id] = ForcedRemoval(value)
        }
        clusterVersion = try Self.records(of: "cluster", in: file)
            .first { $0.key == Array("clusterVersion".utf8) }
            .flatMap { ClusterVersion(String(decoding: $0.value, as: UTF8.self)) }
    }

    /// Throws if a later etcd has written it, whose records may have fields that would be lost here.
    func refuseLaterBackup() throws(TransferError) {
        guard let file = source.boltFile else { return }
        let storage = try Self.records(of: "meta", in: file).first { $0.key == RecordName.storageVersion }
            .flatMap { ClusterVersion(String(decoding: $0.value, as: UTF8.self)) }
        guard let version = [clusterVersion, storage].compactMap(\.self).max(), version.withoutPatch > .newest
        else { return }
        throw .laterBackup(path: source.path, version: version.shortText)
    }

    /// All records of a small bucket.
    private static func records(
        of bucket: String, in file: BoltFile
    ) throws(TransferError) -> [(key: [UInt8], value: [UInt8])] {
        var records: [(key: [UInt8], value: [UInt8])] = []
        try bolt { () throws(BoltError) in
            guard let found = try file.bucket(named: bucket) else { return }
            try file.forEach(in: found) { key, value in
                records.append((copy(of: key), copy(of: value)))
                return true
            }
        }
        return records
    }
}

extension EtcdDatabase {
    /// Its place in the log, and who was in the cluster there.
    ///
    /// The members come from the newest snapshot at or before it, whose position the log has recorded, and
    /// the changes behind that: `RecoveredMembership` says why not from the database.
    ///
    /// It only reads, and throws whatever forbids a takeover, except damage of the records.
    func position(
        in log: LogOutline, _ snapshots: SnapshotDirectory
    ) throws(TransferError) -> (at: SnapshotMetadata, members: RecoveredMembership) {
        try refuseVersion2Keys(in: log, snapshots)
        if consistentIndex == LogIndex(0) {
            return (SnapshotMetadata(id: .zero, configuration: ConfigurationState()), RecoveredMembership())
        }
        guard let term = log.term(at: consistentIndex) else {
            throw .aheadOfLog(
                path: source.path, index: consistentIndex.rawValue, end: log.last.index.rawValue)
        }
        for record in log.snapshots.reversed() where record.id.index <= consistentIndex {
            guard var known = try membership(at: record, snapshots) else { continue }
            known.apply(
                log.changes.filter { $0.index > record.id.index && $0.index <= consistentIndex },
                stored: Set(members.map(\.id) + removed))
            known.takeAttributes(from: members)
            let id = EntryID(term: term, index: consistentIndex)
            return (SnapshotMetadata(id: id, configuration: known.configuration), known)
        }
        throw .membersUnknown(path: source.path, index: consistentIndex.rawValue)
    }

    /// The members at a snapshot; nil where neither its file nor its record tells them.
    private func membership(
        at record: SnapshotRecord, _ snapshots: SnapshotDirectory
    ) throws(TransferError) -> RecoveredMembership? {
        if record.id == .zero { return RecoveredMembership() }
        let file = try journal { () throws(JournalError) in try snapshots.etcdSnapshot(record.id) }
        let store = file.flatMap { RecoveredMembership(etcdStore: $0.store) }
        guard let configuration = file?.metadata.configuration ?? record.configuration else { return nil }
        return RecoveredMembership(
            configuration, known: (store?.members ?? []) + members, removed: (store?.removed ?? []) + removed,
            clusterVersion: store?.clusterVersion)
    }
}
