import Backend
import Journal
import Logging
import Raft
import Store
import Transfer

/// Finds the newest database that a real etcd has left in a data directory, and converts it.
struct EtcdTakeover {
    let directory: DataDirectory
    let disk: any Disk
    let log: LogOutline
    let logger: Logger

    static let failure = "cannot take over the database of etcd, which is left as it was"

    /// The databases of etcd that the log can complete, also those kept by an earlier conversion. `db` comes
    /// first, then the newest.
    func candidates() throws(BootError) -> [EtcdDatabase] {
        let names = try onDisk(disk.list(directory.snapshots) ?? [])
        var found: [EtcdDatabase] = []
        for name in names where isDatabase(name) {
            let path = directory.snapshots + "/" + name
            // One that cannot be read is no candidate; who needs it is told that there is none.
            guard let database = try? EtcdDatabase(path: path) else { continue }
            if log.completes(database.consistentIndex) { found.append(database) }
        }
        let isFirst = { (each: EtcdDatabase) in each.source.path == directory.database }
        return found.sorted { isFirst($0) || !isFirst($1) && $0.consistentIndex > $1.consistentIndex }
    }

    /// `db`, what it was renamed to, and what the leader sent last: `<index>.snap.db`, which counts once the
    /// log has recorded its snapshot.
    private func isDatabase(_ name: String) -> Bool {
        if name == "db" || name.hasPrefix("db.etcd") { return true }
        guard name.hasSuffix(".snap.db"), let index = UInt64(name.dropLast(8), radix: 16) else {
            return false
        }
        return log.snapshots.contains { $0.id.index.rawValue == index }
    }

    /// Makes `db` out of an etcd's database.
    func run(_ database: EtcdDatabase, compression: ValueCompression?) throws(BootError) {
        let (path, size) = (database.source.path, database.source.size)
        logger.info(
            "taking over the database of etcd",
            metadata: [
                "path": "\(path)", "bytes": .stringConvertible(size),
                "consistent-index": .stringConvertible(database.consistentIndex.rawValue),
            ])
        let step = max(size / 10, 64 << 20)
        var next = step
        let report = try directory.space.makeDatabase(of: path, failure: Self.failure) {
            let takeover = Takeover(
                of: database, log: log, in: SnapshotDirectory(directory.snapshots, disk: disk))
            return try takeover.run(compression: compression) { done in
                guard done >= next else { return }
                next += step
                logger.info(
                    "taking over the database of etcd",
                    metadata: [
                        "bytes-read": .stringConvertible(done), "bytes": .stringConvertible(size),
                    ])
            }
        }
        logger.info(
            "took over the database of etcd, whose file is kept",
            metadata: [
                "path": "\(path)", "kept": "\(report.kept)",
                "consistent-index": .stringConvertible(report.position.id.index.rawValue),
                "members": .stringConvertible(report.position.configuration.members.count),
            ])
    }
}
