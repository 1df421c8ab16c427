import Pacing

/// The sizes of a member's database in bytes. They say when --reclaim-space rewrites it, and when the member
/// needs the alarm NOSPACE.
package struct DatabaseSpace: Sendable {
    enum Verdict {
        case keep
        case reclaim
        /// It would be worth it, but the copy could fill the disk, which ends a member.
        case diskFull
    }

    /// The file as it is, and as a defragmentation would write it.
    let file: PackedSize
    let copy: PackedSize
    let inUse: PlainSize
    /// The quota, or the most that the file can hold if that is less.
    let limit: PlainSize
    let diskFree: PackedSize
    /// See `Backlogs.isCatchingUp`.
    package var isOutdated = false

    /// The free bytes that are worth a copy are an eighth of the quota, within these bounds.
    private static let worthwhile: ClosedRange<Int> = (1 << 20)...(64 << 20)
    /// What stays free on the disk beside the copy: two segments of the WAL.
    private static let diskReserve = PackedSize(128 << 20)
    /// The pace of a copy on a slow disk.
    private static let copiedBytesPerSecond = Double(32 << 20)
    /// Half of what may be written during a copy before writes have to wait.
    private static let writtenBytesMax = Double(MemoryBudget.own[.unflushed] / 2)

    package init(
        file: PackedSize = 0, copy: PackedSize = 0, inUse: PlainSize = 0,
        limit: PlainSize = PlainSize(Int.max), diskFree: PackedSize = 0
    ) {
        (self.file, self.copy, self.inUse, self.limit, self.diskFree) = (file, copy, inUse, limit, diskFree)
    }

    package var hasRoom: Bool { inUse <= limit / 4 * 3 }
    var isFull: Bool { inUse >= limit && !isOutdated }

    /// `growth` is that of the bytes in use during the last `time`. A copy never writes more than it frees.
    func verdict(growth: PlainSize, in time: Duration) -> Verdict {
        let least = min(max(limit.bytes / 8, Self.worthwhile.lowerBound), Self.worthwhile.upperBound)
        guard file - copy >= max(copy, PackedSize(least)) else { return .keep }
        guard diskFree >= copy + Self.diskReserve else { return .diskFull }
        let written =
            Double(growth.bytes) / (time / .seconds(1)) * Double(inUse.bytes) / Self.copiedBytesPerSecond
        // While the database shrinks, a compaction is still freeing pages.
        return growth >= 0 && written <= Self.writtenBytesMax ? .reclaim : .keep
    }
}
