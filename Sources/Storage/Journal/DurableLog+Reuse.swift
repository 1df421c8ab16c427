/// What the WAL remembers in order to recycle its segment files.
///
/// A new segment is filled with zeros before it gets records, so the disk writes each byte twice. Recycling
/// the oldest segment avoids that, but the file still has its old records. After a crash, recovery must tell
/// these from damage. It does so by a table with the CRC-32C of each old sector (`StaleSectors`):
///
/// 1. While a segment is written, its table is computed in memory (`beginTable`).
/// 2. When the segment is due to be purged, it gets a temporary name instead (`removeSpare`).
/// 3. The table is appended to the file (`SpareSegment.prepare`), which becomes the next segment.
/// 4. Before that segment is finished, the old sectors are zeroed and the table is cut off
///    (`dropStaleSectors`). So a finished segment has etcd's format.
struct SegmentReuse: Sendable {
    /// The table of the segment that is being written. It is nil if that segment cannot be recycled, as when
    /// it was begun before this process started.
    var current: StaleSectors?
    /// The tables of the finished segments, by their sequence numbers.
    var finished: [UInt64: StaleSectors] = [:]
    /// If the segment that is being written is a recycled one, this is the offset of the old table in it.
    var staleEnd: UInt64?
}

/// A former segment that waits to be recycled. Its file is locked, and has a temporary name such as `0.tmp`.
struct SpareSegment: Sendable {
    let file: OpenFile
    let stale: StaleSectors

    /// Appends the table, and returns the file ready to be the next segment. A failure deletes the file.
    func prepare(disk: any Disk) throws(DiskError) -> OpenFile {
        do throws(DiskError) {
            // The rename must be durable first, or a crash could bring the changed file back as a segment.
            try disk.syncDirectory(parent(of: file.path))
            try stale.write(to: file, disk: disk)
            try disk.sync(file)
            disk.bypassCache(file)
            return file
        } catch {
            try? disk.remove(file.path)  // a new segment is made in its place
            disk.close(file)
            throw error
        }
    }
}

extension DurableLog {
    /// A table takes a 128th of its segment's size in memory, so a WAL with more segments recycles none.
    private static let reusedSegmentsMax = 16

    /// Keeps the table of the segment that has ended, and starts an empty one. It must be called before the
    /// first write to the new segment. `segmentsMax` is the number of segments to keep (`--max-wals`).
    mutating func beginTable(ofSegment sequence: UInt64) {
        guard (2...Self.reusedSegmentsMax).contains(segmentsMax), !options.unsafeNoFsync else { return }
        reuse.finished[sequence - 1] = reuse.current
        // Until the next purge there may be more than `segmentsMax`.
        reuse.finished = reuse.finished.filter { sequence - $0.key < Self.reusedSegmentsMax }
        reuse.current = StaleSectors(segmentSize: options.segmentSize)
    }

    /// Renames the oldest segment to `path` and returns it, if the next segment would exceed `segmentsMax`.
    ///
    /// It returns nil if the segment has no table or is still needed: by this member, whose `segments` begin
    /// at its last snapshot, by a slow follower or the archive (`claimedCount`), or by another program that
    /// has locked the file or made a hard link to it. `purge` deletes such a segment later.
    mutating func removeSpare(to path: String) -> SpareSegment? {
        guard !reuse.finished.isEmpty, let names = try? Self.segmentNames(in: directory, disk: disk),
            let oldest = names.first
        else { return nil }
        reuse.finished = reuse.finished.filter { $0.key >= oldest.sequence }
        guard names.count >= segmentsMax, oldest < segments[0].name,
            claimedCount(of: names, beyond: segmentsMax) < names.count,
            let stale = reuse.finished[oldest.sequence],
            var file = try? disk.open(joined(directory, oldest.text), .readWrite)
        else { return nil }
        guard (try? disk.lock(file)) == true, (try? disk.identity(file.path))?.nameCount == 1,
            (try? disk.rename(file.path, to: path)) != nil
        else {
            disk.close(file)
            return nil
        }
        file.path = path
        reuse.finished[oldest.sequence] = nil
        return SpareSegment(file: file, stale: stale)
    }

    /// Zeroes the old sectors that are left in a recycled segment, and then cuts off their table.
    ///
    /// It must be called before the last write to the segment, which may reach into the table. The zeros are
    /// synced first, because recovery would take an old sector without its table for damage.
    mutating func dropStaleSectors() throws(DiskError) {
        guard let end = reuse.staleEnd.take() else { return }
        let written = (buffer.end - UInt64(buffer.newsSize)).roundedUp(to: writeUnit)
        try SegmentPreparation.zero(disk: disk, file: tail, from: written, to: end)
        try disk.sync(tail)
        try disk.truncate(tail, size: end)
        try disk.sync(tail)
    }
}
