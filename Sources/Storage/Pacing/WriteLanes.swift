import Glibc

/// The entries of one event loop that have a rate of their own, so that a small write does not wait behind
/// large ones.
package struct WriteLane: Hashable, Sendable {
    let loop: Int
    let loopCount: Int
    let isLarge: Bool

    package init(loop: Int, of loopCount: Int, isLarge: Bool) {
        (self.loop, self.loopCount, self.isLarge) = (loop, loopCount, isLarge)
    }
}

/// Turns a rate into the pauses of each lane, and remembers how much of the time they take.
struct WriteLanes {
    /// The time after which a pause counts 1/e as much in `slowedShare`.
    private static let memory = Duration.seconds(60)

    /// When the entries of each lane have had their time.
    private var due: [WriteLane: Duration] = [:]
    /// The end of the last pause, and the share of the time before it in which writes have waited.
    private var slowed = (until: Duration.zero, share: 0.0)

    /// `rate` is that of all event loops together.
    mutating func pause(after bytes: Int, in lane: WriteLane, rate: Double, at now: Duration) -> Duration {
        let end = max(due[lane] ?? now, now - creditMax) + .seconds(Double(bytes * lane.loopCount) / rate)
        due[lane] = end
        countPause(until: end, at: now)
        return max(end - now, .zero)
    }

    mutating func countPause(until end: Duration, at now: Duration) {
        let start = max(now, slowed.until)
        if end > start { slowed = (end, 1 - (1 - slowedShare(at: start)) * exp((start - end) / Self.memory)) }
    }

    func slowedShare(at now: Duration) -> Double {
        slowed.share * exp(min(slowed.until - now, .zero) / Self.memory)
    }
}
