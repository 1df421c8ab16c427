import Invariants

/// A file that is written at its end under a temporary name. Unless it gets its own, that name is removed,
/// and a file that has others is cut back to what it was.
final class UnfinishedFile {
    private(set) var size: UInt64 = 0
    private let disk: any Disk
    private let file: OpenFile
    private let isLink: Bool
    private var isNamed = false
    /// The size to which it is cut back.
    private var formerSize: UInt64?
    private var writebackFrom: UInt64 = 0

    /// False if `append` must not wait for the disk. The bytes then stay in the page cache until they are
    /// read or synced, because a read from the disk would queue behind all writes.
    var isPaced = true

    var path: String { file.path }

    init(_ path: String, disk: any Disk) throws(JournalError) {
        self.disk = disk
        isLink = false
        file = try onDisk { () throws(DiskError) in try disk.open(path, .create(permissions: 0o600)) }
    }

    /// Gives the file `original` the further name `path`. `resume` has to be called before it is written.
    init(_ path: String, linkedTo original: String, disk: any Disk) throws(DiskError) {
        self.disk = disk
        isLink = true
        do throws(DiskError) {
            try disk.link(original, to: path)
            file = try disk.open(path, .readWrite)
        } catch {
            try? disk.remove(path)
            throw error
        }
    }

    deinit {
        guard !isNamed else { return }
        // What stays is cut off by the next `resume`.
        if let formerSize { try? disk.truncate(file, size: formerSize) }
        try? disk.remove(file.path)  // removed at the next start if not now
        disk.close(file)
    }

    /// Cuts off what follows `end`, and goes on there. Returns false if the file is shorter.
    func resume(at end: UInt64) throws(DiskError) -> Bool {
        let found = try disk.size(file)
        if found < end { return false }
        if found > end { try disk.truncate(file, size: end) }
        (size, formerSize, writebackFrom) = (end, end, end)
        return true
    }

    func append(_ bytes: [UInt8]) throws(JournalError) {
        try write(bytes, at: size)
        size += UInt64(bytes.count)
        let (offset, count) = (writebackFrom, size - writebackFrom)
        guard count >= Limits.snapshotWritebackSize else { return }
        writebackFrom = size
        guard isPaced else { return disk.startWriteback(file, offset: offset, size: count) }
        do throws(DiskError) { try disk.writeBack(file, offset: offset, size: count) } catch {
            throw .disk(error)
        }
    }

    func write(_ bytes: [UInt8], at offset: UInt64) throws(JournalError) {
        invariant(!isNamed, "Bytes were written to a file that is already finished.")
        // Safe: the span ends with the call.
        do throws(DiskError) { try unsafe disk.write(file, at: offset, bytes.span.bytes) } catch {
            throw .disk(error)
        }
    }

    /// Syncs what was written. From now on it is never cut off here.
    func keep() throws(JournalError) {
        do throws(DiskError) { try disk.sync(file) } catch { throw .disk(error) }
        formerSize = nil
    }

    /// Syncs the file and renames it. The name is durable once the directory is synced.
    func name(_ path: String) throws(JournalError) {
        invariant(!isNamed, "A file was finished twice.")
        try keep()
        do throws(DiskError) { try disk.rename(file.path, to: path) } catch { throw .disk(error) }
        // rename(2) does nothing if both names are of the same file.
        if isLink { try? disk.remove(file.path) }
        isNamed = true
        disk.close(file)
    }
}
