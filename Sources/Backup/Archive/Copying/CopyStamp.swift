import Glibc
import Journal

/// A file at the top of an archive that says how new the copy in another store is: by its modification time,
/// and by the revision in it. Whoever copies sets it, if need be with `touch`, and the member reports it.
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

    /// The newest revision that the copy can restore; nil if the file does not say.
    package var revision: Int64? {
        guard let handle = try? FileHandle(path, .read, on: SystemDisk()) else { return nil }
        var bytes: [UInt8] = []
        try? handle.disk.read(handle.file, at: 0, count: 20, into: &bytes)
        return Int64(String(decoding: bytes.prefix { $0 != 10 }, as: UTF8.self))
    }

    package func set(seconds: Int, revision: Int64? = nil) throws(DiskError) {
        let handle = try FileHandle(path, .create(permissions: 0o600), on: SystemDisk())
        let line = Array((revision.map { "\($0)\n" } ?? "").utf8)
        // The span ends with the call.
        try unsafe handle.disk.write(handle.file, at: 0, line.span.bytes)
        let time = timespec(tv_sec: seconds, tv_nsec: 0)
        // The times are read during the call.
        guard unsafe utimensat(AT_FDCWD, path, [time, time], 0) == 0 else {
            throw DiskError(.write, path: path, errno: errno)
        }
    }
}
