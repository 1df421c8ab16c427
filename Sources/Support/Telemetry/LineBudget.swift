import Invariants

/// Limits the number of log lines of one kind in an interval, and counts the others. In bad times every
/// request may cause such a line, and lines take time.
package struct LineBudget: Sendable {
    private let linesMax: Int
    private let nanoseconds: Int64
    private var end = Int64.min
    private var lines = 0
    private var untold = 0

    package init(lines: Int, per interval: Duration) {
        invariant(lines > 0, "The number of log lines per interval must be above 0.")
        linesMax = lines
        let (seconds, attoseconds) = interval.components
        nanoseconds = seconds * 1_000_000_000 + attoseconds / 1_000_000_000
    }

    /// Requests one line. `now` is in nanoseconds of the monotonic clock. Returns nil when the line is one
    /// too many, and otherwise how many were dropped since the last line.
    package mutating func take(at now: Int64) -> Int? {
        if now >= end { (end, lines) = (now + nanoseconds, 0) }
        if lines == linesMax {
            untold += 1
            return nil
        }
        lines += 1
        defer { untold = 0 }
        return untold
    }
}
