import CPlatform
import Glibc
import Pacing

/// The operations of a file system that the journal needs.
///
/// The server uses `SystemDisk`. Tests and the simulation use a disk that loses unsynced bytes, tears writes
/// and runs full. No operation is called per byte: one `write` and one `sync` are for a whole batch.
///
/// The journal relies on this contract. A simulated disk must keep it, and may not promise more:
/// 1. The written bytes of a file are durable once `sync` of that file has returned. Before that, after a
///    crash each sector of 512 bytes may be old or new, in any combination. No sector is ever partly new: a
///    write that fails or is cut short also leaves whole sectors. (Pages are copied and written back whole.
///    Past the page cache, the device reads whole sectors from memory that is not changed meanwhile.)
/// 2. A new or changed name is durable once `syncDirectory` of its directory has returned. Before that, after
///    a crash the changes of one directory have taken effect in their order up to any point.
/// 3. `rename` replaces its target atomically. If both names are of the same file, it does nothing.
///
/// All methods may be called from several threads, for different files.
package protocol Disk: AnyObject, Sendable {
    func open(_ path: String, _ access: FileAccess) throws(DiskError) -> OpenFile
    /// Closes the file and releases its lock. This cannot fail, because everything that must be durable was
    /// synced before.
    func close(_ file: OpenFile)
    func size(_ file: OpenFile) throws(DiskError) -> UInt64
    /// Appends `count` bytes from `offset` on to `buffer`, or fewer at the end of the file.
    func read(_ file: OpenFile, at offset: UInt64, count: Int, into buffer: inout [UInt8]) throws(DiskError)
    /// Makes the writes of an open file bypass the page cache if the file system supports that. From then on
    /// the address, the offset and the size of each write must be multiples of `writeUnit`, and
    /// nothing may be read through this open file. The contract of `sync` stays the same.
    func bypassCache(_ file: OpenFile)
    /// The smallest write that the device of a file does well: a sector, or `Limits.blockSize`.
    func writeUnit(of file: OpenFile) -> Int
    /// Writes all of `bytes`. If it throws, any part of them may have been written.
    func write(_ file: OpenFile, at offset: UInt64, _ bytes: borrowing RawSpan) throws(DiskError)
    /// Reserves blocks and makes the file `size` bytes long. Does nothing on a file system that cannot
    /// reserve blocks.
    func allocate(_ file: OpenFile, size: UInt64) throws(DiskError)
    func truncate(_ file: OpenFile, size: UInt64) throws(DiskError)
    /// Makes the bytes and the size of the file durable (fdatasync). After a failure it is unknown what is on
    /// the disk. A second call might succeed without having written anything, because the kernel drops the
    /// changed pages, so the journal never makes one.
    func sync(_ file: OpenFile) throws(DiskError)
    /// Starts to write a range to the disk and does not wait. The disk may ignore this.
    func startWriteback(_ file: OpenFile, offset: UInt64, size: UInt64)
    /// Says that a pass through the file has done this range, so that what lies before it may leave the page
    /// cache.
    func evictBehind(_ file: OpenFile, offset: UInt64, size: UInt64)
    /// The pacer of the member whose files these are. Nil where no WAL needs the disk, as in a tool.
    var pacer: Pacer? { get }
    /// The bytes that this process may still write to the file system of `path`, or nil if that is unknown.
    func freeBytes(at path: String) -> UInt64?
    /// Locks the file exclusively. Returns false if another open file has the lock.
    func lock(_ file: OpenFile) throws(DiskError) -> Bool
    /// Returns the names in a directory in any order, or nil if there is no such directory.
    func list(_ directory: String) throws(DiskError) -> [String]?
    /// Creates one directory with mode 0700.
    func createDirectory(_ path: String) throws(DiskError)
    func rename(_ from: String, to: String) throws(DiskError)
    /// Gives a file a further name, which must be free. Not every file system can.
    func link(_ from: String, to: String) throws(DiskError)
    func identity(_ path: String) throws(DiskError) -> FileIdentity
    /// Removes a name of a file, and with the last one the file.
    func remove(_ path: String) throws(DiskError)
    /// Removes an empty directory.
    func removeDirectory(_ path: String) throws(DiskError)
    func syncDirectory(_ path: String) throws(DiskError)
}

