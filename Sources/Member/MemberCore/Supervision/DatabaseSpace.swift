/// The sizes of a member's database in bytes. They say when --reclaim-space rewrites it, and when the member
/// needs the alarm NOSPACE.
package struct DatabaseSpace: Sendable {
    enum Verdict {
        case keep
        case reclaim
        /// It would be worth it, but the copy could fill the disk, which ends a member.
        case diskFull
    }

    let total: Int64
    let inUse: Int64
    /// The quota, or the most that the file can hold if that is less.
    let limit: Int64
    let diskFree: Int64
    /// See `Backlogs.isCatchingUp`.
    package var isOutdated = false

    /// The free bytes that are worth a copy are an eighth of the quota, within these bounds.
    private static let worthwhile: ClosedRange<Int64> = (1 << 20)...(64 << 20)
    /// What stays free on the disk beside the copy: two segments of the WAL.
    private static let diskReserve: Int64 = 128 << 20
    /// The pace of a copy on a slow disk.
    private static let copiedBytesPerSecond = Double(32 << 20)
    /// Half of what may be written during a copy before writes have to wait.
    private static let writtenBytesMax = Double(32 << 20)

    package init(total: Int64 = 0, inUse: Int64 = 0, limit: Int64 = .max, diskFree: Int64 = 0) {
        (self.total, self.inUse, self.limit, self.diskFree) = (total, inUse, limit, diskFree)
    }

    package var hasRoom: Bool { inUse <= limit / 4 * 3 }
    var isFull: Bool { inUse >= limit && !isOutdated }

    /// `growth` is that of the bytes in use during the last `time`. A copy never writes more than it frees.
    func verdict(growth: Int64, in time: Duration) -> Verdict {
        let least = min(max(limit / 8, Self.worthwhile.lowerBound), Self.worthwhile.upperBound)
        guard total - inUse >= max(inUse, least) else { return .keep }
        guard diskFree >= inUse + Self.diskReserve else { return .diskFull }
        let written = Double(growth) / (time / .seconds(1)) * Double(inUse) / Self.copiedBytesPerSecond
        // While the database shrinks, a compaction is still freeing pages.
        return growth >= 0 && written <= Self.writtenBytesMax ? .reclaim : .keep
    }
}
