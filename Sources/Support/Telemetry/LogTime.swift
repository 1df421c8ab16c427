import Glibc

/// The time of day in UTC as RFC 3339 writes it: `2026-11-22T09:05:54.312Z`.
package func utcTimestamp() -> String {
    var now = LogTime.now()
    now.offsetMinutes = 0
    return now.text
}

/// A time of day, and the time zone in which it is shown.
struct LogTime: Sendable {
    /// Seconds since 1970 in UTC.
    var seconds: Int
    var milliseconds: Int
    /// The offset of the time zone, positive east of Greenwich.
    var offsetMinutes: Int

    /// The present time in the time zone of the process.
    static func now() -> LogTime {
        var time = timespec()
        _ = unsafe clock_gettime(CLOCK_REALTIME, &time)
        var local = unsafe tm()
        _ = unsafe localtime_r(&time.tv_sec, &local)
        let offset = unsafe local.tm_gmtoff
        return LogTime(
            seconds: time.tv_sec, milliseconds: time.tv_nsec / 1_000_000, offsetMinutes: offset / 60)
    }

    /// `2026-11-22T09:05:54.312Z`, `2026-11-22T10:05:54.312+0100`.
    var text: String {
        var (local, date) = unsafe (seconds + offsetMinutes * 60, tm())
        _ = unsafe gmtime_r(&local, &date)
        // strftime writes no more than the buffer holds, and returns how much that was.
        var text = unsafe String(unsafeUninitializedCapacity: 32) { buffer in
            guard let start = buffer.baseAddress else { return 0 }
            return unsafe strftime(start, buffer.count, "%Y-%m-%dT%H:%M:%S.", &date)
        }
        text += LogTime.padded(milliseconds, 3)
        if offsetMinutes == 0 { return text + "Z" }
        let size = abs(offsetMinutes)
        return text + (offsetMinutes < 0 ? "-" : "+") + LogTime.padded(size / 60, 2)
            + LogTime.padded(size % 60, 2)
    }

    private static func padded(_ value: Int, _ width: Int) -> String {
        let digits = String(value)
        return String(repeating: "0", count: max(0, width - digits.count)) + digits
    }
}
