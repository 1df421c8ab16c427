import CPlatform
import Glibc
import Journal
import Net
import Pacing
import Services

/// Cuts the bytes of a backup into the blobs of a `SnapshotCopy`, and adds their SHA-256 as the last one.
///
/// The writer holds records of the database, which compactions cannot delete. So it waits for its client
/// only for a limited time, and then puts the rest into a file. That has no name, so that a crash leaves
/// nothing behind. Without room for the file it waits for as long as the client takes, as etcd does.
final class BackupWriter {
    /// For each blob the writer may wait this much longer: a client that takes 50 MB/s needs no file.
    private static let patiencePerBlob: Duration = .seconds(Double(SnapshotCopy.blobBytes) / 50e6)
    /// So much of the file is left to the page cache, and is mostly gone before it is written. The rest is
    /// paced, because the kernel would write it all at once while the log waits.
    private static let cachedBytesMax = 16 << 20

    /// What the file leaves free for the WAL and the database.
    private static let reserve: UInt64 = 64 << 20
    /// How often a writer without room looks whether there is some.
    private static let pollInterval = Duration.milliseconds(100)

    private let copy: SnapshotCopy
    private let directory: String
    private let disk: SystemDisk
    private let digest = Digest()
    /// The bytes that have yet to be passed on.
    private var remainingSize: Int
    /// The time for which the writer may still wait.
    private var patience: Duration
    private var blob: [UInt8] = []
    /// The file belongs to `copy`.
    private var overflow: (file: OpenFile, size: Int)?

    /// The backup has `size` bytes. A file is made in `directory`.
    init(
        of size: Int, to copy: SnapshotCopy, directory: String, on disk: SystemDisk = SystemDisk(),
        patience: Duration = .seconds(1)
    ) {
        remainingSize = size
        self.disk = disk
        self.copy = copy
        self.directory = directory
        self.patience = patience
    }

    /// Throws if the file cannot be written, or if the copy was cancelled.
    func append(_ bytes: [UInt8]) throws(DiskError) {
        var rest = bytes[...]
        while !rest.isEmpty {
            let part = rest.prefix(SnapshotCopy.blobBytes - blob.count)
            blob += part
            rest = rest.dropFirst(part.count)
            if blob.count == SnapshotCopy.blobBytes { try endBlob() }
        }
    }

    /// Passes on the last bytes and the SHA-256.
    func finish() throws(DiskError) {
        if !blob.isEmpty { try endBlob() }
        try pass(digest.finish())
    }

    private func endBlob() throws(DiskError) {
        let whole = blob
        blob = []
        // The span ends with the call.
        unsafe digest.update(whole.span.bytes)
        try pass(whole)
    }

    private func pass(_ blob: [UInt8]) throws(DiskError) {
        patience += Self.patiencePerBlob
        defer { remainingSize = max(remainingSize - blob.count, 0) }
        while !copy.isCancelled {
            if let (file, size) = overflow {
                if disk.freeBytes(at: directory) ?? .max >= Self.reserve {
                    return try write(blob, to: file, at: size)
                }
                if copy.leaveFile() { overflow = nil } else { copy.waitForRoom(timeout: Self.pollInterval) }
            } else if copy.offer(blob) {
                return
            } else if patience > .zero {
                waitForRoom()
            } else if disk.canSpare(UInt64(remainingSize) + Self.reserve, at: directory) {
                try openFile()
            } else {
                patience = Self.pollInterval
            }
        }
        throw DiskError(.write, path: directory, errno: ECANCELED)
    }

    private func waitForRoom() {
        let began = MonotonicTime.now()
        copy.waitForRoom(timeout: patience)
        patience -= MonotonicTime.now() - began
    }

    private func openFile() throws(DiskError) {
        let descriptor = unsafe platform_open_unnamed(directory)
        guard descriptor >= 0 else { throw DiskError(.open, path: directory, errno: -descriptor) }
        overflow = (OpenFile(descriptor: descriptor, path: directory), 0)
        copy.goOn(inFile: descriptor)
    }

    private func write(_ blob: [UInt8], to file: OpenFile, at offset: Int) throws(DiskError) {
        // The span ends with the call.
        try unsafe disk.write(file, at: UInt64(offset), blob.span.bytes)
        overflow = (file, offset + blob.count)
        copy.fileGrew(to: offset + blob.count)
        guard offset >= Self.cachedBytesMax else { return }
        try disk.writeBack(file, offset: UInt64(offset), size: UInt64(blob.count))
        Thread.pause(for: disk.pacer?.pauseForDisk() ?? .zero)
    }
}
