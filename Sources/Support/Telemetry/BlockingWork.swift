import Synchronization

/// Tells other threads since when one thread is in a call that may never return. A histogram learns of a call
/// only at its end.
package final class BlockingWork: Sendable {
    /// Nanoseconds of the monotonic clock. Between calls it lies in the future.
    private let began = Atomic(Int64.max)

    package init() {}

    package func begin(at nanoseconds: Int64) { began.store(nanoseconds, ordering: .relaxed) }

    package func end() { began.store(.max, ordering: .relaxed) }

    /// How long the present call has taken so far; zero between calls.
    package func duration(at nanoseconds: Int64) -> Duration {
        .nanoseconds(max(0, nanoseconds - began.load(ordering: .relaxed)))
    }
}
