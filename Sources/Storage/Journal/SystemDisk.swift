import CPlatform
import FileOwner
import Glibc
import Pacing
import Wire

/// The operating system's files.
package final class SystemDisk: Disk {
    /// For a backup, which stays its maker's in whatever folder it lies.
    package static let keepingFiles = SystemDisk(isForOwners: false, pacer: nil)

    /// Whether root gives new files to the owners of their folders.
    private let isForOwners: Bool
    package let pacer: Pacer?
    /// Whether bytes leave the page cache soon after they were read or written, so that they do not push out
    /// the pages of the database.
    private let sparesCache: Bool

    /// They leave it in steps of this size, one step behind, because the last ones may still be written back.
    private static let evictionStep: UInt64 = 4 << 20

    package convenience init(pacer: Pacer? = nil, sparesCache: Bool = false) {
        self.init(isForOwners: true, pacer: pacer, sparesCache: sparesCache)
    }

    private init(isForOwners: Bool, pacer: Pacer?, sparesCache: Bool = false) {
        (self.isForOwners, self.pacer, self.sparesCache) = (isForOwners, pacer, sparesCache)
    }

    /// Drops the first `size` bytes of a file from the page cache; with 0, all.
    private func evict(_ file: OpenFile, size: UInt64 = 0) {
        if sparesCache { _ = posix_fadvise(file.descriptor, 0, off_t(size), POSIX_FADV_DONTNEED) }
    }

    package func evictBehind(_ file: OpenFile, offset: UInt64, size: UInt64) {
        let (first, last) = (offset / Self.evictionStep, (offset + size) / Self.evictionStep)
        if first < last, last > 1 { evict(file, size: (last - 1) * Self.evictionStep) }
    }

    package func open(_ path: String, _ access: FileAccess) throws(DiskError) -> OpenFile {
        let result: Int32
        let place = OpenedFolders.resolve(path)
        switch access {
        case .read: result = unsafe platform_open(place, O_RDONLY, 0)
        case .readWrite: result = unsafe platform_open(place, O_RDWR, 0)
        case .create(let permissions):
            result = unsafe platform_open(place, O_RDWR | O_CREAT | O_TRUNC, permissions)
            // A file that was there keeps its mode otherwise. Some file systems have no modes and refuse.
            if result >= 0 { _ = fchmod(result, permissions) }
            if result >= 0, isForOwners { leaveToOwner(place) }
        }
        guard result >= 0 else { throw DiskError(.open, path: path, errno: -result) }
        return OpenFile(descriptor: result, path: path)
    }

    package func close(_ file: OpenFile) {
        // For a file that was written and not synced, the advice would start to write it.
        if sparesCache, fcntl(file.descriptor, F_GETFL) & O_ACCMODE == O_RDONLY { evict(file) }
        platform_unlock(file.descriptor)
        unsafe platform_close_file(file.descriptor, file.path)
    }

    package func size(_ file: OpenFile) throws(DiskError) -> UInt64 {
        var status = stat()
        guard unsafe fstat(file.descriptor, &status) == 0 else {
            throw DiskError(.size, path: file.path, errno: errno)
        }
        return UInt64(status.st_size)
    }

    package func read(
        _ file: OpenFile, at offset: UInt64, count: Int, into buffer: inout [UInt8]
    ) throws(DiskError) {
        var failure: Int32 = 0
        buffer.append(addingCapacity: count) { output in
            // pread fills at most count - done bytes behind the ones it filled before.
            unsafe output.withUnsafeMutableBufferPointer { bytes, done in
                guard let base = bytes.baseAddress else { return }
                while done < count {
                    let got = unsafe pread(
                        file.descriptor, base + done, count - done, off_t(offset) + off_t(done))
                    if got == 0 { return }
                    if got > 0 {
                        done += got
                    } else if errno != EINTR {
                        failure = errno
                        return
                    }
                }
            }
        }
        guard failure == 0 else { throw DiskError(.read, path: file.path, errno: failure) }
        evictBehind(file, offset: offset, size: UInt64(count))
    }

    package func bypassCache(_ file: OpenFile) { _ = platform_bypass_cache(file.descriptor, true) }

    package func writeUnit(of file: OpenFile) -> Int {
        let sector = Int(Limits.sectorSize)
        return platform_smallest_write(file.descriptor) == sector ? sector : Limits.blockSize
    }

    package func write(
        _ file: OpenFile, at offset: UInt64, _ bytes: borrowing RawSpan
    ) throws(DiskError) {
        let count = bytes.byteCount
        // The pointer stays inside the closure, and done never passes count.
        let failure = unsafe bytes.withUnsafeBytes { buffer -> Int32 in
            guard let base = buffer.baseAddress else { return 0 }
            var done = 0
            while done < count {
                let put = unsafe pwrite(
                    file.descriptor, base + done, count - done, off_t(offset) + off_t(done))
                if put > 0 {
                    done += put
                    continue
                }
                let failure = put == 0 ? EIO : errno
                if failure == EINTR { continue }
                // A file system that wants larger blocks, or took the flag and cannot: through the cache.
                if failure == EINVAL, platform_bypass_cache(file.descriptor, false) == 0 { continue }
                return failure
            }
            return 0
        }
        guard failure == 0 else { throw DiskError(.write, path: file.path, errno: failure) }
    }

    package func allocate(_ file: OpenFile, size: UInt64) throws(DiskError) {
        let failure = platform_allocate(file.descriptor, size)
        // A file system without fallocate: writing the zeros reserves the blocks as well.
        guard failure != 0, failure != EOPNOTSUPP, failure != ENOSYS else { return }
        throw DiskError(.allocate, path: file.path, errno: failure)
    }

    package func truncate(_ file: OpenFile, size: UInt64) throws(DiskError) {
        while ftruncate(file.descriptor, off_t(size)) != 0 {
            guard errno == EINTR else { throw DiskError(.truncate, path: file.path, errno: errno) }
        }
    }

    package func sync(_ file: OpenFile) throws(DiskError) {
        // An interrupted call has not failed: nothing that was to be written is lost.
        while fdatasync(file.descriptor) != 0 {
            guard errno == EINTR else { throw DiskError(.sync, path: file.path, errno: errno) }
        }
        evict(file)
    }

    package func startWriteback(_ file: OpenFile, offset: UInt64, size: UInt64) {
        _ = platform_start_writeback(file.descriptor, offset, size)
    }

    package func freeBytes(at path: String) -> UInt64? {
        var status = statvfs()
        // A file system without a size, such as ramfs, reports no blocks at all.
        guard unsafe statvfs(path, &status) == 0, status.f_blocks > 0 else { return nil }
        // Without a few inodes, no segment can be begun.
        if status.f_files > 0, status.f_favail < 4 { return 0 }
        // btrfs, which counts no inodes, keeps nothing for root. Its free blocks include those for metadata.
        let hasReserve = Self.mayUseReservedBlocks && status.f_files > 0
        return UInt64(hasReserve ? status.f_bfree : status.f_bavail) * UInt64(status.f_frsize)
    }

    /// Only the root of the machine may, and not that of a user namespace. /proc belongs to the former.
    private static let mayUseReservedBlocks = {
        var proc = stat()
        return unsafe geteuid() == 0 && (stat("/proc", &proc) != 0 || proc.st_uid == 0)
    }()

    package func lock(_ file: OpenFile) throws(DiskError) -> Bool {
        switch platform_lock_exclusively(file.descriptor) {
        case 0: return true
        case EWOULDBLOCK: return false
        case let failure: throw DiskError(.lock, path: file.path, errno: failure)
        }
    }

    package func list(_ directory: String) throws(DiskError) -> [String]? {
        guard let stream = unsafe opendir(OpenedFolders.resolve(directory)) else {
            if errno == ENOENT { return nil }
            throw DiskError(.list, path: directory, errno: errno)
        }
        defer { unsafe closedir(stream) }
        var names: [String] = []
        errno = 0  // tells a failure from the end, both of which are nil
        while let entry = unsafe readdir(stream) {
            // d_name is a zero-terminated array inside the entry, valid until the next readdir.
            let name = unsafe withUnsafeBytes(of: &entry.pointee.d_name) { bytes in
                unsafe String(decoding: bytes.prefix { $0 != 0 }, as: UTF8.self)
            }
            if name != ".", name != ".." { names.append(name) }
            errno = 0
        }
        guard errno == 0 else { throw DiskError(.list, path: directory, errno: errno) }
        return names
    }

    package func createDirectory(_ path: String) throws(DiskError) {
        guard unsafe mkdir(OpenedFolders.resolve(path), 0o700) == 0 else {
            throw DiskError(.createDirectory, path: path, errno: errno)
        }
        if isForOwners { leaveToOwner(path) }
    }

    package func rename(_ from: String, to: String) throws(DiskError) {
        guard unsafe Glibc.rename(OpenedFolders.resolve(from), OpenedFolders.resolve(to)) == 0 else {
            throw DiskError(.rename, path: from, errno: errno)
        }
    }

    package func link(_ from: String, to: String) throws(DiskError) {
        guard unsafe Glibc.link(OpenedFolders.resolve(from), OpenedFolders.resolve(to)) == 0 else {
            throw DiskError(.link, path: from, errno: errno)
        }
    }

    package func identity(_ path: String) throws(DiskError) -> FileIdentity {
        var status = stat()
        guard unsafe stat(OpenedFolders.resolve(path), &status) == 0 else {
            throw DiskError(.identity, path: path, errno: errno)
        }
        return FileIdentity(
            node: UInt64(status.st_ino), nameCount: Int(status.st_nlink), size: UInt64(status.st_size),
            device: UInt64(status.st_dev))
    }

    package func remove(_ path: String) throws(DiskError) {
        guard unsafe unlink(OpenedFolders.resolve(path)) == 0 else {
            throw DiskError(.remove, path: path, errno: errno)
        }
    }

    package func removeDirectory(_ path: String) throws(DiskError) {
        guard unsafe rmdir(OpenedFolders.resolve(path)) == 0 else {
            throw DiskError(.removeDirectory, path: path, errno: errno)
        }
    }

    package func syncDirectory(_ path: String) throws(DiskError) {
        let descriptor = unsafe platform_open(OpenedFolders.resolve(path), O_RDONLY | O_DIRECTORY, 0)
        guard descriptor >= 0 else {
            throw DiskError(.syncDirectory, path: path, errno: -descriptor)
        }
        defer { _ = Glibc.close(descriptor) }
        while fsync(descriptor) != 0 {
            guard errno == EINTR else { throw DiskError(.syncDirectory, path: path, errno: errno) }
        }
    }
}
