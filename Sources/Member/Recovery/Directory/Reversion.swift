import Journal
import Logging
import MVCC
import Pacing
import Raft
import Store
import Transfer
import Wire

/// Turns the data directory of a stopped member into that of etcd, with the same ids, vote and log.
///
/// 1. The directory is recovered as at a start, and a compressed log is expanded.
/// 2. The database is written as a bbolt file, under a temporary name.
/// 3. A `.snap` file of etcd is written for the index of the database, and the log records it. The
///    `StampFile` is written.
/// 4. The bbolt file is renamed over `db`.
/// 5. The files that only this server reads are removed.
///
/// After a crash before 4 the directory is this server's, which passes over a `.snap` file of etcd. After 4
/// it is etcd's, which reads only the newest `.snap` file.
package struct Reversion {
    private let directory: DataDirectory
    private let target: ClusterVersion
    private let logger: Logger
    private let disk = SystemDisk()
    /// The --quota-backend-bytes of the etcd that is to run there.
    package var quota = UInt64.max
    /// It is told the free bytes that are needed in a folder, before they are taken.
    package var tellRoom: (_ bytes: UInt64, _ folder: String) -> Void = { _, _ in }
    /// The simulation has small segments.
    package var logOptions = LogOptions(preparation: .onTheSpot)

    /// What etcd will find.
    package struct Report: Sendable {
        package var member: MemberID
        package var index: LogIndex
        package var revision: Int64
        /// The bytes of the database, which may be twice those of ours.
        package var size: UInt64
        /// The learners that would have become voters by themselves. etcd's database cannot say that.
        package var unpromoted: [MemberID]
    }

    /// Why the directory is still this server's.
    package enum Failure: Error {
        case boot(BootError)
        case transfer(TransferError)
        case noMember(DataDirectory)
        case quota(UInt64, size: UInt64)
        case noRoom(folder: String, needed: UInt64, free: UInt64)
        /// The member has applied no entry, or its database is older than its snapshots.
        case unfinished
        case version(cluster: ClusterVersion, target: ClusterVersion)
        case learner(MemberID, target: ClusterVersion)
        case unknownEntry(LogIndex, target: ClusterVersion)
        /// The log has entries up to this index that a new leader has replaced by fewer.
        case replacedEntries(until: LogIndex, last: LogIndex)
    }

    /// `target` is the major and minor version of the etcd that is to run there.
    package init(of directory: DataDirectory, to target: ClusterVersion, logger: Logger) {
        self.directory = directory
        self.target = target
        self.logger = logger
    }

    /// The smallest quota under which etcd takes writes with a database of `size` bytes. The file has no free
    /// page, so even a compaction makes it grow at first.
    package static func quota(for size: UInt64) -> UInt64 { size + max(size / 10, 1 << 20) }

    /// Returns nil if the directory is etcd's already. `progress` gets the bytes of the new database that are
    /// written, and the size that it will have.
    package func run(progress: @escaping (UInt64, UInt64) -> Void) throws(Failure) -> Report? {
        do {
            guard try DurableLog.exists(in: directory.wal) else { throw Failure.noMember(directory) }
            guard try DatabaseFile(at: directory.database) == .etcd else { return try convert(progress) }
            let index = try EtcdDatabase(path: directory.database).consistentIndex
            guard try LogOutline(of: directory.wal).snapshots.allSatisfy({ $0.id.index <= index }) else {
                throw Failure.unfinished
            }
            return nil
        } catch {
            throw Failure(error)
        }
    }

    private func convert(_ progress: @escaping (UInt64, UInt64) -> Void) throws -> Report {
        var recovery = DirectoryRecovery(existing: directory, logger: logger)
        recovery.isConverting = false
        recovery.isHealable = false
        recovery.appliedMax = 0
        recovery.logOptions = logOptions
        let boot = try recovery.run()
        let (environment, state) = (boot.environment, boot.state)
        guard case .restart(let restart) = boot.start, state.consistentIndex > LogIndex(0) else {
            throw Failure.unfinished
        }
        try check(restart, clusterVersion: state.clusterVersion)
        let view = try BoltView(of: environment)
        guard Self.quota(for: view.size) <= quota else { throw Failure.quota(quota, size: view.size) }
        let report = Report(
            member: boot.metadata.memberID, index: state.consistentIndex,
            revision: boot.keyspace.currentRevision, size: view.size,
            unpromoted: state.members.filter(\.becomesVoter).map(\.id))

        var log = boot.intoLog()
        try requireRoom(database: view.size, wal: UInt64(log.roomToExpand().bytes))
        try log.expand()
        let snapshots = SnapshotDirectory(directory.snapshots)
        let temporary = snapshots.temporaryPath(of: "db")
        defer { try? disk.remove(temporary) }
        try write(view, to: temporary, progress)
        let tree = V2Tree.encode(
            members: state.members, removed: state.removed, clusterVersion: state.clusterVersion)
        try snapshots.save(EtcdSnapshotFile(metadata: restart.applied, store: tree))
        try log.saveSnapshot(restart.applied)
        try log.close()
        try StampFile(beside: snapshots).write(state.stamp, at: state.consistentIndex)
        try disk.rename(temporary, to: directory.database)
        try disk.syncDirectory(directory.snapshots)
        removeOwnFiles(keeping: snapshots.path(of: restart.applied.id))
        // The directory is locked while the database is open.
        withExtendedLifetime(environment) {}
        return report
    }

    private func requireRoom(database: UInt64, wal: UInt64) throws {
        let isOneVolume = try disk.identity(directory.wal).device == disk.identity(directory.snapshots).device
        let needs =
            isOneVolume
            ? [(database + wal, directory.root)] : [(database, directory.root), (wal, directory.wal)]
        for (needed, folder) in needs {
            if let free = disk.freeBytes(at: folder), free < needed {
                throw Failure.noRoom(folder: folder, needed: needed, free: free)
            }
        }
        for (needed, folder) in needs { tellRoom(needed, folder) }
    }

    /// Throws if etcd would end on this state, or would read it otherwise.
    private func check(_ restart: Node.Restart, clusterVersion: ClusterVersion?) throws {
        // The database is written for the version of the cluster, and old releases can read no other.
        if target < .v3_4, clusterVersion.map({ $0 < .v3_1 }) ?? true { throw Failure.unfinished }
        if let clusterVersion, clusterVersion > Compatibility.provisionalVersion,
            !(0...1).contains(target.minor - clusterVersion.minor)
        {
            throw Failure.version(cluster: clusterVersion, target: target)
        }
        let (applied, release) = (restart.applied.id.index, EtcdRelease(target))
        if release.has(.learner), let learner = restart.applied.configuration.learners.first {
            throw Failure.learner(learner, target: target)
        }
        if let entry = restart.entries.first(where: { $0.index > applied && !release.canApply($0) }) {
            throw Failure.unknownEntry(entry.index, target: target)
        }
        // etcd passes over every entry up to its snapshot, so it would not see that these replace later ones.
        let outline = try LogOutline(of: directory.wal)
        if outline.last.index == applied, outline.highest > applied {
            throw Failure.replacedEntries(until: outline.highest, last: applied)
        }
    }

    private func write(
        _ view: consuming BoltView, to path: String, _ progress: @escaping (UInt64, UInt64) -> Void
    ) throws {
        let (file, size) = (try disk.open(path, .create(permissions: 0o600)), view.size)
        defer { disk.close(file) }
        var offset: UInt64 = 0
        try view.send { [disk] pages throws(DiskError) in
            // The span does not outlive the pages.
            try unsafe disk.write(file, at: offset, pages.span.bytes)
            offset += UInt64(pages.count)
            progress(offset, size)
        }
        try disk.sync(file)
    }

    /// A file that stays does no harm, so failures are not told.
    private func removeOwnFiles(keeping snapshot: String) {
        for path in [FormatFile.path(inMember: directory.member), directory.bumpMark] {
            try? disk.remove(path)
        }
        for name in (try? disk.list(directory.snapshots)) ?? [] {
            let path = directory.snapshots + "/" + name
            let isOwn = name.hasPrefix("db.etcd") || ["db-lock", "db.lock", "db.index"].contains(name)
            let isSnapshot = SnapshotDirectory.position(namedBy: name) != nil
            if isOwn || isSnapshot && path != snapshot { try? disk.remove(path) }
        }
    }
}

