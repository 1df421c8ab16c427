import Invariants
import Pacing

/// How a log treats its disk.
package struct LogOptions: Sendable {
    /// When the next segment is made.
    package enum PreparationStyle: Sendable {
        /// By a thread of its own, ahead of need.
        case background
        /// By the save that needs it: for the simulation, which has one thread.
        case onTheSpot
    }

    /// Nominal bytes of a segment, at least 512; etcd's is the default. The save that crosses it cuts, so a
    /// segment is at most this plus one save.
    package var segmentSize: UInt64
    package var preparation: PreparationStyle
    /// `--unsafe-no-fsync`: nothing is synced, a power cut loses acknowledged writes.
    package var unsafeNoFsync: Bool
    /// Whether the log keeps a `SyncMark`, which proves the loss of its end. It must not be set together
    /// with `unsafeNoFsync`.
    package var marksSyncs = false
    /// The bytes of entries from which a save is compressed. With nil none is, and etcd can read the log.
    package var compressedSizeMin: Int?

    /// A smaller save could not spare the disk one block of 4 KiB, and so would only wait longer.
    package static let usualCompressedSizeMin = 6 << 10

    /// A segment also ends when its records have this size before compression. A start reads whole segments,
    /// and takes its time by that size.
    var plainSegmentSizeMax: PlainSize { PlainSize(segmentSize) * 4 }

    /// Bytes of data of entries that recovery keeps although the database has them.
    var appliedDataMax = Limits.appliedDataMax

    /// Whether the log's writes go past the page cache (README.md). Without syncs the cache is faster.
    var bypassesCache: Bool { !unsafeNoFsync }

    package init(
        segmentSize: UInt64 = 64_000_000, preparation: PreparationStyle = .background,
        unsafeNoFsync: Bool = false
    ) {
        invariant(
            segmentSize >= 512, "A segment has at least 512 bytes, but \(segmentSize) were asked for.")
        self.segmentSize = segmentSize
        self.preparation = preparation
        self.unsafeNoFsync = unsafeNoFsync
    }
}
