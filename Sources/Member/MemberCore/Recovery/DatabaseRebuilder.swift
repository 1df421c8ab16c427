import Backend
import Glibc
import Journal
import Logging
import Raft
import Transfer

/// Carries out what a `StartPlan` has for the database. The log brings it up to date afterwards.
struct DatabaseRebuilder {
    let survey: DirectorySurvey
    let disk: any Disk
    let logger: Logger
    let compression: ValueCompression?

    /// From what a database is made anew. The log has everything after that (`LogOutline.completes`).
    enum Origin {
        case snapshot(DirectorySurvey.Snapshot)
        /// The database of the etcd whose directory this was.
        case etcd(EtcdDatabase)
        case log

        var path: String? {
            switch self {
            case .snapshot(let snapshot): snapshot.summary.path
            case .etcd(let database): database.source.path
            case .log: nil
            }
        }
    }

    private var directory: DataDirectory { survey.directory }

    /// The database must not be open, unless it is kept.
    func run(_ step: StartPlan.DatabaseStep) throws(BootError) {
        switch step {
        case .keep: break
        case .discard: try directory.space.requireMinimum()
        case .takeOver(let database): try takeOver(database)
        case .rebuild(let origin, let reason): try rebuild(from: origin, reason: reason)
        case .catchUp(let snapshot, let index):
            let reason = "it ends at index \(index.rawValue), before a snapshot the member has received"
            report(reason, from: snapshot.summary.path)
            try load(snapshot.summary, replaced: survey.isOfEtcd ? nil : directory.database)
        }
        let mark = DamageMark(in: directory)
        if mark.reason != nil { try mark.remove() }
    }

    /// Renames the snapshots that the survey has found unusable.
    func setRejectedAside() throws(BootError) {
        let snapshots = SnapshotDirectory(directory.snapshots, disk: disk)
        for (id, reason) in survey.spares.rejected {
            logger.warning(
                "snapshot cannot be used",
                metadata: ["path": "\(snapshots.path(of: id))", "error": "\(reason)"])
            try journal { () throws(JournalError) in try snapshots.setAside(id) }
        }
    }

    /// Keeps a database as `db.broken`, in place of an earlier one, for an operator who wants to look at it.
    static func setAside(_ path: String) throws(BootError) {
        do throws(DiskError) { try SystemDisk().rename(path, to: path + ".broken") } catch {
            guard error.errno == ENOENT else { throw .disk(error) }
        }
    }

    private func rebuild(from origin: Origin, reason: String) throws(BootError) {
        let broken = directory.database + ".broken"
        try Self.setAside(directory.database)
        report(reason, from: origin.path ?? "none: from the log alone")
        switch origin {
        case .snapshot(let snapshot): try load(snapshot.summary, replaced: broken)
        case .etcd(let database):
            giveUp(broken, for: database.source.size)
            try takeOver(database)
        case .log:
            giveUp(broken, for: nil)
            try directory.space.requireMinimum()
        }
    }

    private func takeOver(_ database: EtcdDatabase) throws(BootError) {
        guard let log = survey.outline else { fatalError("A takeover was planned without a sound log.") }
        try EtcdTakeover(directory: directory, disk: disk, log: log, logger: logger)
            .run(database, compression: compression)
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
            var load = try BulkLoad(replacing: directory.database, compression: compression)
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
