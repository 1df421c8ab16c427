import Pacing

/// Says what may grow on one file system, and how much has to go. It is a pure function of the sizes.
///
/// Space is given in this order:
/// 1. What a start needs: the database, the newest snapshot, and the WAL since then.
/// 2. The `reserve`: room for a snapshot in a new file, and for two more segments.
/// 3. The older segments, which other members and the archive may still read.
/// 4. The older snapshots, and dead records in the file of the newest.
package struct VolumeBudget: Equatable, Sendable {
    /// Into which file the next snapshot goes.
    package enum NextFile: Sendable {
        /// Dead records may pile up as far as --max-snapshots allows.
        case any
        /// A new file is begun as soon as that frees some space, because it might not fit later.
        case new
        /// A new file may not fit, so the snapshot is appended if it can be.
        case appended
    }

    package var free: PackedSize
    /// The nominal size of a segment.
    package var segment: PackedSize
    /// The most that a snapshot takes in a new file.
    package var snapshot: PackedSize = 0
    /// False if --wal-dir has put the WAL and the snapshots on two file systems, and this is the other one.
    package var holdsSnapshots = true
    package var holdsWAL = true
    /// The file of the newest snapshot, and the WAL since then. A later snapshot lets them go.
    package var current: PackedSize = 0
    /// What has been written of the next snapshot.
    package var unfinished: PackedSize = 0
    /// What may be removed now.
    package var olderSegments: PackedSize = 0
    package var olderSnapshots: PackedSize = 0

    package init(free: PackedSize, segment: PackedSize) { (self.free, self.segment) = (free, segment) }

    private var newFile: PackedSize { holdsSnapshots ? snapshot : 0 }

    /// What a snapshot needs from its beginning to its end. Writes go on at up to half its speed meanwhile.
    private var nextSnapshot: PackedSize { newFile + (holdsWAL ? snapshot / 2 : 0) + segment * 3 }

    /// What would be free if all older files were removed.
    package var available: PackedSize { free + olderSegments + olderSnapshots }

    /// What nothing may take that the member can do without.
    package var reserve: PackedSize { max(newFile - unfinished, 0) + segment * 2 }

    /// The free space beyond the reserve. Below zero, older files of that size have to go.
    package var spare: PackedSize { free - reserve }

    /// Whether the WAL must not wait any longer for the snapshot that lets it shrink.
    package var isSnapshotUrgent: Bool { holdsWAL && available + unfinished < nextSnapshot }

    package var nextFile: NextFile {
        if available < newFile { return .appended }
        return free + olderSnapshots < newFile + nextSnapshot ? .new : .any
    }

    /// From 0 to 1, how much writes have to be slowed so that the present snapshot can end.
    package var pressure: Double {
        min(max(Double((reserve - available).bytes) / Double(segment.bytes), 0), 1)
    }

    /// How much larger the volume has to be for a lasting load on a database of the present size.
    package var missing: PackedSize {
        let room = available + unfinished
        let steady = newFile + (holdsWAL ? segment : 0) + nextSnapshot
        return max(steady - room - current, newFile + segment - room, 0)
    }

    /// The entries that somebody still has to read from the WAL, as a share of what may be kept for that.
    /// They stay while the reserve and twice their size are free.
    package func share(ofClaim size: PackedSize) -> Double {
        let beside = max(olderSegments, size) + olderSnapshots + spare
        return Double(size.bytes) / Double(max(min((size + free) / 3, max(beside, segment)).bytes, 1))
    }

    /// Whether a snapshot may go on that has read so many bytes. The last bytes of a volume are for the WAL.
    package func allowsSnapshot(afterReading size: PlainSize) -> Bool {
        available.bytes >= min(segment.bytes / 4, size.bytes)
    }
}
