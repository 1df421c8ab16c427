import Net
import Pacing

extension Pacer {
    /// A pacer with the monotonic clock, and the limits for this process.
    static func forDaemon() -> Pacer {
        Pacer(PacingLimits(processors: Processors.count)) {
            .nanoseconds(MonotonicTime.now().nanoseconds)
        }
    }
}
