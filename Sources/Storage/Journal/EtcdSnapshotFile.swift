import Raft
import Wire

/// etcd's own `.snap`: snappb.snapshot {1 CRC-32C of field 2, 2 raftpb.Snapshot}, its data a v2 store in JSON
/// (docs/formats.md). It holds the members and the cluster version, and no keys.
package struct EtcdSnapshotFile: Sendable {
    /// Larger files are not looked at: a v2 store of membership alone is some kilobytes.
    static let sizeMax = 64 << 20

    /// The position and configuration it stands for.
    package let metadata: SnapshotMetadata
    /// The v2 store, JSON.
    package let store: [UInt8]

    package init(metadata: SnapshotMetadata, store: [UInt8]) {
        self.metadata = metadata
        self.store = store
    }

    /// The contents of the file.
    fileprivate var bytes: [UInt8] {
        var (snapshot, file): ([UInt8], [UInt8]) = ([], [])
        // The spans end with the calls.
        unsafe snapshot.appendSnapshot(metadata, data: store.span.bytes)
        unsafe file.appendField(1, always: UInt64(crc32c(0, snapshot.span.bytes)))
        file.appendField(2, always: snapshot)
        return file
    }

    /// Nil when it is no such file, or a damaged one.
    init?(_ file: [UInt8]) {
        guard !file.isEmpty else { return nil }
        var checksum: UInt64?, data = 0..<0
        do throws(MessageError) {
            try unsafe forEachField(file.span.bytes) { field throws(MessageError) in
                switch field.number {
                case 1: checksum = try field.varint
                case 2: data = try field.payload
                default: throw .field(field.number)
                }
            }
            guard let checksum, !data.isEmpty,
                checksum == UInt64(unsafe crc32c(0, file.span.bytes.extracting(data)))
            else { return nil }
            let snapshot = try unsafe SnapshotMetadata.ofSnapshot(file.span.bytes.extracting(data))
            metadata = snapshot.metadata
            let start = data.lowerBound + snapshot.data.lowerBound
            store = Array(file[start..<(start + snapshot.data.count)])
        } catch {
            return nil
        }
    }
}

extension SnapshotDirectory {
    /// Writes the file durably, in place of another one of its position.
    package func save(_ snapshot: EtcdSnapshotFile) throws(DiskError) {
        let (temporary, bytes) = (temporaryPath(of: snapshot.metadata.id), snapshot.bytes)
        let file = try disk.open(temporary, .create(permissions: 0o600))
        defer { disk.close(file) }
        // The span does not outlive the bytes.
        try unsafe disk.write(file, at: 0, bytes.span.bytes)
        try disk.sync(file)
        try disk.rename(temporary, to: usualPath(of: snapshot.metadata.id))
        try disk.syncDirectory(path)
    }

    /// etcd's own file of that position; nil when there is none, a damaged one, or one of this server.
    package func etcdSnapshot(_ id: EntryID) throws(JournalError) -> EtcdSnapshotFile? {
        guard try snapshots().contains(id) else { return nil }
        var bytes: [UInt8] = []
        do throws(DiskError) {
            let file = try disk.open(path(of: id), .read)
            defer { disk.close(file) }
            let count = Int(min(try disk.size(file), UInt64(EtcdSnapshotFile.sizeMax)))
            try disk.read(file, at: 0, count: count, into: &bytes)
        } catch {
            throw .disk(error)
        }
        guard let found = EtcdSnapshotFile(bytes), found.metadata.id == id else { return nil }
        return found
    }
}
