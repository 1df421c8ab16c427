import Pacing
import Raft

/// The files of a member and the space beside them, and what follows from these sizes.
///
/// The database and the WAL since the last checkpoint are the member. All else is a spare, which goes when
/// the space is short: the older snapshots, then the released segments, then the newest snapshot.
package struct VolumeSurvey: Sendable {
    /// Files that may be removed, the oldest first. One with several names counts once in `size`.
    struct Files {
        var paths: [String] = []
        var size: PackedSize = 0
    }

    /// The nominal size of a segment.
    package let segment: PackedSize
    /// Beside the database, and beside the WAL. They differ only with --wal-dir on another file system.
    package var free: PackedSize
    var walFree: PackedSize
    var isShared = true
    var olderSnapshots = Files()
    var newestSnapshot = Files()
    var releasedSegments = Files()
    /// The segments since the last checkpoint.
    var neededWAL: PackedSize = 0
    /// A checkpoint behind this index releases a segment. Nil if none would.
    package var releasingIndex: LogIndex?
    /// The most that a snapshot takes in a new file, and what has been written of it.
    package var copy: PackedSize = 0
    var unfinished: PackedSize = 0
    /// Whether the WAL has all entries behind the newest snapshot, or since the first, so that a damaged
    /// database could be rebuilt.
    package internal(set) var canRebuild = false

    /// What the older snapshots and the released segments leave free.
    package var reserve: PackedSize { segment * 2 }
    /// What the newest snapshot leaves free. A small one is not worth removing before the volume is full.
    var snapshotMargin: PackedSize { min(segment, copy) }

    /// What would be free beside the database without the older files.
    package var available: PackedSize { free + olderSnapshots.size + (isShared ? releasedSegments.size : 0) }
    package var walAvailable: PackedSize { isShared ? available : walFree + releasedSegments.size }

    /// The bytes that a start may remove to make room for a database.
    package var purgeable: PackedSize { available - free }
    /// What the archive has to leave free.
    package var nextSnapshot: PackedSize { max(copy - unfinished, 0) + reserve }
    package var hasRoomForSnapshot: Bool { available + unfinished >= copy + snapshotMargin * 2 }

    /// How much larger the volume has to be for two snapshots and four segments.
    package var missing: PackedSize {
        let (snapshots, wal) = (copy * 2 - newestSnapshot.size - unfinished, segment * 4 - neededWAL)
        if isShared { return max(snapshots + wal - available, 0) }
        return max(snapshots + snapshotMargin * 2 - available, 0) + max(wal - walAvailable, 0)
    }

    /// The entries that somebody still has to read from the WAL, as a share of what may be kept for that.
    /// They stay while the reserve and twice their size are free.
    package func share(ofClaim size: PackedSize) -> Double {
        let beside = walAvailable + max(size - releasedSegments.size, 0) - reserve
        return Double(size.bytes) / Double(max(min((size + walFree) / 3, max(beside, segment)).bytes, 1))
    }
}
