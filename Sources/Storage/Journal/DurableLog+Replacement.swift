import Raft

/// Makes room for a new log in the folder of a damaged one. The folder itself stays, because it may be a
/// mount point or a link.
extension DurableLog {
    /// Where the last damaged log is kept: beside its folder, or in it if that is another file system.
    package static func brokenPath(of directory: String, disk: any Disk = SystemDisk()) -> String {
        let (beside, inside) = brokenPaths(of: directory)
        return (try? disk.list(inside)) == nil ? beside : inside
    }

    private static func brokenPaths(of directory: String) -> (beside: String, inside: String) {
        let directory = withoutTrailingSlashes(directory)
        return (directory + ".broken", joined(directory, "wal.broken"))
    }

    /// Gives the log that was kept earlier a number behind its name, so that `keepAside` leaves it alone.
    package static func preserveBroken(of directory: String, disk: any Disk) throws(JournalError) {
        let broken = brokenPath(of: directory, disk: disk)
        try onDisk { () throws(DiskError) in
            guard try disk.list(broken) != nil else { return }
            var number = 1
            while try disk.list("\(broken).\(number)") != nil { number += 1 }
            try disk.rename(broken, to: "\(broken).\(number)")
        }
    }

    /// Returns when `brokenPath` durably has the log too, in place of an earlier one.
    package static func keepAside(_ directory: String, disk: any Disk) throws(JournalError) {
        let (beside, inside) = brokenPaths(of: directory)
        try onDisk { () throws(DiskError) in
            try removeFlatDirectory(inside, disk: disk)
            do throws(DiskError) { try fill(beside, from: directory, disk: disk, by: disk.link) } catch {
                try? removeFlatDirectory(beside, disk: disk)  // it may not have been made
                try fill(inside, from: directory, disk: disk) { source, target throws(DiskError) in
                    if (try? disk.link(source, to: target)) != nil { return }
                    let file = try disk.open(source, .read)
                    defer { disk.close(file) }
                    try copy(file, to: target, disk: disk)
                }
            }
        }
    }

    /// Leaves no log in `directory`.
    package static func remove(in directory: String, disk: any Disk) throws(JournalError) {
        try onDisk { () throws(DiskError) in
            let names = try fileNames(in: directory, disk: disk)
            for name in names { try disk.remove(joined(directory, name)) }
            if !names.isEmpty { try disk.syncDirectory(directory) }
        }
    }

    private static func fileNames(in directory: String, disk: any Disk) throws(DiskError) -> [String] {
        (try disk.list(directory) ?? []).filter {
            SegmentName($0) != nil || $0 == SyncMark.fileName || $0.hasSuffix(".wal.broken")
        }
    }

    private static func fill(
        _ folder: String, from directory: String, disk: any Disk,
        by duplicate: (String, String) throws(DiskError) -> Void
    ) throws(DiskError) {
        try removeFlatDirectory(folder, disk: disk)
        try disk.createDirectory(folder)
        for name in try fileNames(in: directory, disk: disk) {
            try duplicate(joined(directory, name), joined(folder, name))
        }
        for each in [folder, parent(of: folder), directory] { try disk.syncDirectory(each) }
    }
}