extension Reversion.Failure: CustomStringConvertible {
    fileprivate init(_ error: any Error) {
        switch error {
        case let error as Self: self = error
        case let error as BootError: self = .boot(error)
        case let error as JournalError: self = .boot(BootError(error))
        case let error as DiskError: self = .transfer(.journal(.disk(error)))
        case let error as TransferError: self = .transfer(error)
        default: fatalError("A reversion failed with an error of an unexpected type.")
        }
    }

    package var description: String {
        let again = "Start the member, wait until `etcdctl endpoint health` succeeds, stop it, and try again"
        func name(_ version: ClusterVersion) -> String { "\(version.major).\(version.minor)" }
        switch self {
        case .boot(let error): return error.description
        case .transfer(let error): return error.description
        case .quota(let quota, let size):
            return "in the format of etcd the database has \(size) bytes, which leaves no room under a quota "
                + "of \(quota). Give etcd and this command a --quota-backend-bytes of at least "
                + "\(Reversion.quota(for: size)), or start the member again, delete keys and compact"
        case .noRoom(let folder, let needed, let free):
            return "no space left on device: etcd's files need \(sizeText(needed)) more in \(folder), "
                + "where \(sizeText(free)) are free. Make room there, and try again"
        case .noMember(let directory):
            return
                "there is no WAL in \(directory.wal). Name the member's data directory with --data-dir, and "
                + "its WAL with --wal-dir if that is somewhere else"
        case .unfinished: return "the database is not up to date. \(again)"
        case .version(let cluster, let target) where target < cluster:
            return "--target-version \(name(target)): the cluster has version \(name(cluster)), so etcd "
                + "\(name(target)) cannot be a member. Use etcd \(name(cluster))"
                + (target < .v3_4
                    ? ""
                    : ", or start the member again and lower the version with `etcdctl downgrade enable "
                        + "\(name(cluster.previous))`")
        case .version(let cluster, let target):
            return "--target-version \(name(target)): the cluster has version \(name(cluster)), and etcd is "
                + "upgraded by one version at a time. Use etcd \(name(cluster))"
        case .learner(let id, let target):
            return
                "etcd \(name(target)) has no learners. Start the member, promote or remove member \(id.hex), "
                + "and try again"
        case .unknownEntry(let index, let target):
            return "etcd \(name(target)) cannot apply entry \(index.rawValue) of the WAL. \(again)"
        case .replacedEntries(let until, let last):
            return "the WAL still has entries that a new leader has replaced, and etcd would take them for "
                + "valid. Start the member, let the cluster take \(until - last) more writes, stop it, and "
                + "try again"
        }
    }
}
