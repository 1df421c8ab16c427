import Backend
import Journal
import Logging
import Raft
import Transfer

/// Carries out what a `StartPlan` has for the database. The log brings it up to date afterwards.
struct DatabaseRebuilder {
    let plan: StartPlan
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

    /// Throws if the new database would fit only in place of a damaged one that may be the last copy. It has
    /// to be called before the start changes anything.
    func requireRoom() throws(BootError) {
        guard !plan.isCovered, case .rebuild(let origin, let reason) = plan.database,
            !hasRoom(beside: directory.database, for: origin)
        else { return }
        throw .noSpace(
            "\(reason), and there is no room for a second one. It is not removed, because it may have "
                + "the only copy of some writes: start the other members, or enlarge the volume")
    }

    /// The database must not be open, unless it is kept.
    func run() throws(BootError) {
        switch plan.database {
        case .keep: break
        case .discard: try directory.space.requireMinimum()
        case .takeOver(let database): try takeOver(database)
        case .rebuild(let origin, let reason): try rebuild(from: origin, reason: reason)
        case .catchUp(let snapshot, let index):
            let reason = "it ends at index \(index.rawValue), before a snapshot the member has received"
            report(reason, from: snapshot.summary.path)
            if !survey.isOfEtcd { makeRoom(removing: directory.database, for: .snapshot(snapshot)) }
            try load(snapshot.summary)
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
            try journal(snapshots.setAside(id))
        }
    }

    /// Keeps a database as `db.broken`, and returns that path. An earlier one may be a last copy, so it
    /// stays: this one then gets a number behind its name, or goes if it `isCovered`.
    static func setAside(_ path: String, isCovered: Bool) throws(BootError) -> String? {
        func exists(_ path: String) -> Bool { (try? SystemDisk().identity(path)) != nil }
        guard exists(path) else { return nil }
        let names = (0...).lazy.map { path + ".broken" + ($0 == 0 ? "" : ".\($0)") }
        let name = isCovered && exists(path + ".broken") ? nil : names.first { !exists($0) }
        if let name {
            try onDisk(SystemDisk().rename(path, to: name))
        } else {
            try onDisk(SystemDisk().remove(path))
        }
        return name
    }

    private func rebuild(from origin: Origin, reason: String) throws(BootError) {
        let broken = try Self.setAside(directory.database, isCovered: plan.isCovered)
        report(reason, from: origin.path ?? "none: from the log alone")
        if let broken, plan.isCovered { makeRoom(removing: broken, for: origin) }
        switch origin {
        case .snapshot(let snapshot): try load(snapshot.summary)
        case .etcd(let database): try takeOver(database)
        case .log: try directory.space.requireMinimum()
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

    private func load(_ snapshot: SnapshotSummary) throws(BootError) {
        try directory.space.makeDatabase(of: snapshot.path, failure: "cannot rebuild the database") {
            var load = try BulkLoad(replacing: directory.database, compression: compression)
            try load.add(contentsOf: snapshot.path, on: disk)
            try load.finish()
        }
    }

    /// Whether the disk can hold a database from `origin` beside the one at `path`, if there is one.
    private func hasRoom(beside path: String, for origin: Origin) -> Bool {
        guard let old = try? SystemDisk().identity(path).size else { return true }
        let size =
            switch origin {
            case .snapshot(let snapshot): snapshot.summary.rawSize
            case .etcd(let database): database.source.size
            case .log: old
            }
        return disk.canSpare(size + Space.minimum, at: directory.snapshots)
    }

    private func makeRoom(removing path: String, for origin: Origin) {
        guard !hasRoom(beside: path, for: origin), (try? SystemDisk().remove(path)) != nil else { return }
        logger.warning(
            "removed the old database to make space for the new one", metadata: ["path": "\(path)"])
    }
}
