/// What a log remembers in order to use its old segments again.
struct SegmentReuse: Sendable {
    /// The last segment as far as it is written; nil if another process began it.
    var current: StaleSectors?
    /// The finished segments by their sequence numbers.
    var finished: [UInt64: StaleSectors] = [:]
    /// `StaleSectors.end` of the last segment, if that is a reused one.
    var staleEnd: UInt64?
}

/// A segment that has left the log, and is locked under the name of a prepared one.
struct SpareSegment: Sendable {
    let file: OpenFile
    let stale: StaleSectors

    /// Returns the file ready to be the next segment, or closes it.
    func prepare(disk: any Disk) throws(DiskError) -> OpenFile {
        do throws(DiskError) {
            // Otherwise a crash could bring the changed file back under its old name.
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

/// Makes the oldest segment the next one, instead of removing it and filling a new one with zeros. So the log
/// is written once.
extension DurableLog {
    /// The tables take a 128th of the size of the segments in memory, so a longer log is not reused.
    private static let reusedSegmentsMax = 16

    /// Has to be called before the first write to the segment with this number.
    mutating func beginTable(ofSegment sequence: UInt64) {
        guard (2...Self.reusedSegmentsMax).contains(segmentsMax), !options.unsafeNoFsync else { return }
        reuse.finished[sequence - 1] = reuse.current
        // Until the next purge there may be more than `segmentsMax`.
        reuse.finished = reuse.finished.filter { sequence - $0.key < Self.reusedSegmentsMax }
        reuse.current = StaleSectors(segmentSize: options.segmentSize)
    }

    /// Takes the oldest segment out of the log, if it is released and one more would exceed `segmentsMax`.
    /// One that somebody has claimed, locked or linked is left to `purge`.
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

    /// Makes a reused segment a plain one before its last save, which overwrites or cuts off the table. The
    /// table may go only when no stale sector is left.
    mutating func dropStaleSectors() throws(DiskError) {
        guard let end = reuse.staleEnd.take() else { return }
        let written = (buffer.end - UInt64(buffer.newsSize)).roundedUp(to: writeUnit)
        try SegmentPreparation.zero(disk: disk, file: tail, from: written, to: end)
        try disk.sync(tail)
        try disk.truncate(tail, size: end)
        try disk.sync(tail)
    }
}
