import Archive
import Backend
import Journal
import MVCC
import Raft
import Store

extension StateSource {
    /// Throws if the digest of the file is wrong. A database that was copied from a member has none.
    package func verify(progress: (UInt64) -> Void) throws(TransferError) {
        if kind == .bbolt, SnapshotTrailer.isPresent(fileSize: size) {
            try SnapshotTrailer.verify(path, progress: progress)
        } else if kind == .snapshot {
            try journal { () throws(JournalError) in
                var reader = try SnapshotReader(path: path)
                try reader.verify()
            }
        }
    }

    /// Calls `body` with the encoded KeyValue of each change up to a revision, the oldest first. Returns the
    /// revisions at which the state can be read, and the peer URLs of its members.
    package func forEachChange(upTo revision: Int64, _ body: ([UInt8]) throws -> Void) throws -> (
        held: ClosedRange<Int64>, peerURLs: [String]
    ) {
        var moment = Moment(index: LogIndex(0), revision: 1, compacted: 1, time: Timestamp(microseconds: 0))
        var (failure, peerURLs) = (nil as (any Error)?, [String]())
        try forEach { bucket, key, value in
            ArchiveBase.count(bucket, key, value, into: &moment)
            if bucket == .members { peerURLs += ClusterMember(json: copy(of: value))?.peerURLs ?? [] }
            guard bucket == .key, moment.revision <= revision else { return true }
            do { try body(copy(of: value)) } catch { failure = error }
            return failure == nil
        }
        if let failure { throw failure }
        return (moment.compacted...moment.revision, peerURLs)
    }
}
