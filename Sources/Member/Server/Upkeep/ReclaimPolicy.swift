import Services

/// Says when --reclaim-space rewrites a database, and when its member no longer needs the alarm NOSPACE.
struct ReclaimPolicy {
    enum Verdict {
        case keep
        case reclaim
        /// It would be worth it, but the copy could fill the disk, which ends a member.
        case diskFull
    }

    let size: BackendSize
    private let limit: Int64

    /// The free bytes that are worth a copy are an eighth of the quota, within these bounds.
    private static let worthwhile: ClosedRange<Int64> = (1 << 20)...(64 << 20)
    /// What stays free on the disk beside the copy: two segments of the log.
    private static let diskReserve: Int64 = 128 << 20
    /// The pace of a copy on a slow disk.
    private static let copiedBytesPerSecond = Double(32 << 20)
    /// Half of what may be written during a copy before writes have to wait.
    private static let writtenBytesMax = Double(32 << 20)

    init(_ size: BackendSize, quota: Int?) {
        self.size = size
        limit = min(Int64(quota ?? .max), size.capacity)
    }

    var hasRoom: Bool { size.inUse <= limit / 4 * 3 }

    /// `growth` is that of the bytes in use during the last `time`. A copy never writes more than it frees.
    func verdict(growth: Int64, in time: Duration, diskFree: Int64) -> Verdict {
        let least = min(max(limit / 8, Self.worthwhile.lowerBound), Self.worthwhile.upperBound)
        guard size.total - size.inUse >= max(size.inUse, least) else { return .keep }
        guard diskFree >= size.inUse + Self.diskReserve else { return .diskFull }
        let written = Double(growth) / (time / .seconds(1)) * Double(size.inUse) / Self.copiedBytesPerSecond
        // While the database shrinks, a compaction is still freeing pages.
        return growth >= 0 && written <= Self.writtenBytesMax ? .reclaim : .keep
    }
}
