import Archive
import Backend
import Journal
import MVCC
import Raft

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
    /// revisions at which the state can be read.
    package func forEachChange(upTo revision: Int64, _ body: ([UInt8]) throws -> Void) throws -> ClosedRange<
        Int64
    > {
        var moment = Moment(index: LogIndex(0), revision: 1, compacted: 1, time: Timestamp(microseconds: 0))
        var failure: (any Error)?
        try forEach { bucket, key, value in
            ArchiveBase.count(bucket, key, value, into: &moment)
            guard bucket == .key, moment.revision <= revision else { return true }
            do { try body(copy(of: value)) } catch { failure = error }
            return failure == nil
        }
        if let failure { throw failure }
        return moment.compacted...moment.revision
    }
}
