import Glibc
import Journal
import Raft
import Wire

/// Where a member archives, and who it is.
package struct ArchiveSettings: Sendable {
    package var directory: String
    package var identity: LogMetadata
    /// Tells the runs of this data directory from those of another one with the same ids.
    package var tag: String
    package var retention = Retention()
    /// The member's WAL, from which the archive takes its entries.
    package var logDirectory: String
    package var logDisk: any Disk = SystemDisk(sparesCache: true)
    /// The folders whose file systems the archive must not fill.
    package var sparedDirectories: [String] = []
    /// Returns what the member needs free there for its next snapshot.
    package var memberReserve: @Sendable () -> UInt64 = { 0 }
    /// Returns an entry of the WAL as the archive may have it. It must give the same on every member.
    package var withoutSecrets: @Sendable (Entry) -> Entry = { $0 }

    package init(directory: String, identity: LogMetadata, tag: String, logDirectory: String) {
        self.directory = directory
        self.identity = identity
        self.tag = tag
        self.logDirectory = logDirectory
    }

    /// The tag in the file at `path`. A file that is absent or damaged gets a new, random one.
    package static func tag(at path: String, on disk: any Disk) throws(DiskError) -> String {
        var bytes: [UInt8] = []
        if let old = try? FileHandle(path, .read, on: disk) {
            try disk.read(old.file, at: 0, count: 16, into: &bytes)
        }
        let text = String(decoding: bytes, as: UTF8.self)
        if UInt64(text, radix: 16).map({ hexText($0, width: 16) }) == text { return text }
        let tag = hexText(UInt64.random(in: .min ... .max), width: 16)
        try write(tag: tag, at: path, on: disk)
        return tag
    }

    static func write(tag: String, at path: String, on disk: any Disk) throws(DiskError) {
        let (new, line) = (
            try FileHandle(path, .create(permissions: 0o600), on: disk), Array(tag.utf8) + [10]
        )
        // The span ends with the call.
        try unsafe disk.write(new.file, at: 0, line.span.bytes)
        try disk.sync(new.file)
        try disk.syncDirectory(parent(of: path))
    }

    /// Where the oldest segment of the WAL begins, or 0 if the segments cannot be listed.
    var firstLoggedIndex: LogIndex {
        ((try? logDisk.list(logDirectory)) ?? []).compactMap(SegmentName.init).min()?.firstIndex
            ?? LogIndex(0)
    }

    var clusterFolder: String { directory + "/" + String(identity.clusterID, radix: 16) }

    /// How the names of the member's runs end.
    var suffix: String { "-" + String(identity.memberID.rawValue, radix: 16) + "-" + tag }

    func folder(begunAt time: Timestamp) -> String {
        clusterFolder + "/" + time.compact + suffix
    }

    /// The bytes that still fit into the archive, or nil if that is unknown.
    func room(on disk: any Disk) -> UInt64? {
        guard let free = disk.freeBytes(at: directory) else { return nil }
        guard let own = device(of: directory), sparedDirectories.contains(where: { device(of: $0) == own })
        else { return free }
        return free - min(free, max(Limits.reserveSize, memberReserve()))
    }

    /// Throws unless `size` more bytes fit into the archive.
    func checkRoom(for size: UInt64, on disk: any Disk) throws(ArchiveError) {
        guard let free = disk.freeBytes(at: directory), free < size + max(Limits.reserveSize, memberReserve())
        else { return }
        if free < size { throw .disk(DiskError(.write, path: directory, errno: ENOSPC)) }
        if let room = room(on: disk), room < size { throw .reserve(directory) }
    }

    private func device(of path: String) -> dev_t? {
        var status = stat()
        return unsafe stat(path, &status) == 0 ? status.st_dev : nil
    }
}

extension Disk {
    /// Makes a folder, and those above it that are missing. Another member may do so at the same time.
    func makeFolder(_ path: String) throws(DiskError) {
        let above = parent(of: path)
        for isLastTry in [above == path, true] {
            do throws(DiskError) {
                try createDirectory(path)
                return try syncDirectory(above)
            } catch {
                if error.errno == EEXIST { return }
                if error.errno != ENOENT || isLastTry { throw error }
            }
            try makeFolder(above)
        }
    }
}
