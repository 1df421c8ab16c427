import Glibc
import Journal

/// An empty file at the top of an archive, whose modification time says how new the copy in another store is.
/// Whoever copies sets it, if need be with `touch`, and the member reports it as a metric.
package struct CopyStamp: Sendable {
    /// The time of an archive that should have a copy and has none yet.
    package static let never = 1

    private let path: String

    package init(archive: String) { path = archive + "/copied" }

    /// The Unix time, or nil if there is no stamp.
    package var seconds: Int? {
        var status = stat()
        // The status is written during the call.
        return unsafe stat(path, &status) == 0 ? status.st_mtim.tv_sec : nil
    }

    package func set(seconds: Int) throws(DiskError) {
        let disk = SystemDisk()
        disk.close(try disk.open(path, .create(permissions: 0o600)))
        let time = timespec(tv_sec: seconds, tv_nsec: 0)
        // The times are read during the call.
        guard unsafe utimensat(AT_FDCWD, path, [time, time], 0) == 0 else {
            throw DiskError(.write, path: path, errno: errno)
        }
    }
}
