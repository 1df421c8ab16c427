import Raft

/// Decides when a snapshot is due: when more than `snapshotCount` entries were applied since the last one.
/// One is written at a time.
struct SnapshotPolicy {
    private let limits: Replica.Limits
    private let snapshotCount: UInt64
    private var last: LogIndex
    private var isUnderWay = false
    private var isDemanded = false
    private var retryAt: UInt64 = 0

    init(limits: Replica.Limits, last: LogIndex, snapshotCount: UInt64) {
        self.limits = limits
        self.last = last
        self.snapshotCount = snapshotCount
    }

    /// Returns true once for each snapshot that is to begin now.
    mutating func isDue(applied: LogIndex, at tick: UInt64) -> Bool {
        if isUnderWay || tick < retryAt { return false }
        // A demanded snapshot is due even if nothing was applied since, because the last file may be lost.
        guard applied >= last, isDemanded || applied - last > snapshotCount else { return false }
        isUnderWay = true
        isDemanded = false
        return true
    }

    /// Has to be called for a received snapshot, which counts like one of this member.
    mutating func received(_ index: LogIndex) { last = max(last, index) }

    /// Has to be called when a snapshot is complete. It ends all earlier demands; a member that still waits
    /// for another causes a new one.
    mutating func taken(_ index: LogIndex) {
        isUnderWay = false
        isDemanded = false
        last = max(last, index)
    }

    /// Has to be called when a snapshot has failed. The next attempt waits, because the disk may be full.
    mutating func failed(at tick: UInt64) {
        isUnderWay = false
        retryAt = tick + limits.snapshotRetryTicks
    }

    /// Has to be called when a member waits for a file that does not exist yet.
    mutating func demand() { isDemanded = true }
}
