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
            try Self.version2Writes(in: log.directory, on: snapshots.disk)
        }
        for (index, write) in writes where index > base { keys.apply(write) }
        guard keys.names.isEmpty else {
            throw .version2Keys(holder: parentDirectory(of: snapshots.path), keys.names)
        }
    }

    /// Those above the commit index count as well, because on disk that index lags behind what was answered.
    private static func version2Writes(
        in directory: String, on disk: any Disk
    ) throws(JournalError) -> [(index: LogIndex, write: Version2Keys.Write)] {
        var writes: [(index: LogIndex, write: Version2Keys.Write)] = []
        var reader = try LogReader(in: directory, disk: disk)
        do throws(JournalError) {
            while let record = try reader.next() {
                reader.withData { bytes in
                    guard
                        case .entry(let id, let kind, let at)? = try? LogContent(record.kind, decoding: bytes)
                    else { return }
                    while let last = writes.last, last.index >= id.index { writes.removeLast() }
                    if kind == .normal, let write = Version2Keys.Write(entry: bytes.extracting(at)) {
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
