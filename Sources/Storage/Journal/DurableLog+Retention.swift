import Glibc
import Invariants
import Raft

extension DurableLog {
    /// Unlocks the segments that recovery from a snapshot at `index` does not need: those before the one that
    /// holds `index`. Only a position that `saveSnapshot` (or recovery) has made durable may be given.
    package mutating func release(upTo index: LogIndex) {
        invariant(
            index <= snapshotted,
            "Segments were released up to index \(index.rawValue), but the last snapshot is at "
                + "\(snapshotted.rawValue).")
        let released = SegmentName.releasedCount(of: segments.map(\.name), by: index)
        for segment in segments[..<released] { disk.close(segment.file) }
        segments.removeFirst(released)
    }

    /// Removes the oldest segments beyond `maxWALs` (0: none), and stops at the first one that is locked, by
    /// this log or by anybody, or is claimed. Returns the paths removed.
    package func purge(maxWALs: Int) throws(JournalError) -> [String] {
        guard maxWALs > 0 else { return [] }
        var removed: [String] = []
        let names = try Self.segmentNames(in: directory, disk: disk)
        for name in names.dropLast(max(maxWALs, claimedCount(of: names, beyond: maxWALs))) {
            guard name < segments[0].name else { break }
            let path = joined(directory, name.text)
            do throws(DiskError) {
                guard try disk.removeSegment(path, freeing: .inSteps) else { return removed }
            } catch {
                throw .disk(error)
            }
            removed.append(path)
        }
        return removed
    }

    /// The number of the newest segments that `claims` keep. A claim counts for nothing if its first segment
    /// is gone, or if the disk cannot spare what it keeps beyond `maxWALs` and the locked segments.
    func claimedCount(of names: [SegmentName], beyond maxWALs: Int) -> Int {
        func count(from index: LogIndex, sizeMax: UInt64) -> Int {
            let count = names.lastIndex { $0.firstIndex <= index }.map { names.count - $0 } ?? 0
            let extra = UInt64(max(count - max(maxWALs, segments.count), 0)) * options.segmentSize
            return extra <= sizeMax && disk.canSpare(extra, at: directory) ? count : 0
        }
        let ofMembers = memberClaims.indexes.map { count(from: $0, sizeMax: memberClaims.sizeMax) }
        return (ofMembers + claims.map { count(from: $0, sizeMax: .max) }).max() ?? 0
    }
}

/// How the blocks of a removed file return to the file system.
package enum Freeing {
    /// In the background, so that the syncs of the WAL do not notice.
    case inSteps
    case atOnce
}

extension Disk {
    /// Removes the oldest segment of a WAL, which another thread may be doing too. False if it is locked.
    package func removeSegment(_ path: String, freeing: Freeing) throws(DiskError) -> Bool {
        do throws(DiskError) {
            let file = try open(path, .readWrite)
            do {
                defer { close(file) }
                guard try lock(file) else { return false }
                if freeing == .inSteps { try remove(path) }
            }
            if freeing == .atOnce { try remove(path) }
        } catch {
            guard error.errno == ENOENT else { throw error }
        }
        return true
    }
}
