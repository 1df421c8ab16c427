/// The time by which leases expire. It stands still while the member cannot take renewals.
///
/// 1. An event loop hangs, or the apply thread does, or the whole process is paused.
/// 2. Clients send their renewals in time, and these wait.
/// 3. By the monotonic clock their leases would have expired when the member goes on.
/// So every loop reports that it serves, and only `grace` of the time after the oldest report counts.
struct LeaseClock {
    /// Several ticks of a loop, and a quarter of the shortest lease.
    static let grace: Duration = .milliseconds(500)

    /// By loop, the time of its last report.
    private var reports: [Int: Duration] = [:]
    private var stallBegins: Duration?
    /// The time that has not counted, and the last moment of it.
    private var lost = Duration.zero
    private var lostUntil: Duration?

    mutating func report(loop: Int, at now: Duration) {
        _ = time(at: now)
        reports[loop] = now
        stallBegins = reports.values.min().map { $0 + Self.grace }
    }

    /// Converts a monotonic time, which may have been read before a stall.
    mutating func time(at now: Duration) -> Duration {
        guard let stallBegins else { return now }
        let now = max(now, lostUntil ?? now)
        if now > stallBegins {
            lost += now - max(stallBegins, lostUntil ?? stallBegins)
            lostUntil = now
        }
        return now - lost
    }
}
