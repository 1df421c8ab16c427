import FileOwner
import Glibc

/// A name beside `path` for a file that is being written; `removeLeftovers` knows its form. etcd and its
/// `etcdctl backup` would delete a `db.tmp*`, the name in earlier releases, even while the member runs.
func temporaryPath(for path: String) -> String {
    OpenedFolders.resolve(path) + ".new." + String(UInt64.random(in: .min ... .max), radix: 16)
}

/// Removes what an interrupted defragmentation or restore left beside `path`.
package func removeLeftovers(of path: String) throws(BackendError) {
    let (directory, name) = split(path)
    guard let stream = unsafe opendir(directory) else {
        throw .system(call: "opendir", path: directory, errno: errno)
    }
    var leftovers: [String] = []
    while let entry = unsafe readdir(stream) {
        let found = unsafe withUnsafePointer(to: &entry.pointee.d_name) { tuple in
            unsafe tuple.withMemoryRebound(to: CChar.self, capacity: 256) { unsafe String(cString: $0) }
        }
        if found.hasPrefix(name + ".new.") || found.hasPrefix(name + ".tmp.") {
            leftovers.append(directory + "/" + found)
        }
    }
    unsafe closedir(stream)
    for leftover in leftovers { unsafe unlink(leftover) }
}

func replaceFile(_ source: String, _ target: String) throws(BackendError) {
    guard unsafe rename(source, target) == 0 else {
        throw .system(call: "rename", path: target, errno: errno)
    }
}

/// Makes the names in the directory of `path` durable.
func syncDirectory(of path: String) throws(BackendError) {
    let descriptor = try openDirectory(of: path)
    defer { close(descriptor) }
    try makeDurable(descriptor, split(path).directory)
}

/// The caller closes the result.
func openDirectory(of path: String) throws(BackendError) -> Int32 {
    let directory = split(path).directory
    let descriptor = unsafe open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
    guard descriptor >= 0 else { throw .system(call: "open", path: directory, errno: errno) }
    return descriptor
}

/// fsync. A call that a signal broke off has not failed, and is made again.
func makeDurable(_ descriptor: Int32, _ path: String) throws(BackendError) {
    while fsync(descriptor) != 0 {
        guard errno == EINTR else { throw .system(call: "fsync", path: path, errno: errno) }
    }
}

private func split(_ path: String) -> (directory: String, name: String) {
    guard let slash = path.lastIndex(of: "/") else { return (".", path) }
    let directory = path[..<slash]
    return (directory.isEmpty ? "/" : String(directory), String(path[path.index(after: slash)...]))
}

/// Whether less than 16 MiB are left to this process where `path` lies.
func isDiskFull(_ path: String) -> Bool {
    var status = statvfs()
    guard unsafe statvfs(path, &status) == 0 else { return false }
    // btrfs, which counts no inodes, keeps nothing for root.
    let blocks = geteuid() == 0 && status.f_files > 0 ? status.f_bfree : status.f_bavail
    return blocks < (16 << 20) / max(1, status.f_frsize)
}

/// Bytes of a regular file.
func fileSize(_ path: String) throws(BackendError) -> Int {
    var status = stat()
    guard unsafe stat(path, &status) == 0 else { throw .system(call: "stat", path: path, errno: errno) }
    return status.st_mode & S_IFMT == S_IFREG ? Int(status.st_size) : 0
}
