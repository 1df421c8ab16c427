import Glibc
import Journal
import Recovery
import Transfer

/// What the daemon does with its data directory before the recovery reads it.
extension DataDirectory {
    /// The root as it has to be written in a command that is run in any directory.
    var absoluteRoot: String {
        var path = root
        while path.utf8.count > 1, path.hasSuffix("/") { path.removeLast() }
        guard !path.hasPrefix("/"), let current = unsafe getcwd(nil, 0) else { return path }
        defer { unsafe free(current) }
        return unsafe String(cString: current) + "/" + path.dropFirst(path.hasPrefix("./") ? 2 : 0)
    }

    /// Creates missing folders (mode 0700) and checks that files can be created in them.
    func prepare() throws(BootError) {
        for path in [root, member, snapshots, parent(of: wal)] { try makeFolder(path) }
        // Above a mount point the member may have no right to write.
        let logHome = unsafe access(wal, F_OK) == 0 ? wal : parent(of: wal)
        for path in [root, member, snapshots, logHome] { try probe(path) }
    }

    private func makeFolder(_ path: String) throws(BootError) {
        var status = stat()
        if unsafe stat(path, &status) == 0 {
            if status.st_mode & S_IFMT == S_IFDIR { return }
            throw .system("cannot use data directory: \(path) is not a directory")
        }
        guard errno == ENOENT else {
            throw .system("cannot access data directory: mkdir \(path): \(text(of: errno))")
        }
        do { try makeDirectory(path) } catch { throw .system("cannot access data directory: \(error)") }
    }

    private func probe(_ path: String) throws(BootError) {
        let file = path + "/.touch"
        let descriptor = unsafe open(file, O_WRONLY | O_CREAT | O_CLOEXEC, 0o600)
        // A member with data may need no new file before it has made room.
        if descriptor < 0, errno == ENOSPC { return }
        guard descriptor >= 0 else {
            throw .system("cannot write to data directory: open \(file): \(text(of: errno))")
        }
        close(descriptor)
        unsafe unlink(file)
    }
}

/// The system's sentence for an errno.
func text(of number: Int32) -> String {
    // strerror's buffer is copied before any other call of this thread can reuse it.
    unsafe String(cString: strerror(number))
}
