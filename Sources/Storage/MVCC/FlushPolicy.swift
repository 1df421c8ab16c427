import Pacing

/// What is applied and enqueued, and not in the database yet.
package struct UnflushedWork: Equatable, Sendable {
    var bytes = 0
    /// The records to write or delete, in all buckets.
    var changes = 0
    /// The entries that a start would apply again, whether they have changed anything or not.
    var entries = 0
    /// Whether anything but keys and leases has changed. A start chooses its plan by the members in the
    /// database, before it applies the log.
    var hasSettings = false
    /// Whether somebody may wait for the flush, as for the end of a compaction.
    var isAwaited = false
}

/// Decides when the database is written.
///
/// The log has everything, so a flush only frees memory and shortens the next start. It costs two syncs and
/// about ten pages however little it writes, and is therefore put off until enough waits. That does not hold
/// where the database is the only second copy of a write.
package struct FlushPolicy: Sendable {
    package enum Urgency: Int, Sendable {
        case later = 1
        case soon, now
    }

    private let limits: PacingLimits
    private let changesMax: Int
    /// For so long a flush that is worth its cost waits for more.
    package var shortDelay = Duration.milliseconds(100)
    /// No change waits for longer.
    package var longDelay = Duration.seconds(5)
    /// The changes or entries from which a flush is worth its cost.
    package var worthwhileCount = 2500

    /// `interval` is --backend-batch-interval, or zero if that is not set. `limit` is --backend-batch-limit.
    package init(interval: Duration = .zero, limit: Int = 10_000, limits: PacingLimits = PacingLimits()) {
        self.limits = limits
        changesMax = limit
        if interval > .zero { (shortDelay, longDelay) = (interval, interval) }
    }

    package func urgency(of work: UnflushedWork, isOnlySpare: Bool = false) -> Urgency {
        if work.isAwaited || work.bytes >= limits.flushDue || work.changes >= changesMax { return .now }
        let isWorthwhile =
            work.bytes >= limits.flushWorthwhile || max(work.changes, work.entries) >= worthwhileCount
        return isWorthwhile || work.hasSettings || isOnlySpare ? .soon : .later
    }

    /// The time from the oldest change that waits to its flush.
    package func delay(at urgency: Urgency) -> Duration {
        switch urgency {
        case .later: longDelay
        case .soon: shortDelay
        case .now: .zero
        }
    }
}
