import Glibc

/// Turns a rate into the pauses of a member's event loops, and remembers how much of the time they take.
///
/// A loop proposes one portion, and then waits until all portions so far have had their time. So the loops
/// take turns, and one that is alone gets the whole rate.
struct WriteGate {
    /// The time that a portion stands for. A pause after each entry would break up the batches of all
    /// threads.
    private static let portionTime = Duration.milliseconds(15)
    /// The time after which a pause counts 1/e as much in `slowedShare`.
    private static let memory = Duration.seconds(60)

    /// What the leader allows the clients of this member; nil if it tells nothing.
    var toldRate: Double?
    private(set) var passedBytes = 0
    /// When the portions so far have had their time.
    private var due = Duration.zero
    /// The end of the last pause, and the share of the time before it in which writes have waited.
    private var slowed = (until: Duration.zero, share: 0.0)

    mutating func pass(_ bytes: Int, rate: Double, at now: Duration) -> (pause: Duration, portion: Int) {
        passedBytes += bytes
        guard rate.isFinite else { return (.zero, 0) }
        due = max(due, now - creditMax) + .seconds(Double(bytes) / rate)
        countPause(until: due, at: now)
        return (max(due - now, .zero), Int(rate * (Self.portionTime / .seconds(1))))
    }

    mutating func countPause(until end: Duration, at now: Duration) {
        let start = max(now, slowed.until)
        if end > start { slowed = (end, 1 - (1 - slowedShare(at: start)) * exp((start - end) / Self.memory)) }
    }

    func slowedShare(at now: Duration) -> Double {
        slowed.share * exp(min(slowed.until - now, .zero) / Self.memory)
    }
}
