import Journal
import MVCC
import Raft

/// `member/stamp`, which keeps the `HistoryStamp` of a reverted member, because etcd's database has none.
///
/// An operator may revert a member, think again, and start this server. Without its stamp, the members of a
/// restored cluster would take it for one from before the restore. If etcd has run meanwhile, the stamp is
/// out of date and not needed, since the cluster has then heard of an etcd.
package struct StampFile {
    private static let sizeMax = 64

    private let path: String
    private let disk: any Disk

    package init(beside snapshots: SnapshotDirectory) {
        (path, disk) = (parentDirectory(of: snapshots.path) + "/stamp", snapshots.disk)
    }

    package func write(_ stamp: HistoryStamp?, at index: LogIndex) throws(DiskError) {
        try disk.replace(path, by: stamp?.record(at: index.rawValue) ?? [])
    }

    /// The record for bucket `meta`, if the file can be read and was written at this index.
    func record(at index: LogIndex) -> [UInt8]? {
        guard let file = try? disk.open(path, .read) else { return nil }
        defer { disk.close(file) }
        var record: [UInt8] = []
        try? disk.read(file, at: 0, count: Self.sizeMax, into: &record)
        return HistoryStamp(record: record, at: index.rawValue) == nil ? nil : record
    }
}
