import Glibc

/// Slows the writes of clients down while the work that they cause falls behind.
///
/// The rate that it allows falls steadily as a backlog grows, and so finds the rate that the machine can
/// sustain. It never falls below 4 MiB/s. Large and small entries each have that rate to themselves, so that
/// a small write does not wait behind large ones. It reads no clock.
package struct WriteThrottle: Sendable {
    /// What is behind, in bytes.
    struct Backlog {
        var unflushed: Int
        var snapshots: Int
        var compactions: Int
    }

    /// The entries of one event loop that have a rate of their own.
    package struct Lane: Hashable, Sendable {
        var loop: Int
        var loopCount: Int
        var isLarge: Bool

        package init(loop: Int, of loopCount: Int, isLarge: Bool) {
            (self.loop, self.loopCount, self.isLarge) = (loop, loopCount, isLarge)
        }
    }

    /// Bytes a second.
    private static let rateMin = Double(4 << 20)
    /// Time that was not used counts for at most this.
    private static let creditMax = Duration.milliseconds(20)
    /// The time after which a pause counts 1/e as much in `slowedShare`.
    private static let memory = Duration.seconds(60)

    /// When the entries of each lane have had their time.
    private var due: [Lane: Duration] = [:]
    /// The end of the last pause, and the share of the time before it in which some lane has paused.
    private var slowed = (until: Duration.zero, share: 0.0)

    package init() {}

    /// The bytes a second that entries may have; nil if there is no limit.
    ///
    ///     backlog                       limit begins          falls
    ///     database, for large entries   16 MiB:   64 MiB/s    with the square of the backlog
    ///     database, for small entries   32 MiB:  256 MiB/s    by half every 5 MiB
    ///     snapshots or compactions      128 MiB: 512 MiB/s    by half every 48 MiB
    ///
    /// Without the first two, the transactions of the database grow until every sync of the WAL waits for
    /// them, and at 64 MiB the apply thread.
    static func rate(isLarge: Bool, _ backlog: Backlog) -> Double? {
        let mebibyte = Double(1 << 20)
        let unflushed = Double(backlog.unflushed) / mebibyte
        let background = Double(max(backlog.snapshots, backlog.compactions)) / mebibyte
        var rate = Double.infinity
        if isLarge, unflushed >= 16 { rate = 64 * (16 / unflushed) * (16 / unflushed) }
        if !isLarge, unflushed >= 32 { rate = 256 * exp2((32 - unflushed) / 5) }
        if background >= 128 { rate = min(rate, 512 * exp2((128 - background) / 48)) }
        return rate.isFinite ? max(rate * mebibyte, rateMin) : nil
    }

    /// How long the lane waits after it has proposed so many bytes.
    mutating func pause(
        afterProposing bytes: Int, in lane: Lane, _ backlog: Backlog, at now: Duration
    ) -> Duration {
        guard let rate = Self.rate(isLarge: lane.isLarge, backlog) else { return .zero }
        let end =
            max(due[lane] ?? now, now - Self.creditMax) + .seconds(Double(bytes * lane.loopCount) / rate)
        due[lane] = end
        let start = max(now, slowed.until)
        if end > start {
            slowed = (end, 1 - (1 - slowedShare(at: start)) * exp((start - end) / Self.memory))
        }
        return max(end - now, .zero)
    }

    /// The share of about the last minute in which writes have waited.
    package func slowedShare(at now: Duration) -> Double {
        slowed.share * exp(min(slowed.until - now, .zero) / Self.memory)
    }
}
