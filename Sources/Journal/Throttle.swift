import Glibc
import Invariants

/// Keeps a thread's work below a share of one core: it computes pauses, its owner makes them.
///
///     if try writer.append(…) { let pause = throttle.pause(); if pause > .zero { wait(pause) } }
package struct Throttle: Sendable {
    /// The share of one core, in 0 ..< 1; a new one holds from the next pause on.
    package var share: Double
    /// Wall time owed, in nanoseconds: processor time used / share - wall time passed.
    private var debt: Double = 0
    private var last: (processor: Int64, wall: Int64)?

    /// Idle time counts for at most this, so that a long wait does not excuse a long burst.
    private static let creditMax: Double = 10_000_000
    /// Shorter pauses are added up. Thousands of them a second keep an idle virtual processor polling, and a
    /// host that limits the processor time of its guests then delays their disk as well.
    private static let pauseMin: Double = 1_000_000

    package init(share: Double) {
        invariant(share > 0 && share < 1, "The share of a core must lie between 0 and 1, but is \(share).")
        self.share = share
    }

    /// How long the calling thread should pause now. Costs two clock calls.
    package mutating func pause() -> Duration {
        pause(processor: Self.now(CLOCK_THREAD_CPUTIME_ID), wall: Self.now(CLOCK_MONOTONIC))
    }

    /// The same from readings of the thread's processor clock and of the wall clock, in nanoseconds; the
    /// first call sets the start.
    mutating func pause(processor: Int64, wall: Int64) -> Duration {
        if let last {
            invariant(
                processor >= last.processor && wall >= last.wall,
                "The system's clock of elapsed or processor time went backwards.")
            debt += Double(processor - last.processor) / share - Double(wall - last.wall)
            debt = max(debt, -Self.creditMax)
        }
        last = (processor, wall)
        return debt < Self.pauseMin ? .zero : .nanoseconds(Int64(debt))
    }

    private static func now(_ clock: clockid_t) -> Int64 {
        var time = timespec()
        unsafe clock_gettime(clock, &time)
        return Int64(time.tv_sec) * 1_000_000_000 + Int64(time.tv_nsec)
    }
}
