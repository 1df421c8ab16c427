/// How much the clients of a member write. It is the one measure by which background work decides what it can
/// afford.
package enum WriteLoad: Comparable, Sendable {
    case light
    /// From 1 MiB a second, clients notice work that takes a whole core.
    case busy
    /// From 12 MiB a second they notice every further byte on its way to the disk, and snapshots would take a
    /// tenth of a core. A member whose writes already have to wait has nothing to spare from 4 MiB on.
    case heavy
}

/// Finds the `WriteLoad` from the bytes that are applied. A load begins as soon as a window has its bytes,
/// and ends after a window with less than half of them.
struct LoadMeter {
    private static let window = Duration.seconds(2)

    private let unit: Double
    private var windowStart: (time: Duration, appliedBytes: Int)
    private var load = WriteLoad.light

    init(_ limits: PacingLimits, at now: Duration) { (unit, windowStart) = (Double(limits.unit), (now, 0)) }

    mutating func measure(appliedBytes: Int, isStrained: Bool, at now: Duration) -> WriteLoad {
        func load(at rate: Double) -> WriteLoad {
            rate >= (isStrained ? 4 : 12) ? .heavy : rate >= 1 ? .busy : .light
        }
        let elapsed = now - windowStart.time
        let rate =
            Double(appliedBytes - windowStart.appliedBytes) / unit / (max(elapsed, Self.window) / .seconds(1))
        self.load = max(self.load, load(at: rate))
        if elapsed >= Self.window {
            (self.load, windowStart) = (min(self.load, load(at: 2 * rate)), (now, appliedBytes))
        }
        return self.load
    }
}
