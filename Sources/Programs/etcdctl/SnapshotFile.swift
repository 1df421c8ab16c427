import Glibc
import Synchronization

/// A file that has its name only when it is whole and on the disk: until then it is called `NAME.part`.
final class SnapshotFile: Sendable {
    private let path: String
    private let descriptor: Int32
    private let size = Atomic<UInt64>(0)

    /// After so many bytes the disk begins to write them, so that `finish` does not wait for all of them.
    private static let writebackSize: UInt64 = 8 << 20

    private var partPath: String { path + ".part" }

    init(_ path: String) throws(Exit) {
        self.path = path
        let part = path + ".part"
        // Readable by its owner only: it holds all keys. A file that is there already would keep its mode,
        // and others may have it open.
        unsafe unlink(part)
        descriptor = unsafe open(part, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        if descriptor < 0 {
            throw Exit(.interrupted, "could not open \(part) (open \(part): \(Self.problem()))")
        }
    }

    deinit { close(descriptor) }

    private static func problem() -> String {
        // The text belongs to the C library and is copied at once.
        let text = unsafe String(cString: strerror(errno))
        return text.prefix(1).lowercased() + text.dropFirst()
    }

    /// Appends bytes; answers what went wrong.
    func write(_ bytes: [UInt8]) -> String? {
        var done = 0
        while done < bytes.count {
            // No more than is left behind `done`.
            let count = unsafe bytes.withUnsafeBytes { buffer in
                unsafe Glibc.write(
                    descriptor, buffer.baseAddress.map { unsafe $0 + done }, bytes.count - done)
            }
            if count >= 0 {
                done += count
            } else if errno != EINTR {
                return "write \(partPath): \(Self.problem())"
            }
        }
        let end = size.wrappingAdd(UInt64(bytes.count), ordering: .relaxed).newValue
        let due = end / Self.writebackSize * Self.writebackSize
        if due > end - UInt64(bytes.count) {
            // This advice begins the writing of dirty pages and frees those that are written. So a backup
            // reuses its memory, and does not push a member's database out of the page cache.
            _ = posix_fadvise(descriptor, 0, off_t(due), POSIX_FADV_DONTNEED)
        }
        return nil
    }

    /// Removes the part that is there; answers the error to end with.
    func abandon(_ reason: String) -> Exit {
        unsafe unlink(partPath)
        return Exit(.interrupted, reason)
    }

    /// The file is whole.
    func finish() throws(Exit) {
        if fsync(descriptor) != 0 { throw abandon("fsync \(partPath): \(Self.problem())") }
        if unsafe rename(partPath, path) != 0 {
            throw Exit(.io, "could not rename \(partPath) to \(path) (\(Self.problem()))")
        }
        try syncFolder()
    }

    /// Makes the name durable, unless the folder may not be read or its file system has no such call.
    private func syncFolder() throws(Exit) {
        let folder = path.lastIndex(of: "/").map { String(path[...$0]) } ?? "."
        let descriptor = unsafe open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard descriptor >= 0 else { return }
        defer { close(descriptor) }
        if fsync(descriptor) != 0, ![EINVAL, ENOTSUP, ENOSYS].contains(errno) {
            throw Exit(.io, "could not sync \(folder) (\(Self.problem()))")
        }
    }
}
