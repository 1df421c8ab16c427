import Glibc
import Synchronization

/// The folders of the data directory with which this process has started as a member.
///
/// 1. The operator moves the directory of a running member aside, and restores a backup into its place.
/// 2. A snapshot falls due, and the member writes it by its path.
/// 3. The next start finds the old data among the restored files.
///
/// So every path of such a folder goes through `resolve` first. A process runs one member, and nothing but
/// its start adds folders.
package enum OpenedFolders {
    private struct Folder {
        let path: String
        /// It stays open, so that no new folder can get the number of its inode.
        let descriptor: Int32

        var isLost: Bool {
            var (named, held) = (stat(), stat())
            guard unsafe stat(path, &named) == 0 else { return errno == ENOENT || errno == ENOTDIR }
            guard unsafe fstat(descriptor, &held) == 0 else { return false }
            return (named.st_dev, named.st_ino) != (held.st_dev, held.st_ino)
        }
    }

    private static let all = Mutex<[Folder]>([])

    /// Takes over a descriptor of the folder. One that lies inside another has to come before that.
    package static func add(_ path: String, descriptor: Int32) {
        all.withLock { $0.append(Folder(path: path, descriptor: descriptor)) }
    }

    /// The path of a folder that is no longer the one that was opened.
    package static var lost: String? { all.withLock { $0 }.first(where: \.isLost)?.path }

    /// A path that leads into the opened folder, wherever that is now. Mostly it is the same one.
    package static func resolve(_ path: String) -> String {
        let folder = all.withLock { $0.first { path == $0.path || path.hasPrefix($0.path + "/") } }
        guard let folder, folder.isLost else { return path }
        return "/proc/self/fd/\(folder.descriptor)/" + path.dropFirst(folder.path.count)
    }
}