extension Disk {
    package var pacer: Pacer? { nil }

    /// The threads for reading a file that somebody waits for: all of them, unless clients would notice.
    package var spareThreads: Int {
        guard let pacer else { return PacingLimits(processors: Int(platform_processor_count())).threadsMax }
        return pacer.load >= .busy ? 1 : pacer.limits.threadsMax
    }

    package func writeUnit(of file: OpenFile) -> Int { Limits.blockSize }

    package func evictBehind(_ file: OpenFile, offset: UInt64, size: UInt64) {}

    /// Whether `size` bytes may go to something that a member can do without, such as a reserve or a copy.
    /// That is so if as many bytes stay free for the log and the database.
    package func canSpare(_ size: UInt64, at path: String) -> Bool {
        freeBytes(at: path).map { $0 / 2 >= size } ?? true
    }

    /// Sends a range that was written in the background to the disk, and tells the pacer. If that asks for
    /// it, the file is synced, so that the next sync of the log does not have to wait for much of it.
    package func writeBack(_ file: OpenFile, offset: UInt64, size: UInt64) throws(DiskError) {
        startWriteback(file, offset: offset, size: size)
        evictBehind(file, offset: offset, size: size)
        if pacer?.wrote(Int(size)) == true { try sync(file) }
    }
}

/// How a file is opened.
package enum FileAccess: Equatable, Sendable {
    case read
    case readWrite
    /// The file is created, or emptied if it exists, and opened for reading and writing.
    case create(permissions: UInt32)
}

/// An open file of a `Disk`. This is a plain value, so `Disk.close` has to be called for it.
package struct OpenFile: Equatable, Sendable {
    /// The file descriptor, or a number chosen by a simulated disk.
    package let descriptor: Int32
    /// The path under which it was opened, or to which it was renamed. Errors contain it.
    package var path: String

    package init(descriptor: Int32, path: String) {
        self.descriptor = descriptor
        self.path = path
    }
}

/// What all names of a file have in common.
package struct FileIdentity: Equatable, Sendable {
    /// The number of its inode.
    package var node: UInt64
    /// The number of its hard links, in any directory.
    package var nameCount: Int
    package var size: UInt64
    /// The number of its file system.
    package var device: UInt64

    package init(node: UInt64, nameCount: Int, size: UInt64 = 0, device: UInt64 = 0) {
        self.node = node
        self.nameCount = nameCount
        self.size = size
        self.device = device
    }
}

/// A failed call of the file system.
package struct DiskError: Error, Equatable, Sendable {
    package enum Operation: String, Sendable {
        case open, size, read, write, allocate, truncate, sync, lock, list, createDirectory, rename, remove
        case removeDirectory, syncDirectory, thread, link, identity
    }

    package var operation: Operation
    package var path: String
    package var errno: Int32

    package init(_ operation: Operation, path: String, errno: Int32) {
        self.operation = operation
        self.path = path
        self.errno = errno
    }

    /// Whether the file system is full, or the quota of the user is used up.
    package var isOutOfSpace: Bool { errno == ENOSPC || errno == EDQUOT }
}

/// `name` inside `directory`.
func joined(_ directory: String, _ name: String) -> String { directory + "/" + name }

/// The directory that holds `path` ("." for a bare name); trailing slashes do not count.
package func parent(of path: String) -> String {
    var end = path.utf8.endIndex
    while end > path.utf8.startIndex, path.utf8[path.utf8.index(before: end)] == UInt8(ascii: "/") {
        end = path.utf8.index(before: end)
    }
    guard let slash = path[..<end].lastIndex(of: "/") else { return "." }
    return slash == path.startIndex ? "/" : String(path[..<slash])
}
