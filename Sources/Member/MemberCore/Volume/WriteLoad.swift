import Pacing

/// Tells whether so much is written that snapshot files should be left out.
///
/// Snapshots that follow --snapshot-count compress nearly every value, however soon it dies. That takes about
/// 8 ms for a MiB, and so a tenth of a core at 12 MiB a second. A member whose writes already have to wait
/// has nothing to spare even at a lower rate.
struct WriteLoad {
    private static let window = Duration.seconds(2)
    /// In units of the pacer a second. A heavy load has eased when it falls below half of its rate.
    private static let heavyRate = 12.0
    private static let heavyRateIfSlowed = 4.0

    private let unit: Double
    private var windowStart: (time: Duration, appliedBytes: Int)
    private(set) var isHeavy = false

    init(_ limits: PacingLimits, at now: Duration) { (unit, windowStart) = (Double(limits.unit), (now, 0)) }

    /// The arguments are those of the member's `Pacer`.
    mutating func note(appliedBytes: Int, isStrained: Bool, at now: Duration) {
        let elapsed = now - windowStart.time
        let seconds = max(elapsed, Self.window) / .seconds(1)
        let rate = Double(appliedBytes - windowStart.appliedBytes) / unit / seconds
        let threshold = isStrained ? Self.heavyRateIfSlowed : Self.heavyRate
        if rate >= threshold { isHeavy = true }
        guard elapsed >= Self.window else { return }
        if rate < threshold / 2 { isHeavy = false }
        windowStart = (now, appliedBytes)
    }
}
