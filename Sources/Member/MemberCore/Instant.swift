/// A moment of the driver's monotonic clock. This module cannot read a clock: every instant is passed in.
package struct Instant: Comparable, Sendable {
    package var nanoseconds: Int64

    package init(nanoseconds: Int64) { self.nanoseconds = nanoseconds }

    package static func + (time: Instant, duration: Duration) -> Instant {
        // A flag may say 292 years to mean never.
        Instant(nanoseconds: Int64(clamping: Int128(time.nanoseconds) + duration.attoseconds / 1_000_000_000))
    }

    package static func < (left: Instant, right: Instant) -> Bool { left.nanoseconds < right.nanoseconds }

    package static func - (later: Instant, earlier: Instant) -> Duration {
        .nanoseconds(later.nanoseconds) - .nanoseconds(earlier.nanoseconds)
    }
}
