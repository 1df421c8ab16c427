import Glibc
import Store
import Wire

/// Compares the wall clock of another member with this one's. The answers to probes have its time.
///
/// The server does not depend on wall clocks. But the validity of certificates does, and so does a comparison
/// of the logs of several members.
struct ClockDifference {
    /// As in etcd (server/etcdserver/api/rafthttp/probing_status.go).
    static let limit: Duration = .seconds(1)

    struct Verdict: Equatable {
        /// Positive where the other clock is behind.
        var difference: Duration
        var isTooHigh: Bool
    }

    private var isTooHigh = false

    /// `answer`: `{"OK":true,"Now":"2026-11-22T09:05:54.312Z"}`. Returns a result only when it differs from
    /// the last one.
    mutating func look(at answer: [UInt8], roundTrip: Duration, now: Duration = wallClock()) -> Verdict? {
        guard let text = JSONValue(parsing: answer)?["Now"]?.text, let theirs = Self.time(text) else {
            return nil
        }
        let difference = now - theirs - roundTrip / 2
        let excess = max(difference, .zero - difference) - Self.limit
        // The other clock was read at some time of the round trip, by a starting member only at its end.
        let isCertain = max(excess, .zero - excess) > roundTrip / 2
        let isTooHigh = excess > .zero
        guard isCertain, isTooHigh != self.isTooHigh else { return nil }
        self.isTooHigh = isTooHigh
        return Verdict(difference: difference, isTooHigh: isTooHigh)
    }

    /// Since 1970, of a time in RFC 3339 with any number of decimal places.
    static func time(_ text: String) -> Duration? {
        var date = unsafe tm()
        let parts = text.split(separator: "T")
        guard parts.count == 2 else { return nil }
        let day = parts[0].split(separator: "-").compactMap { Int32($0) }
        let zone = parts[1].firstIndex { "Z+-".contains($0) } ?? parts[1].endIndex
        let clock = parts[1][..<zone].split(separator: ":")
        guard day.count == 3, clock.count == 3, let hour = Int32(clock[0]), let minute = Int32(clock[1]),
            let second = Double(clock[2]), let offset = offset(parts[1][zone...])
        else { return nil }
        unsafe (date.tm_year, date.tm_mon, date.tm_mday) = (day[0] - 1900, day[1] - 1, day[2])
        unsafe (date.tm_hour, date.tm_min) = (hour, minute)
        return unsafe .seconds(timegm(&date)) + .seconds(second) - .seconds(60 * offset)
    }

    /// Minutes east of Greenwich: `Z`, `+01:00`.
    private static func offset(_ zone: Substring) -> Int? {
        if zone == "Z" { return 0 }
        let parts = zone.dropFirst().split(separator: ":").compactMap { Int($0) }
        guard parts.count == 2, let sign = zone.first else { return nil }
        return (sign == "-" ? -1 : 1) * (60 * parts[0] + parts[1])
    }
}

/// Since 1970.
private func wallClock() -> Duration {
    var time = timespec()
    _ = unsafe clock_gettime(CLOCK_REALTIME, &time)
    return .seconds(time.tv_sec) + .nanoseconds(time.tv_nsec)
}
