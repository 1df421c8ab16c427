import Glibc
import Journal
import Transfer

/// The kind of the file at the path of the database, recognised by its first bytes.
enum DatabaseFile: Equatable {
    /// There is no file or an empty one, which a crash can leave while the first database is created.
    case missing
    /// Of this server, sound or damaged.
    case own
    /// A real etcd's.
    case etcd

    /// An unknown file is named and left as it is. A file that begins with zeros counts as a damaged
    /// database, because disks return zeros for lost blocks.
    init(at path: String) throws(BootError) {
        var status = stat()
        let isAbsent = unsafe stat(path, &status) != 0 && errno == ENOENT
        if isAbsent || status.st_mode & S_IFMT == S_IFREG && status.st_size == 0 {
            self = .missing
            return
        }
        do throws(TransferError) {
            switch try StateSource.kind(of: path) {
            case .database: self = .own
            case .bbolt: self = .etcd
            case .snapshot: throw .unknownFile(path: path)
            }
        } catch .unknownFile {
            // These are the two pages that identify a database.
            let head = try? SystemDisk().beginning(of: path, size: 8192)
            guard head?.allSatisfy({ $0 == 0 }) == true else { throw .unknownDatabase(path: path) }
            self = .own
        } catch {
            throw .database("\(error)")
        }
    }
}

/// The lock that a running etcd holds on its database, a `flock` on the file itself. It is taken while that
/// file is read, so that no etcd can be started on it.
final class EtcdClaim {
    private let descriptor: Int32

    /// Throws when an etcd has it.
    init(_ path: String) throws(BootError) {
        let descriptor = unsafe open(path, O_RDWR | O_CLOEXEC)
        guard descriptor >= 0 else { throw .disk(DiskError(.open, path: path, errno: errno)) }
        guard flock(descriptor, LOCK_EX | LOCK_NB) == 0 else {
            let reason = errno
            close(descriptor)
            if reason == EWOULDBLOCK { throw .databaseLocked(path: path) }
            throw .disk(DiskError(.lock, path: path, errno: reason))
        }
        self.descriptor = descriptor
    }

    deinit { close(descriptor) }
}
