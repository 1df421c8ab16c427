import Backend
import Bolt
import Journal
import Raft
import Store

/// A `.snap` file of this server in the form that a member of etcd takes from its leader: a v2 tree for the
/// Raft message, and a bbolt file that follows it. Both are of the position of the `.snap` file.
///
/// The first pages of a bbolt file say where its last one is, so the records are walked twice. Nothing is
/// written to the disk, and each walk verifies the digest.
package struct SnapshotForEtcd: Sendable {
    /// The data of the Raft message.
    package let tree: [UInt8]
    private let path: String
    private let disk: any Disk
    private let head: BoltHead

    /// Walks the records for the first time. Throws `cancelled` once `goesOn` answers false.
    package init(_ path: String, on disk: any Disk, goesOn: () -> Bool = { true }) throws(TransferError) {
        var cluster = StoredState()
        var isCancelled = false
        head = try BoltExport.run(to: .nowhere, path: path) { add throws(TransferError) in
            try StateSource.forEach(inSnapshot: path, on: disk) { bucket, key, value in
                if bucket == .cluster || bucket == .members || bucket == .membersRemoved {
                    _ = cluster.take(bucket, copy(of: key), copy(of: value))
                }
                isCancelled = !goesOn()
                return !isCancelled && add(bucket, key, value)
            }
        }
        if isCancelled { throw .cancelled }
        tree = V2Tree.encode(
            members: cluster.members, removed: cluster.removed, clusterVersion: cluster.clusterVersion)
        self.path = path
        self.disk = disk
    }

    /// Bytes of the bbolt file.
    package var size: UInt64 { head.fileSize }

    /// Calls `take` with the bytes of the bbolt file, some pages at a time, until it throws. The last pages
    /// come after the digest was verified, so a file that was damaged meanwhile ends before `size`.
    package func send(to take: @escaping ([UInt8]) throws(DiskError) -> Void) throws(TransferError) {
        try BoltExport.stream(head, path: path, to: take) { add throws(TransferError) in
            try StateSource.forEach(inSnapshot: path, on: disk, add)
        }
    }
}
