import Backend
import Glibc
import Journal
import Logging
import Raft
import Transfer

/// Rebuilds the database. The log brings it up to date afterwards.
///
/// It begins with the newest sound snapshot, with the database of the etcd whose directory this was, or with
/// nothing. The log must contain everything after that point (`LogOutline.completes`). Otherwise the start is
/// refused before anything is changed.
struct DatabaseRebuilder {
    let directory: DataDirectory
    let disk: any Disk
    let log: LogOutline
    let logger: Logger

    enum Origin {
        case snapshot(SnapshotSummary)
        case etcd(EtcdDatabase)
        case log
    }

    /// Replaces the database, which must not be open. A damaged file is kept as `db.broken`, in place of an
    /// earlier one, for an operator who wants to look at it, unless the disk is nearly full.
    func rebuild(reason: String) throws(BootError) {
        let origin = try origin(reason)
        let path = directory.database
        do throws(DiskError) { try SystemDisk().rename(path, to: path + ".broken") } catch {
            guard error.errno == ENOENT else { throw .disk(error) }
        }
        switch origin {
        case .snapshot(let snapshot):
            report(reason, from: snapshot.path)
            try load(snapshot, replaced: path + ".broken")
        case .etcd(let database):
            report(reason, from: database.source.path)
            giveUp(path + ".broken", for: database.source.size)
            try EtcdTakeover(directory: directory, disk: disk, log: log, logger: logger).run(database)
        case .log:
            report(reason, from: "none: from the log alone")
            giveUp(path + ".broken", for: nil)
            try directory.space.requireMinimum()
        }
    }

    /// Replaces a database that ends at `index` by the newest sound snapshot above it, if there is one: the
    /// member has received it, and stopped before it replaced the database. The file must not be open.
    func catchUp(from index: LogIndex, of file: DatabaseFile) throws(BootError) {
        guard let snapshot = try snapshot(toCatchUpFrom: index) else { return }
        let reason = "it ends at index \(index.rawValue), before a snapshot the member has received"
        report(reason, from: snapshot.path)
        let isNeedless = file == .own && log.completes(snapshot.metadata.id.index)
        try load(snapshot, replaced: isNeedless ? directory.database : nil)
    }

    /// The snapshot that `catchUp` loads, or nil if the log alone completes the database.
    func snapshot(toCatchUpFrom index: LogIndex) throws(BootError) -> SnapshotSummary? {
        guard index <= log.last.index else {
            throw .lost(.logBehindDatabase(directory, last: log.last.index, database: index))
        }
        if let snapshot = try newestSnapshot(above: index) { return snapshot }
        guard log.completes(index) else { throw impossible("it ends at index \(index.rawValue)") }
        return nil
    }

    func origin(_ reason: String) throws(BootError) -> Origin {
        if let snapshot = try newestSnapshot(above: LogIndex(0)), log.completes(snapshot.metadata.id.index) {
            return .snapshot(snapshot)
        }
        let takeover = EtcdTakeover(directory: directory, disk: disk, log: log, logger: logger)
        if let database = try takeover.candidates().first { return .etcd(database) }
        guard log.completes(LogIndex(0)) else { throw impossible(reason) }
        return .log
    }

    /// The error for a state that cannot be rebuilt.
    private func impossible(_ reason: String) -> BootError {
        .lost(.database(directory, reason: reason, recorded: log.snapshots.last?.id))
    }

    private func newestSnapshot(above index: LogIndex) throws(BootError) -> SnapshotSummary? {
        let recorded = log.snapshots.map(\.id).filter { $0.index > index }
        let choice = try journal { () throws(JournalError) in
            try SnapshotDirectory(directory.snapshots, disk: disk).newest(
                among: recorded, scrutiny: .everything)
        }
        for rejection in choice.rejected {
            // The snapshots of etcd contain no keys and are not needed.
            if case .etcdSnapshot = rejection.reason { continue }
            logger.warning(
                "snapshot cannot be used",
                metadata: ["path": "\(rejection.path)", "error": "\(describe(rejection.reason))"])
        }
        return choice.snapshot
    }

    private func report(_ reason: String, from origin: String) {
        logger.warning(
            "the database is being rebuilt",
            metadata: ["path": "\(directory.database)", "reason": "\(reason)", "snapshot": "\(origin)"])
    }

    /// `replaced` is a file that the snapshot makes needless. It is removed if its space is needed.
    private func load(_ snapshot: SnapshotSummary, replaced: String?) throws(BootError) {
        if let replaced { giveUp(replaced, for: snapshot.rawSize) }
        try directory.space.makeDatabase(of: snapshot.path, failure: "cannot rebuild the database") {
            var load = try BulkLoad(replacing: directory.database)
            try load.add(contentsOf: snapshot.path, on: disk)
            try load.finish()
        }
    }

    /// Removes a database that is no longer needed, unless the disk can hold it beside the new one. That has
    /// `size` bytes of records or, with nil, is about as large as the old one.
    private func giveUp(_ path: String, for size: UInt64?) {
        var status = stat()
        guard unsafe stat(path, &status) == 0 else { return }
        let size = (size ?? UInt64(status.st_size)) + Space.minimum
        guard !SystemDisk().canSpare(size, at: path), unsafe unlink(path) == 0 else { return }
        logger.warning(
            "removed the old database to make space for the new one", metadata: ["path": "\(path)"])
    }
}
