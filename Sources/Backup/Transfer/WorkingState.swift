import Archive
import Backend
import Glibc
import MVCC

/// A state that is complete: a file as it is, or of a data directory the database with the entries of its
/// log.
package final class WorkingState {
    package let source: StateSource
    /// Entries that were applied to get there.
    package let caughtUp: Int
    private let temporary: TemporaryDirectory?

    private init(_ source: StateSource, caughtUp: Int = 0, temporary: TemporaryDirectory? = nil) {
        self.source = source
        self.caughtUp = caughtUp
        self.temporary = temporary
    }

    /// `path`: a file, or a data directory of this server or of a real etcd, which is left as it is. Of a
    /// directory a copy is made inside `scratch` when its log goes on behind its database.
    package static func open(
        _ path: String, wal: String?, scratch: String, progress: (UInt64) -> Void = { _ in }
    ) throws(TransferError) -> WorkingState {
        guard isDirectory(path) else { return WorkingState(try StateSource(path: path)) }
        let source = try StateSource(path: path + "/member/snap/db")
        let log = wal ?? path + "/member/wal"
        try LogCatchUp.requireLog(in: log, of: path)
        let temporary = try TemporaryDirectory(in: scratch)
        try DatabaseLoad.run(source, to: temporary.database, progress: progress)
        let environment = try backend { () throws(BackendError) in try Environment(path: temporary.database) }
        let count = try LogCatchUp.run(environment, wal: log)
        return WorkingState(StateSource(environment), caughtUp: count, temporary: temporary)
    }

    /// All that can still be read of a data directory or a database of this server, and a sentence for each
    /// thing that is lost.
    package static func salvage(
        _ path: String, wal: String?, scratch: String
    ) throws(TransferError) -> (state: WorkingState, losses: [String]) {
        let temporary = try TemporaryDirectory(in: scratch)
        var salvage = Salvage(of: path, wal: wal)
        let environment = try salvage.run(into: temporary.database)
        return (WorkingState(StateSource(environment), temporary: temporary), salvage.losses)
    }

    /// As `replay`, for a caller that reads only keys. Their index lies in files too, so no member may run in
    /// the process.
    package static func replayKeys(
        _ route: Route, to target: Target, scratch: String, progress: (UInt64) -> Void
    ) throws -> (WorkingState, Timestamp) {
        try ScratchMemory.using(scratch) {
            try replay(route, to: target, scratch: scratch, isForKeysOnly: true, progress: progress)
        }
    }

    /// Makes the state of a moment of an archive, and returns it with its time. Its files lie in `scratch`
    /// until it is complete, and have no names from then on.
    package static func replay(
        _ route: Route, to target: Target, scratch: String, isForKeysOnly: Bool = false,
        progress: (UInt64) -> Void
    ) throws(TransferError) -> (WorkingState, Timestamp) {
        let temporary = try TemporaryDirectory(in: scratch)
        defer { withExtendedLifetime(temporary) {} }
        let (environment, time) = try ArchiveReplay.run(
            route, to: target, path: temporary.database, isForKeysOnly: isForKeysOnly, progress: progress)
        return (WorkingState(StateSource(environment)), time)
    }
}

func isDirectory(_ path: String) -> Bool {
    var status = stat()
    return unsafe stat(path, &status) == 0 && status.st_mode & S_IFMT == S_IFDIR
}
