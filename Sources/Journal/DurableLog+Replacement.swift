import Raft

/// Puts a new log in the place of a damaged one, which is kept beside it as `<directory>.broken`.
extension DurableLog {
    package static func brokenPath(of directory: String) -> String {
        withoutTrailingSlashes(directory) + ".broken"
    }

    /// Removes the log that was set aside earlier. Has to come before `setAside`.
    package static func removeBroken(of directory: String, disk: any Disk) throws(JournalError) {
        try onDisk { () throws(DiskError) in
            try removeFlatDirectory(brokenPath(of: directory), disk: disk)
            try disk.syncDirectory(parent(of: directory))
        }
    }

    /// Leaves no log in `directory`. It can be repeated after a crash: if a log is set aside already, the one
    /// in `directory` is its unfinished successor, and is removed.
    package static func setAside(_ directory: String, disk: any Disk) throws(JournalError) {
        let (directory, broken) = (withoutTrailingSlashes(directory), brokenPath(of: directory))
        try onDisk { () throws(DiskError) in
            guard try disk.list(directory) != nil else { return }
            if try disk.list(broken) == nil {
                try disk.rename(directory, to: broken)
            } else {
                try removeFlatDirectory(directory, disk: disk)
            }
            try disk.syncDirectory(parent(of: directory))
        }
    }
}
