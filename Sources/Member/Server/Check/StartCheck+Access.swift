import DaemonConfiguration
import Glibc
import Journal
import Recovery

// Whether the member may use its files: as which user it runs, in which sandbox, and on which file system.
extension StartCheck {
    private static let remoteFileSystems: Set<Substring> = [
        "nfs", "nfs4", "cifs", "smb3", "9p", "afs", "ceph", "lustre", "gpfs", "fuse.glusterfs", "fuse.sshfs",
        "fuse.ceph-fuse", "fuse.s3fs", "fuse.rclone", "fuse.juicefs",
    ]

    /// Gives an `etcd --check` without any settings those of the service, if that is installed. Returns what
    /// was found about their files.
    static func addServiceSettings(to inputs: inout StartInputs) -> CheckPoint? {
        guard inputs.arguments.dropFirst() == ["--check"],
            !inputs.environment.keys.contains(where: { $0.hasPrefix("ETCD_") }), let unit = ServiceUnit()
        else { return nil }
        inputs.environment = unit.environment
        inputs.arguments += unit.flags
        _ = unsafe chdir(unit.workingDirectory)
        return unit.sources
    }

    /// If the data directory is that of the service, all later checks are made as its user.
    mutating func enterService() {
        guard let unit = ServiceUnit(),
            case .run(let service, _, _) = StartCommand.parse(
                StartInputs(arguments: ["etcd"] + unit.flags, environment: unit.environment)),
            unit.absolute(service.member.dataDirectory) == resolved(directory.root)
        else { return }
        if unit.account?.assume() == true {
            flags.add(
                .fact, "the member is that of etcd.service, and is checked as the user \(unit.userName)")
        } else {
            flags.add(.warning, "etcd.service runs as \(unit.userName). Run the check as that user")
        }
        let folders = [
            ("data-dir", directory.root), ("wal-dir", configuration.member.walDirectory),
            ("archive-dir", configuration.archive.directory),
        ]
        for (flag, given) in folders + logFiles where !given.isEmpty {
            let path = resolved(given)
            let folder = flag.hasSuffix("-dir") ? path : parent(of: path)
            guard let line = unit.lineNeeded(toWrite: path, in: folder) else { continue }
            flags.add(
                flag == "archive-dir" ? .warning : .problem,
                "--\(flag): etcd.service may not write \(path). Run `systemctl edit etcd`, and add "
                    + "`\(line)` under `[Service]`")
        }
    }

    /// Finds files that another user has left. Root can open them all, and is warned for the sake of the user
    /// whose directory it is.
    mutating func checkOwners() {
        let candidates = [directory.root, parent(of: directory.root)].compactMap(Self.owner)
        let user = geteuid() != 0 ? geteuid() : candidates.first { $0 != 0 } ?? 0
        guard user != 0 else { return }
        func isClosed(_ path: String) -> Bool {
            guard let owner = Self.owner(of: path) else { return false }
            return unsafe geteuid() == 0 ? owner != user : access(path, R_OK | W_OK) != 0
        }
        let inRoot = [directory.root] + [directory.member, directory.snapshots].flatMap(Self.usedPaths)
        let logHome = configuration.member.walDirectory.isEmpty ? directory.root : directory.wal
        for (top, paths) in [(directory.root, inRoot), (logHome, Self.usedPaths(in: directory.wal))] {
            guard let path = paths.first(where: isClosed), let owner = Self.owner(of: path) else { continue }
            let name = Account.name(of: user)
            data.add(
                geteuid() == 0 ? .warning : .problem,
                "the user \(name) cannot use \(path), which belongs to \(Account.name(of: owner)). Stop the "
                    + "member, and run `chown -R \(name) \(top) && chmod -R u+rwX \(top)`")
        }
    }

    /// The folder, and the files in it that a start opens. Others, such as `lost+found`, may be anybody's.
    private static func usedPaths(in folder: String) -> [String] {
        let fixed = ["db", "db-lock", "db.lock", "format", "synced", "healing", "stopped", "archive"]
        let names = ((try? SystemDisk().list(folder)) ?? []).filter { name in
            fixed.contains(name) || [".wal", ".snap", ".snap.db"].contains { name.hasSuffix($0) }
        }
        return [folder] + names.sorted().map { folder + "/" + $0 }
    }

    private static func owner(of path: String) -> uid_t? {
        var status = stat()
        return unsafe stat(path, &status) == 0 ? status.st_uid : nil
    }

    /// LMDB's manual forbids remote file systems, on which maps and locks do not work as it needs.
    mutating func checkFileSystem() {
        let path = resolved(directory.snapshots).split(separator: "/")
        let lines = ((try? StartInputs.systemFile("/proc/self/mounts")) ?? "").split(separator: "\n")
        // The columns are device, place and type. A later mount hides an earlier one at the same place.
        let mounts = lines.map { $0.split(separator: " ") }
            .filter { $0.count > 2 && path.starts(with: $0[1].split(separator: "/")) }
        guard let mount = mounts.reversed().max(by: { $0[1].count < $1[1].count }),
            Self.remoteFileSystems.contains(mount[2])
        else { return }
        data.add(
            .warning,
            "\(mount[1]) is a remote file system (\(mount[2])), on which the database can be damaged. Use a "
                + "local disk or a block device")
    }
}
