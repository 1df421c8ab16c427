import Archive
import Backend
import Journal
import MVCC
import Pacing
import Raft
import Store

/// One view of a member's database, to be written as a base of its archive. It can be written once, and
/// holds the records that it has not written as long as this object lasts.
///
/// Sendable: the view is handed from one thread to another, and never used by two at a time.
@safe package final class ArchiveBase: @unchecked Sendable {
    private let image: DatabaseImage
    private let path: String
    private let time: Timestamp
    /// The last entry that the view holds.
    package let index: LogIndex

    /// `time` is the present.
    package init(of environment: Environment, at time: Timestamp) throws(TransferError) {
        let image = try backend { () throws(BackendError) in try DatabaseImage(of: environment) }
        do throws(BackendError) {
            index = try StoredState.position(in: image)?.id.index ?? LogIndex(0)
        } catch {
            throw .backend(error)
        }
        path = environment.path
        self.time = time
        self.image = image
    }

    /// Writes all records, in etcd's form, into a file without a name. `afterBlock` gets the size so far, and
    /// may pause, or throw to end this.
    package func write(
        near scratch: String, on disk: any Disk = SystemDisk(),
        afterBlock: (UInt64) throws(TransferError) -> Void
    ) throws(TransferError) -> FileHandle {
        let writer = try onDisk { () throws(DiskError) in
            try FileWriter.unnamed(at: scratch, on: disk)
        }
        var moment = Moment(index: index, revision: 1, compacted: -1, time: time)
        let work = disk.pacer.map { PacedWork($0) }
        var failure: TransferError?
        try StateSource.forEach(in: image, path: path) { bucket, key, value in
            Self.count(bucket, key, value, into: &moment)
            do throws(TransferError) {
                let isBlock: Bool
                do throws(DiskError) {
                    isBlock = try writer.append(bucket: bucket.name, key: key, value: value)
                } catch {
                    throw TransferError.journal(.disk(error))
                }
                guard isBlock else { return true }
                try afterBlock(writer.size)
                writer.threads = work?.threads ?? disk.spareThreads
            } catch {
                failure = error
            }
            return failure == nil
        }
        if let failure { throw failure }
        return try onDisk { () throws(DiskError) in try writer.finish(baseAt: moment) }
    }

    private static let compactionKeys = ["scheduledCompactRev", "finishedCompactRev"].map { Array($0.utf8) }

    /// The revision of a database is the highest of its records and its compactions.
    static func count(
        _ bucket: Bucket, _ key: borrowing RawSpan, _ value: borrowing RawSpan, into moment: inout Moment
    ) {
        if bucket == .key {
            moment.revision = max(moment.revision, EtcdRevisionKey(etcd: key)?.main ?? 1)
        } else if bucket == .meta, compactionKeys.contains(copy(of: key)) {
            moment.compacted = max(moment.compacted, EtcdRevisionKey(etcd: value)?.main ?? -1)
            moment.revision = max(moment.revision, moment.compacted)
        }
    }

    private func onDisk<R>(_ body: () throws(DiskError) -> R) throws(TransferError) -> R {
        do throws(DiskError) { return try body() } catch { throw .journal(.disk(error)) }
    }
}
