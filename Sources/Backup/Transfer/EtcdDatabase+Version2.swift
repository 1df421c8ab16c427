import Journal
import Raft
import Store

extension EtcdDatabase {
    /// Throws if the etcd beside this database has keys of the v2 API: those of its newest snapshot, as the
    /// log behind it has changed them. Nothing is written, and that etcd may still run.
    func refuseVersion2Keys(in log: LogOutline, _ snapshots: SnapshotDirectory) throws(TransferError) {
        // A kept database has passed before. What clients of other members wrote since was passed over.
        if source.path.hasPrefix(snapshots.path + "/db.etcd") { return }
        var (keys, base) = (Version2Keys(), LogIndex(0))
        for record in log.snapshots.reversed() {
            let file = try journal { () throws(JournalError) in try snapshots.etcdSnapshot(record.id) }
            guard let file else { continue }
            (keys, base) = (Version2Keys(etcdStore: file.store), record.id.index)
            break
        }
        let writes = try journal { () throws(JournalError) in
            try Self.writes(in: log.directory, on: snapshots.disk) { Version2Keys.Write(entry: $0) }
        }
        for (index, write) in writes where index > base { keys.apply(write) }
        guard keys.names.isEmpty else {
            throw .version2Keys(holder: parentDirectory(of: snapshots.path), keys.names)
        }
    }

    /// Whether a start would count a change of users or roles twice. etcd before 3.4 stores its position in
    /// the log only with a write of keys, so later changes are in the database and are applied again.
    package func repeatsAuthChange(ofLog directory: String) throws(JournalError) -> Bool {
        guard let clusterVersion, clusterVersion >= .v3_1, clusterVersion < .v3_4 else { return false }
        return try Self.writes(in: directory, on: SystemDisk()) {
            EtcdRelease.raisesAuthRevisionAgain(entry: $0) ? true : nil
        }.contains { $0.index > consistentIndex }
    }

    /// The entries that `read` recognises. Those above the commit index count as well, because on disk that
    /// index lags behind what was answered.
    private static func writes<Write>(
        in directory: String, on disk: any Disk, _ read: (borrowing RawSpan) -> Write?
    ) throws(JournalError) -> [(index: LogIndex, write: Write)] {
        var writes: [(index: LogIndex, write: Write)] = []
        var reader = try LogReader(in: directory, disk: disk)
        do throws(JournalError) {
            while let record = try reader.next() {
                reader.withData { bytes in
                    guard
                        case .entry(let id, let kind, let at)? = try? LogContent(record.kind, decoding: bytes)
                    else { return }
                    while let last = writes.last, last.index >= id.index { writes.removeLast() }
                    if kind == .normal, let write = read(bytes.extracting(at)) {
                        writes.append((id.index, write))
                    }
                }
            }
        } catch .torn {
            // A torn record was never acknowledged.
        }
        return writes
    }
}
