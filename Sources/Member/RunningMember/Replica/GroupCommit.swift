import Time

/// Lets a few clients share each sync of a slow disk.
///
/// Clients that wait for their answers fall into two groups: one writes while the entries of the other are
/// being synced. So each Put waits for two syncs. A write is therefore held back until it has as many entries
/// as both groups had, but for no more than a third of a sync. A lone client never waits. Where the entries
/// do not come in time, as from distant clients, few writes are held.
struct GroupCommit {
    /// A disk is slow if its syncs take so long on average. No write is held for longer.
    private static let slowSync = Duration.milliseconds(2)
    /// With more entries, the time of a sync is that of their bytes.
    private static let entriesMax = 64
    /// The mean spans a burst and the stall after it, on a disk whose requests are throttled.
    private static let syncsInMean = 64
    private static let creditMax = 8
    private static let writesPerTrial = 16

    private var meanSync = Duration.zero
    /// When the last write began or ended, whichever was later.
    private var lastChange = MonotonicTime(nanoseconds: 0)
    /// The entries of the last write; after its end, with those that came meanwhile.
    private var expected = 0
    /// It rises when a held write gets half of its missing entries, and falls otherwise.
    private var credit = creditMax
    private var writeCount = 0
    private var held: (until: MonotonicTime, entryCount: Int)?

    /// When `mayBegin` has to be asked again. Nil while no write is held.
    var due: MonotonicTime? { held?.until }

    /// Whether a write that needs a sync may begin now. After true it has to, and `synced` has to follow.
    mutating func mayBegin(entryCount: Int, at now: MonotonicTime) -> Bool {
        let isShort = entryCount > 0 && entryCount < expected
        if let (until, before) = held {
            if isShort, until - now > .zero { return false }
            credit =
                2 * entryCount >= before + expected ? min(credit + 1, Self.creditMax) : max(credit - 1, 0)
        } else if isShort, expected <= Self.entriesMax, meanSync >= Self.slowSync,
            now - lastChange < meanSync,
            credit > 0 || writeCount.isMultiple(of: Self.writesPerTrial)
        {
            held = (now + min(meanSync / 3, Self.slowSync), entryCount)
            return false
        }
        (held, lastChange, expected) = (nil, now, entryCount)
        writeCount += 1
        return true
    }

    /// `waiting` entries have come during the write.
    mutating func synced(waiting: Int, at now: MonotonicTime) {
        meanSync += (now - lastChange - meanSync) / Self.syncsInMean
        lastChange = now
        expected += waiting
    }
}
