import Glibc
import Raft

extension DurableLog {
    /// Fills the file with zeros from `offset` on, and syncs it. It keeps its size, which a `SyncMark` may
    /// have noted. Before that it is copied to `<path>.broken`, unless the disk cannot spare the space: the
    /// member does not need the copy, because nothing after `offset` was acknowledged.
    static func cutTorn(path: String, offset: UInt64, disk: any Disk) throws(JournalError) -> LogRepair {
        do throws(DiskError) {
            let file = try disk.open(path, .readWrite)
            defer { disk.close(file) }
            guard try disk.lock(file) else { throw DiskError(.lock, path: path, errno: EWOULDBLOCK) }
            let copyPath = try keepCopy(of: file, disk: disk)
            // A file that ends inside a length word would still look torn.
            if try disk.size(file) - offset < 8 { try disk.truncate(file, size: offset) }
            try erase(file, from: offset, disk: disk)
            try disk.sync(file)
            return LogRepair(path: path, offset: offset, copyPath: copyPath)
        } catch {
            throw .disk(error)
        }
    }

    /// Makes `<path>.broken`, and returns its path. Nil, and no such file, if there is no space for it.
    private static func keepCopy(of file: OpenFile, disk: any Disk) throws(DiskError) -> String? {
        let path = file.path + ".broken"
        do throws(DiskError) { try copy(file, to: path, disk: disk) } catch {
            guard error.isOutOfSpace else { throw error }
            try? disk.remove(path)  // the file may not have been created
            return nil
        }
        try disk.syncDirectory(parent(of: path))
        return path
    }

    /// Makes a synced copy. Throws ENOSPC if the disk cannot spare the space.
    static func copy(_ file: OpenFile, to path: String, disk: any Disk) throws(DiskError) {
        let size = try disk.size(file)
        // This empties what an earlier attempt has left, so that its space counts as free.
        let copy = try disk.open(path, .create(permissions: 0o600))
        defer { disk.close(copy) }
        guard disk.canSpare(size, at: path) else { throw DiskError(.write, path: path, errno: ENOSPC) }
        var bytes: [UInt8] = []
        for position in stride(from: 0, to: size, by: Limits.readChunkSize) {
            bytes.removeAll(keepingCapacity: true)
            let count = Int(min(size - position, UInt64(Limits.readChunkSize)))
            try disk.read(file, at: position, count: count, into: &bytes)
            try unsafe disk.write(copy, at: position, bytes.span.bytes)
        }
        try disk.sync(copy)
    }

    /// Fills the file with zeros after `offset`, up to its nominal size if the disk can spare that, and syncs
    /// it. The sync is needed because a killed process may have left records in the page cache that were
    /// never synced, and recovered entries count as durable.
    ///
    /// Without the zeros, the rest of a torn write could later be taken for records:
    /// 1. A crash loses the first sector of a batch, but not the second.
    /// 2. Recovery ends the log before the missing sector.
    /// 3. New records fill that sector.
    /// 4. The next recovery reads on into the old second sector and finds a wrong checksum.
    ///
    /// A sector that a disk has lost looks the same, so the file is copied before anything is overwritten.
    static func makeAppendable(
        _ file: OpenFile, from offset: UInt64, options: LogOptions, disk: any Disk
    ) throws(JournalError) -> LogRepair? {
        do throws(DiskError) {
            var repair: LogRepair?
            try erase(file, from: offset, disk: disk) { () throws(DiskError) in
                guard repair == nil else { return }
                let copyPath = try keepCopy(of: file, disk: disk)
                repair = LogRepair(path: file.path, offset: offset, copyPath: copyPath)
            }
            let size = try disk.size(file)
            if size < options.segmentSize, disk.canSpare(options.segmentSize - size, at: file.path) {
                try disk.allocate(file, size: options.segmentSize)
                try SegmentPreparation.zero(disk: disk, file: file, from: size, to: options.segmentSize)
            }
            guard !options.unsafeNoFsync else { return repair }
            try disk.sync(file)
            try disk.syncDirectory(parent(of: file.path))
            try disk.syncDirectory(parent(of: parent(of: file.path)))
            return repair
        } catch {
            throw .disk(error)
        }
    }

    /// The table of a reused segment whose records end at `offset`. What records cover is no table.
    static func staleSectors(
        of file: OpenFile, behind offset: UInt64, disk: any Disk
    ) throws(DiskError) -> StaleSectors? {
        try StaleSectors(of: file, disk: disk).flatMap { offset < $0.end ? $0 : nil }
    }

    /// Writes zeros over everything from `offset` on that is neither zero nor stale. Sectors are written
    /// whole, so that a crash meanwhile leaves what a torn write could have left.
    private static func erase(
        _ file: OpenFile, from offset: UInt64, disk: any Disk,
        beforeWrite: () throws(DiskError) -> Void = {}
    ) throws(DiskError) {
        let stale = try staleSectors(of: file, behind: offset, disk: disk)
        let (size, chunk) = (min(try disk.size(file), stale?.end ?? .max), UInt64(Limits.readChunkSize))
        var position = offset
        var bytes: [UInt8] = []
        while position < size {
            bytes.removeAll(keepingCapacity: true)
            let end = min(size, (position / chunk + 1) * chunk)
            try disk.read(file, at: position, count: Int(end - position), into: &bytes)
            if unsafe !bytes.span.bytes.isZero, unsafe stale?.explains(bytes.span.bytes, at: position) != true
            {
                try beforeWrite()
                try SegmentPreparation.zero(disk: disk, file: file, from: position, to: end)
            }
            position = end
        }
        guard stale != nil else { return }
        try SegmentPreparation.zero(disk: disk, file: file, from: offset, to: (offset + 8).wholeBlocks)
    }

    /// Removes segments that were prepared and never used. The segments of the log must be locked, so that no
    /// other process uses these.
    static func removeLeftOvers(in directory: String, disk: any Disk) throws(JournalError) {
        do throws(DiskError) {
            for name in try disk.list(directory) ?? [] where name.hasSuffix(".tmp") {
                try disk.remove(joined(directory, name))
            }
        } catch {
            throw .disk(error)
        }
    }
}
